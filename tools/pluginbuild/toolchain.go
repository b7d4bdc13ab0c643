package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// findToolchain asks the go command for its version and location, and chooses the runtime.
func (b *build) findToolchain() error {
	out, err := b.goTool("env", "GOVERSION", "GOROOT")
	if err != nil {
		return err
	}
	b.version, b.goroot, _ = strings.Cut(strings.TrimSpace(string(out)), "\n")

	b.small = isTested(b.version)
	if b.small {
		b.runtime, err = b.runtimeOverlay()
	}
	return err
}

// goTool runs the go command for wasip1. The caller's Go settings and go.work have no effect on it.
func (b *build) goTool(args ...string) ([]byte, error) {
	program := "go"
	env := []string{"GOOS=wasip1", "GOARCH=wasm", "GOWORK=off", "GOFLAGS=", "GOWASM=", "GOEXPERIMENT=", "CGO_ENABLED=0"}
	if b.small {
		// Go refuses an overlay for a toolchain that it has downloaded into its module cache. So the
		// toolchain runs directly, and gets another cache, which stays empty.
		program = filepath.Join(b.goroot, "bin", "go")
		env = append(env, "GOTOOLCHAIN=local", "GOMODCACHE="+filepath.Join(filepath.Dir(b.state), "no-modules"))
		// Every allocation must call mallocgc, which the small runtime replaces.
		env = append(env, "GOEXPERIMENT=nosizespecializedmalloc")
	}

	cmd := exec.Command(program, args...)
	cmd.Dir = b.plugins
	cmd.Env = append(os.Environ(), env...)
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("go %s: %w\n%s", strings.Join(args, " "), err, stderr.String())
	}
	return out, nil
}

// flags make the build reproducible. They leave out paths, version control data and the build id.
func (b *build) flags() []string {
	flags := []string{"-buildmode=c-shared", "-trimpath", "-buildvcs=false"}
	if !b.small {
		return append(flags, "-ldflags=-s -w -buildid=")
	}
	// The optimizer needs the names of the functions, and the small runtime needs no write barriers.
	return append(flags, "-ldflags=-w -buildid=", "-gcflags=all=-wb=false -dwarf=false")
}

// link builds a main package into a finished module.
func (b *build) link(file, overlay, mainPackage string) error {
	args := append([]string{"build", "-overlay", overlay}, b.flags()...)
	if _, err := b.goTool(append(args, "-o", file, mainPackage)...); err != nil {
		return err
	}
	if err := b.finish(file); err != nil {
		return fmt.Errorf("%s: %w", filepath.Base(file), err)
	}
	return nil
}
