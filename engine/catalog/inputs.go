package catalog

import (
	"encoding/json"
	"gyrum.ai/engine/internal/lazy"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/drift/canonical"
)

// cueExtension is the extension of roles that are written in CUE.
const cueExtension = ".cue"

// SetEvaluator sets what evaluates the roles that are written in CUE. Without it, such roles cannot be used. Call it before the
// first manifest is read.
func (c *Catalog) SetEvaluator(e evaluate.Evaluator) { c.evaluator = e }

// Evaluator returns what SetEvaluator has set, for another catalog such as an earlier version of this one.
func (c *Catalog) Evaluator() evaluate.Evaluator { return c.evaluator }

// InCUE reports whether a role is written in CUE.
func (c *Catalog) InCUE(role string) bool { return c.inCUE[role] }

// roleFile returns the path of a role's manifest.
func (c *Catalog) roleFile(name string) string {
	if c.inCUE[name] {
		return path.Join(rolesDir, name+cueExtension)
	}
	return path.Join(rolesDir, name+extension)
}

var (
	// importing matches the imports of packages below host-roles/.
	importing = lazy.Regexp(`"[^"\s]*/` + rolesDir + `/([A-Za-z0-9_./-]+)(:[A-Za-z0-9_]+)?"`)
	// embedding matches the attributes that embed files.
	embedding = lazy.Regexp(`@embed\([^)]*\b(?:file|glob)\s*=\s*"?([^",)]+)`)
	// hostly matches a role that may read the field host.
	hostly = lazy.Regexp(`\bhost\b`)
)

// source is a role in CUE with the files that it can use.
type source struct {
	*evaluate.Source
	files []string // sorted
	// host is true if the role may read what its host is.
	host bool
}

// readSource reads a role in CUE, the packages that it imports and the files that it embeds. It reads nothing else: what an
// evaluation can use is only what is found here.
func readSource(d *directory, name string) (*source, []Finding) {
	file := path.Join(rolesDir, name+cueExtension)
	s := &source{Source: &evaluate.Source{Role: name, Files: map[string]string{}}}
	todo := []string{file}
	var found []Finding
	for len(todo) > 0 {
		at := todo[0]
		todo = todo[1:]
		if _, known := s.Files[at]; known {
			continue
		}
		raw, r := d.read(at)
		switch {
		case len(r.findings) > 0 && at == file:
			return nil, r.findings
		case len(r.findings) > 0 || len(raw) > MaxFile:
			continue // the evaluation reports what it misses
		}
		text := string(raw)
		s.Files[at] = text
		s.files = append(s.files, at)
		if path.Ext(at) != cueExtension {
			continue
		}
		found = append(found, secretLine(at, text)...)
		s.host = s.host || hostly().MatchString(text)
		for _, m := range importing().FindAllStringSubmatch(text, -1) {
			names, _ := fs.Glob(d.root.FS(), path.Join(rolesDir, path.Clean("/"+m[1]), "*"+cueExtension))
			todo = append(todo, names...)
		}
		if at != file {
			continue
		}
		for _, m := range embedding().FindAllStringSubmatch(text, -1) {
			if pattern := path.Join(rolesDir, m[1]); strings.HasPrefix(pattern, path.Join(rolesDir, name)+"/") {
				names, _ := fs.Glob(d.root.FS(), pattern)
				todo = append(todo, names...)
			}
		}
	}
	slices.Sort(s.files)
	if len(found) > 0 {
		return nil, found
	}
	return s, nil
}

var (
	// declaring matches the first line of a declaration that hosts can set, or that values refer to.
	declaring = lazy.Regexp(`^(values|#\w+)\s*:`)
	// literal matches a field that has a text, or a text among its alternatives.
	literal = lazy.Regexp(`(?:^|[\s{,])"?([A-Za-z_][\w-]*)"?[?!]?:\s*(?:[^"\n:{}]*[|(]\s*)?\*?"([^"\\\n]+)"`)
)

// secretLine refuses a CUE file with a secret in it (R11): a text in the shape of one, or a default whose name means one.
func secretLine(file, text string) []Finding {
	r := &report{file: file}
	shaped, declares, n := secretShaped(text), false, 0
	for line := range strings.Lines(text) {
		n++
		if c := line[0]; c != ' ' && c != '\t' && c != '\n' {
			declares = declaring().MatchString(line)
		}
		by := ""
		switch {
		case shaped && secretShaped(line):
			by = "shape"
		case declares && strings.Contains(line, `"`) && slices.ContainsFunc(literal().FindAllStringSubmatch(line, -1), func(m []string) bool { return m[1] != "secret_ref" && secretValue(m[1], m[2]) }):
			by = "name"
		default:
			continue
		}
		r.add(n, 1, "R11", "", "a literal secret (by its "+by+")", `take it out, and let the host give {secret_ref: "provider:name"}`)
		break
	}
	return r.findings
}

// meaning returns a digest of the files without empty lines and lines that are comments.
func (s *source) meaning() string {
	var b strings.Builder
	for _, name := range s.files {
		for line := range strings.Lines(s.Files[name]) {
			if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "//") {
				b.WriteString(line + "\n")
			}
		}
	}
	return canonical.Digest([]byte(b.String()))
}

// hostObject returns what a role can read of its host, as JSON.
func hostObject(h *host) json.RawMessage {
	n := (&node{kind: kindMap}).add("name", stringNode(h.name))
	for _, name := range []string{"labels", "machine"} {
		n.add(name, &node{kind: kindMap, fields: h.record.get(name).members()})
	}
	return n.json()
}
