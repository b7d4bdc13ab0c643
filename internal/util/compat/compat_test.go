package compat

import (
	"strings"
	"testing"
)

func TestIsOutdated(t *testing.T) {
	for reported, want := range map[string]bool{
		"":                            true,
		"0+1408.g3c647696":            true,
		"v0.0.0-20261226-3c647696":    true,
		"0.9.0":                       true,
		"0.10.0+32.gc97673a19b79":     true,
		Oldest:                        false,
		"v" + Oldest:                  false,
		Oldest + "~1480.g1a2b3c4":     false,
		"100.0.0~1480.g1a2b3c4.dirty": false,
	} {
		if got := IsOutdated(reported); got != want {
			t.Errorf("%q: got %v", reported, got)
		}
	}
}

func TestNeededComparesNumbers(t *testing.T) {
	files := map[string]string{Marker("0.10.0"): "", Marker("0.9.0"): "", "host-roles/a/files" + Marker("9.0.0"): ""}
	if got := Needed(files); got != "0.10.0" {
		t.Errorf("got %s", got)
	}
	if got := Needed(nil); got != "" {
		t.Errorf("without a marker: %s", got)
	}
}

func FuzzMarked(f *testing.F) {
	f.Add(Marker("1.20.3"))
	f.Add(Marker("1.2/../3"))
	f.Fuzz(func(t *testing.T, path string) {
		version := Marked(path)
		if strings.Trim(version, "0123456789.") != "" {
			t.Errorf("%q names the version %q", path, version)
		}
		if version != "" && Marked(Marker(version)) != version {
			t.Errorf("the marker of %q names another version", version)
		}
	})
}
