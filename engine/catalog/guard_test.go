package catalog

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// The plugin of a custom type decides what an enforced resource does, although no manifest changes with it.
func TestAGuardCoversCustomPlugins(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) {
		name = filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(name), 0o755), os.WriteFile(name, []byte(text), 0o644)); err != nil {
			t.Fatal(err)
		}
	}
	note, err := ParseOwnType([]byte(ownDefinition))
	if err != nil {
		t.Fatal(err)
	}
	guard := func() Guard {
		c, err := Open(dir)
		if err != nil {
			t.Fatal(err)
		}
		defer c.Close()
		c.Adopt(note)
		p, found := c.Host("h")
		if p == nil {
			t.Fatal(found)
		}
		g, err := p.Guard()
		if err != nil {
			t.Fatal(err)
		}
		return g
	}
	write("catalog.yaml", "enforce: [r]\n")
	write("hosts/h.yaml", "name: h\nroles: [r]\n")
	write("host-roles/r.yaml", "role: r\nversion: 1\nresources:\n  - {type: x_note, path: /srv/note}\n")
	files := map[string]int{"x_note/plugin.json": 1, "x_note/type.json": 1, "x_note/observe.wasm": 1, "x_note/apply.wasm": 1, "x_other/apply.wasm": 0}
	for name := range files {
		write("plugins/"+name, "before")
	}
	for name, want := range files {
		before := guard()
		write("plugins/"+name, "after")
		if changes := before.Changes(guard(), time.Now()); len(changes) != want {
			t.Errorf("%s: %q", name, changes)
		}
	}
}
