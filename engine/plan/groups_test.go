package plan

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

// step returns an acting step from "role kind path", such as "web file /etc/a". A trailing "!" makes it one that does not act.
func step(t *testing.T, text string) *Step {
	t.Helper()
	words := strings.Fields(text)
	s := &Step{Resource: drift.Resource{Role: words[0], ID: words[1] + ":" + words[2]}, Decision: &drift.Decision{Verb: drift.Write}}
	s.footprint = footprint{kind: drift.ThingKind(words[1]), present: true}
	switch words[1] {
	case "file", "directory":
		s.footprint.path = words[2]
	case "unit":
		s.footprint.unit = words[2]
	case "package":
		s.footprint.wide = true
	case "command":
		s.footprint.kind, s.footprint.wide = "", true
	}
	if len(words) > 3 {
		s.Decision.Verb = drift.Verb(words[3])
	}
	return s
}

// TestAnIDIsFreeFirst: a group waits for the one that has its gid, and what needs the group waits with it.
func TestAnIDIsFreeFirst(t *testing.T) {
	steps := []*Step{step(t, "a group new"), step(t, "a file /other"), step(t, "a file /new"), step(t, "a user old remove"), step(t, "a group old remove")}
	steps[0].Observation.Inputs = []string{"group:old"}
	steps[2].Follows = []*Step{steps[0]}
	steps[4].Observation.Inputs = []string{"user:old"}
	var got []string
	for i, s := range steps {
		s.position = i
	}
	for _, s := range order(steps, &Target{}) {
		got = append(got, s.Resource.ID)
	}
	if want := "file:/other user:old group:old group:new file:/new"; strings.Join(got, " ") != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// TestACommandBetweenTwoAccounts relies on the first one, which takes the id that the second one gives up only after the command.
func TestACommandBetweenTwoAccounts(t *testing.T) {
	steps := []*Step{step(t, "a user new"), step(t, "a command c run"), step(t, "a unit u start"), step(t, "a user old")}
	steps[0].Observation.Inputs = []string{"user:old"}
	var got []string
	for i, s := range steps {
		s.position = i
	}
	for _, s := range order(steps, &Target{}) {
		got = append(got, s.Resource.ID)
	}
	if want := "user:old user:new command:c unit:u"; strings.Join(got, " ") != want {
		t.Errorf("%q, want %q", got, want)
	}
}

// A command waits for an input that relies on it. That must not make a later unit start before its file exists.
func TestACommandBeforeItsInput(t *testing.T) {
	steps := []*Step{step(t, "a command c run"), step(t, "a file /input"), step(t, "a file /u.service"), step(t, "a unit u start")}
	steps[0].Observation.Inputs = []string{"file:/input"}
	steps[3].Observation.Inputs = []string{"file:/u.service"}
	var got []string
	for i, s := range steps {
		s.position = i
	}
	for _, s := range order(steps, &Target{}) {
		got = append(got, s.Resource.ID)
	}
	if want := "command:c file:/input file:/u.service unit:u"; strings.Join(got, " ") != want {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestGroups(t *testing.T) {
	for name, tt := range map[string]struct{ steps, want string }{
		"neighbours of one kind":                  {"a file /a, a file /b, a directory /c, a unit u, a unit v, a package p, a package q, a file /d", "0-2 3-4 5-6 7"},
		"what changes none of the three is alone": {"a command c, a command d, a user u, a user v, a file /a", "0 1 2 3 4"},
		"a file in a folder of the group":         {"a directory /d, a file /d/x, a directory /d/e, a file /d/e/y", "0-3"},
		"below a path that is no new folder":      {"a directory /d chmod, a file /d/x", "0 1"},
		"below a link":                            {"a file /d, a file /d/x", "0 1"},
		"two parts of one file":                   {"a file /f, a file /f, a file /g", "0 1-2"},
		"a folder goes after what was in it":      {"a file /d/x remove, a directory /d remove", "0-1"},
		"a step that does nothing ends no group":  {"a file /a, a unit u noop, a file /b", "0-2"},
		"roles go on in one group":                {"a file /a, b file /b", "0-1"},
	} {
		var steps []*Step
		for _, text := range strings.Split(tt.steps, ", ") {
			steps = append(steps, step(t, text))
		}
		var got []string
		at := 0
		for _, g := range Groups(steps, &Target{}, false) {
			if last := at + len(g.Steps) - 1; last > at {
				got = append(got, fmt.Sprintf("%d-%d", at, last))
			} else {
				got = append(got, fmt.Sprint(at))
			}
			at += len(g.Steps)
		}
		if strings.Join(got, " ") != tt.want {
			t.Errorf("%s: %v, want %s", name, got, tt.want)
		}
	}
}

// With roles beside each other, a group waits only for groups that were formed before it, so no two wait for each other.
func TestGroupsBesideEachOther(t *testing.T) {
	target := &Target{Roles: []Role{{Name: "host"}, {Name: "a"}, {Name: "b", Requires: []string{"a"}}, {Name: "c"}}}
	steps := []*Step{step(t, "host file /h"), step(t, "a file /a"), step(t, "c file /c"), step(t, "b file /b"), step(t, "c file /c2"), step(t, "a file /a2")}
	steps[4].Follows = []*Step{steps[3]}
	steps[1].Resource.SharedWith = []string{"c"}
	groups := Groups(steps, target, true)
	of := map[*Step]int{}
	for i, g := range groups {
		for _, before := range g.After {
			if slices.Index(groups, before) >= i {
				t.Errorf("group %d waits for group %d", i, slices.Index(groups, before))
			}
		}
		for _, s := range g.Steps {
			of[s] = i
			if s.Resource.Role != g.Steps[0].Resource.Role {
				t.Errorf("group %d has several roles", i)
			}
		}
	}
	for after, before := range map[int]int{1: 0, 2: 1, 3: 1, 4: 3} {
		if a, b := groups[of[steps[after]]], groups[of[steps[before]]]; !slices.Contains(a.After, b) {
			t.Errorf("%s does not wait for %s", steps[after].Resource.ID, steps[before].Resource.ID)
		}
	}
	if of[steps[1]] != of[steps[5]] || of[steps[2]] == of[steps[4]] {
		t.Errorf("groups: %v", of)
	}
}
