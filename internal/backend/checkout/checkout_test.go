//go:build linux

package checkout

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/seed"
)

func run(dir string, argv ...string) (string, error) {
	cmd := exec.Command("sh", append([]string{"-c", `umask 022; exec "$@"`, "sh"}, argv...)...)
	cmd.Dir, cmd.Env = dir, []string{"PATH=" + os.Getenv("PATH"), "GIT_CONFIG_NOSYSTEM=1", "GIT_AUTHOR_NAME=t", "GIT_COMMITTER_NAME=t", "EMAIL=t@example.org"}
	out, err := cmd.CombinedOutput()
	if err != nil {
		err = fmt.Errorf("%w: %s", err, out)
	}
	return strings.TrimSpace(string(out)), err
}

func shell(t *testing.T, dir, script string) string {
	t.Helper()
	out, err := run(dir, "sh", "-ec", script)
	if err != nil {
		t.Fatalf("%s: %v", script, err)
	}
	return out
}

// origin returns a repository and its two commits, between which a file and a directory change places.
func origin(t *testing.T) (url, first, second string) {
	url = t.TempDir()
	ids := strings.Fields(shell(t, url, `git init -q; mkdir d lib; echo 1 | tee a f d/x lib/y run >/dev/null; chmod +x run; ln -s a link; seq 30000 >big
		echo '*.log' >.gitignore; git add .; git commit -qm 1; git tag -am v1 v1; git rev-parse HEAD
		rm -r d f; mkdir f; echo 2 | tee a d f/x new.log >>big; git add -f .; git commit -qm 2; git rev-parse HEAD`))
	return url, ids[0], ids[1]
}

type site struct {
	Target
	t *testing.T
}

func newSite(t *testing.T, url, commit string) *site {
	owner := files.Owner{UID: uint32(os.Geteuid()), GID: uint32(os.Getegid()), Mode: 0o755}
	return &site{Target{Path: filepath.Join(t.TempDir(), "app"), URL: url, Commit: commit, Owner: owner}, t}
}

func (s *site) host() files.WriteTree { return files.NewWriteTree(fsys.System("/"), s.Owner.UID) }

func (s *site) update() error {
	return s.Update(s.t.Context(), s.host(), func(_ context.Context, args ...string) error {
		_, err := run("/", append([]string{"git"}, args...)...)
		return err
	})
}

func (s *site) state() *State {
	s.t.Helper()
	state, err := s.Survey(s.t.Context(), files.Tree{FS: fsys.ReadOnly(fsys.System("/")), Self: s.Owner.UID}) // as a check does
	if err != nil {
		s.t.Fatal(err)
	}
	return state
}

// converge updates the checkout and compares it with what git exports of the commit.
func (s *site) converge() {
	s.t.Helper()
	if err := s.update(); err != nil {
		s.t.Fatal(err)
	}
	shell(s.t, s.t.TempDir(), fmt.Sprintf("git -C '%s' archive %s | tar x; diff -r --no-dereference -x .git -x kept.log . '%s'; test -x '%[3]s/run'", s.URL, s.Commit, s.Path))
	if got := s.state(); got.Head != s.Commit || got.URL != s.URL || got.Unusable != "" || len(got.Local)+len(got.Repairs) > 0 {
		s.t.Fatalf("after the update: %+v", got)
	}
}

// Security claim: In a checkout, index flags, replace refs, local ignore files, timestamps and
// exchanged objects hide no edit.
func TestLocalChangesAreFoundAndNeedForce(t *testing.T) {
	if testing.Short() {
		t.Skip("runs git hundreds of times")
	}
	url, first, second := origin(t)
	for script, want := range map[string]string{
		"git update-index --assume-unchanged a; echo 3 >a":                                   "modified a",
		"git update-index --skip-worktree a; rm a":                                           "deleted a",
		"cp -p a ../a; echo 3 >a; touch -r ../a a":                                           "modified a",
		"echo 3 >a; git commit -qam x; git replace HEAD~ HEAD; git reset -q --soft " + first: "modified a",
		"mkdir .git/info; echo x >.git/info/exclude; touch x":                                "untracked x",
		"echo '*' >lib/.gitignore; touch lib/z":                                              "untracked lib/z",
		"git config core.fileMode false; chmod -x run":                                       "modified run",
		"mv lib ..; ln -s ../lib lib":                                                        "modified lib",
		"ln -sf run link":                                                                    "modified link",
		"rm a; mkfifo a":                                                                     "modified a",
		"rm a; mkdir -p a/b; touch a/b/c.log":                                                "untracked a/b/c.log",
		"echo 3 >a; git add a; echo 1 >a":                                                    "staged a",
		"echo 3 >a; git commit -qam x; git tag mine":                                         "unpushed commit",
	} {
		s := newSite(t, url, first)
		s.converge()
		shell(t, s.Path, "touch kept.log; "+script)
		before := s.state().Local
		if !strings.Contains(strings.Join(before, ","), want) {
			t.Errorf("%s: found %q, want %q", script, before, want)
		}
		next := *s
		if next.Commit = second; next.update() == nil || !slices.Equal(s.state().Local, before) {
			t.Errorf("%s: updated without force", script)
		}
		s.Force = true
		s.converge()
		shell(t, s.Path, "test -e kept.log")
	}
}

func TestUpdatesThatLoseNothing(t *testing.T) {
	url, first, second := origin(t)
	s := newSite(t, url, first)
	shell(t, "/", "git clone -q "+url+" "+s.Path)
	for _, script := range []string{
		"true", "git gc -q; git update-index --index-version 4", "git -c repack.useDeltaBaseOffset=false repack -qadf",
		"chmod 666 big; chmod 700 . lib; rm .git/index; git remote set-url origin /elsewhere",
		"echo 1 >a; rm -r f", // an interrupted update
	} {
		shell(t, s.Path, script)
		for _, s.Commit = range []string{first, second} {
			s.converge()
			if got := shell(t, s.Path, "git fsck --no-dangling; git status -s; git rev-parse HEAD; stat -c %a . big lib"); got != s.Commit+"\n755\n644\n755" {
				t.Errorf("%s: %s", script, got)
			}
		}
	}
}

func TestNothingRunsFromTheConfiguration(t *testing.T) {
	url, first, second := origin(t)
	s := newSite(t, url, first)
	s.converge()
	shell(t, s.Path, `cd .git; mkdir hooks info; printf '#!/bin/sh\ntouch %s/ran\n' $PWD >mark; chmod +x mark; echo '* filter=f' >info/attributes
		for h in post-checkout post-index-change reference-transaction; do cp mark hooks/$h; done
		for k in filter.f.clean filter.f.smudge core.fsmonitor; do git config $k $PWD/mark; done`)
	s.Commit = second
	s.converge()
	shell(t, s.Path, "test ! -e .git/ran")
}

func TestAnExchangedObjectIsNotBelieved(t *testing.T) {
	url, first, second := origin(t)
	s := newSite(t, url, second)
	s.converge()
	shell(t, s.Path, fmt.Sprintf("cd .git; echo %s >HEAD; cp -f objects/%s/%s objects/%s/%s", first, second[:2], second[2:], first[:2], first[2:]))
	if s.Commit = first; s.state().Unusable == "" || s.update() == nil {
		t.Fatalf("%+v", s.state())
	}
	s.Force = true
	shell(t, s.Path, "rm new.log")
	s.converge()
}

func TestFailedUpdatesKeepTheFiles(t *testing.T) {
	url, first, second := origin(t)
	s := newSite(t, url, strings.Repeat("1", 40))
	fails := func(want, verify string) {
		t.Helper()
		if err := s.update(); err == nil || !strings.Contains(err.Error(), want) {
			t.Fatalf("got %v, want %q", err, want)
		}
		shell(t, filepath.Dir(s.Path), verify)
	}
	fails("no branch or tag", "test ! -e app")
	s.Commit = shell(t, url, "git rev-parse v1")
	fails("is a tag", "test ! -e app")
	s.Commit, s.Force = first, true
	shell(t, filepath.Dir(s.Path), "mkdir app; touch app/data")
	fails("was not a checkout", `test "$(ls -A app)" = data; rm app/data`)
	s.converge()
	shell(t, s.Path, "rm -rf .git")
	s.converge()
	shell(t, s.Path, "echo mine >new.log") // ignored, but the next commit tracks it
	s.Commit, s.Force = second, false
	fails("modified new.log", "grep -q mine app/new.log")
	shell(t, s.Path, "rm new.log; touch .git/index.lock")
	fails("index.lock exists", "grep -qx 1 app/a")
}

func TestACommitOutlivesItsBranch(t *testing.T) {
	url, first, second := origin(t)
	s := newSite(t, url, first)
	s.converge()
	s.Commit = second // it was fetched with the first one
	s.converge()
	shell(t, s.Path, "git remote remove origin")
	s.Commit = first
	s.converge()

	// Declaring a local commit does not publish it.
	s.Commit = shell(t, s.Path, "git commit -q --allow-empty -m x; git rev-parse HEAD")
	if err := s.update(); err != nil {
		t.Fatal(err)
	}
	want := []string{"unpushed commit " + s.Commit[:12]}
	if s.Commit = first; !slices.Equal(s.state().Local, want) {
		t.Errorf("got %q, want %q", s.state().Local, want)
	}
}

func TestRemovalKeepsLocalWork(t *testing.T) {
	url, first, _ := origin(t)
	for _, script := range []string{"", "touch data.log", "echo 3 >a; git stash -q", "git branch mine $(git commit-tree -m x HEAD^{tree}); git gc -q",
		"git commit -q --allow-empty -m x; git checkout -q HEAD~", "git worktree add -q ../other"} {
		s := newSite(t, url, first)
		s.converge()
		shell(t, s.Path, script)
		s.Absent = true
		err := s.Remove(t.Context(), s.host())
		if _, gone := os.Stat(s.Path); (err == nil) != (script == "") || (gone != nil) != (script == "") {
			t.Errorf("%q: %v, %v", script, err, gone)
		}
	}
}

func TestIgnoreRulesAgreeWithGit(t *testing.T) {
	random := seed.Rand(t)
	pick := func(from ...string) string { return from[random.IntN(len(from))] }
	element := func() string {
		return pick("a", "b", "*", "**", "?", "*.c", "[ab]", "[!a]", "[a-c]*", `\a`, "[[:digit:]].c", "[", "[]a]")
	}
	var script strings.Builder
	for i := range 150 {
		var rules string
		for range 3 {
			rules += pick("", "", "!") + pick("", "", "/") + element() + pick("", "", "/"+element(), "/**/"+element()) + pick("", "", "/", " ") + "\n"
		}
		fmt.Fprintf(&script, "mkdir -p %d/a/b; cd %[1]d; printf %%s '%s' >.gitignore; for f in b 1.c a/a a/b.c a/b/a a/b/1.c; do : >$f; done; cd ..\n", i, rules)
	}
	s := newSite(t, "", "")
	s.Path = t.TempDir()
	s.Commit = shell(t, s.Path, script.String()+"git init -q; git add -f */.gitignore; git commit -qm x; git rev-parse HEAD")
	want := strings.Split(shell(t, s.Path, "git ls-files -o --exclude-standard | sed 's/^/untracked /'"), "\n")
	got := s.state().Local
	for _, name := range slices.Concat(got, want) {
		if slices.Contains(got, name) != slices.Contains(want, name) {
			t.Errorf("%s: git says %t", name, slices.Contains(want, name))
		}
	}
}
