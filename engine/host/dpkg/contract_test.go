package dpkg_test

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/record/fault"
)

type backEnd interface {
	host.Packages
	host.PackageWriter
}

func TestContractOfTheModel(t *testing.T) {
	p := hosttest.NewHost().Packages
	p.Offer(hosttest.Package{Name: "tiny-a", Version: "1.0"}, hosttest.Package{Name: "tiny-b", Version: "1:0.5", Depends: []string{"tiny-a"}})
	for _, version := range []string{"1.0-1", "1.1-1", "2.0-1", "2.0~rc1-1"} {
		p.Offer(hosttest.Package{Name: "gyrum-prober", Version: version})
	}
	contract(t, p)
}

// contract is what every package back end must do. The repository offers the packages of TestContractOfTheModel, and none is installed.
func contract(t *testing.T, b backEnd) {
	type change = host.PackageChange
	const p = "gyrum-prober"
	ctx := t.Context()
	for _, s := range []struct {
		name      string
		change    change
		mayRemove []string
		// simulated and changed are the affected packages or the code of a fault. has are the installed packages afterwards.
		simulated, changed, has string
	}{
		{"unknown name", change{Name: "nosuch"}, nil, "not-available", "not-available", ""},
		{"unknown version", change{Name: p, Version: "9"}, nil, "not-available", "not-available", ""},
		{"remove a missing package", change{Name: p, Absent: true}, nil, "", "", ""},
		{"newest version", change{Name: p}, nil, "install p=2.0-1", "p=2.0-1", "p=2.0-1"},
		{"again", change{Name: p}, nil, "", "", "p=2.0-1"},
		{"unwanted downgrade", change{Name: p, Version: "1.0-1"}, nil, "downgrade p=1.0-1", "invalid", "p=2.0-1"},
		{"downgrade", change{Name: p, Version: "1.0-1", Downgrade: true}, nil, "downgrade p=1.0-1", "p=1.0-1", "p=1.0-1"},
		{"hold without an upgrade", change{Name: p, Hold: host.OnHold}, nil, "", "", "p=1.0-1,held"},
		{"upgrade a held package", change{Name: p, Version: "1.1-1"}, nil, "held", "held", "p=1.0-1,held"},
		{"remove a held package", change{Name: p, Absent: true}, nil, "held", "held", "p=1.0-1,held"},
		{"move a declared hold", change{Name: p, Version: "1.1-1", Hold: host.OnHold}, nil, "held", "p=1.1-1", "p=1.1-1,held"},
		{"release", change{Name: p, Hold: host.Release}, nil, "", "", "p=1.1-1"},
		{"upgrade", change{Name: p, Version: "2.0~rc1-1"}, nil, "upgrade p=2.0~rc1-1", "p=2.0~rc1-1", "p=2.0~rc1-1"},
		{"purge", change{Name: p, Absent: true, Purge: true}, nil, "remove p", "p-", ""},
		{"dependency", change{Name: "tiny-b"}, nil, "install a=1.0 b=1:0.5", "a=1.0 b=1:0.5", "a=1.0,automatic b=1:0.5"},
		{"want the dependency", change{Name: "tiny-a"}, nil, "", "", "a=1.0 b=1:0.5"},
		{"remove the dependency", change{Name: "tiny-a", Absent: true}, nil, "would-remove", "would-remove", "a=1.0 b=1:0.5"},
		{"remove both", change{Name: "tiny-a", Absent: true}, []string{"tiny-b"}, "would-remove", "a- b-", ""},
	} {
		sim, err := b.Simulate(ctx, s.change)
		if err != nil || sim.OK != (sim.Reason == nil) {
			t.Fatalf("%s: %+v, %v", s.name, sim, err)
		}
		r := b.Change(ctx, []change{s.change}, s.mayRemove...)[0]
		if got, want := []string{simulated(sim), changed(r), installed(t, b)}, []string{s.simulated, s.changed, s.has}; !slices.Equal(got, want) {
			t.Errorf("%s: got %q, want %q", s.name, got, want)
		}
	}
	if r := b.Change(ctx, []change{{Name: "nosuch"}, {Name: "tiny-a"}}); changed(r[0]) != "not-available" || changed(r[1]) != "a=1.0" {
		t.Errorf("an impossible change must fail alone: %+v", r)
	}
	if names, err := b.NotOffered(ctx, map[string]string{p: "9", "tiny-a": "1.0"}); err != nil || !slices.Equal(names, []string{p}) {
		t.Errorf("NotOffered = %q, %v", names, err)
	}
	if r := b.Change(ctx, []change{{Name: "tiny-a", Absent: true}}); changed(r[0]) != "a-" {
		t.Errorf("remove: %+v", r)
	}
	if s, err := b.Package(ctx, "nosuch"); err != nil || s.Known || s.Installed {
		t.Errorf("Package(nosuch) = %+v, %v", s, err)
	}
	if is, err := b.Interrupted(ctx); is || err != nil {
		t.Errorf("Interrupted = %v, %v", is, err)
	}
}

func short(words []string) string {
	return strings.NewReplacer("gyrum-prober", "p", "tiny-", "").Replace(strings.Join(words, " "))
}

func simulated(s host.PackageSimulation) string {
	if s.Reason != nil {
		return s.Reason.Code
	}
	var words []string
	for verb, names := range map[string][]string{"install": s.Installs, "upgrade": s.Upgrades, "downgrade": s.Downgrades, "remove": s.Removes} {
		if len(names) > 0 {
			words = append(append(words, verb), names...)
		}
	}
	return short(words)
}

func changed(r host.PackageResult) string {
	if r.Err != nil {
		return short(append(r.Changed, fault.Of(r.Err).Code))
	}
	return short(r.Changed)
}

func installed(t *testing.T, b backEnd) string {
	b.Forget()
	var words []string
	for _, name := range []string{"gyrum-prober", "tiny-a", "tiny-b"} {
		s, err := b.Package(t.Context(), name)
		if err != nil || s.Half {
			t.Fatalf("%s: %+v, %v", name, s, err)
		}
		if s.Held {
			s.Version += ",held"
		}
		if s.Automatic {
			s.Version += ",automatic"
		}
		if s.Installed {
			words = append(words, name+"="+s.Version)
		}
	}
	return short(words)
}
