package main

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	"gyrum.ai/engine/plugin"
)

// smallBuild returns the build of the repository, and skips the test if it has Go's own runtime.
func smallBuild(t *testing.T) *build {
	t.Helper()
	b, err := newBuild("../..")
	if err != nil {
		t.Fatal(err)
	}
	if !b.small {
		t.Skip(b.untestedNotice())
	}
	return b
}

// withUntestedGo makes the builds of a test treat this version of Go as untested.
func withUntestedGo(t *testing.T) {
	tested := testedSeries
	testedSeries = nil
	t.Cleanup(func() { testedSeries = tested })
}

// runProgram builds a main package like a module, and returns what its initialization prints. The
// error is that of the build.
func runProgram(t *testing.T, b *build, source string) (string, error) {
	t.Helper()
	dir := t.TempDir()
	overlay, err := b.overlay(dir, map[string][]byte{"program/main.go": []byte(source)})
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "program.wasm")
	if err := b.link(file, overlay, "./program"); err != nil {
		return "", err
	}
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}

	r := wazero.NewRuntimeWithConfig(t.Context(), wazero.NewRuntimeConfig().WithMemoryLimitPages(1024))
	defer r.Close(t.Context())
	wasi_snapshot_preview1.MustInstantiate(t.Context(), r)
	var out strings.Builder
	config := wazero.NewModuleConfig().WithStderr(&out).WithStartFunctions("_initialize")
	_, err = r.InstantiateWithConfig(t.Context(), raw, config)
	if err != nil {
		out.WriteString("it has failed")
	}
	return out.String(), nil
}

func TestAFailureEndsAModuleWithItsReason(t *testing.T) {
	b := smallBuild(t)
	const declarations = `package main
		var (zero int; kept []byte; nothing *struct{ a, b int }; boxed any = 1; unmade map[int]int)
		func deep(n int) int { var frame [100]int; frame[n%100] = n; return deep(n+1) + frame[zero] }
		func main() {}
	`
	for statement, reason := range map[string]string{
		`panic("a text")`:                    "a text",
		`println(nothing.b)`:                 "nil pointer dereference",
		`println(kept[zero+3])`:              "runtime error: index out of range [3] with length 0",
		`println(1 / zero)`:                  "runtime error: integer divide by zero",
		`println(boxed.(string))`:            "a value that is not a string",
		`unmade[1] = 1`:                      "a value that is not a string",
		`println(deep(0))`:                   "stack overflow",
		`for { kept = make([]byte, 1<<20) }`: "out of memory",
		`kept = make([]byte, zero+1<<32-1)`:  "out of memory",
	} {
		got, err := runProgram(t, b, declarations+"func init() { "+statement+"; println(`it went on`) }")
		if want := "panic: " + reason + "\nit has failed"; err != nil || got != want {
			t.Errorf("%s prints %q, want %q: %v", statement, got, want, err)
		}
	}
}

// copyOfPlugins returns a repository that has only the plugins, without their modules.
func copyOfPlugins(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	copyPlugins(t, root)
	built, _ := filepath.Glob(filepath.Join(root, "plugins/dist/*.*"))
	for _, file := range built {
		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
	return root
}

func TestTheBuildRefusesWhatTheSmallRuntimeLacks(t *testing.T) {
	root := copyOfPlugins(t)
	for _, c := range []struct{ dir, statement, feature string }{
		{"file", "go f()", "a goroutine"},
		{"file", "_ = make(chan int)", "a channel"},
		{"file", "_ = <-other.Done", "a channel"},
		{"file", "other.Done <- 1", "a channel"},
		{"file", "select {}", "a channel"},
		{"file", "_ = recover()", "recover"},
		{"internal/place", "defer f()", "defer"},
		{"guest/live", "go f()", "a goroutine"},
	} {
		file := filepath.Join(root, "plugins", c.dir, "new.go")
		if err := os.WriteFile(file, []byte("package p\n\nfunc f() {\n"+c.statement+"\n}\n"), 0o644); err != nil {
			t.Fatal(err)
		}

		_, err := newBuild(root)
		namesTheLine := err != nil && strings.HasPrefix(err.Error(), file+":4:")
		if !namesTheLine || !strings.Contains(err.Error(), "cannot use "+c.feature) {
			t.Errorf("%s: %v", c.statement, err)
		}

		if err := os.Remove(file); err != nil {
			t.Fatal(err)
		}
	}
}

func TestTheBuildRefusesALibraryThatNeedsTheScheduler(t *testing.T) {
	b := smallBuild(t)
	for library, statement := range map[string]string{
		"sync":    "var group sync.WaitGroup; group.Add(1); group.Wait()",
		"runtime": "runtime.GC()",
		"iter":    "next, _ := iter.Pull(func(func(int) bool) {}); next()",
	} {
		_, err := runProgram(t, b, "package main\nimport `"+library+"`\nfunc main() {}\nfunc init() { "+statement+" }")
		if err == nil || !strings.Contains(err.Error(), "needs Go's scheduler") {
			t.Errorf("%s: %v", statement, err)
		}
	}
}

func TestOnlyListedSeriesAreTested(t *testing.T) {
	for version, want := range map[string]bool{
		"go1.27.0": true, "go1.27.8 X:nodwarf5": true, "go1.27.8-X:nodwarf5": true,
		"go1.99.0": false, "go1.2.6": false, "go1.270.0": false, "devel go1.27-0123abc": false, "": false,
	} {
		if isTested(version) != want {
			t.Errorf("%q: want %v", version, want)
		}
	}
}

func TestAnUntestedGoBuildsOrdinaryModules(t *testing.T) {
	withUntestedGo(t)
	b, err := newBuild(copyOfPlugins(t))
	if err != nil {
		t.Fatal(err)
	}
	notice := b.untestedNotice()
	if !strings.Contains(notice, "GOTOOLCHAIN=go1.") || strings.Contains(notice, "\n") {
		t.Errorf("the notice is %q", notice)
	}

	types := []string{"file", "symlink", "directory", "user", "group", "line", "download", "env"}
	b.types = slices.DeleteFunc(b.types, func(m *plugin.Manifest) bool { return !slices.Contains(types, m.Type) })
	b.modules = slices.DeleteFunc(b.modules, func(m *module) bool { return !slices.Contains(types, m.Type) })
	if err := b.run(2, false); err != nil {
		t.Fatal(err)
	}

	c := newComparison(t, b.dist, "file")
	for _, input := range c.cases {
		c.same(input, 1)
	}
	if c.observe.instance.ExportedGlobal("gyrum_brakes") == nil {
		t.Error("the module has no brakes")
	}

	first := newFirstRun(t, os.DirFS(b.dist), types...)
	for _, typ := range types[:5] {
		first.observe(typ, 1)
	}
	if compiled := first.compiled(); compiled != 2 {
		t.Errorf("%d of five modules are compiled, but only three may be interpreted", compiled)
	}
}
