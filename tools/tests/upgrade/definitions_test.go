package upgrade

import (
	"maps"
	"os"
	"path/filepath"
	"testing"
)

// definitionsIn returns the contents of a catalog's files for cue vet, by name.
func (f *fixture) definitionsIn(catalog string) map[string]string {
	files := map[string]string{"catalog.cue": f.read(catalog + "/catalog.cue")}
	dir := catalog + "/cue.mod/pkg/gyrum.ai/cue/"
	for _, name := range namesIn(f.path(dir + "*")) {
		files[name] = f.read(dir + name)
	}
	return files
}

// cue vet fails if a catalog has definitions of two versions.
func TestDefinitionsAreOfOneVersion(t *testing.T) {
	eachRelease(t, func(t *testing.T, release string) {
		f := unpack(t, release)
		const typeFile, definitions = "/plugins/x_note/type.cue", "/cue.mod/pkg/gyrum.ai/cue/"
		f.gyrum(0, "init --catalog srv/custom")
		f.gyrum(0, "plugin export --catalog srv/custom")
		current := f.definitionsIn("srv/custom")

		// earlier returns a catalog in which the release has exported a text of the type.
		earlier := func(name, exported string) string {
			for to, from := range map[string]string{name: "srv/catalog", name + "/plugins": "srv/custom/plugins"} {
				if err := os.CopyFS(f.path(to), os.DirFS(f.path(from))); err != nil {
					t.Fatal(err)
				}
			}
			write(t, f.path(name+definitions+"x_note.cue"), exported)
			judged := name + definitions + "judged.cue"
			write(t, f.path(judged), f.read(judged)+"// x_note\n")
			return name
		}
		same := earlier("same", f.read("srv/custom"+typeFile))
		before := f.definitionsIn(same)
		f.gyrum(0, "plugin export --catalog same")
		if after := f.definitionsIn(same); !maps.Equal(after, before) && !maps.Equal(after, current) {
			t.Error("the export of an unchanged type has changed some of the definitions")
		}
		f.gyrum(0, "plugin export --check --catalog same")
		f.gyrum(0, "init --update --catalog same")
		if !maps.Equal(f.definitionsIn(same), current) {
			t.Error("init --update has not written all definitions")
		}

		// The export of 0.5.0 wrote its own role.cue beside the definitions of any release.
		mixed := earlier("mixed", f.read("srv/custom"+typeFile))
		hasOtherOldFile := false // otherwise the new role.cue completes the present definitions
		for name, text := range before {
			isExported := name == "role.cue" || name == "judged.cue"
			hasOtherOldFile = hasOtherOldFile || !isExported && text != current[name]
		}
		hasOldRoleFile := before["role.cue"] != current["role.cue"] // otherwise nothing is mixed
		if hasOtherOldFile && hasOldRoleFile {
			write(t, f.path(mixed+definitions+"role.cue"), current["role.cue"])
			contains(t, f.gyrum(0, "plugin export --catalog mixed").all, "gyrum init --update")
			contains(t, f.gyrum(1, "plugin export --check --catalog mixed").all, "gyrum init --update")
			f.gyrum(0, "init --update --catalog mixed")
			f.gyrum(0, "plugin export --check --catalog mixed")
		}

		changed := earlier("changed", "package gyrum\n")
		f.gyrum(1, "plugin export --check --catalog changed")
		f.gyrum(0, "plugin export --catalog changed")
		if !maps.Equal(f.definitionsIn(changed), current) {
			t.Error("the export of a changed type has not written all definitions")
		}

		edited := earlier("edited", "package gyrum\n")
		write(t, filepath.Join(f.path(edited+definitions), "types.cue"), "package gyrum\n")
		before = f.definitionsIn(edited)
		contains(t, f.gyrum(0, "plugin export --catalog edited").all, "did not update the definitions")
		if !maps.Equal(f.definitionsIn(edited), before) {
			t.Error("the export has changed some of the definitions beside an edited one")
		}
	})
}

func TestDefinitionsOfARemovedTypeAreRemoved(t *testing.T) {
	eachRelease(t, func(t *testing.T, release string) {
		f := unpack(t, release)
		f.gyrum(0, "init --catalog srv/custom")
		plain := f.definitionsIn("srv/custom")
		f.gyrum(0, "plugin export --catalog srv/custom")
		if err := os.RemoveAll(f.path("srv/custom/plugins/x_note")); err != nil {
			t.Fatal(err)
		}
		contains(t, f.gyrum(0, "init --update --catalog srv/custom").all, "x_note.cue")
		if !maps.Equal(f.definitionsIn("srv/custom"), plain) {
			t.Error("the definitions are not those of a catalog without custom types")
		}
	})
}
