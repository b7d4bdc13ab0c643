package main

import (
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/tetratelabs/wazero"
	"github.com/tetratelabs/wazero/imports/wasi_snapshot_preview1"

	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/plugins"
)

// The program grows stacks, collects garbage, switches goroutines, recovers from panics and dies of one.
func TestOptimizedCodeComputesTheSame(t *testing.T) {
	file := filepath.Join(t.TempDir(), "stress.wasm")
	if _, err := (&build{plugins: "testdata/stress"}).goTool("build", "-trimpath", "-buildvcs=false", "-o", file, "main.go"); err != nil {
		t.Fatal(err)
	}
	r := wazero.NewRuntime(t.Context())
	defer r.Close(t.Context())
	wasi_snapshot_preview1.MustInstantiate(t.Context(), r)
	run := func(variable, value string) string {
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		_, err = r.InstantiateWithConfig(t.Context(), raw, wazero.NewModuleConfig().WithStderr(&out).WithEnv(variable, value))
		printed, _, ended := strings.Cut(out.String(), "panic: the end\n")
		if !ended || err == nil || !strings.Contains(err.Error(), "exit_code(2)") {
			t.Fatalf("%s=%s: %v\n%s", variable, value, err, printed)
		}
		return printed
	}
	want := run("GOGC", "100")
	if err := finish(file); err != nil {
		t.Fatal(err)
	}
	for variable, value := range map[string]string{"GOGC": "10", "GOMEMLIMIT": "8MiB"} {
		if got := run(variable, value); got != want {
			t.Errorf("with %s=%s it prints\n%s\nwant\n%s", variable, value, got, want)
		}
	}
}

func TestTheProgramEmbedsTheBuiltModules(t *testing.T) {
	files, _ := filepath.Glob("../../plugins/dist/*.wasm")
	if len(files) == 0 {
		t.Fatal("there are no modules; run make plugins")
	}
	for _, file := range files {
		embedded, err := fs.ReadFile(plugins.Modules(), filepath.Base(file))
		if want, _ := sumOf(file); err != nil || canonical.Digest(embedded) != "sha256:"+want {
			t.Errorf("%s differs from its embedded copy: %v", file, err)
		}
		if packed, err := os.ReadFile(file + ".delta"); err != nil || len(packed) > 220<<10 {
			t.Errorf("%s adds %d bytes to the program: %v", file, len(packed), err)
		}
	}
}

// If a new version of Go lays out functions differently, the modules still work, but compile three times as long.
func TestNearlyAllCodeIsOptimized(t *testing.T) {
	raw, err := os.ReadFile("../../plugins/dist/file.observe.wasm")
	if err != nil {
		t.Fatal(err)
	}
	var all, untouched int
	_, err = rewrite(raw, map[byte]func([]byte) ([]byte, error){codeSection: func(section []byte) ([]byte, error) {
		r := &wasmReader{rest: section}
		for range r.number() {
			b, err := decodeBody(r.take(r.number()))
			if err != nil {
				return nil, err
			}
			if all += len(b.code); slices.ContainsFunc(b.code, func(i instruction) bool { return i.op == opBrTable }) {
				untouched += len(b.code)
			}
		}
		return section, r.err
	}})
	if err != nil || untouched*20 >= all {
		t.Errorf("%d of %d instructions are not optimized: %v", untouched, all, err)
	}
}

func FuzzDecodeBody(f *testing.F) {
	f.Add([]byte("\x01\x02\x7e\x02\x40\x42\xbf\x7f\x41\xc0\x00\x29\x03\x88\x01\x0e\x01\x00\x00\xfc\x0b\x00\x0b\x0b"))
	f.Add([]byte("\x00\x42\x80\x80\x80\x80\x80\x80\x80\x80\x80\x7f\x0b"))
	f.Fuzz(func(t *testing.T, raw []byte) {
		b, err := decodeBody(raw)
		if err != nil {
			return
		}
		if again, err := decodeBody(b.encode()); err != nil || !reflect.DeepEqual(again, b) {
			t.Errorf("%v became %v: %v", b, again, err)
		}
	})
}
