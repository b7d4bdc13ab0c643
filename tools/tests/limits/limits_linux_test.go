// Package limits runs the program at and beyond the limits of docs/reference/limits.md, with capped memory and CPU time.
package limits

import (
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
)

// site is a catalog with the host t and the role r, and a directory for it to manage.
type site struct {
	*testing.T
	bin, dir, files string
}

func (s site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s site) shell(script string) string {
	s.Helper()
	cmd := exec.Command("sh", "-ec", script)
	cmd.Dir = s.files
	out, err := cmd.CombinedOutput()
	if err != nil {
		s.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// declare declares one resource at out.
func (s site) declare(fields string) {
	s.must(os.WriteFile(s.dir+"/c/host-roles/r.yaml", fmt.Appendf(nil,
		"role: r\nversion: 1\nresources: [{path: %s/out, owner: '%d', group: '%d', %s}]\n", s.dir, os.Getuid(), os.Getgid(), fields), 0o644))
}

// gyrum runs the program with at most 1 GiB of data and 60 s of CPU time. It returns the output and the peak resident memory in MiB.
func (s site) gyrum(code int, args ...string) (string, int64) {
	s.Helper()
	cmd := exec.Command("sh", slices.Concat([]string{"-c", `ulimit -d 1048576 && ulimit -t 60 && exec "$@"`, "sh", s.bin + "/gyrum"}, args,
		[]string{"--catalog", s.dir + "/c", "--host", "t", "--state-dir", s.dir + "/state", "--cache-dir", s.bin + "/cache"})...)
	cmd.Env = append(os.Environ(), "GOMAXPROCS=2")
	out, err := cmd.CombinedOutput()
	if cmd.ProcessState.ExitCode() != code {
		s.Fatalf("gyrum %s: %v, want exit code %d\n%.2000s", args, err, code, out)
	}
	peak := int64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss) >> 10
	s.Logf("gyrum %s: %d MiB, %v of CPU time", args, peak, cmd.ProcessState.UserTime()+cmd.ProcessState.SystemTime())
	return string(out), peak
}

func (s site) refused(why string) {
	s.Helper()
	if out, peak := s.gyrum(1, "check"); !strings.Contains(out, why) || peak > 128 {
		s.Errorf("want %q within 128 MiB, got %d MiB:\n%.2000s", why, peak, out)
	}
}

func TestLimits(t *testing.T) {
	if testing.Short() {
		t.Skip("writes large files")
	}
	bin := t.TempDir()
	if out, err := exec.Command("go", "build", "-o", bin, "gyrum.ai/cmd/gyrum").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for name, test := range map[string]func(site){"largest source": largestSource, "largest directory": largestDirectory, "links": links, "beyond": beyond} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := site{t, bin, dir, dir + "/c/host-roles/r/files"}
			s.must(errors.Join(os.Chmod(filepath.Dir(dir), 0o755), os.MkdirAll(s.files+"/d", 0o755), os.Mkdir(dir+"/c/hosts", 0o755),
				os.WriteFile(dir+"/c/hosts/t.yaml", []byte("name: t\nroles: [r]\n"), 0o644)))
			test(s)
		})
	}
}

// Memory must not grow with the size of a source or of the file that it replaces, public or private.
func largestSource(s site) {
	cycle := func(size int64, mode string) (most int64) {
		for _, name := range []string{"old", "new"} {
			f, err := os.Create(s.files + "/" + name)
			s.must(err)
			_, err = io.CopyN(f, rand.NewChaCha8([32]byte{name[0]}), size)
			s.must(errors.Join(err, f.Close()))
		}
		s.shell("install -m " + mode + " old " + s.dir + "/out")
		s.declare("type: file, source: new, mode: '" + mode + "'")
		for _, step := range []struct {
			args string
			code int
			has  string
		}{{"apply --auto-confirm", 0, "new"}, {"check", 0, "new"}, {"undo last --auto-confirm", 0, "old"}, {"check --diff", 2, "old"}} {
			_, peak := s.gyrum(step.code, strings.Fields(step.args)...)
			s.shell("cmp " + step.has + " " + s.dir + "/out")
			most = max(most, peak)
		}
		return most
	}
	cycle(1, "0644") // compiles the modules
	small := cycle(2, "0644")
	for _, mode := range []string{"0644", "0600"} {
		if large := cycle(64<<20, mode); large > small+32 {
			s.Errorf("mode %s: %d MiB for the largest source, %d MiB for a small one", mode, large, small)
		}
	}
}

func largestDirectory(s site) {
	s.declare("type: directory, source: d")
	s.shell("cd d; seq 50001 | xargs touch")
	s.refused("more than 50000 entries")
	s.shell("rm d/1")
	if out, _ := s.gyrum(2, "check", "--only", "directory:"+s.dir+"/out", "--only", "file:"+s.dir+"/out/9999"); !strings.Contains(out, "out/9999") {
		s.Errorf("the last entry is missing:\n%.2000s", out)
	}
}

func links(s site) {
	s.declare("type: directory, source: d, only_declared: true")
	s.shell(`mkdir d/v1 common; echo a >d/v1/a; echo b >common/b; ln -s v1 d/current; ln -s current/a d/a; ln -s ../../common d/v1/more
cd ../../..; git init -q; git add .; git -c user.name=t -c user.email=t@example.org commit -qm links`)
	s.gyrum(0, "apply", "--auto-confirm")
	s.shell("diff -r d " + s.dir + "/out")
	if out, _ := s.gyrum(0, "check", "-o", "json"); !strings.Contains(out, strings.TrimSpace(s.shell("git rev-parse HEAD"))+`"`) {
		s.Errorf("a committed catalog lacks its revision: %s", out)
	}
	s.shell("ln -sf ../common/b d/a")
	if out, _ := s.gyrum(2, "check", "-o", "json"); !strings.Contains(out, "+dirty") {
		s.Errorf("a changed link is not dirty: %s", out)
	}
	for target, why := range map[string]string{".": "contains it", "..": "contains it", "../..": "points outside", s.dir: "points outside", "gone": "dangling link"} {
		s.shell("ln -sfn " + target + " d/bad")
		s.refused(why)
	}
}

func beyond(s site) {
	s.declare("type: file, source: big")
	for _, size := range []string{"67108865", "1T"} {
		s.shell("truncate -s " + size + " big")
		s.refused("64 MiB")
	}
	s.declare("type: directory, source: d")
	s.shell("mkdir d/1 d/2 d/3 d/4 d/5; for i in 1 2 3 4; do for j in $(seq 50); do ln -s ../$((i+1)) d/$i/$j; done; done; cd d/5; seq 500 | xargs touch")
	s.refused("lead to more than 50000 entries")
	s.declare("content: " + strings.Repeat("[", 100_000) + strings.Repeat("]", 100_000))
	s.refused("r.yaml")
	s.declare("content: [" + strings.Repeat("1,", 1_000_000) + "]")
	s.refused("commas")
	s.shell("truncate -s 1T ../../r.yaml")
	s.refused("8 MiB")
}
