//go:build linux

package starter

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/util/seed"
)

// Edits that are apart from each other merge into the text that has all of them.
func TestMergeKeepsBothSides(t *testing.T) {
	random := seed.Rand(t)
	for range 500 {
		var base, ours, theirs, want string
		for i := range random.IntN(8) {
			line := fmt.Sprintln("line", i)
			edited := []string{"", fmt.Sprintln("other", i), line + fmt.Sprintln("more", i)}[random.IntN(3)]
			our, their, wanted := line, line, line
			if random.IntN(2) == 0 {
				our, wanted = edited, edited
			}
			if random.IntN(2) == 0 {
				their, wanted = edited, edited
			}
			kept := fmt.Sprintln("kept", i)
			base += line + kept
			ours += our + kept
			theirs += their + kept
			want += wanted + kept
		}
		got, conflicts := mergeLines([]byte(base), []byte(ours), []byte(theirs))
		if string(got) != want || conflicts != nil {
			t.Fatalf("%q and %q make %q, %v", ours, theirs, got, conflicts)
		}
	}
}

func TestMergeBetweenDistantEdits(t *testing.T) {
	var long strings.Builder
	for i := range 10_000 {
		fmt.Fprintf(&long, "key%d = 1\n", i)
	}
	ours := strings.NewReplacer("key10 = 1", "key10 = 2", "key9990 = 1", "key9990 = 2").Replace
	theirs := strings.NewReplacer("key5000 = 1", "key5000 = 3").Replace
	base := long.String()
	got, conflicts := mergeLines([]byte(base), []byte(ours(base)), []byte(theirs(base)))
	if string(got) != theirs(ours(base)) || conflicts != nil {
		t.Errorf("the merge lacks an edit; conflicts: %v", conflicts)
	}
}

func TestMergeRole(t *testing.T) {
	const copied, latest = "role: web\nversion: 1\na: 1\nb: 1\nc: 1\n", "role: web\nversion: 2\na: 1\nnew: 1\nb: 1\nc: 1\n"
	old := Role{Name: "web", Version: 1, files: []File{{Path: webManifest, Data: []byte(copied)}}}
	library := []Role{{Name: "web", Version: 2, earlier: old.files, files: []File{{Path: webManifest, Data: []byte(latest)}, {Path: webFiles + "new", Data: []byte("new\n")}}}}
	for name, test := range map[string]struct {
		mine, conflict string
		confirm        bool
	}{
		"confirmed":          {mine: copied + "mine: 1\n", confirm: true},
		"declined":           {mine: copied + "mine: 1\n"},
		"the same line":      {mine: strings.Replace(copied, "version: 1", "version: 7", 1), confirm: true, conflict: "at line 2"},
		"the same key twice": {mine: copied + "new: 2\n", confirm: true, conflict: "would not be valid"},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			root := openRoot(t, dir)
			if _, err := AddRoles(root, []Role{old}); err != nil {
				t.Fatal(err)
			}
			put(t, dir, webManifest, test.mine)
			before := contents(dir)

			copies, err := UpdateRoles(root, library, UpdateOptions{})
			removed := slices.DeleteFunc(copies[0].Changes[0].Diff, func(line string) bool { return !strings.HasPrefix(line, "-") })
			if err != nil || !slices.Equal(removed, []string{"-version: 1"}) {
				t.Errorf("the diff removes %q, %v", removed, err)
			}
			if _, err := UpdateRoles(root, library, UpdateOptions{Merged: true}); err == nil {
				t.Error("a role in which nothing was merged counts as merged")
			}

			copies, err = UpdateRoles(root, library, UpdateOptions{Merge: func(Copy) (bool, error) { return test.confirm, nil }})
			if err != nil || !strings.Contains(strings.Join(copies[0].Conflicts, "\n"), test.conflict) {
				t.Fatalf("%+v, %v", copies, err)
			}
			after := contents(dir)
			if !test.confirm || test.conflict != "" {
				if !reflect.DeepEqual(after, before) || !copies[0].Pending() {
					t.Errorf("the catalog has %q", after)
				}
				return
			}
			copies, err = UpdateRoles(root, library, UpdateOptions{})
			if after[webManifest] != latest+"mine: 1\n" || after[webFiles+"new"] != "new\n" || err != nil || copies[0].State != Edited {
				t.Errorf("the catalog has %q: %+v, %v", after, copies, err)
			}
		})
	}
}

func TestAnUpdatedManifestKeepsItsLineEnds(t *testing.T) {
	dir, root := withWebRole(t, 1)
	put(t, dir, webManifest, strings.ReplaceAll(contents(dir)[webManifest], "\n", "\r\n"))
	library := webRole(2)
	library[0].files[0].Data = []byte("role: web\nversion: 2\n")
	_, err := UpdateRoles(root, library, UpdateOptions{})
	got := contents(dir)[webManifest]
	if err != nil || got != "role: web\r\nversion: 2\r\n" {
		t.Errorf("the manifest is %q, %v", got, err)
	}
}

func TestAMergeWithAnUnknownBaseNeedsForce(t *testing.T) {
	dir, root := withWebRole(t, 1)
	put(t, dir, webManifest, "mine\n")
	library := webRole(1)
	library[0].files[0].Data = []byte("role: web\nversion: 2\n")

	copies, err := UpdateRoles(root, library, UpdateOptions{})
	if err != nil || !strings.Contains(copies[0].Summary(), "does not have the version") {
		t.Errorf("%+v, %v", copies, err)
	}
	if _, err := UpdateRoles(root, library, UpdateOptions{Merged: true}); err == nil {
		t.Error("a merge that cannot be verified is accepted")
	}
	copies, err = UpdateRoles(root, library, UpdateOptions{Merged: true, Force: true})
	if err != nil || !strings.Contains(copies[0].Summary(), "counts as merged") {
		t.Errorf("%+v, %v", copies, err)
	}
}

// A boolean needs no constraint. Any other value has one, or an entry here that names what keeps it safe.
func TestEveryLibraryValueIsConstrained(t *testing.T) {
	quoted := map[string]string{
		"compose apps.*.env.*":    "the type env quotes it",
		"python_app apps.*.env.*": "the type env quotes it",
		"restic env.*":            "the type env quotes it",
	}
	for _, role := range Library() {
		var manifest struct {
			Values      map[string]any
			Constraints map[string]map[string]any
		}
		f, _ := role.file(role.manifest())
		if err := yaml.Unmarshal(f.Data, &manifest); err != nil {
			t.Fatal(err)
		}
		var visit func(path string, value any)
		visit = func(path string, value any) {
			constraint := manifest.Constraints[path]
			switch value := value.(type) {
			case bool:
			case []any:
				visit(path+".*", constraint["fields"])
			case map[string]any:
				if len(value) == 0 {
					value = map[string]any{"*": nil}
				}
				if _, isOpen := value["*"]; isOpen && constraint["keys"] == nil {
					t.Errorf("%s: the keys of %s have no constraint", role.Name, path)
				}
				for name, field := range value {
					visit(path+"."+name, field)
				}
			default:
				if constraint == nil && quoted[role.Name+" "+path] == "" {
					t.Errorf("%s: %s has no constraint", role.Name, path)
				}
			}
		}
		for name, value := range manifest.Values {
			visit(name, value)
		}
	}
}
