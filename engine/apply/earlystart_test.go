package apply

import (
	"encoding/json"
	"slices"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/plan"
	"gyrum.ai/internal/drift"
)

// withUnitFacts lets the units of a bench report a state, and whether they run.
func withUnitFacts(b *bench, state host.UnitState) {
	b.unitFacts = func(isActive bool) json.RawMessage {
		now := state
		if isActive {
			now.ActiveState = "active"
		}
		facts, _ := json.Marshal(now) // it has only plain fields
		return facts
	}
}

func TestTheStartOfAServiceThatItsPackageHasStarted(t *testing.T) {
	install := pkg("web")
	conf := file("/etc/web.conf", "1")
	web := unit("web.service")
	simplest := []any{"web", install, conf, web}

	for name, tt := range map[string]struct {
		declared  []any
		facts     string
		ranBefore bool
		restarts  bool
	}{
		"the simplest role":              {declared: simplest, restarts: true},
		"a command configures it":        {declared: []any{"web", install, command("set", false), web}, restarts: true},
		"another package comes between":  {declared: []any{"web", install, conf, pkg("tool"), web}, restarts: true},
		"each is in a role of its own":   {declared: []any{"a", install, "b", conf, "c", web}, restarts: true},
		"nothing follows the package":    {declared: []any{"web", conf, install, web}},
		"only an earlier role has files": {declared: []any{"tool", pkg("tool"), conf, "web", install, web}},
		"it ran before the apply":        {declared: simplest, ranBefore: true},
		"it was starting before":         {declared: simplest, facts: `{"active_state":"activating"}`},
		"it refuses to stop":             {declared: simplest, facts: `{"can_stop":false}`},
		"it is no service":               {declared: simplest, facts: `{"service_type":""}`},
		"it is not a package's":          {declared: simplest, facts: `{"fragment":"/etc/systemd/system/web.service"}`},
		"it is a command":                {declared: simplest, facts: `{"service_type":"oneshot"}`},
		"it is declared by an alias": {
			declared: simplest, restarts: true,
			facts: `{"fragment":"/etc/systemd/system/web.service","alias_of":"server.service"}`,
		},
		"it stands for its instances": {
			declared: simplest, facts: `{"service_type":"oneshot","can_reload":true}`, restarts: true,
		},
	} {
		t.Run(name, func(t *testing.T) {
			state := host.UnitState{
				ActiveState: "inactive", ServiceType: "simple", CanStop: true,
				Fragment: "/usr/lib/systemd/system/web.service",
			}
			err := json.Unmarshal(plan.OrNull([]byte(tt.facts)), &state)
			if err != nil {
				t.Fatal(err)
			}

			b := newBench(t, tt.declared...)
			withUnitFacts(b, state)
			start := func() { b.units[web.Name] = map[string]string{} }
			b.after[install.ID] = start
			if tt.ranBefore {
				start()
			}

			result := b.apply()
			if slices.Contains(b.did, "start "+web.ID) != tt.restarts || result.ExitCode() != drift.ExitOK {
				t.Errorf("did %q: %s", b.did, results(result.Executed))
			}
		})
	}
}
