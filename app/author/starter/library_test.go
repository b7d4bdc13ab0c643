//go:build linux

package starter

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func openRoot(t *testing.T, dir string) *os.Root {
	t.Helper()
	root, err := os.OpenRoot(dir)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { root.Close() })
	return root
}

const webManifest, webFiles = "host-roles/web.yaml", "host-roles/web/files/"

// webRole returns a version of a role. Each version changes the manifest and one file, and renames another.
func webRole(version int) []Role {
	return []Role{{Name: "web", Version: version, files: []File{
		{Path: webManifest, Data: fmt.Appendf(nil, "role: web\nversion: %d\n", version)},
		{Path: webFiles + "changed", Data: fmt.Appendln(nil, version)},
		{Path: webFiles + "same", Data: []byte("same\n")},
		{Path: fmt.Sprint(webFiles, "only-", version), Data: []byte("only\n")},
	}}}
}

func contents(dir string) map[string]string {
	all := map[string]string{}
	for _, f := range filesIn(os.DirFS(dir)) {
		all[f.Path] = string(f.Data)
	}
	return all
}

func withWebRole(t *testing.T, version int) (string, *os.Root) {
	t.Helper()
	dir := t.TempDir()
	root := openRoot(t, dir)
	if _, err := AddRoles(root, webRole(version)); err != nil {
		t.Fatal(err)
	}
	return dir, root
}

// Security claim: A library role is an ordinary copy in your catalog. gyrum role update keeps
// edited roles and your own.
func TestUpdateRoles(t *testing.T) {
	for name, test := range map[string]struct {
		file, content string // an edit; without content, a deletion
		library       int
		dryRun        bool
		want          string
	}{
		"nothing new":              {library: 2, want: Current},
		"a new version":            {library: 3, want: Outdated},
		"a dry run":                {library: 3, dryRun: true, want: Outdated},
		"an older gyrum":           {library: 1, want: Newer},
		"CRLF":                     {file: webFiles + "changed", content: "2\r\n", library: 3, want: Outdated},
		"an interrupted update":    {file: webManifest, content: "role: web\nversion: 3\n", library: 3, want: Outdated},
		"an edit, and nothing new": {file: webManifest, content: "mine\n", library: 2, want: Edited},
		"an edited manifest":       {file: webManifest, content: "mine\n", library: 3, want: Diverged},
		"an edit in another file":  {file: webFiles + "same", content: "mine\n", library: 3, want: Diverged},
		"an edit in a former file": {file: webFiles + "only-2", content: "mine\n", library: 3, want: Diverged},
		"a file with a new name":   {file: webFiles + "only-3", content: "mine\n", library: 3, want: Diverged},
		"a deleted file":           {file: webFiles + "same", library: 3, want: Diverged},
	} {
		t.Run(name, func(t *testing.T) {
			dir, root := withWebRole(t, 2)
			if test.content != "" {
				put(t, dir, test.file, test.content)
			} else if test.file != "" {
				if err := root.Remove(test.file); err != nil {
					t.Fatal(err)
				}
			}
			want, updates := contents(dir), test.want == Outdated && !test.dryRun
			if updates {
				fresh, _ := withWebRole(t, test.library)
				want = contents(fresh)
			}
			copies, err := UpdateRoles(root, webRole(test.library), UpdateOptions{DryRun: test.dryRun})
			if err != nil || len(copies) != 1 || copies[0].State != test.want || copies[0].Updated != updates || copies[0].Pending() != (test.dryRun || test.want == Diverged) {
				t.Fatalf("%+v, %v", copies, err)
			}
			if got := contents(dir); !reflect.DeepEqual(got, want) {
				t.Errorf("the catalog has\n%q\nwant\n%q", got, want)
			}
		})
	}
}

func TestTheRecordKeepsItsLineEnds(t *testing.T) {
	dir, root := withWebRole(t, 1)
	before := strings.ReplaceAll(contents(dir)[libraryRecord], "\n", "\r\n")
	put(t, dir, libraryRecord, before)
	_, err := UpdateRoles(root, webRole(2), UpdateOptions{})
	after := contents(dir)[libraryRecord]
	keepsLineEnds := strings.Count(after, "\n") == strings.Count(after, "\r\n")
	if err != nil || after == before || !keepsLineEnds {
		t.Errorf("got %q, %v", after, err)
	}
}

func TestAMergedRoleKeepsItsEdits(t *testing.T) {
	dir, root := withWebRole(t, 1)
	put(t, dir, webManifest, "mine\n")
	for _, step := range []struct {
		library int
		merged  bool
		want    string
	}{{2, false, Diverged}, {2, true, Edited}, {2, false, Edited}, {3, false, Diverged}} {
		copies, err := UpdateRoles(root, webRole(step.library), UpdateOptions{Merged: step.merged, Force: true})
		if err != nil || copies[0].State != step.want || contents(dir)[webManifest] != "mine\n" {
			t.Fatalf("%+v: %+v, %v", step, copies, err)
		}
	}
}

func TestTheUsersOwnRoleStays(t *testing.T) {
	for _, name := range []string{webManifest, "host-roles/web.yml", "host-roles/web.cue", webFiles + "same"} {
		dir := t.TempDir()
		root := openRoot(t, dir)
		if err := write(root, File{Path: name, Data: []byte("mine\n")}); err != nil {
			t.Fatal(err)
		}
		_, taken := AddRoles(root, append(Library(), webRole(1)...))
		copies, err := UpdateRoles(root, webRole(2), UpdateOptions{})
		if got := contents(dir); !errors.Is(taken, ErrTaken) || err != nil || len(copies) != 0 || len(got) != 1 || got[name] != "mine\n" {
			t.Errorf("%s: %v, %v, %v, %d files", name, taken, err, copies, len(got))
		}
	}
}

func TestLibraryValuesAreDocumented(t *testing.T) {
	for _, role := range Library() {
		if role.Version < 1 || !strings.HasSuffix(role.Description, ".") || strings.Contains(role.Description, "\n") || role.Values == "" {
			t.Errorf("%s: version %d, description %q, values %q", role.Name, role.Version, role.Description, role.Values)
		}
		lines := strings.Split("\n"+role.Values, "\n")
		for i, line := range lines[1:] {
			if line[2] != ' ' && line[2] != '#' && !strings.HasPrefix(lines[i], "  #") {
				t.Errorf("%s: no comment above %q", role.Name, line)
			}
		}
	}
}

func TestTheExamplesHaveCurrentCopies(t *testing.T) {
	copies, err := UpdateRoles(openRoot(t, filepath.FromSlash("../../../examples")), Library(), UpdateOptions{DryRun: true})
	if err != nil || len(copies) == 0 {
		t.Fatal(copies, err)
	}
	for _, c := range copies {
		if c.State != Current {
			t.Errorf("%s is %s: change the library's role, and run gyrum role update --catalog examples", c.Role, c.State)
		}
	}
}
