package main

import "testing"

func TestACommandIsBuiltAloneUnderItsName(t *testing.T) {
	for _, group := range commandGroups() {
		for _, c := range group.commands {
			built := newRootWith(testProgram(), c.name).Commands()
			if len(built) != 1 || built[0].Name() != c.name {
				t.Errorf("%s: got %v", c.name, built)
			}
		}
	}
}
