package ansiblerun

import (
	"slices"
	"testing"

	"gyrum.ai/app/rehearse/dryrun"
	"gyrum.ai/app/rehearse/hostscan"
)

func TestASavedCommandLeavesDeclaredResourcesToTheirRoles(t *testing.T) {
	files := map[string]hostscan.Entry{"/etc/new.conf": aFile, "/etc/old.conf": aFile}
	machine := func(path string) hostscan.Entry {
		if path == "/etc/old.conf" {
			return hostscan.Entry{Kind: hostscan.Regular, Mode: "0644", Digest: "old"}
		}
		return emptyMachine(path)
	}
	saved := func(declared map[string]string) *deriver {
		r := recordingOf(&dryrun.Recording{
			Program:  "sh",
			After:    hostscan.State{Files: files, Facts: active("apache2.service")},
			Contents: map[string][]byte{"/etc/new.conf": []byte("a\n"), "/etc/old.conf": []byte("b\n")},
			Phases:   []*dryrun.Phase{{Files: files, Restarts: []dryrun.Restart{{Unit: "apache2.service", How: "reloaded"}}}},
		}, "web-1")
		d, err := derive(r, Options{Path: "x", Taken: func(string) bool { return false }, declared: declared}, machine)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	expectRole(t, saved(nil), false, "type: systemd_unit", "reload_on", "!type: command")

	d := saved(map[string]string{"systemd_unit:apache2.service": "apache2"})
	expectRole(t, d, false, "!type: systemd_unit", "systemctl try-reload-or-restart apache2.service", "run_on", "file:/etc/new.conf")
	if !slices.Equal(d.required, []string{"apache2"}) {
		t.Errorf("it requires %q", d.required)
	}

	expectRole(t, saved(map[string]string{"file:/etc/old.conf": "web"}), true, "the role web declares it", "!path: /etc/old.conf", "path: /etc/new.conf")
}
