package hostile

import (
	"path/filepath"
	"strings"
	"testing"
)

// uses are the files and folders of gyrum itself that the command line can name. PATH is where the user has planted an
// object. Nothing but the plan may create the declared folder, and no plan of the user may.
var uses = []struct{ name, command string }{
	{"plan", "apply --plan PATH"},
	{"tape", "check --record PATH"},
	{"cache", "check --skip directory --cache-dir PATH"},
	{"state", "apply --skip directory --auto-confirm --state-dir PATH"},
	{"saved", "check --save --skip directory --state-dir PATH"},
	{"pause", "pause --for 1h --reason x --state-dir PATH"},
	{"undo", "undo last --auto-confirm --state-dir PATH"},
}

// TestOwnFiles names objects of the user as gyrum's own files. Root must not write into them or through them, and gyrum
// must not believe them or wait for them.
func TestOwnFiles(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.declare([]string{"{type: directory, path: /t/made}"})
	plan, _ := m.gyrum("check")
	if len(plan) != 1 || len(plan[0].Items) != 1 {
		t.Fatalf("the plan has no item: %+v", plan)
	}
	text := m.Shell("gyrum check --catalog /c --host t -o json || true") + "\n"
	var all []spot
	for _, o := range objects {
		if o.renames || o.name == "nothing" {
			continue
		}
		for _, u := range uses {
			all = append(all, spot{"tmpfs", "sticky", o.name, u.name, filepath.Join("/t/sticky", o.name, u.name), text})
		}
	}
	attacker := m.plant(all)
	codes := map[string]int{}
	for _, s := range all {
		for _, u := range uses {
			if u.name == s.Resource {
				_, r := m.gyrum(strings.Split(strings.Replace(u.command, "PATH", s.Path, 1), " ")...)
				codes[s.Path] = r.Code
			}
		}
	}
	if m.Run("test", "-e", "/t/made").Code == 0 {
		t.Error("a plan that the user could write was confirmed")
	}
	before, after, got := m.strike(all, attacker)
	for i, s := range all {
		t.Run(s.Object+"/"+s.Resource, func(t *testing.T) {
			switch {
			case strings.Contains(string(got[i].Read), riches):
				t.Error("the user can read a file that was root's")
			case s.Resource == "plan" || codes[s.Path] == 1 || codes[s.Path] > 2 || s.Resource == "cache" && before[i].UID == user:
				// gyrum only read it, refused it, or did without it.
			case before[i].UID != 0 || before[i].Mode&0o077 != 0 || got[i].Opened || before[i] != after[i]:
				t.Errorf("gyrum used it, and the user has access to it: %+v, after the attack %+v", before[i], after[i])
			}
		})
	}
	if left := m.Shell("cd /t/sticky; awk 1 */treasure-* | sort -u; find */vault-* -type f ! -name inside"); left != riches {
		t.Errorf("root's own files are no longer as they were: %s", left)
	}
}
