// Package upgrade opens what released versions of gyrum have stored. Each archive in testdata was written by the programs of one
// release. packaging/next-version adds one if formats_test.go lists a format for the release.
package upgrade

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"

	"gyrum.ai/tools/internal/plugincache"
	"gyrum.ai/tools/tests/realhost"
)

const (
	repository = "../../.."
	suffix     = ".tar.zst"
)

// eachRelease runs a test for each release that has an archive.
func eachRelease(t *testing.T, test func(t *testing.T, release string)) {
	t.Parallel()
	for _, release := range archivedReleases() {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			test(t, release)
		})
	}
}

// archive returns the fixtures of a release as a tar file.
func archive(t *testing.T, release string) []byte {
	z, err := zstd.NewReader(nil)
	if err != nil {
		t.Fatal(err)
	}
	defer z.Close()
	raw, err := z.DecodeAll([]byte(read(t, archiveFile(release))), nil)
	if err != nil {
		t.Fatal(err)
	}
	return raw
}

// fixture is an archive, unpacked into a temporary directory.
type fixture struct {
	t          *testing.T
	dir, cache string
}

func unpack(t *testing.T, release string) *fixture {
	f := &fixture{t, t.TempDir(), plugincache.New(t)}
	tar := exec.Command("tar", "-x", "--no-same-owner", "-C", f.dir)
	tar.Stdin = bytes.NewReader(archive(t, release))
	if out, err := tar.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	return f
}

func (f *fixture) path(name string) string { return filepath.Join(f.dir, name) }

func (f *fixture) read(name string) string { return read(f.t, f.path(name)) }

// edit replaces texts in a file, given as pairs.
func (f *fixture) edit(name string, pairs ...string) {
	f.t.Helper()
	text := f.read(name)
	contains(f.t, text, pairs[0])
	write(f.t, f.path(name), strings.NewReplacer(pairs...).Replace(text))
}

// declare replaces the resources of srv/catalog. SITE stands for a directory in the fixture, and OWNED for the caller's user and group.
func (f *fixture) declare(resources ...string) {
	text := "role: site\nversion: 1\nresources:\n  - " + strings.Join(resources, "\n  - ") + "\n"
	owned := fmt.Sprintf(`owner: "%d", group: "%d"`, os.Getuid(), os.Getgid())
	write(f.t, f.path("srv/catalog/host-roles/site.yaml"), strings.NewReplacer("SITE", f.path("srv/site"), "OWNED", owned).Replace(text))
}

// gyrum runs the current program in the fixture and checks its exit code. line has the arguments, separated by spaces.
func (f *fixture) gyrum(code int, line string) output {
	f.t.Helper()
	args := []string{"--catalog", "srv/catalog", "--host", "web-1", "--state-dir", f.path("var/lib/gyrum"), "--cache-dir", f.cache}
	cmd := exec.Command(filepath.Join(programs(f.t), "gyrum"), append(args, strings.Fields(line)...)...)
	var stdout, stderr strings.Builder
	cmd.Dir, cmd.Stdout, cmd.Stderr = f.dir, &stdout, &stderr
	err := cmd.Run()
	o := output{stdout.String(), stdout.String() + stderr.String()}
	if cmd.ProcessState.ExitCode() != code {
		f.t.Errorf("gyrum %s: %v, want exit code %d\n%.3000s", line, err, code, o.all)
	}
	return o
}

// output is what a program printed: to standard output, and to both streams.
type output struct{ stdout, all string }

func programs(t *testing.T) string {
	dir, err := filepath.Abs(filepath.Join(repository, "bin"))
	if err != nil {
		t.Fatal(err)
	}
	return dir
}

// boot starts the host web-1 with the programs in bin.
func boot(t *testing.T, bin string, binds ...realhost.Bind) *realhost.Host {
	recipe := realhost.WithArchive()
	h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "web-1", Network: realhost.NewNetwork(t), Binds: append(binds,
		realhost.Bind{Outside: bin, Inside: "/opt/gyrum"}, realhost.Bind{Outside: plugincache.New(t), Inside: "/var/cache/gyrum", Writable: true})})
	h.Shell("test ! -e /opt/gyrum/gyrum-hub || apt-get install -y -qq --no-install-recommends openssh-client")
	return h
}

func read(t *testing.T, file string) string {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(raw)
}

func write(t *testing.T, file, text string) {
	t.Helper()
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
}

func decode[T any](t *testing.T, text string) (v T) {
	t.Helper()
	if err := json.Unmarshal([]byte(text), &v); err != nil {
		t.Fatalf("%v: %.500s", err, text)
	}
	return v
}

func contains(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("missing %q in:\n%.3000s", part, text)
		}
	}
}
