package hostile

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// buildOwnType makes the catalog that all hosts begin with. Its own type x_copy has the modules of gyrum's type file.
func buildOwnType() error {
	dir := filepath.Join(shared, "catalog")
	manifest, err := os.ReadFile(filepath.Join(repository, "plugins/file/plugin.cue"))
	copied := strings.NewReplacer(`"file"`+"\n", `"x_copy"`+"\n", `"0011-file"`, `"0001-copy"`,
		`interprets: ["once", "secrets", "source", "validate"]`, "").Replace(string(manifest))
	err = errors.Join(err, os.CopyFS(dir, os.DirFS("testdata/catalog")), os.WriteFile(filepath.Join(dir, "plugins/x_copy/plugin.cue"), []byte(copied), 0o644))
	for _, phase := range []string{"observe", "apply"} {
		raw, rerr := os.ReadFile(filepath.Join(repository, "plugins/dist/file."+phase+".wasm"))
		err = errors.Join(err, rerr, os.WriteFile(filepath.Join(dir, "plugins/x_copy", phase+".wasm"), raw, 0o644))
	}
	if err != nil {
		return err
	}
	for _, argv := range [][]string{
		{filepath.Join(repository, "bin/gyrum"), "plugin", "export", "--catalog", dir},
		{filepath.Join(shared, "programs/gyrum"), "lock", "--catalog", dir, "--cache-dir", filepath.Join(shared, "cache")},
	} {
		if out, err := exec.Command(argv[0], argv[1:]...).CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", strings.Join(argv, " "), err, out)
		}
	}
	return nil
}

// attacked is a host that the program manages and on which the user has an account.
type attacked struct {
	*realhost.Host
	t       *testing.T
	catalog string // the host has it as /c
	notes   string // the host has it as /w; the test and its helpers inside exchange files there
}

// boot starts a host. The folder /t has a tmpfs, and /e is a folder on the machine's disk.
func boot(t *testing.T) *attacked {
	t.Helper()
	cache, err := realhost.CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	// The cache folder for hosts is on a disk, and the folder for temporary files may be on a tmpfs.
	disk, err := os.MkdirTemp(cache, "hostile-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(disk) })
	m := &attacked{t: t, catalog: t.TempDir(), notes: t.TempDir()}
	err = errors.Join(os.CopyFS(m.catalog, os.DirFS(filepath.Join(shared, "catalog"))), os.Chmod(m.catalog, 0o755), os.Chmod(m.notes, 0o777), os.Chmod(disk, 0o755))
	if err != nil {
		t.Fatal(err)
	}
	m.Host = realhost.Boot(t, realhost.Options{Hostname: "t", Binds: []realhost.Bind{
		{Outside: m.catalog, Inside: "/c", Writable: true},
		{Outside: m.notes, Inside: "/w", Writable: true},
		{Outside: filepath.Join(shared, "programs"), Inside: "/opt/gyrum"},
		{Outside: filepath.Join(shared, "cache"), Inside: "/var/cache/gyrum", Writable: true},
		{Outside: disk, Inside: "/e", Writable: true},
	}})
	m.Shell(fmt.Sprintf("mkdir /t; mount -t tmpfs tmpfs /t; groupadd -g %d crew; useradd -u %d -m -G crew mallory", crew, user))
	m.serveArchive()
	if fs := m.Shell("stat -f -c %T /e"); fs == "tmpfs" || fs == "overlayfs" {
		t.Fatalf("/e is on %s, not on a disk: set %s to a folder on a disk", fs, realhost.CacheEnv)
	}
	return m
}

// declare replaces the resources of the host. Each one has a role of its own, since a blocked resource holds back the
// rest of its role.
func (m *attacked) declare(resources []string) {
	m.t.Helper()
	folder, names := filepath.Join(m.catalog, "host-roles"), []string{}
	err := errors.Join(os.RemoveAll(folder), os.Mkdir(folder, 0o755))
	for i, r := range resources {
		name := fmt.Sprint("r", i)
		names = append(names, name)
		text := "role: " + name + "\nversion: 1\ndescription: one managed path\nrequires: []\nmutually_exclusive: []\nresources:\n  - " + r + "\n"
		err = errors.Join(err, os.WriteFile(filepath.Join(folder, name+".yaml"), []byte(text), 0o644))
	}
	host := "name: t\nroles: [" + strings.Join(names, ", ") + "]\n"
	if err := errors.Join(err, os.WriteFile(filepath.Join(m.catalog, "hosts/t.yaml"), []byte(host), 0o644)); err != nil {
		m.t.Fatal(err)
	}
}

// asUser returns the command line that runs a command of this binary with the user's ids.
func asUser(command string, args ...string) []string {
	return append([]string{"setpriv", fmt.Sprint("--reuid=", user), fmt.Sprint("--regid=", user), fmt.Sprintf("--groups=%d,%d", user, crew), "hostile", "inside", command}, args...)
}

// report has the fields of a drift report that the tests read.
type report struct {
	Items []struct {
		Resource struct{ ID string }
		Severity string
		Blocked  string
		Result   struct{ Status, Error string }
	}
}

// The limits of one run of the program.
const (
	maxSeconds = 180 // the machine may be busy
	maxCPU     = 60
	maxMiB     = 500 // for 2,600 resources
)

// gyrum runs the program as root, and fails the test if it does not end in time, needs much memory or panics.
func (m *attacked) gyrum(args ...string) (reports []report, output realhost.Result) {
	m.t.Helper()
	line := append([]string{"hostile", "inside", "measure", "/w/measured", fmt.Sprint(maxSeconds), "gyrum"}, append(args, "--catalog", "/c", "--host", "t", "-o", "json")...)
	output = m.Run(line...)
	var used measured
	if err := load(filepath.Join(m.notes, "measured"), &used); err != nil {
		m.t.Fatalf("%v\n%s", err, output)
	}
	m.t.Logf("gyrum %s: %.1f s (%.1f s computing), %d MiB, exit %d", args[0], used.Seconds, used.CPU, used.MiB, used.Code)
	if used.Seconds > maxSeconds || used.CPU > maxCPU || used.MiB > maxMiB || used.Killed {
		m.t.Errorf("gyrum %s needs too much, or does not end: %+v", args[0], used)
	}
	output.Code = used.Code
	if used.Code < 0 || used.Code > 4 && used.Code != 64 || strings.Contains(output.Stderr, "panic") {
		m.t.Fatalf("gyrum %s: exit %d\n%s", args[0], used.Code, output)
	}
	for line := range strings.Lines(output.Stdout) {
		if line[0] != '{' {
			continue // a usage message
		}
		var r report
		if err := json.Unmarshal([]byte(line), &r); err != nil {
			m.t.Fatalf("%v\n%s", err, line)
		}
		reports = append(reports, r)
	}
	return reports, output
}
