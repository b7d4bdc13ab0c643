// Package assemblyscript tests that a plugin can be written in another language than Go. Its modules, in the files *.ts, do the same
// as those that gyrum plugin new writes in Go, and must pass the same cases and the same suite.
package assemblyscript

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// compilerVersion is the version of the compiler in the npm registry.
const compilerVersion = "0.28.21"

// compiler returns the path of the compiler. npm installs it once, into a cache folder.
func compiler() (string, error) {
	for _, program := range []string{"node", "npm"} {
		if _, err := exec.LookPath(program); err != nil {
			return "", fmt.Errorf("%w; install Node.js 26", err)
		}
	}
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "gyrum-tests", "assemblyscript-"+compilerVersion)
	program := filepath.Join(dir, "node_modules/assemblyscript/bin/asc.js")
	if _, err := os.Stat(program); err == nil {
		return program, nil
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return "", err
	}
	return program, run(".", "npm", "install", "--prefix", dir, "--no-audit", "--no-fund", "--ignore-scripts", "assemblyscript@"+compilerVersion)
}

func run(dir string, argv ...string) error {
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%v: %w\n%s", argv, err, out)
	}
	return nil
}

func TestAnotherLanguagePassesTheSameSuite(t *testing.T) {
	asc, err := compiler()
	if err != nil {
		t.Skip("needs the AssemblyScript compiler:", err)
	}
	gyrum, err := filepath.Abs("../../../bin/gyrum")
	if err != nil {
		t.Fatal(err)
	}
	catalog := t.TempDir()
	for _, args := range [][]string{{"init"}, {"plugin", "new", "x_sysctl"}} {
		if err := run(catalog, append([]string{gyrum}, args...)...); err != nil {
			t.Fatalf("%v; run make build first if the program is missing", err)
		}
	}
	for _, phase := range []string{"observe", "apply"} {
		module := filepath.Join(catalog, "plugins/x_sysctl", phase+".wasm")
		if err := run(".", "node", asc, phase+".ts", "-o", module, "-O3", "--exportStart", "_initialize", "--use", "abort="); err != nil {
			t.Fatal(err)
		}
	}
	for _, command := range []string{"export", "test"} {
		args := []string{gyrum, "plugin", command}
		if command == "test" {
			args = append(args, "x_sysctl", "--cache-dir", filepath.Join(t.TempDir(), "cache"))
		}
		if err := run(catalog, args...); err != nil {
			t.Fatal(err)
		}
	}
}
