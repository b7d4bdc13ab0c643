package apply

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/readers"
)

// readingHand is an executor whose web.service reads /etc/web.conf and /etc/web.more.
type readingHand struct {
	Executor
	*world
	isDue bool
}

func (h *readingHand) HasDueInput(context.Context, *drift.Resource) bool { return false }

func (h *readingHand) Loads() readers.Loads { return h }
func (h *readingHand) LookAhead()           {}

func (h *readingHand) IsDue(_ context.Context, unit string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.isDue && unit == "web.service"
}

func (h *readingHand) MayRestart(_ context.Context, _ string, pending []string) bool {
	return !slices.Contains(pending, "/etc/web.conf") && !slices.Contains(pending, "/etc/web.more")
}

// withReader makes web.service a service of a type that reads some files.
func withReader(b *bench, serviceType string, files ...spec) {
	withUnitFacts(b, host.UnitState{
		ActiveState: "inactive", ServiceType: serviceType, CanStop: true, CanReload: true,
		Fragment: "/etc/systemd/system/web.service",
	})

	h := &readingHand{world: b.world}
	b.after["systemd_unit:web.service"] = func() { h.isDue = false }
	for _, f := range files {
		b.after[f.ID] = func() { _, h.isDue = b.units["web.service"] }
	}
	b.o.NewExecutor = func(ctx context.Context, on host.EffectFunc) (Executor, error) {
		var err error
		h.Executor, err = b.newHand(ctx, on)
		return h, err
	}
}

func TestTheRestartOfANewServiceForALaterFile(t *testing.T) {
	web := unit("web.service")
	conf := file("/etc/web.conf", "1")
	more := file("/etc/web.more", "1")
	use := command("use", false)
	start := "start " + web.ID
	write := "write " + conf.ID
	run := "run " + use.ID

	for name, tt := range map[string]struct {
		declared    []any
		serviceType string
		ranBefore   bool
		parallel    int
		failing     string
		want        []string
	}{
		"the file follows":      {declared: []any{"a", web, conf}, want: []string{start, write, start}},
		"the file precedes":     {declared: []any{"a", conf, web}, want: []string{write, start}},
		"it is in another role": {declared: []any{"a", web, "b", conf}, want: []string{start, write, start}},
		"a command follows":     {declared: []any{"a", web, conf, use}, want: []string{start, write, start, run}},
		"it ran before":         {declared: []any{"a", web, conf}, ranBefore: true, want: []string{write}},
		"it is a job":           {declared: []any{"a", web, conf}, serviceType: "oneshot", want: []string{start, write}},
		"its start has failed":  {declared: []any{"a", web, conf}, failing: web.ID, want: []string{start, write, start}},
		"roles run side by side": {
			declared: []any{"a", web, conf, use}, parallel: 2,
			want: []string{start, write, start, run},
		},
		"a command separates two files": {
			declared: []any{"a", web, conf, use, more},
			want:     []string{start, write, run, "write " + more.ID, start},
		},
		"a command fails before the last file": {
			declared: []any{"a", web, conf, use, more}, failing: use.ID,
			want: []string{start, write, run},
		},
	} {
		t.Run(name, func(t *testing.T) {
			b := newBench(t, tt.declared...)
			b.o.Parallel = tt.parallel
			withReader(b, cmp.Or(tt.serviceType, "simple"), conf, more)
			if tt.ranBefore {
				b.units[web.Name] = map[string]string{}
			}
			if tt.failing != "" {
				b.fail[tt.failing] = errors.New("broken")
			}

			result := b.apply()
			same(t, "the actions", b.did, tt.want)
			if isOK := result.ExitCode() == drift.ExitOK; isOK != (tt.failing == "") {
				t.Errorf("the results are %s", results(result.Executed))
			}
		})
	}
}

func TestAFailedRestartOfANewServiceIsInTheJournal(t *testing.T) {
	web := unit("web.service")
	conf := file("/etc/web.conf", "1")
	b := newBench(t, "a", web, conf)
	withReader(b, "simple", conf)
	noteChange := b.after[conf.ID]
	b.after[conf.ID] = func() {
		noteChange()
		b.fail[web.ID] = errors.New("broken")
	}

	result := b.apply()
	want := []string{web.ID + " applied", conf.ID + " applied", web.ID + " failed"}
	same(t, "the results", results(result.Executed), want)
	if result.ExitCode() != drift.ExitError {
		t.Errorf("the exit code is %d", result.ExitCode())
	}

	log, err := journal.Read(b.fs, stateDir, result.Executed.RunID)
	if err != nil {
		t.Fatal(err)
	}
	same(t, "the journal", results(&drift.Report{Items: log.Items}), want)
}

func TestAnUndoGoesOnIfALoopingServiceHasFailedSinceItsPlan(t *testing.T) {
	web := unit("web.service")
	web.State = "stopped"
	b := newBench(t, "a", web)
	b.o.Origin.Undoes = "earlier"
	b.units[web.Name] = map[string]string{}
	withUnitFacts(b, host.UnitState{ActiveState: "failed"})
	b.acting[web.ID] = func() { delete(b.units, web.Name) }

	if result := b.apply(); result.ExitCode() != drift.ExitOK {
		t.Errorf("the results are %s", results(result.Executed))
	}
}
