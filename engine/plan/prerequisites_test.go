package plan

import (
	"fmt"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestTheLikeliestForAUnitHasItsName(t *testing.T) {
	for name, declared := range map[string][]string{
		"nginx.service":              {"nginx", "other"},
		"redis.service":              {"redis-server:arm64", "other"},
		"postgresql@17-main.service": {"postgresql", "other"},
	} {
		earlier := newProviders()
		for _, pkg := range declared {
			earlier.add(&Step{Resource: drift.Resource{Role: "r", ID: "package:" + pkg}, footprint: footprint{kind: drift.Package, wide: true}})
		}
		want := fmt.Sprintf("unit %s is not there yet; package:%s is expected to bring it", name, declared[0])
		found, note := earlier.find(&Step{Resource: drift.Resource{Role: "r"}}, drift.Need{Kind: "unit", Name: name})
		if found == nil || found.Resource.ID != "package:"+declared[0] || note != want {
			t.Errorf("%q, want %q", note, want)
		}
	}
}

// What the plan expected to bring something is what an error names when it is still missing, each need its own.
func TestWhoWasExpected(t *testing.T) {
	s := &Step{Decision: &drift.Decision{Needs: []drift.Need{{Kind: "user", Name: "u"}, {Kind: "group", Name: "g"}, {Kind: "path", Name: "/opt"}}}}
	for _, id := range []string{"a", "b", "c"} {
		s.Follows = append(s.Follows, &Step{Resource: drift.Resource{ID: "package:" + id}})
	}
	for id, need := range map[string]drift.Need{"a": {Kind: "user", Name: "u"}, "b": {Kind: "group", Name: "g"}, "c": {Kind: "path", Name: "/opt/x"}} {
		if got, want := s.ExpectedFrom(need), fmt.Sprintf(" (package:%s was expected to bring it and did not)", id); got != want {
			t.Errorf("%v: %q, want %q", need, got, want)
		}
	}
	if got := s.ExpectedFrom(drift.Need{Kind: "unit", Name: "u.service"}); got != "" {
		t.Errorf("what nobody was expected to bring: %q", got)
	}
}

// Two lines of one file do not create it for each other.
func TestWhoCreatesASharedFile(t *testing.T) {
	line := func(id string, needs ...drift.Need) *Step {
		return &Step{Resource: drift.Resource{Role: "r", ID: id}, footprint: footprint{kind: drift.File, path: "/etc/a", present: true, shared: true},
			Decision: &drift.Decision{Verb: drift.Write, Needs: needs}}
	}
	need := drift.Need{Kind: "file", Name: "/etc/a", Text: "give create"}
	first, second, third := line("first", need), line("second"), line("third", need)
	resolvePrerequisites([]*Step{first, second, third})
	if first.blocked != "give create" || second.blocked != "" || third.blocked != "" || len(third.Follows) != 1 || third.Follows[0] != second {
		t.Errorf("blocked: %q, %q, %q; the third follows %d", first.blocked, second.blocked, third.blocked, len(third.Follows))
	}
}

// No unrelated package or command makes the home of a new user, so the plan is blocked before it changes anything.
func TestAMissingHomeBlocksThePlan(t *testing.T) {
	need := drift.Need{Kind: "path", Name: "/home/ann", Text: "declare the home"}
	acting := func(id, declared string, f footprint, needs ...drift.Need) *Step {
		f.present = true
		return &Step{Resource: drift.Resource{ID: id, Declared: []byte(declared)}, footprint: f, Decision: &drift.Decision{Verb: drift.Write, Needs: needs}}
	}
	for run, want := range map[string]string{"hostname web-1": need.Text, "mkhomedir_helper $u": "", "install -d ~ann": ""} {
		key := acting("ssh_key:ann#k", "", footprint{}, need)
		resolvePrerequisites([]*Step{
			acting("package:curl", "", footprint{kind: drift.Package, wide: true}), acting("command:c", run, footprint{wide: true}),
			acting("user:ann", "", footprint{accounts: []string{"user:ann"}}), key,
		})
		if key.blocked != want {
			t.Errorf("after %s: blocked by %q, want %q", run, key.blocked, want)
		}
	}
}
