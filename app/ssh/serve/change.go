package serve

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/text"
)

// change plans a change, or executes the plan that the controller has confirmed.
func (s *Session) change(ctx context.Context) error {
	q := *s.Request.Change
	if s.Request.Ledger.FindUndo {
		needsPlan, err := s.findUndo(&q)
		if !needsPlan || err != nil {
			return err
		}
	}
	runner := s.program.Runner(ctx, q)
	runner.Observer = observer{Observer: runner.Observer, session: s}
	if runner.Confirmer.Approval == "" {
		runner.Confirmer.Via = change.ViaSSH
	}
	before, err := s.beginAttempt(ctx)
	if err != nil {
		s.reply.Unchanged = true
		return fmt.Errorf("nothing was changed: %w", err)
	}
	outcome, err := s.doWithSchedule(ctx, runner, q)
	s.reply.Login, s.reply.Undone, s.reply.Pending = outcome.Login, outcome.Undone, outcome.Pending
	s.reply.Outage = outcome.Outage
	s.reply.LeftDown = outcome.LeftDown
	s.reply.Unrestored = outcome.Unrestored
	s.reply.Unmatched = outcome.Unmatched
	s.reply.Unchanged = !outcome.Changed
	s.reply.Reverted = outcome.Reverted
	s.reply.Ledger.Objections = outcome.Objections
	s.reply.Ledger.IsRefused = outcome.IsRefused
	if q.Reject || q.Kind == change.Undo {
		s.reply.Lost = outcome.Lost
	}
	unrecorded := s.endAttempt(context.WithoutCancel(ctx), before, outcome.Result)
	err = cmp.Or(err, unrecorded)
	if attempt := s.Request.Ledger.Attempt; attempt != nil && outcome.Changed {
		s.addRelapses(*attempt)
	}
	if outcome.Result != nil && outcome.Result.After != nil {
		s.reply.Patch, s.reply.Run = outcome.Result.After.Patch, outcome.Result.Executed.RunID
		s.reply.NothingToRestore = !text.CanUndo(outcome.Result.Executed.Items)
		s.reply.Problems = text.CountWarnings(outcome.Result.After.Items...).Problems
		s.reply.Applied = text.Applied(outcome.Result.Executed)
		s.reply.Proved = text.Proved(outcome.Result.Executed, outcome.Result.After)
		s.reply.Suspects = text.Suspects(outcome.Result.Executed, outcome.Result.After)
	}
	if s.Request.Ledger.FindUndo && outcome.Undoes != nil {
		awaited := s.findUnconfirmedUndo(outcome.Undoes.RunID)
		if awaited != nil {
			return awaited
		}
	}
	onlyPlanned := outcome.Plan != nil && q.ConfirmPlan == ""
	if onlyPlanned {
		code, _ := exit.Split(err)
		return exit.With(code, nil)
	}
	return err
}

// observer adds to the reply which run a plan undoes.
type observer struct {
	change.Observer
	session *Session
}

func (o observer) Planned(outcome *change.Outcome) {
	o.Observer.Planned(outcome)
	if run := outcome.Undoes; run != nil {
		o.session.reply.Undoes = run.RunID
		o.session.reply.Paused = "" // a pause does not block an undo
		o.session.reply.Unconfirmed = change.Unconfirmed{}
		at := run.StartedAt.Local()
		if o.session.Request.Verbose {
			o.session.program.Say("undoes run %s of %s", run.RunID, at.Format(time.DateTime+" MST"))
		} else { // the hosts of one rollout mostly agree on the minute
			o.session.program.Say("undoes the %s of %s", run.Kind, at.Format("2006-01-02 15:04 MST"))
		}
	}
}
