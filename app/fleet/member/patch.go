package member

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

// Patcher runs gyrum patch outside the agent's sandbox. No function waits for it.
type Patcher struct {
	// Plan starts to plan, or returns the plan that an earlier call with the same query has started.
	Plan func(ctx context.Context, q view.PatchQuery) (*view.PatchPlan, error)
	// Start installs exactly these versions under an approval.
	Start func(ctx context.Context, v *approval.Valid, versions []string) error
	// Result returns how the patch of an approval has ended, or nil while it runs.
	Result func(approval string) (*PatchResult, error)
	// Boot returns the boot ID, and whether the host is neither starting up nor shutting down.
	Boot func(ctx context.Context) (id string, up bool)
}

// PatchResult is the outcome of gyrum patch.
type PatchResult struct {
	At    time.Time `json:"at"`
	Error string    `json:"error,omitempty"`
	// Rebooting is set if the patch has scheduled a reboot.
	Rebooting bool `json:"rebooting,omitempty"`
	// Untouched is set if a failed patch has left all packages as they were.
	Untouched bool `json:"untouched,omitempty"`
	// Note says what is left for a person to do.
	Note string `json:"note,omitempty"`
}

// patching is what a host remembers of a patch, also across its reboot.
type patching struct {
	// BootID and Drift are from before the patch.
	BootID  string        `json:"boot_id"`
	Drift   []string      `json:"drift,omitempty"`
	Timeout time.Duration `json:"timeout"`
	// Next is the earliest time for the next check.
	Next time.Time `json:"next,omitzero"`
}

var errCannotPatch = errors.New("this host cannot patch")

// previewPatch answers a request with message.PlanPatch. It installs nothing.
func (m *Member) previewPatch(ctx context.Context, link Link, request pipe.Message) {
	planned, err := m.planPatch(ctx, request.Body[len(message.PlanPatch):])
	if err != nil {
		planned = &view.PatchPlan{Error: err.Error()}
	} else if !planned.Pending {
		m.please("the package lists were refreshed")
	}
	body, _ := json.Marshal(planned)
	_ = link.Send(ctx, pipe.Message{Subject: request.Reply, Body: body}) // the hub reports a missing answer
}

func (m *Member) planPatch(ctx context.Context, query []byte) (*view.PatchPlan, error) {
	var q view.PatchQuery
	used, err := m.used()
	switch {
	case err != nil:
		return nil, err
	case m.Patcher == nil:
		return nil, errCannotPatch
	case json.Unmarshal(query, &q) != nil || !journal.IsID(q.ID):
		return nil, errors.New("the query needs a ULID as its id")
	case slices.ContainsFunc(used, func(u use) bool { return u.Result == string(approval.Began) }):
		return nil, errors.New("a rollout is changing the host; try again when it has finished")
	}
	return m.Patcher.Plan(ctx, q)
}

// patchJob returns what the host would do for an approval with a patch.
func (m *Member) patchJob(ctx context.Context, v *approval.Valid) (*job, error) {
	if m.Patcher == nil {
		return nil, errCannotPatch
	}
	boot, _ := m.Patcher.Boot(ctx)
	if boot == "" {
		return nil, errors.New("the boot ID cannot be read")
	}
	before, err := m.Plan(ctx, plan.Selection{})
	if err != nil {
		return nil, err
	}
	change := v.ChangeOf(m.Host)
	return &job{change: change, planned: &drift.Report{Catalog: before.Catalog},
		patch: &patching{BootID: boot, Drift: approval.KnownDrift(before.Items), Timeout: v.Patch.Timeout()},
		start: func() error {
			m.Log(fmt.Sprintf("patching, as %v approved: %s", v.People, v.Why))
			m.please("a patch has begun")
			return m.Patcher.Start(ctx, v, v.Patch.VersionsOf(change))
		}}, nil
}

// patchWaits reports whether a check would be too early to decide about a patch.
func (m *Member) patchWaits(u *use) bool {
	if u.Patch == nil || m.Patcher == nil {
		return false
	}
	result, err := m.Patcher.Result(u.ID)
	return result == nil && err == nil || time.Now().Before(u.Patch.Next)
}

// finishPatch starts the soak once the patch has ended, the host has rebooted if it was to, and a later full check has found no problem.
// After a reboot, problems count only when the timeout has passed, because services take time to start. problem is what that check has found.
func (m *Member) finishPatch(ctx context.Context, u *use, h verdict.Snapshot, problem string, recorded *tape.Tape) {
	if m.Patcher == nil {
		u.fail(errCannotPatch.Error())
		return
	}
	result, err := m.Patcher.Result(u.ID)
	if err != nil && (!errors.Is(err, fs.ErrNotExist) || time.Since(u.At) > begins) { // the approval is noted before Start is called
		result = &PatchResult{Error: err.Error()}
	}
	if result == nil {
		return
	}
	if why := cmp.Or(m.patchFailure(u, result), result.Error); why != "" {
		u.fail(why)
		return
	}
	if recorded == nil || !result.Rebooting && !recorded.Header.RecordedAt.After(result.At) {
		return
	}
	note := result.Note
	if result.Rebooting {
		note, problem = "rebooted", m.rebootProblem(ctx, u, h, problem)
		if waited := time.Since(result.At); problem != "" && waited < u.Patch.Timeout {
			m.Log("the patch is not verified yet: " + problem)
			u.Patch.Next = time.Now().Add(min(waited/8, maxProbe))
			return
		}
	} else {
		problem = cmp.Or(u.unhealthy(h), problem)
	}
	if problem != "" {
		u.fail(problem)
		return
	}
	u.Result, u.At, u.Why, u.Baseline = string(approval.Good), time.Now().UTC(), note, new(u.baseline().Settled(h))
	u.SoakEnds = u.At.Add(u.Soak + time.Second).Truncate(time.Second) // tapes record whole seconds
}

// patchFailure notes the run of a patch, and returns the failure that the journal has for it, or "".
func (m *Member) patchFailure(u *use, result *PatchResult) string {
	runs, err := journal.List(m.System, m.StateDir)
	if err != nil {
		return err.Error()
	}
	at := slices.IndexFunc(runs, func(r journal.Summary) bool { return r.Confirmed.Approval == u.ID })
	if at < 0 {
		return ""
	}
	u.Run, u.Changed = runs[at].RunID, runs[at].Executed+runs[at].Interrupted > 0
	log, err := journal.Read(m.System, m.StateDir, u.Run)
	if err != nil {
		return err.Error()
	}
	if result.Untouched && !slices.ContainsFunc(log.Items, func(it drift.Item) bool {
		return it.Role != drift.PatchRole && it.WasBegun()
	}) {
		u.Changed = false
	}
	return applyFailure(log)
}

// rebootProblem returns why the host does not count as back from its reboot, or "". found is the problem that its check has found.
func (m *Member) rebootProblem(ctx context.Context, u *use, now verdict.Snapshot, found string) string {
	before, change := u.baseline(), u.change()
	id, up := m.Patcher.Boot(ctx)
	before.BootID, now.BootID, now.Booting, change.Reboot = u.Patch.BootID, id, !up, true
	if updates := m.updates(ctx); updates != nil {
		now.RebootDue = updates.RebootDue
	}
	v := verdict.Judge(before, now, change)
	if v.Result != verdict.Good && v.Findings[0].Kind == verdict.Boot {
		return v.Why()
	} else if found = cmp.Or(v.Why(), found); found != "" {
		return "after the reboot: " + found
	}
	return ""
}

// maxUpdates limits the packages that a report lists.
const maxUpdates = 500

// updates returns the host's patch level for a report, or nil.
func (m *Member) updates(ctx context.Context) *drift.Updates {
	if m.Updates == nil {
		return nil
	}
	read := m.Updates(ctx)
	if read == nil {
		return nil
	}
	u := *read
	u.Packages = u.Packages[:min(len(u.Packages), maxUpdates)]
	return &u
}
