package undo

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
)

func TestDroppedFilesAndLinesThatStillAdmitSomebody(t *testing.T) {
	root := t.TempDir()
	const keys, team, eve, fay = "/home/eve/.ssh/authorized_keys", "/etc/sudoers.d/team", "eve ALL=(ALL) NOPASSWD:ALL", "fay ALL=/bin/ls"
	for file, text := range map[string]string{
		"/etc/passwd":                    "eve:x:1000:1000::/home/eve:/bin/sh\ngus:x:1001:1001::/home/gus:/bin/sh\n",
		"/etc/shadow":                    "eve:*:1:0:99999:7:::\ngus:*:1:0:99999:7::1:\n",
		keys:                             keyLine("ann") + "\n#" + keyLine("cid") + "\n" + keyLine("bob") + "\n",
		"/etc/skel/.ssh/authorized_keys": keyLine("ann"),
		team:                             "# a=b\nDefaults x=1\n" + eve + "\n" + fay + "\ngus ALL=ALL\n",
		team + ".off":                    eve,
	} {
		if err := os.MkdirAll(filepath.Dir(root+file), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(root+file, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	resource := func(typ, file, fields string) drift.Resource {
		return baseline.ResourceOf(json.RawMessage(`{"type":"` + typ + `","path":"` + file + `",` + fields + `}`))
	}
	whole := func(file string) drift.Resource { return resource("file", file, `"content":"x"`) }
	line := func(text string) drift.Resource { return resource("line", team, `"line":"`+text+`"`) }
	for name, c := range map[string]struct {
		old       drift.Resource
		resources []drift.Resource
		declared  string
		want      []string
	}{
		"a key that nothing declares":  {old: whole(keys), declared: "eve#" + sshdconfig.KeyBlob(keyLine("ann")), want: []string{keyLine("bob")}},
		"keys that sshd does not read": {old: whole("/etc/skel/.ssh/authorized_keys")},
		"sudo rules":                   {old: whole(team), want: []string{eve, fay}},
		"a rule that became a line":    {old: whole(team), resources: []drift.Resource{line(eve)}, want: []string{fay}},
		"rules that sudo skips":        {old: whole(team + ".off")},
		"an edited line":               {old: line(eve), resources: []drift.Resource{line(fay)}, want: []string{eve}},
		"a line in a declared file":    {old: line(eve), declared: "the content of " + team},
	} {
		declared := func(_ drift.ThingKind, name string) bool { return name == c.declared }
		got, _, _ := factsBelow(root).logins().undeclaredLines(&c.old, filesByBaseName(c.resources), declared)
		if !slices.Equal(got, c.want) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
	if file := whole(keys); baseline.AccessOf(&file) != baseline.LoginLines {
		t.Error("a file with keys is not recorded")
	}
}

func TestAGrantForAllTablesKeepsItsPrivileges(t *testing.T) {
	grant := func(fields string) drift.Resource {
		return baseline.ResourceOf(json.RawMessage(`{"type":"postgres_grant","id":"g","database":"shop","schema":"public",` + fields + `}`))
	}
	old := createdThing(string(grant(`"role":"r","objects":"table:orders","privileges":["SELECT","DELETE"]`).Declared))
	old.traits = old.builtIn().Traits()
	for fields, want := range map[string]struct{ stays, isWhole bool }{
		`"role":"r","objects":"tables","privileges":["SELECT"],"only_declared":true`: {true, true},
		`"role":"r","objects":"tables","privileges":["all"]`:                         {true, true},
		`"role":"r","objects":"tables","privileges":["select"]`:                      {true, false},
		`"role":"r","objects":"tables","privileges":["INSERT"]`:                      {},
		`"role":"r","objects":"tables","privileges":["SELECT"],"state":"absent"`:     {},
		`"role":"r","objects":"sequences","privileges":["SELECT"]`:                   {},
		`"role":"s","objects":"tables","privileges":["SELECT"]`:                      {},
	} {
		c := &Cleanup{on: old.on, resources: []drift.Resource{grant(fields)}}
		list, why := c.judgePart(old, nil, nil, func(drift.ThingKind, string) bool { return false })
		_, isWhole := heirOf(old.builtIn(), c.resources)
		if (list != nil) != want.stays || isWhole != want.isWhole {
			t.Errorf("%s: %q, %v, want %+v", fields, why, isWhole, want)
		}
	}
}
