package main

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"testing"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine"
	"gyrum.ai/engine/apply"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/record/state"
)

// The approver has no checkout, so only the hub can know the catalog's setting.
func TestAnApprovalHasThePublishedUndoPolicy(t *testing.T) {
	f := newGuardedFleet(t)
	f.frozen.Store(true) // the hosts keep their drift
	publish := func(settings, flags string) {
		t.Helper()
		f.write("catalog.yaml", settings)
		f.publishWith(flags, "")
	}
	signs := func(flags, want string) (id string) {
		t.Helper()
		out, _ := f.run("gyrum fleet approve --yes " + flags)
		signed := regexp.MustCompile(`fleet stop (\w{26})`).FindStringSubmatch(out)
		if signed == nil {
			t.Fatalf("%s: %s", flags, out)
		}
		text := f.rollout(signed[1], "it exists", anyState).Text
		if text.UndoOn != want || text.UndoOnFailure != (want == "failure") {
			t.Errorf("%s: signed %+v, want %s", flags, text, want)
		}
		wantText(t, out, text.Undoing())
		f.must(http.MethodPost, "/infra/rollouts/"+text.ID+"/stop", nil, nil)
		f.rollout(text.ID, "it ends", hasEnded)
		return text.ID
	}
	refuses := func(flags, want string) {
		t.Helper()
		out, err := f.run("gyrum fleet approve --yes " + flags)
		wantText(t, fmt.Sprint(out, err), want, "exit status 64")
	}
	f.write(signers, f.signers())
	f.write("catalog.yaml", "strict: true\n")
	f.joinAll()
	signs("", "") // that publisher has sent no setting
	publish("strict: true\n", "")

	id := signs("", "unhealthy")
	signs("--undo-on never", "never")
	signs("--undo-on-failure", "failure")
	refuses("--undo-on-failure --undo-on outage", "contradicts")
	refuses("--undo-on never "+id, "begin a new approval")

	publish("undo_on: failure\n", "")
	signs("", "failure")
	signs("--undo-on outage", "outage")

	publish("undo_on: lockout\n", "--to web-1")
	signs("web-1", "lockout")
	signs("web-2", "failure")
	refuses("role:web", "choose one with --undo-on")
}

func TestAnApplyThatHasUndoneItselfIsRestored(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		policy        string
		undo          journal.Origin
		staysSick     bool
		restore, note string
	}{
		"whole":     {policy: "unhealthy", restore: "done"},
		"only once": {policy: "failure", restore: "done"},
		"revoked key": {policy: "outage", undo: journal.Origin{Revoked: []string{"ssh_key:a"}},
			restore: "done", note: "except the revoked ssh_key:a"},
		"still down": {policy: "unhealthy", staysSick: true, restore: "failed", note: "app.service"},
	} {
		t.Run(name, func(t *testing.T) {
			f := newGuardedFleet(t)
			guarded := f.configure
			f.configure = func(h *testHost, config *member.Config) {
				guarded(h, config)
				config.Apply = func(ctx context.Context, hash string, s plan.Selection, id string, by []string) error {
					h.units.Go(func() {
						h.applyAndUndo(ctx, hash, id, c.undo)
						f.sick.Store(c.staysSick)
						h.check(ctx)
					})
					return nil
				}
			}
			f.publish()
			f.join("web-1")
			differs := f.await("it differs", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 })
			id := f.cosign(f.approve(differs, "", nil, func(x *approval.Text) { x.SetUndoOn(c.policy) }))

			r := f.rollout(id, "the undo is judged", func(r view.Rollout) bool {
				return r.Record.Ended() && !(len(r.Restored) == 1 && r.Restored[0].State == "running")
			})
			if r.Failure() == nil || len(r.Restored) != 1 || r.Restored[0].State != c.restore || f.undos.Load() > 0 {
				t.Fatalf("after %d undos by the agent: %+v, %+v", f.undos.Load(), r.Progress, r.Restored)
			}
			wantText(t, r.Restored[0].Why, c.note)

			var left view.UndoPlan
			f.must(http.MethodPost, "/infra/rollouts/"+id+"/undo/web-1", nil, &left)
			if (len(left.Changes) > 0) != c.staysSick {
				t.Errorf("the plan of another undo is %+v", left)
			}
		})
	}
}

// applyAndUndo records what the process of an approved apply does if it undoes its run. The agent
// checks the host between the two runs.
func (h *testHost) applyAndUndo(ctx context.Context, planHash, id string, undo journal.Origin) {
	defer state.LockDir(h.dir)()
	run := func(o apply.Settings) string {
		h.mu.Lock()
		defer h.mu.Unlock()
		e, err := h.engine()
		if err != nil {
			h.f.t.Error(err)
			return ""
		}
		defer e.Close()

		o.Parallel, o.Confirmer = 1, journal.Confirmer{Approval: id}
		result, err := e.Apply(ctx, engine.ApplyOptions{Settings: o})
		if err != nil {
			h.f.t.Error(err)
			return ""
		}
		return result.Executed.RunID
	}

	undo.Undoes = run(apply.Settings{ConfirmPlan: planHash})
	h.check(ctx)
	h.check(ctx)
	run(apply.Settings{AutoConfirm: true, Origin: undo})
}
