package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/plugins/corpus"
	"gyrum.ai/plugins/guest"
)

// statesOfCases has the word and the version that some of the types' cases must have, by type and name.
var statesOfCases = map[string]string{
	"package: installed":                                          "installed 1.2-1",
	"package: installed: removed":                                 "installed 1.2-1",
	"package: an older version: upgraded":                         "installed 1.1-1",
	"package: dpkg does not know it: installed":                   "absent",
	"package: only its configuration files are left":              "absent",
	"package: half configured: installed again":                   "broken 1.2-1",
	"systemd_unit: runs, and its run state is not managed":        "running",
	"systemd_unit: stopped and enabled as declared":               "stopped",
	"systemd_unit: has failed: start":                             "failed",
	"systemd_unit: still starts: start, which waits for it":       "starting",
	"systemd_unit: is in a crash loop: not started":               "restarting",
	"systemd_unit: not there and wanted: the plan must create it": "absent",

	"systemd_unit: a oneshot that has ended: an error, it is not run again and again": "oneshot",
	"systemd_unit: a oneshot that works at the moment: the same error":                "oneshot",
	"systemd_unit: a oneshot that has failed: the same error":                         "failed",

	"file: a file declared absent: removed":           "present",
	"file: absent and not there":                      "absent",
	"file: a symlink: blocked, not followed":          "wrong-kind",
	"directory: a parent is a symlink":                "symlink",
	"download: a directory is there: blocked":         "wrong-kind",
	"git: a symlink is at the path":                   "wrong-kind",
	"line: no block: write":                           "absent",
	"line: the file is too large: blocked":            "",
	"mount: mounted, declared with mounted: false":    "mounted",
	"mount: declared absent, and only in fstab":       "unmounted",
	"mount: neither mounted nor in fstab":             "absent",
	"command: it has run":                             "done",
	"command: it has not run":                         "due",
	"compose: declared stopped, and it runs":          "running",
	"compose: the daemon is stopped":                  "",
	"postgres_role: the server is not running":        "",
	"mysql_user: the server is stopped":               "",
	"sysctl: another file sets the declared value":    "set-elsewhere",
	"swap: an inactive device":                        "inactive",
	"kernel_module: a blocked module is wanted again": "blocked",

	"kernel_module: a built-in module is always loaded": "built-in",

	"user: not found by an sssd that may be offline, declared absent: a warning":  "",
	"group: not found by an sssd that may be offline, declared absent: a warning": "",
}

// TestStates applies the rules of each plugin.cue to the observations of the type's cases.
func TestStates(t *testing.T) {
	b, err := newBuild("../..")
	if err != nil {
		t.Fatal(err)
	}
	if err := b.run(2, false); err != nil {
		t.Fatal(err)
	}

	compared := 0
	for _, m := range b.types {
		cases, err := corpus.Load(os.DirFS(filepath.Join(b.plugins, m.Type, "testdata", "cases")))
		if err != nil {
			t.Fatal(err)
		}

		var words []string
		for _, c := range cases {
			name, state := m.Type+": "+c.Name, m.StateOf(observationOf(t, m.Type, c))
			words = append(words, state.Word)

			want, isListed := statesOfCases[name]
			got := strings.TrimSpace(state.Word + " " + state.Version)
			switch {
			case isListed && got != want:
				t.Errorf("%s: the state is %q, want %q", name, got, want)
			case c.Expect["want"] == "in sync" && got == "":
				t.Errorf("%s: it is in sync, and its state is unknown", name)
			case c.Expect["want"] == "unobservable" && got != "":
				t.Errorf("%s: it was not observed, and its state is %q", name, got)
			}
			if isListed {
				compared++
			}
		}

		if !slices.ContainsFunc(m.States, func(r plugin.StateRule) bool { return slices.Contains(words, r.Word) }) {
			t.Errorf("%s: no case has a state", m.Type)
		}
	}

	if compared != len(statesOfCases) {
		t.Errorf("only %d of the %d listed cases exist", compared, len(statesOfCases))
	}
}

// observationOf returns what the native code of a type observes in a case.
func observationOf(t *testing.T, typ string, c corpus.Case) drift.Observation {
	t.Helper()
	ask := func(capability string, request []byte) []byte {
		reply, _ := c.Ask(t.Context(), capability, request) // a case without a reply answers with an error
		return reply
	}

	request := guest.Encode(guest.Object().With("resources", guest.List(c.Declared)))
	output, _ := corpus.Native(nativeLogic[typ]).Observe(ask, request)

	var answer struct{ Results []drift.Observation }
	if err := json.Unmarshal(output, &answer); err != nil || len(answer.Results) != 1 {
		t.Fatalf("%s: %s: %s: %v", typ, c.Name, output, err)
	}
	return answer.Results[0]
}
