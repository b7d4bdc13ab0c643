package host

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/system/confine"
)

// Every row needs a unique name, a text, and a handler for its side.
func TestEveryRowIsWhole(t *testing.T) {
	table := Capabilities()
	for _, c := range table {
		if asks, does := c.Handler.ask != nil, c.Handler.do != nil; asks != (c.Side == Read) || does != (c.Side == Write) {
			t.Errorf("%s: the side is %q; a question has it and a handler from ask, an effect one from do: %v, %v", c.Name, c.Side, asks, does)
		}
		if c.privilege != 0 && c.Side != Read || c.privilege&^(confine.Firewall|confine.SetUser) != 0 {
			t.Errorf("%s: only a query has a privilege, and engine.AllPrivileges must include it", c.Name)
		}
		if c.Name == "" || c.Doc == "" {
			t.Errorf("a row lacks its name or its text: %q, %q", c.Name, c.Doc)
		}
	}
	if len(byName()) != len(table) {
		t.Errorf("%d rows have %d names", len(table), len(byName()))
	}
}

// An effect that removes, stops or starts something requires that this is declared. The exceptions run what the
// resource itself declares or what the plan shows for it, or change nothing on the host. The templates of program_change
// have their own requirements.
func TestEveryEffectHasARequirement(t *testing.T) {
	for _, c := range Capabilities() {
		switch none := c.Requires == (Requirement{}); {
		case c.Side == Read && !none:
			t.Errorf("%s reads and needs no requirement", c.Name)
		case c.Side == Read:
		case none && !slices.Contains([]string{"command_run", "compose_change", "program_change", "unit_reload"}, c.Name):
			t.Errorf("%s can be used whatever the resource declares", c.Name)
		case strings.HasSuffix(c.Name, "_remove") && c.Requires != declaredAbsent:
			t.Errorf("%s removes, and requires %+v", c.Name, c.Requires)
		}
	}
}
