package catalog_test

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/testdata/fixture"
)

// checkout is a catalog in a git repository.
type checkout struct {
	t   *testing.T
	dir string
}

func (c checkout) git(args ...string) string {
	c.t.Helper()
	cmd := exec.Command("git", append([]string{"-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false", "-c", "protocol.file.allow=always"}, args...)...)
	cmd.Dir = c.dir
	cmd.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_SYSTEM=/dev/null")
	out, err := cmd.CombinedOutput()
	if err != nil {
		c.t.Fatalf("git %v: %v\n%s", args, err, out)
	}
	return strings.TrimSpace(string(out))
}

// committed creates a repository that contains a catalog in one of its folders, and commits it.
func committed(t *testing.T, folder string, init ...string) checkout {
	t.Helper()
	top := checkout{t, t.TempDir()}
	top.git(append([]string{"init", "-q", "-b", "main"}, init...)...)
	c := checkout{t, filepath.Join(top.dir, folder)}
	for name, text := range map[string]string{
		"hosts/t.yaml": "name: t\nroles: [r]\n", "hosts/u.yaml": "name: u\nroles: []\n",
		"host-roles/r.yaml": "role: r\nversion: 1\nresources:\n  - {type: file, path: /a, source: a}\n", "host-roles/r/files/a": "a",
	} {
		fixture.Write(t, filepath.Join(c.dir, name), text)
	}
	c.git("add", ".")
	c.git("commit", "-qm", "x")
	return c
}

// want compares the revision and the number of missing commits. behind is -1 when that number is unknown.
func (c checkout) want(what, revision string, behind int) {
	c.t.Helper()
	commit := fixture.Open(c.t, c.dir).Commit()
	got, n := fixture.Plan(c.t, c.dir).Revision(commit), commit.Behind
	if n == nil {
		n = new(-1)
	}
	if got != revision || *n != behind {
		c.t.Errorf("%s: %q, %d behind; want %q, %d", what, got, *n, revision, behind)
	}
}

// The revision is dirty only when a file that the host uses differs from the commit.
func TestRevision(t *testing.T) {
	c := committed(t, "")
	head := c.git("rev-parse", "HEAD")
	c.want("as committed", head, -1)
	fixture.Write(t, filepath.Join(c.dir, "hosts/u.yaml"), "name: u\nroles: [r]\n")
	fixture.Write(t, filepath.Join(c.dir, "README"), "x")
	c.want("another host", head, -1)
	for name, text := range map[string]string{"host-roles/r/files/a": "b", "host-roles/r.yaml": "role: r\nversion: 2\nresources: []\n", "catalog.yaml": "roles: [r]\n", "host-roles/host.yaml": "role: host\nversion: 1\nresources: []\n"} {
		path := filepath.Join(c.dir, name)
		saved, err := os.ReadFile(path)
		fixture.Write(t, path, text)
		c.want(name+" changed", head+"+dirty", -1)
		if name != "catalog.yaml" && name != "host-roles/host.yaml" {
			c.git("add", name)
			c.want(name+" staged", head+"+dirty", -1)
			c.git("reset", "-q")
		}
		if err != nil {
			if err := os.Remove(path); err != nil {
				t.Fatal(err)
			}
		} else {
			fixture.Write(t, path, string(saved))
		}
		c.want(name+" restored", head, -1)
	}
}

func TestRevisionOfEveryKindOfCheckout(t *testing.T) {
	t.Run("a directory of it", func(t *testing.T) {
		c := committed(t, "some/where")
		c.want("as committed", c.git("rev-parse", "HEAD"), -1)
	})
	t.Run("objects named by SHA-256", func(t *testing.T) {
		c := committed(t, "", "--object-format=sha256")
		c.want("as committed", c.git("rev-parse", "HEAD"), -1)
		fixture.Write(t, filepath.Join(c.dir, "host-roles/r/files/a"), "b")
		c.want("changed", c.git("rev-parse", "HEAD")+"+dirty", -1)
	})
	t.Run("a linked worktree", func(t *testing.T) {
		c := committed(t, "")
		other := checkout{t, filepath.Join(t.TempDir(), "other")}
		c.git("worktree", "add", "-q", "-b", "side", other.dir)
		other.want("as committed", c.git("rev-parse", "HEAD"), -1)
	})
	t.Run("none", func(t *testing.T) {
		checkout{t, fixture.One(t, "  - {type: directory, path: /a}\n")}.want("no checkout", "", -1)
	})
	t.Run("without a commit", func(t *testing.T) {
		c := committed(t, "")
		c.git("checkout", "-q", "--orphan", "new")
		c.want("no commit", "", -1)
	})
	t.Run("damaged", func(t *testing.T) {
		c := committed(t, "")
		fixture.Write(t, filepath.Join(c.dir, ".git/HEAD"), "none")
		c.want("no repository", "", -1)
	})
	t.Run("without git", func(t *testing.T) {
		c := committed(t, "")
		t.Setenv("PATH", "")
		c.want("no program", "", -1)
	})
}

func TestBehindUpstream(t *testing.T) {
	up := committed(t, "")
	clone := func(args ...string) checkout {
		c := checkout{t, filepath.Join(t.TempDir(), "clone")}
		up.git(append(append([]string{"clone", "-q"}, args...), "file://"+up.dir, c.dir)...)
		return c
	}
	c := clone()
	want := func(what string, n int) {
		t.Helper()
		c.want(what, c.git("rev-parse", "HEAD"), n)
	}
	want("as cloned", 0)
	for i := range 5 {
		up.git("commit", "-q", "--allow-empty", "-m", fmt.Sprint(i))
	}
	want("not fetched", 0)
	c.git("fetch", "-q")
	want("fetched", 5)
	c.git("commit", "-q", "--allow-empty", "-m", "mine")
	want("diverged", 5)
	c.git("merge", "-q", "-m", "m", "origin/main~2")
	want("merged in part", 2)
	c.git("merge", "-q", "-m", "m", "origin/main")
	want("merged", 0)
	if _, err := exec.Command("git", "-C", c.dir, "fetch", "-q", up.dir+"/gone").CombinedOutput(); err == nil {
		t.Fatal("a fetch from nowhere succeeds")
	}
	want("the last fetch failed", -1)
	c.git("fetch", "-q")
	want("fetched again", 0)
	c.git("checkout", "-q", "--detach")
	want("detached", -1)
	c = clone("--depth=1")
	want("shallow", 0)
	for i := range 3 {
		up.git("commit", "-q", "--allow-empty", "-m", fmt.Sprint(i))
	}
	c.git("fetch", "-q", "--depth=1")
	want("shallow, and the histories do not meet", -1)
}

// A check by root must not run programs from the git configuration of a repository that belongs to another user.
func TestAForeignRepositoryIsReadAndRunsNothing(t *testing.T) {
	up := committed(t, "")
	c := checkout{t, filepath.Join(t.TempDir(), "clone")}
	up.git("config", "uploadpack.allowFilter", "true")
	up.git("clone", "-q", "--filter=blob:none", "file://"+up.dir, c.dir)
	up.git("commit", "-q", "--allow-empty", "-m", "next")
	c.git("fetch", "-q")
	head := c.git("rev-parse", "HEAD")

	ran := filepath.Join(t.TempDir(), "ran")
	program := filepath.Join(t.TempDir(), "program")
	fixture.Write(t, program, "#!/bin/sh\necho \"$0 $*\" >>"+ran+"\n")
	if err := os.Chmod(program, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, key := range []string{"core.fsmonitor", "core.sshCommand", "core.pager", "core.editor", "core.askPass", "core.gitProxy", "diff.external", "filter.x.clean", "filter.x.smudge",
		"filter.x.process", "diff.x.textconv", "diff.x.command", "gpg.program", "credential.helper", "remote.origin.uploadpack", "alias.rev-list", "alias.cat-file"} {
		c.git("config", key, program)
	}
	fixture.Write(t, filepath.Join(c.dir, ".git/info/attributes"), "* filter=x diff=x\n")
	c.git("config", "core.hooksPath", filepath.Dir(program))
	c.git("config", "protocol.ext.allow", "always")
	c.git("config", "remote.origin.url", "ext::"+program)
	if os.Getuid() == 0 {
		if err := filepath.WalkDir(c.dir, func(path string, _ os.DirEntry, err error) error {
			if err != nil {
				return err
			}
			return os.Lchown(path, 12345, 12345)
		}); err != nil {
			t.Fatal(err)
		}
	}
	if err := os.RemoveAll(ran); err != nil { // git config may have run the program
		t.Fatal(err)
	}
	c.want("the repository of another user", head, 1)
	// When the commit of HEAD is missing, git would have to fetch it.
	fixture.Write(t, filepath.Join(c.dir, ".git/refs/heads/main"), strings.Repeat("1", 40)+"\n")
	c.want("a commit that is not here", "", -1)
	if raw, err := os.ReadFile(ran); !os.IsNotExist(err) {
		t.Errorf("it ran %s", raw)
	}
}

// A release from a checkout that lacks a commit would take its changes back.
func TestACheckoutThatLacksACommitLosesItsChanges(t *testing.T) {
	c := committed(t, "catalog")
	first := c.git("rev-parse", "HEAD")
	c.git("commit", "-qm", "y", "--allow-empty")
	second := c.git("rev-parse", "HEAD")
	shallow := filepath.Join(t.TempDir(), "shallow")
	c.git("clone", "-q", "--depth", "1", "file://"+filepath.Dir(c.dir), shallow)
	c.git("checkout", "-q", first)
	if os.Getuid() == 0 { // git would refuse the checkout of another user
		if err := os.Lchown(filepath.Join(filepath.Dir(c.dir), ".git"), 12345, 12345); err != nil {
			t.Fatal(err)
		}
	}
	for _, row := range []struct {
		dir, revision string
		want          bool
	}{
		{c.dir, "", false}, {c.dir, first, false}, {c.dir, first + "+dirty", false}, {c.dir, second, true}, {c.dir, second + "+dirty", true},
		{c.dir, strings.Repeat("5", 40), true}, {shallow, strings.Repeat("5", 40), false}, {t.TempDir(), second, false},
	} {
		if got := catalog.Loses(row.dir, row.revision); got != row.want {
			t.Errorf("%s, %s: %t", row.dir, row.revision, got)
		}
	}
}

// clone commits everything and returns the catalog in a fresh clone.
func (c checkout) clone(subdir string) checkout {
	c.git("add", "--all")
	c.git("commit", "-qm", "more")
	dir := c.t.TempDir()
	c.git("clone", "-q", "--recurse-submodules", "-c", "filter.case.smudge=tr a-z A-Z", "-c", "filter.case.clean=tr A-Z a-z", c.git("rev-parse", "--show-toplevel"), dir)
	return checkout{c.t, filepath.Join(dir, subdir)}
}

// agreesWithGit checks that a clean clone is not dirty, that Checkout writes the files that git wrote, and that an edit is noticed.
func (c checkout) agreesWithGit() {
	c.t.Helper()
	head, into := c.git("rev-parse", "HEAD"), c.t.TempDir()
	if err := catalog.Checkout(c.dir, "HEAD", into); err != nil {
		c.t.Fatal(err)
	}
	if out, err := exec.Command("diff", "-r", "-x", ".git*", c.dir, into).CombinedOutput(); err != nil {
		c.t.Errorf("HEAD differs from a clean clone: %s", out)
	}
	if changes := c.git("--no-optional-locks", "status", "--porcelain"); changes != "" {
		c.t.Fatalf("git status: %s", changes)
	}
	for _, want := range []string{head, head + "+dirty"} {
		c.want("the plan's revision", want, 0)
		if got := catalog.CheckoutOf(c.dir, "t").Revision; got != want {
			c.t.Errorf("the status has revision %s, want %s", got, want)
		}
		fixture.Write(c.t, filepath.Join(c.dir, "host-roles/r/files/a"), "edited\r\n")
	}
}

func TestGitAttributes(t *testing.T) {
	for _, attribute := range []string{"t.yaml export-ignore", "a export-subst", "* text eol=crlf", "a ident", "a filter=case"} {
		for _, subdir := range []string{"", "some where"} {
			t.Run(attribute+" in "+subdir, func(t *testing.T) {
				c := committed(t, subdir)
				fixture.Write(t, filepath.Join(c.git("rev-parse", "--show-toplevel"), ".gitattributes"), attribute+"\n")
				content := "$Format:%H$\n$Id$\n"
				if attribute == "a filter=case" {
					content = "lower case\n"
				}
				fixture.Write(t, filepath.Join(c.dir, "host-roles/r/files/a"), content)
				c.clone(subdir).agreesWithGit()
			})
		}
	}
}

func TestRolesInASubmodule(t *testing.T) {
	roles := checkout{t, filepath.Join(committed(t, "").dir, "host-roles")}
	roles.git("init", "-q")
	roles.git("add", ".")
	roles.git("commit", "-qm", "roles")
	c := committed(t, "")
	c.git("rm", "-qr", "host-roles")
	c.git("submodule", "add", "-q", roles.dir, "host-roles")
	c.clone("").agreesWithGit()
}

func TestCommitMessage(t *testing.T) {
	dir := t.TempDir()
	if got := catalog.CommitMessage(dir); got != "" {
		t.Errorf("without git: %q", got)
	}
	cmd := exec.Command("sh", "-ec", "git init -q; git -c user.name=a -c user.email=a@example.org commit -q --no-gpg-sign --allow-empty -m Subject -m Body")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	if got := catalog.CommitMessage(dir); got != "Subject\n\nBody" {
		t.Errorf("got %q", got)
	}
}
