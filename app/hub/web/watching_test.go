package web

import (
	"slices"
	"testing"

	"gyrum.ai/app/protocol/view"
)

func TestVersionsAreListedByHostsAndAge(t *testing.T) {
	want := []view.Version{
		{Gyrum: "0.11.0", Hosts: 2},
		{Gyrum: "0+1408.g3c647696", Hosts: 1},
		{Gyrum: "0.9.0", Hosts: 1},
		{Gyrum: "0.10.0~1480.g1a2b3c4", Hosts: 1},
		{Gyrum: "0.10.1", Hosts: 1},
	}

	got := slices.Clone(want)
	slices.Reverse(got)
	slices.SortFunc(got, byHostsAndAge)
	if !slices.Equal(got, want) {
		t.Errorf("got %v", got)
	}
}
