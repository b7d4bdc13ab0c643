package plan

import (
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

// inputNames returns the inputs of s that the action of by changes.
func inputNames(s, by *Step) string {
	var names []string
	for _, in := range ChangesOf([]*Step{by}).inputsOf(s) {
		names = append(names, in.name)
	}
	return strings.Join(names, " ")
}

// TestAFolderIsAnInputByItsMode: of a folder nothing but mode and owner is declared, so a change of those is the change that
// restart_on waits for. Of a file they are none.
func TestAFolderIsAnInputByItsMode(t *testing.T) {
	f := func(kind drift.ThingKind) *Step {
		return &Step{Resource: drift.Resource{ID: string(kind) + ":/a"}, footprint: footprint{kind: kind, path: "/a", present: true}, Decision: &drift.Decision{Verb: drift.Chmod}}
	}
	u := &Step{footprint: footprint{kind: drift.Unit}, Observation: drift.Observation{Inputs: []string{"directory:/a", "file:/a"}}}
	if got := inputNames(u, f(drift.Directory)); got != "directory:/a" {
		t.Errorf("the mode of a folder: %q", got)
	}
	if got := inputNames(u, f(drift.File)); got != "" {
		t.Errorf("the mode of a file: %q", got)
	}
	line := f(drift.File)
	line.Resource.ID, line.Decision.Verb = "line:/a#k", drift.Write
	if got := inputNames(u, line); got != "file:/a" {
		t.Errorf("a line of the file: %q", got)
	}
}

// TestWhatAPackageTakesAlongMustLeave: a change that removes another package is settled by an item that removes it too, wherever
// it stands, and by no later one that changes it otherwise.
func TestWhatAPackageTakesAlongMustLeave(t *testing.T) {
	for name, tt := range map[string]struct {
		at     int
		brings bool
		want   string
	}{
		"it leaves later":         {2, false, "package:b"},
		"it leaves earlier":       {0, false, "package:b"},
		"it is upgraded earlier":  {0, true, "package:b"},
		"it is upgraded later on": {2, true, ""},
	} {
		a := &Step{position: 1, Resource: drift.Resource{ID: "package:a"}, footprint: footprint{kind: drift.Package}, Observation: drift.Observation{Inputs: []string{"package:b"}}}
		b := &Step{position: tt.at, Resource: drift.Resource{ID: "package:b"}, footprint: footprint{kind: drift.Package, present: tt.brings}, Decision: &drift.Decision{Verb: drift.Upgrade}}
		if got := inputNames(a, b); got != tt.want {
			t.Errorf("%s: %q", name, got)
		}
	}
}

// TestWhatAnAccountTakesAlong: a membership changes its user, and a user its memberships, keys and files.
func TestWhatAnAccountTakesAlong(t *testing.T) {
	step := func(f footprint) *Step { return &Step{footprint: f, Decision: &drift.Decision{Verb: drift.Write}} }
	user := step(footprint{kind: drift.User, accounts: []string{"user:bob"}})
	membership := step(footprint{belongsTo: []string{"user:bob", "group:docker"}})
	file := step(footprint{kind: drift.File, path: "/a", belongsTo: []string{"user:bob", "group:root"}})
	others := step(footprint{kind: drift.File, path: "/b", belongsTo: []string{"user:root", "group:root"}})
	for name, tt := range map[string]struct {
		by, s *Step
		want  bool
	}{
		"a membership, its user": {membership, user, true}, "a user, its membership": {user, membership, true},
		"a user, its file": {user, file, true}, "a user, another's file": {user, others, false}, "a file, its user": {file, user, false},
	} {
		if got := ChangesOf([]*Step{tt.by}).Disturb(tt.s); got != tt.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}

// A command that is due because of its inputs may not be due any more once a step has written one of them.
func TestAnInputDisturbsACommand(t *testing.T) {
	command := &Step{Resource: drift.Resource{ID: "command:c"}, Observation: drift.Observation{Inputs: []string{"file:/a"}}}
	for path, want := range map[string]bool{"/a": true, "/b": false} {
		written := &Step{Resource: drift.Resource{ID: "file:" + path}, footprint: footprint{kind: drift.File, path: path}, Decision: &drift.Decision{Verb: drift.Write}}
		if got := ChangesOf([]*Step{written}).Disturb(command); got != want {
			t.Errorf("a change of %s disturbs it: %t", path, got)
		}
	}
}

// A file that keeps its owner gets that of a recursive directory above it, which must not block its own action.
func TestRecursiveOwnershipDisturbsWhatIsInside(t *testing.T) {
	for _, c := range []struct {
		declared, path, realPath string
		want                     bool
	}{
		{`{"recursive":true}`, "/a/b/c", "", true},
		{`{"recursive":true}`, "/link/c", "/a/c", true},
		{`{"recursive":true}`, "/ab", "", false},
		{`{}`, "/a/b", "", false},
	} {
		dir := &Step{Resource: drift.Resource{Type: "directory", Declared: []byte(c.declared)},
			footprint: footprint{kind: drift.Directory, path: "/a"}, Decision: &drift.Decision{Verb: drift.Chown}}
		file := &Step{footprint: footprint{kind: drift.File, path: c.path}, realPath: c.realPath}
		if got := ChangesOf([]*Step{dir}).Disturb(file); got != c.want {
			t.Errorf("%+v: %t", c, got)
		}
	}
}

// Built-in types declare their live state in makes. Custom types of 0.3.0 imply it through conflicts.
func TestWhatDisturbsLiveState(t *testing.T) {
	step := func(traits drift.Traits, declared string) *Step {
		r := drift.Resource{Declared: []byte(`{"id":"a",` + declared + `}`), CustomTraits: &traits}
		return &Step{Resource: r, footprint: footprintOf(r, drift.Type{Traits: traits}), Decision: &drift.Decision{Verb: drift.Write}}
	}
	steps := map[string]*Step{"file": step(*drift.TraitsOf("file"), `"path":"/a"`), "unit": step(*drift.TraitsOf("systemd_unit"), `"name":"nftables.service"`)}
	for _, typ := range []string{"sysctl", "ufw_rule", "nftables_table", "postgres_role"} {
		steps[typ] = step(*drift.TraitsOf(typ), `"name":"a"`)
	}
	for _, conflict := range []string{"sysctl", "ufw", "nftables"} {
		steps["x_"+conflict] = step(drift.Traits{Dispatch: drift.Dispatch{Conflicts: []string{conflict}}}.WithDefaults(), `"key":"a"`)
	}
	const kernel = "sysctl ufw_rule x_sysctl x_ufw"
	for by, want := range map[string]string{
		"file": "file " + kernel, "unit": "unit nftables_table x_nftables " + kernel, "sysctl": kernel, "ufw_rule": kernel, "x_ufw": kernel,
		"nftables_table": "unit", "x_nftables": "unit", "postgres_role": "",
	} {
		for name, s := range steps {
			if got := ChangesOf([]*Step{steps[by]}).Disturb(s); got != slices.Contains(strings.Fields(want), name) {
				t.Errorf("%s disturbs %s: %t", by, name, got)
			}
		}
	}
}

func TestARestartConcernsTheStateInADaemon(t *testing.T) {
	unit := &Step{Resource: drift.Resource{ID: "systemd_unit:d"}, footprint: footprint{kind: drift.Unit, unit: "d"},
		Decision: &drift.Decision{Verb: drift.Start, Params: []byte(`{"restart":true}`)}, position: 1}
	for _, queriesSocket := range []bool{true, false} {
		r := drift.Resource{ID: "x_a:a", Declared: []byte(`{}`), CustomTraits: &drift.Traits{}}
		s := &Step{Resource: r, footprint: footprintOf(r, drift.Type{QueriesSocket: queriesSocket}),
			Decision: &drift.Decision{Verb: drift.Write}}
		if got := ChangesOf([]*Step{unit}).Disturb(s); got != queriesSocket {
			t.Errorf("socket %t: disturbed is %t", queriesSocket, got)
		}
		if got := Relying([]*Step{unit}, &Target{})(s); got != queriesSocket {
			t.Errorf("socket %t: waits until the unit has proved to run is %t", queriesSocket, got)
		}

		s.Observation.Inputs = []string{unit.Resource.ID}
		if got := order([]*Step{s, unit}, &Target{})[0] == unit; got != queriesSocket {
			t.Errorf("socket %t: comes behind its input is %t", queriesSocket, got)
		}
	}
}
