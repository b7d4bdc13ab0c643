// Package gate checks that the resource types in gyrum's own repository are complete. Each type needs a plugin, a
// definition, a place in the schema, a documentation page and an accepted decision record. The package reports what is
// missing or does not agree.
//
//	found, err := gate.Check(".")
//
// This package does not check catalogs or hosts. Generated files are checked by their generators, with make generated.
package gate

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/tools/internal/plugincue"
)

// The rules of the findings.
const (
	// RuleType requires that all places that list the resource types agree.
	RuleType = "closed-types"
	// RuleRecord requires that decision records follow docs/adr/README.md.
	RuleRecord = "decision-record"
)

// Rules returns the descriptions of these rules, for formats that list them.
func Rules() []catalog.Rule {
	return []catalog.Rule{
		{ID: RuleType, Title: "resource types are a closed set", Doc: "A type has a plugin, an accepted decision record that names it, a CUE definition, its place in the schema's enumeration and a page in docs/types."},
		{ID: RuleRecord, Title: "decision records are in order", Doc: "A record has a unique number, a status of those in docs/adr/README.md, and a line in the list there."},
	}
}

// Is reports whether a folder is gyrum's own repository. Only that can be checked.
func Is(root string) bool {
	for _, p := range []string{"plugins/guest", "engine", "docs/adr", "cue/role.cue"} {
		if _, err := fs.Stat(os.DirFS(root), p); err != nil {
			return false
		}
	}
	return true
}

// Check returns the findings for the repository at root, sorted.
func Check(root string) ([]catalog.Finding, error) {
	g := &gate{repository: os.DirFS(root)}
	g.readRecords()
	g.checkRecords()
	g.checkPlaces()
	for _, file := range g.glob("plugins/*/plugin.cue") {
		g.checkPlugin(file)
	}
	g.checkReleased()
	catalog.Sort(g.findings)
	return g.findings, g.err
}

type gate struct {
	repository fs.FS
	findings   []catalog.Finding
	records    map[string]*record // by the name of the file without .md
	err        error              // the first file that could not be read
}

func (g *gate) say(file, rule, hint, format string, args ...any) {
	g.findings = append(g.findings, catalog.Finding{Pos: drift.Position{File: file}, Rule: rule, Severity: catalog.SeverityError,
		Message: fmt.Sprintf(format, args...), Hint: hint})
}

func (g *gate) read(file string) string {
	raw, err := fs.ReadFile(g.repository, file)
	g.err = cmp.Or(g.err, err)
	return string(raw)
}

func (g *gate) glob(pattern string) []string {
	files, err := fs.Glob(g.repository, pattern)
	g.err = cmp.Or(g.err, err)
	return files
}

// checkPlaces checks that a type that appears in one place appears in all of them.
func (g *gate) checkPlaces() {
	schema := slices.MaxFunc(append(g.glob("schemas/drift-item.v*.json"), "schemas/drift-item.v1.json"), func(a, b string) int {
		return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b)) // v10 is newer than v9
	})
	_, types, _ := strings.Cut(g.read(schema), `"enum": [`) // the first enumeration is that of the types
	types, _, _ = strings.Cut(types, "]")
	pages := slices.DeleteFunc(g.glob("docs/types/*.md"), func(file string) bool { return file == "docs/types/README.md" })
	places := []struct {
		file, text, form string
		missing, hint    string
	}{
		{"plugins/TYPE", strings.Join(g.glob("plugins/*/plugin.cue"), "\n"), `plugins/(.+)/`, "the type TYPE is named elsewhere and has no plugin", "gyrum plugin new TYPE makes one"},
		{"cue/types.cue", g.read("cue/types.cue"), `(?m)^\t([a-z]\w*): \{$`, "#types does not define the type TYPE", "add TYPE to #types"},
		{schema, types, `"(\w+)"`, "the newest schema of drift items does not name the type TYPE", "go run ./tools/schemagen names it there; where a release has this version, begin the next one first, as docs/dev/built-in-types.md says"},
		{"docs/types/TYPE.md", strings.Join(pages, "\n"), `docs/types/(.+)\.md`, "the type TYPE has no page", "go run ./tools/typedocs writes one"},
	}
	named := map[string]map[string]bool{} // by type and place
	for _, p := range places {
		for _, match := range regexp.MustCompile(p.form).FindAllStringSubmatch(p.text, -1) {
			if named[match[1]] == nil {
				named[match[1]] = map[string]bool{}
			}
			named[match[1]][p.file] = true
		}
	}
	for typ, in := range named {
		for _, p := range places {
			if !in[p.file] {
				with := strings.NewReplacer("TYPE", typ)
				g.say(with.Replace(p.file), RuleType, with.Replace(p.hint), "%s", with.Replace(p.missing))
			}
		}
	}
}

// checkPlugin checks a plugin.cue, the digests of the plugin's modules, and its decision record.
func (g *gate) checkPlugin(file string) {
	p, err := plugincue.Parse(file, []byte(g.read(file)))
	if err != nil {
		g.say(file, RuleType, "cue/plugin.cue defines what stands there", "%s", strings.TrimPrefix(err.Error(), file+": "))
		return
	}
	for _, phase := range []string{"observe", "apply"} {
		if !strings.Contains(g.read("plugins/dist/SHA256SUMS"), p.Type+"."+phase+".wasm\n") {
			g.say("plugins/dist/SHA256SUMS", RuleType, "run make plugins and commit it", "there is no digest of the %s module of %s", phase, p.Type)
		}
	}
	adr := "docs/adr/" + p.Decision + ".md"
	switch r := g.records[p.Decision]; {
	case r == nil:
		g.say(file, RuleType, "write "+adr, "its decision record %s does not exist", p.Decision)
	case r.status != "Accepted":
		g.say(adr, RuleType, "have it reviewed; a type enters once its record is accepted", "the type %s rests on a record that is %s", p.Type, strings.ToLower(r.status))
	case !r.names(p.Type):
		g.say(adr, RuleType, "let its title be NNNN: Type "+p.Type+": …, and its decision begin with: Type `"+p.Type+"` declares", "the record of %s does not name the type", p.Type)
	}
}

// checkReleased checks that the schemas of past releases have not changed.
func (g *gate) checkReleased() {
	const sums = "schemas/SHA256SUMS"
	for line := range strings.Lines(g.read(sums)) {
		sum, name, _ := strings.Cut(strings.TrimSpace(line), "  ")
		if fmt.Sprintf("%x", sha256.Sum256([]byte(g.read("schemas/"+name)))) != sum {
			g.say("schemas/"+name, RuleType, "undo the change; new types belong to a later version", "a release has this schema, and it is not as "+sums+" has it")
		}
	}
}
