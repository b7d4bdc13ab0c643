package catalog_test

import (
	"os/exec"
	"path/filepath"
	"testing"

	"gyrum.ai/engine/catalog"
)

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
		write(c.t, filepath.Join(c.dir, "host-roles/r/files/a"), "edited\r\n")
	}
}

func TestGitAttributes(t *testing.T) {
	for _, attribute := range []string{"t.yaml export-ignore", "a export-subst", "* text eol=crlf", "a ident", "a filter=case"} {
		for _, subdir := range []string{"", "some where"} {
			t.Run(attribute+" in "+subdir, func(t *testing.T) {
				c := committed(t, subdir)
				write(t, filepath.Join(c.git("rev-parse", "--show-toplevel"), ".gitattributes"), attribute+"\n")
				content := "$Format:%H$\n$Id$\n"
				if attribute == "a filter=case" {
					content = "lower case\n"
				}
				write(t, filepath.Join(c.dir, "host-roles/r/files/a"), content)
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
