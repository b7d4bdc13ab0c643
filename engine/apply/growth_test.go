package apply

import (
	"context"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// BenchmarkGrowth checks hosts of three sizes. What a resource costs (cpu-ns/resource) must not depend on how many there are.
// The plugins answer from memory, so nearly all of the time is the engine's own.
//
//	go test ./engine/apply -run '^$' -bench Growth -benchtime 3x -cpuprofile cpu.out
func BenchmarkGrowth(b *testing.B) {
	for _, c := range []struct {
		name string
		growing
	}{
		{"in sync", growing{}},
		{"files drifted", growing{drifted: []string{"file"}}},
		{"all drifted", growing{drifted: []string{"file", "directory", "package", "systemd_unit"}}},
		{"packages bring", growing{drifted: []string{"file", "package"}, needy: true}},
	} {
		for _, n := range []int{1000, 10000, 30000} {
			b.Run(fmt.Sprintf("%s/%d", c.name, n), func(b *testing.B) {
				o := &plan.Options{
					State: hosttest.NewFS(hosttest.NewPower()), StateDir: stateDir, Running: &lock{}, Random: &counter{},
					Resolve: func(p string) (string, error) { return p, nil }, Simulate: true, Target: grown(n),
				}
				for typ, traits := range traits {
					o.Types = append(o.Types, drift.Type{Name: typ, Observe: "sha256:o", Apply: "sha256:a", Traits: traits})
				}
				before := processorTime(b)
				for b.Loop() {
					if _, err := plan.Make(context.Background(), o, c.growing); err != nil {
						b.Fatal(err)
					}
				}
				b.ReportMetric(float64(processorTime(b)-before)/float64(b.N)/float64(n), "cpu-ns/resource")
			})
		}
	}
}

// processorTime returns what this process has used of the processors, which other processes do not disturb as they do the clock.
func processorTime(b *testing.B) time.Duration {
	var used syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &used); err != nil {
		b.Fatal(err)
	}
	return time.Duration(used.Utime.Nano() + used.Stime.Nano())
}

// grown declares n resources in roles of a hundred: of ten, one is a package, one a folder, seven are files, the last of them a
// unit's definition, and one is that unit.
func grown(n int) plan.Target {
	t := plan.Target{Host: "t", Catalog: drift.Catalog{Digest: "sha256:c"}, Roles: []plan.Role{{Name: plan.BaseRole}}}
	for i := 0; len(t.Resources) < n; i++ {
		if i%10 == 0 {
			t.Roles = append(t.Roles, plan.Role{Name: fmt.Sprintf("r%d", i/10), Requires: []string{plan.BaseRole}})
		}
		folder := fmt.Sprintf("/srv/a%d", i)
		own := file(fmt.Sprintf("/etc/systemd/system/a%d.service", i), "x")
		of := []spec{pkg(fmt.Sprintf("a%d", i)), dir(folder)}
		for k := range 6 {
			of = append(of, file(fmt.Sprintf("%s/%d", folder, k), "x"))
		}
		of = append(of, own, unit(fmt.Sprintf("a%d.service", i), own.ID))
		for _, s := range of {
			t.Resources = append(t.Resources, s.resource(t.Roles[len(t.Roles)-1].Name))
		}
	}
	return t
}

// growing answers for any number of resources, each on its own. Those of the drifted types are not as declared.
type growing struct {
	drifted []string
	needy   bool // every file needs a group that nothing makes for certain
}

func (growing) Warm(...string) {}

func (g growing) Observe(_ context.Context, typ string, rs []drift.Resource) ([]drift.Observation, error) {
	out := make([]drift.Observation, len(rs))
	for i, r := range rs {
		out[i] = drift.Observation{Observed: raw(`{"exists":%t}`, !slices.Contains(g.drifted, typ)), Inputs: specOf(r).Inputs}
	}
	return out, nil
}

func (g growing) Diff(_ context.Context, typ string, in []drift.DiffInput) ([]*drift.Decision, error) {
	verbs := map[string]drift.Verb{"package": drift.Install, "systemd_unit": drift.Start}
	out := make([]*drift.Decision, len(in))
	for i, d := range in {
		if !slices.Contains(g.drifted, typ) && len(d.Changing.Inputs) == 0 {
			continue
		}
		out[i] = &drift.Decision{Verb: drift.Write, Severity: drift.SeverityDrift, Reason: drift.Reason{Code: "content-differs"}}
		if verb, ok := verbs[typ]; ok {
			out[i].Verb = verb
		}
		if g.needy && typ == "file" {
			out[i].Needs = []drift.Need{{Kind: "group", Name: "app"}}
		}
	}
	return out, nil
}
