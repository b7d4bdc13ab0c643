package host_test

import (
	"context"
	"slices"
	"testing"

	"gyrum.ai/engine/host"
)

func TestAValidatorRunsAsItsUnitsUserOnTheHostItself(t *testing.T) {
	noCopy := func(context.Context, []host.PathChange, []host.CommandSpec) ([]host.CommandOutcome, error) {
		return nil, host.ErrNoPreview
	}

	for name, c := range map[string]struct {
		user      string
		failures  int
		asUser    []bool
		isWritten bool
	}{
		"it passes":                {"www-data", 0, []bool{true}, true},
		"it needs a private file":  {"www-data", 1, []bool{true, true}, true},
		"it needs root":            {"www-data", 2, []bool{true, true, false}, true},
		"it fails as root too":     {"www-data", 3, []bool{true, true, false}, false},
		"the service has no user":  {"", 1, []bool{false}, false},
		"the service runs as root": {"root", 1, []bool{false}, false},
	} {
		file := declare(`{"type":"file","id":"file:/etc/f","path":"/etc/f","content":"a"}`)
		file.Role = "app"
		s := newStage(t, file, declare(`{"type":"systemd_unit","id":"systemd_unit:app.service",`+
			`"name":"app.service","restart_on":["file:/etc/f"],"validate":"app --check"}`))
		s.fs.AddFile("/etc/systemd/system/app.service", "[Service]\nUser="+c.user+"\n", 0o644)

		var asUser []bool
		inPlace := func(_ context.Context, spec host.CommandSpec) (host.CommandOutcome, error) {
			asUser = append(asUser, spec.AsUnitUser)
			if len(asUser) <= c.failures {
				return host.CommandOutcome{Exit: 1}, nil
			}
			return host.CommandOutcome{}, nil
		}
		s.write(host.WriteConfig{Validation: host.Validation{Preview: noCopy, InPlace: inPlace}})
		s.do("file_replace", replace("file:/etc/f", "/etc/f", "0644", "root", "root"))

		_, isWritten := s.fs.Content("/etc/f")
		if !slices.Equal(asUser, c.asUser) || isWritten != c.isWritten {
			t.Errorf("%s: has run as the user: %v; written: %t", name, asUser, isWritten)
		}
	}
}
