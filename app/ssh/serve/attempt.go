package serve

import (
	"context"
	"errors"
	"fmt"
	"time"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/rollout/updated"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/apply"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// This file records the host's part of a rollout. The controller may be gone at any time.

// beginAttempt stores the request's attempt, if it has one. For a soak, it returns the host's condition.
func (s *Session) beginAttempt(ctx context.Context) (before verdict.Snapshot, err error) {
	asked := s.Request.Ledger
	if asked.Attempt == nil {
		return before, nil
	}
	if asked.SoakTime > 0 {
		before, err = s.condition(ctx)
	}
	if err != nil {
		return before, err
	}
	if why := before.Unanswered(); why != "" {
		return before, errors.New(why)
	}
	_, err = failureStore(s.Request).Add(*asked.Attempt)
	s.warnOfRecord(err) // a full disk must not prevent the change that empties it
	return before, nil
}

// endAttempt stores how a change or its confirmation has ended. result is nil unless a plan was executed.
func (s *Session) endAttempt(ctx context.Context, before verdict.Snapshot, result *apply.Result) error {
	asked := s.Request.Ledger
	switch {
	case asked.ReviewAfter:
		s.warnOfRecord(s.review(ctx))
	case asked.Attempt == nil:
	case result == nil:
		s.warnOfRecord(s.review(ctx, asked.Attempt.After(ledger.Passed)))
	case result.ExitCode() != drift.ExitOK:
		s.warnOfRecord(s.recordFailure(result))
	case asked.SoakTime > 0:
		return s.beginSoak(ctx, s.soaking(ctx, before, result.Executed))
	default:
		s.warnOfRecord(s.review(ctx, *asked.Attempt))
	}
	return nil
}

// beginSoak stores the record with the baseline of a soak. Without it, there can be no verdict, so the attempt fails and owes its soak.
func (s *Session) beginSoak(ctx context.Context, f ledger.Failure) error {
	err := s.review(ctx, f)
	if err == nil {
		return nil
	}
	err = fmt.Errorf("the change was applied, but its soak cannot be judged: %w", err)
	f = f.Unfinished(err.Error())
	s.reply.Ledger.Failed = &f
	all, unstored := failureStore(s.Request).Add(f)
	s.warnOfRecord(s.answer(all.With(f), unstored))
	return err
}

func (s *Session) warnOfRecord(err error) {
	if err != nil {
		s.program.Say("warning: this rollout was not recorded for other controllers: %v", err)
	}
}

// recordFailure stores a run that has not succeeded. One that has only left blocked resources, or needs another pass, is no failure.
func (s *Session) recordFailure(result *apply.Result) error {
	f := *s.Request.Ledger.Attempt
	harm := ledger.Harm(result.Executed, result.After)
	switch {
	case len(harm) > 0:
		f = f.Fail(harm[0].Text, harm...)
	case result.Err != nil:
		f = f.Unfinished(result.Err.Error())
	case result.Interrupted:
		f = f.Unfinished("the run was interrupted")
	default:
		f = f.After(ledger.Passed)
	}
	if f.State() == ledger.Failed {
		f.Unchanged = s.reply.Unchanged
		f.Projects = updated.Failed(result.Executed.Items, harm)
		hasOutages := result.After != nil && result.After.Verdict != nil && len(result.After.Verdict.Outages) > 0 // an undo starts these
		f.NothingToRestore = !hasOutages && !text.CanUndo(result.Executed.Items)
		s.reply.Ledger.Failed = &f
	}
	all, err := failureStore(s.Request).Add(f)
	return s.answer(all.With(f), err)
}

// soaking returns the attempt with what the verdict after its soak needs.
func (s *Session) soaking(ctx context.Context, before verdict.Snapshot, executed *drift.Report) ledger.Failure {
	end, err := s.condition(ctx)
	if err == nil { // otherwise, restarts during the change count too
		before = before.Settled(end)
	}
	f := *s.Request.Ledger.Attempt
	f.SoakEnds = time.Now().UTC().Add(s.Request.Ledger.SoakTime)
	f.SoakTime = s.Request.Ledger.SoakTime
	f.Run = executed.RunID
	f.Baseline = &before
	for _, it := range executed.Items {
		if it.Result != nil && it.Result.Status == drift.Applied {
			f.Applied = append(f.Applied, it.Resource.ID)
		}
	}
	return f
}
