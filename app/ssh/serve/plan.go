package serve

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/canonical"
)

// SetPlan hands a plan to the controller, which prints it together with those of other hosts.
func (s *Session) SetPlan(ctx context.Context, e *engine.Engine, report *drift.Report) {
	reply := &s.reply
	changes, _, err := plan.ChangeDigests(engine.Types(e.Plugins()), report.Items)
	if err == nil && s.Request.Ledger.Review {
		reply.Ledger.Sources, err = ledger.Journal(s.Request.StateDir).Sources()
	}
	if err == nil && s.Request.Ledger.Review {
		reply.Ledger.LastApply, err = ledger.Journal(s.Request.StateDir).LastApply()
	}
	if err != nil {
		fmt.Fprintln(s.Stderr, err) // a reply without a plan is an error
		return
	}
	reply.Machine = machineIdentity()
	reply.SetPlan(report)
	reply.Changes = changes
	reply.Problems = text.CountWarnings(report.Items...).Problems
	reply.NeedsRecord = len(changes) == 0 && e.NeedsRecord()
	reply.Ledger.Interrupted = s.interruptedKinds(report)
	reply.Access = remote.AccessOf(ctx, e, report)
	if s.Request.ListLost || reply.Access != nil {
		reply.Lost = e.Lost(ctx, report)
	}
	if err := s.setObstacles(); err != nil {
		reply.Paused = err.Error()
	}
}

// setObstacles tells the controller what precedes any change. A run that its login can confirm does not block the host.
func (s *Session) setObstacles() (err error) {
	runner := change.Runner{Config: s.program.Config()}
	s.reply.Unconfirmed, err = runner.Unconfirmed()
	switch {
	case err != nil:
	case s.reply.Unconfirmed.Login != nil:
		s.reply.Paused, err = s.state().PausedBeyond(time.Now())
	default:
		s.reply.Paused, err = runner.Blocked()
	}
	return err
}

// SetDiffs hands the changed lines of a plan to the controller. restores is as for filediff.OfPlan.
func (s *Session) SetDiffs(ctx context.Context, e *engine.Engine, report *drift.Report, restores bool) {
	if s.Request.JSON && !s.Request.Detail.Whole {
		return
	}
	s.reply.Diffs = map[string]string{}
	linesOf := filediff.OfPlan(ctx, e, report.Items, s.Request.Detail, restores)
	for _, it := range report.Items {
		lines, remark := linesOf(it)
		s.reply.Diffs[it.Resource.ID] = strings.TrimSuffix(strings.Join(append(lines, remark), "\n"), "\n")
	}
}

// SetLeftovers hands what the catalog no longer declares to the controller, which prints it once for all its hosts.
func (s *Session) SetLeftovers(left leftover.Report) {
	s.reply.Dropped, s.reply.AllStay, s.reply.DroppedAccess = left.Dropped, left.AllStay, left.Access
	s.reply.HasAdopted = left.HasAdopted
	if s.reply.Plan != nil && len(s.reply.Changes) == 0 && s.statusHasOtherProblems() {
		s.reply.NeedsRecord = true
	}
}

// statusHasOtherProblems reports whether the stored status contradicts the problems of the plan.
func (s *Session) statusHasOtherProblems() bool {
	stored, err := status.Read(local.FS(), s.Request.StateDir)
	if err != nil {
		return false // gyrum status reports that
	}

	now := status.Status{Differences: status.After(nil, s.reply.Plan), DroppedAccess: s.reply.DroppedAccess}
	return !slices.Equal(stored.Problems(text.EndingCommand), now.Problems(text.EndingCommand))
}

// machineIdentity is the same for all logins to one running system. The machine ID would not do: clones share it.
func machineIdentity() string {
	boot := patch.BootID()
	namespace, err := os.Readlink("/proc/self/ns/pid") // containers may share the boot ID
	if err != nil || boot == "" {
		return ""
	}
	return canonical.Digest([]byte(boot + namespace + journal.Machine(local.FS())))
}
