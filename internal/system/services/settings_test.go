package services_test

import (
	"slices"
	"testing"

	"gyrum.ai/internal/system/services"
)

func TestChangedSettings(t *testing.T) {
	const before = "port = 5432\n#work_mem = 4MB\nmax_connections = 100 # a comment\nssl on\n"
	for after, want := range map[string][]string{
		before: nil,
		"ssl = 'on'\nPort=5432\nmax_connections = 100\n": nil,
		before + "max_connections = 50\n":                {"max_connections"},
		"port = 5432\nwork_mem = 8MB\nssl on\n":          {"max_connections", "work_mem"},
	} {
		if got := services.ChangedSettings(before, after); !slices.Equal(got, want) {
			t.Errorf("%q: got %q, want %q", after, got, want)
		}
	}
}
