package host_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
)

func TestAMaskedEntryIsAProblemWithItsRemedy(t *testing.T) {
	const (
		ann      = `"user:ann:rwx"`
		ownMode  = `{"type":"directory","id":"directory:/srv/a","path":"/srv/a","mode":"%s"}`
		tree     = `{"type":"directory","id":"directory:/srv","path":"/srv","mode":"0755","recursive":true,"%s":"0640"}`
		andGroup = `, and add "group::%s" to entries so that the owning group gains nothing`
	)
	for name, c := range map[string]struct {
		isFile         bool
		mode, owner    uint32
		group          uint16 // the permissions of the entry group::
		entries, other string
		remedy         string
	}{
		"an undeclared mode": {mode: 0o755, group: 5, entries: ann, remedy: `add "mask::rwx" to entries`},
		"a wide mask":        {mode: 0o775, group: 5, entries: ann},
		"a declared mask":    {mode: 0o755, group: 5, entries: ann + `,"mask::r-x"`},
		"the owner's entry":  {mode: 0o755, owner: 1000, entries: ann},
		"root's entry":       {mode: 0o755, owner: 7, entries: `"user:root:rwx"`},
		"x on a file":        {isFile: true, mode: 0o660, entries: ann},
		"w on a file":        {isFile: true, mode: 0o640, entries: ann, remedy: `add "mask::rw-" to entries`},
		"x on a directory":   {mode: 0o740, entries: `"user:ann:x"`, remedy: `add "mask::r-x" to entries`},
		"an unknown user":    {mode: 0o700, entries: `"user:10042:r"`, remedy: `add "mask::r--" to entries`},
		"a declared group": {mode: 0o750, group: 7, entries: `"user:ann:r","group::rwx"`,
			remedy: `add "mask::rwx" to entries`},
		"an undeclared group's": {mode: 0o750, group: 7, entries: `"user:ann:r"`},
		"a hidden group": {mode: 0o700, group: 7, entries: `"user:ann:rx"`,
			remedy: `add "mask::r-x" to entries` + fmt.Sprintf(andGroup, "---")},
		"a kept mode": {mode: 0o755, group: 5, entries: ann, other: fmt.Sprintf(ownMode, "keep"),
			remedy: `add "mask::rwx" to entries`},
		"a declared mode": {mode: 0o2750, group: 5, entries: ann, other: fmt.Sprintf(ownMode, "2750"),
			remedy: `write mode: "2770" in directory:/srv/a` + fmt.Sprintf(andGroup, "r-x")},
		"a mode that has drifted": {mode: 0o700, group: 7, entries: ann, other: fmt.Sprintf(ownMode, "0770"),
			remedy: "apply directory:/srv/a, which restores the mode 0770"},
		"the mode of a tree": {isFile: true, mode: 0o640, group: 4, entries: ann + `,"group::r"`,
			other:  fmt.Sprintf(tree, "file_mode"),
			remedy: `declare {type: file, path: "/srv/a", mode: "0660", owner: keep, group: keep}`},
		"a tree without a mode for it": {mode: 0o755, group: 5, entries: ann, other: fmt.Sprintf(tree, "file_mode"),
			remedy: `add "mask::rwx" to entries`},
	} {
		t.Run(name, func(t *testing.T) {
			h := hosttest.NewHost()
			h.FS.AddFile("/etc/passwd", "root:x:0:0::/root:/bin/sh\nann:x:1000:1000::/home/ann:/bin/sh\n", 0o644)
			h.FS.AddDir("/srv", 0o755, 0, 0)
			info := fsys.Info{Kind: fsys.KindDirectory, Mode: c.mode, UID: c.owner}
			if c.isFile {
				info.Kind = fsys.KindFile
			}
			h.FS.Add("/srv/a", info, "")
			acl := binary.LittleEndian.AppendUint16([]byte{2, 0, 0, 0, 4, 0}, c.group)
			h.FS.SetAttributes("/srv/a", map[string][]byte{fsys.ACLName: append(acl, 0, 0, 0, 0)})

			var resources []drift.Resource
			own := `{"type":"acl","id":"acl:/srv/a","path":"/srv/a","entries":[` + c.entries + `]}`
			for _, text := range []string{own, c.other} {
				var ref drift.ResourceRef
				if json.Unmarshal([]byte(text), &ref) == nil {
					r := drift.Resource{Type: ref.Type, ID: ref.ID, Declared: []byte(text), View: []byte(text)}
					resources = append(resources, r)
				}
			}
			reading, _ := h.Configs()
			found := host.NewReader(reading, resources).Doubts()(&resources[0], "")

			remedy := ""
			if i := slices.IndexFunc(found, func(r drift.Reason) bool { return r.Code == drift.ACLMasked }); i >= 0 {
				remedy = drift.ProblemOf(found[i].Code, "", found[i].Text).Remedy
			}
			if remedy != c.remedy {
				t.Errorf("want the remedy %q in %+v", c.remedy, found)
			}
		})
	}
}
