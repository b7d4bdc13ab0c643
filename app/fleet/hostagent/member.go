package hostagent

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/app/agent"
	"gyrum.ai/app/change"
	"gyrum.ai/app/change/local"
	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/machine"
)

// linkSocket is where systemd starts gyrum-link for the agent. Only root can connect.
const linkSocket = "/run/gyrum/link.sock"

// newMember returns what connects the agent with the hub that this host has joined. It is nil if there is none.
func newMember(c engine.Config, version string) (*member.Member, error) {
	joined, err := invite.ReadMembership(c.StateDir)
	if err != nil || joined == nil {
		return nil, err
	}
	check := func(ctx context.Context, catalog string, s plan.Selection) (*drift.Report, error) {
		return withHost(c, catalog, func(e *engine.Engine) (*drift.Report, error) { return e.Check(ctx, engine.CheckOptions{Selection: s}) })
	}
	var system unix.Utsname
	_ = unix.Uname(&system) // the kernel is then unknown
	facts := machine.Read(os.DirFS("/"))
	return member.New(member.Config{
		Membership: *joined, StateDir: c.StateDir, System: fsys.System("/"), Version: version,
		Machine: message.Machine{OS: strings.TrimSpace(facts.OS.ID + " " + facts.OS.Version), Arch: runtime.GOARCH, Kernel: unix.ByteSliceToString(system.Release[:])},
		Open: func(ctx context.Context, events func(pipe.Event)) (member.Link, error) {
			conn, err := (&net.Dialer{}).DialContext(ctx, "unix", linkSocket)
			if err != nil {
				return nil, fmt.Errorf("gyrum-link.socket does not answer: %w", err)
			}
			return pipe.New(conn, events), nil
		},
		Plan: func(ctx context.Context, s plan.Selection) (*drift.Report, error) { return check(ctx, c.Catalog, s) },
		Apply: func(ctx context.Context, planHash string, s plan.Selection, approval string, by []string) error {
			return agent.StartApply(ctx, c.StateDir, planHash, s, map[string]string{agent.ApprovalVariable: approval, agent.PeopleVariable: strings.Join(by, " ")})
		},
		PlanUndo: func(ctx context.Context, run string) (*view.UndoPlan, error) { return change.PlanUndo(ctx, c, run) },
		Undo: func(ctx context.Context, run, approval string, by []string) error {
			return agent.StartUndo(ctx, c.StateDir, c.Catalog, run, approval, by)
		},
		PlanCatalog: func(ctx context.Context, dir string) (*drift.Report, error) { return check(ctx, dir, plan.Selection{}) },
		ApplyCatalog: func(ctx context.Context, dir, planHash, approval string, by []string) error {
			return agent.StartApply(ctx, c.StateDir, planHash, plan.Selection{},
				map[string]string{"GYRUM_CATALOG": dir, agent.ApprovalVariable: approval, agent.PeopleVariable: strings.Join(by, " ")})
		},
		Patcher:        newPatcher(c),
		Updates:        new(patch.UpdatesReader).Read,
		Dropped:        func(e *engine.Engine) ([]string, error) { return e.Pruner().Dropped() },
		InstallSigners: agent.InstallSigners,
		Applying:       func() bool { return local.State(c.StateDir).Applying() != nil },
		Snapshot: func(ctx context.Context) verdict.Snapshot {
			s, err := withHost(c, c.Catalog, func(e *engine.Engine) (verdict.Snapshot, error) { return e.Judge().Snapshot(ctx), nil })
			if err != nil {
				s.Findings = []verdict.Finding{{Kind: verdict.Unanswered, Text: "without its catalog, the host's health is unknown: " + err.Error()}}
			}
			return s
		},
		UnitLog: func(ctx context.Context, unit string) []string {
			// Without the catalog, its secrets cannot be hidden.
			lines, _ := withHost(c, c.Catalog, func(e *engine.Engine) ([]string, error) { return e.Judge().UnitLog(ctx, unit), nil })
			return lines
		},
		Self: func() (approval.Site, error) {
			return withHost(c, c.Catalog, func(e *engine.Engine) (site approval.Site, _ error) {
				declared := e.HostPlan()
				site.Host, site.People = filter.Host{Name: declared.Host, Labels: declared.Labels()}, declared.People()
				for _, r := range declared.Roles {
					site.Host.Roles = append(site.Host.Roles, r.Name)
				}
				if frozen := declared.Frozen(time.Now()); frozen != nil {
					site.Frozen = frozen.Until
				}
				return site, nil
			})
		},
		Digest: func(folder string) (string, error) {
			return withHost(c, folder, func(e *engine.Engine) (string, error) { return e.Catalog().Digest, nil })
		},
	})
}

// withHost opens the host for a moment, beside the agent. Its catalog may be newer than the one that the agent has read.
func withHost[T any](c engine.Config, catalog string, read func(*engine.Engine) (T, error)) (none T, err error) {
	c.Catalog = catalog
	e, err := engine.Open(c)
	if err != nil {
		return none, err
	}
	defer e.Close()
	return read(e)
}

// reportingErrors wraps agent.Config.Open, so that the hub learns when the host cannot be checked.
func reportingErrors(m *member.Member, open func(context.Context) (agent.Host, error)) func(context.Context) (agent.Host, error) {
	return func(ctx context.Context) (agent.Host, error) {
		host, err := open(ctx)
		reporting := reportingHost{host, m}
		return reporting, reporting.note(ctx, err)
	}
}

type reportingHost struct {
	agent.Host
	member *member.Member
}

// Check implements agent.Host.
func (h reportingHost) Check(ctx context.Context, ids map[string]bool, known []status.Difference) (agent.Result, error) {
	result, err := h.Host.Check(ctx, ids, known)
	return result, h.note(ctx, err)
}

func (h reportingHost) note(ctx context.Context, err error) error {
	if err != nil && ctx.Err() == nil && !errors.Is(err, journal.ErrLocked) {
		h.member.CannotCheck(err)
	}
	return err
}
