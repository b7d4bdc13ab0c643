package local

import (
	"slices"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

func TestParseSince(t *testing.T) {
	now := time.Date(2026, 12, 27, 0, 30, 0, 0, time.FixedZone("", 3600))
	for value, want := range map[string]string{
		"today":                     "2026-12-26T23:00:00Z",
		"yesterday":                 "2026-12-25T23:00:00Z",
		"90m":                       "2026-12-26T22:00:00Z",
		"2d":                        "2026-12-24T23:30:00Z",
		"2026-12-24":                "2026-12-23T23:00:00Z",
		"2026-12-24 18:00":          "2026-12-24T17:00:00Z",
		"2026-12-24 18:00:05Z":      "2026-12-24T18:00:05Z",
		"2026-12-24T18:00:00-05:00": "2026-12-24T23:00:00Z",
	} {
		got, err := ParseSince(value, now)
		if err != nil || got.UTC().Format(time.RFC3339) != want {
			t.Errorf("%s: got %s, %v; want %s", value, got, err, want)
		}
	}
	for _, value := range []string{"", "-1h", "0", "3", "monday", "2026-13-01"} {
		if got, err := ParseSince(value, now); err == nil {
			t.Errorf("%q is accepted as %s", value, got)
		}
	}
}

func TestResourcesAreNotFilters(t *testing.T) {
	for term, want := range map[string]bool{
		"/etc/motd": true, "file:/etc/motd": true, "package:nginx": true, "x_thing:a": true,
		"web-1": false, "role:web": false, "host:*": false, "differs:file:/etc/motd": false, "file:": false, "verify": false,
	} {
		if IsResource(term) != want {
			t.Errorf("%s: want %t", term, want)
		}
	}
}

func TestAPathSelectsTheResourcesThatWroteBelowIt(t *testing.T) {
	applied := func(typ, name, declared string) drift.Item {
		resource := drift.ResourceRef{Type: typ, ID: typ + ":" + name}
		return drift.Item{Resource: resource, Declared: []byte(declared), Result: &drift.Result{Status: drift.Applied}}
	}
	log := &journal.Log{
		Items: []drift.Item{
			applied("cron_job", "nightly", `{"path":"/etc/cron.d/nightly"}`),
			applied("sysctl", "vm.swappiness", `{"file":"/etc/sysctl.d/swap.conf","name":"vm.swappiness"}`),
			applied("ssh_key", "ann#laptop", `{"user":"ann"}`),
			applied("mount", "/srv", `{"path":"/srv"}`),
			applied("systemd_unit", "app.service", `{"name":"app.service"}`),
		},
		Records: []journal.Record{
			{Effect: &journal.Effect{Resource: "ssh_key:ann#laptop", Name: "line_write", Target: "/home/ann/.ssh/authorized_keys"}},
			{Effect: &journal.Effect{Resource: "systemd_unit:app.service", Name: host.DaemonReload, Target: "/etc/systemd/system/app.service"}},
		},
	}
	for term, want := range map[string][]string{
		"/etc/cron.d":  {"cron_job:nightly"},
		"/etc/cron":    nil,
		"/home/ann/":   {"ssh_key:ann#laptop"},
		"/srv":         {"mount:/srv"},
		"/etc":         {"cron_job:nightly", "sysctl:vm.swappiness", "mount:/srv"},
		"/etc/systemd": nil,
	} {
		var got []string
		for _, change := range applyEntry(journal.Summary{}, log).Changed {
			if (HistoryQuery{Resources: []string{term}}).selects(change) {
				got = append(got, change.Resource)
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s selects %q, want %q", term, got, want)
		}
	}
}
