package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// copyPlugins copies what the modules are built from into another root.
func copyPlugins(t *testing.T, root string) {
	t.Helper()
	if err := os.CopyFS(filepath.Join(root, "plugins"), os.DirFS("../../plugins")); err != nil {
		t.Fatal(err)
	}

	goMod, err := os.ReadFile("../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(root, "go.mod"), goMod, 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestAnotherFolderGivesTheSameBytes also builds a module from a copy in another folder, which has no go.work.
func TestAnotherFolderGivesTheSameBytes(t *testing.T) {
	here, err := newBuild("../..")
	if err != nil {
		t.Fatal(err)
	}
	elsewhere := filepath.Join(t.TempDir(), "some where", "else")
	copyPlugins(t, elsewhere)
	there, err := newBuild(elsewhere)
	if err != nil {
		t.Fatal(err)
	}
	var sums []string
	for _, b := range []*build{here, there} {
		b.dist, b.state = t.TempDir(), filepath.Join(t.TempDir(), "state.json")
		m := *b.modules[0]
		if err := b.module(&m); err != nil {
			t.Fatal(err)
		}
		sums = append(sums, m.sum)
	}
	if sums[0] != sums[1] {
		t.Errorf("the same sources give %s here and %s elsewhere", sums[0], sums[1])
	}
}

// A new capability does not change the modules of types that do not use it, so existing gyrum.lock files stay valid.
func TestANewCapabilityChangesNoOtherModule(t *testing.T) {
	root := t.TempDir()
	copyPlugins(t, root)
	b, err := newBuild(root)
	if err != nil {
		t.Fatal(err)
	}
	b.dist, b.state = t.TempDir(), filepath.Join(t.TempDir(), "state.json")
	sum := func(m module) string {
		t.Helper()
		if err := b.module(&m); err != nil {
			t.Fatal(err)
		}
		return m.sum
	}
	at := slices.IndexFunc(b.modules, func(m *module) bool { return m.file() == "group.apply.wasm" })
	first := sum(*b.modules[at])
	add := func(name, before, text string) {
		t.Helper()
		file := filepath.Join(b.plugins, name)
		raw, err := os.ReadFile(file)
		if err == nil {
			err = os.WriteFile(file, []byte(strings.Replace(string(raw), before, text+before, 1)), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, side := range []string{"read", "write"} {
		add("guest/"+side+"/capabilities.go", "\n// ", `
// BootState returns how the host was started.
func (h Host) BootState(path string, names []string) (Boot, *guest.Error) {
	request := guest.Record("path", path)
	if len(names) > 0 {
		request = request.With("names", guest.Strings(names))
	}
	v, err := guest.Reply(h.callBootState(guest.Encode(request)))
	return Boot{v}, err
}

// Boot is how the host was started.
type Boot struct{ guest.Value }
`)
		add("guest/"+side+"/host_wasip1.go", "//go:wasmimport", `//go:wasmimport gyrum:`+side+` boot_state
func importBootState(request unsafe.Pointer, length int32) int32

func (Host) callBootState(request []byte) []byte { return guest.Exchange(importBootState, request) }

`)
	}
	if after := sum(*b.modules[at]); after != first {
		t.Errorf("the module was %s and is %s", first, after)
	}
	add("group/apply.go", "// Apply", "// Started tells how.\nfunc Started(h read.Host) bool { _, err := h.BootState(\"/a\", nil); return err == nil }\n\n")
	sum(*b.modules[at]) // a type that uses the capability builds
}

// A module must import exactly what its manifest grants.
func TestInspect(t *testing.T) {
	b, err := newBuild("../..")
	if err != nil {
		t.Fatal(err)
	}
	if err := b.run(2, false); err != nil {
		t.Fatal(err)
	}
	built := b.dist
	b.dist = t.TempDir()
	if err := os.CopyFS(b.dist, os.DirFS(built)); err != nil {
		t.Fatal(err)
	}
	raw, err := os.ReadFile(filepath.Join(built, "directory.json"))
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ from, to, want string }{
		{`"directory_make"`, `"file_replace"`, "would not load directory.apply.wasm"},
		{`"apply": {`, `"apply": {"file_replace": {"scope": ["path"]}, `, "directory.apply.wasm does not import file_replace"},
	} {
		changed := strings.Replace(string(raw), c.from, c.to, 1)
		if err := os.WriteFile(filepath.Join(b.dist, "directory.json"), []byte(changed), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := b.inspect(); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%v, want %s", err, c.want)
		}
	}
}
