package catalog

import (
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// This file collects the files that a role in CUE can use.

var (
	// importing matches the imports of packages below host-roles/.
	importing = lazy.Regexp(`"[^"\s]*/` + tree.RolesDir + `/([A-Za-z0-9_./-]+)(:[A-Za-z0-9_]+)?"`)
	// embedding matches the attributes that embed files.
	embedding = lazy.Regexp(`@embed\([^)]*\b(?:file|glob)\s*=\s*"?([^",)]+)`)
	// hostly matches a role that may declare the field host.
	hostly = lazy.Regexp(`\bhost[")#]*\s*[?!:~]`)
	// sharing matches the field values of something, as in host.values, but not a template's .values.
	sharing = lazy.Regexp(`[\w\])](\.values\b|\["values"\])`)
)

// cueSource is a role in CUE with the files that it can use.
type cueSource struct {
	*evaluate.Source
	Names []string // sorted
	// Host is true if the role may read what its host is.
	Host bool
	// Selects is true if the role may select other hosts.
	Selects bool
	// NamesShared is true if the role may name the values of the base role.
	NamesShared bool
}

// readCUESource reads a role in CUE, the packages that it imports and the files that it embeds. It
// reads nothing else: what an evaluation can use is only what is found here.
func readCUESource(d *tree.Directory, name string) (*cueSource, []document.Finding) {
	file := path.Join(tree.RolesDir, name+tree.CueExtension)
	s := &cueSource{Source: &evaluate.Source{Role: name, Files: map[string]string{}}}
	todo := []string{file}
	var found []document.Finding
	for len(todo) > 0 {
		at := todo[0]
		todo = todo[1:]
		if _, known := s.Files[at]; known {
			continue
		}
		raw, r := d.Read(at)
		switch {
		case len(r.Findings) > 0 && at == file:
			return nil, r.Findings
		case len(r.Findings) > 0 || len(raw) > document.MaxFile:
			continue // the evaluation reports what it misses
		}
		if path.Ext(at) == tree.CueExtension {
			raw = document.UTF8(raw)
		}
		text := string(raw)
		s.Files[at] = text
		s.Names = append(s.Names, at)
		s.NamesShared = s.NamesShared || strings.Contains(text, "values") && sharing().MatchString(text)
		if path.Ext(at) != tree.CueExtension {
			continue
		}
		if encoding := (&document.Report{File: at}); encoding.RefuseNUL(raw) {
			return nil, encoding.Findings
		}
		found = append(found, secretLine(at, text)...)
		s.Host = s.Host || hostly().MatchString(text)
		s.Selects = s.Selects || strings.Contains(text, ".#Hosts")
		for _, m := range importing().FindAllStringSubmatch(text, -1) {
			names, _ := fs.Glob(d.Root.FS(), path.Join(tree.RolesDir, path.Clean("/"+m[1]), "*"+tree.CueExtension))
			todo = append(todo, names...)
		}
		if at != file {
			continue
		}
		for _, m := range embedding().FindAllStringSubmatch(text, -1) {
			if pattern := path.Join(tree.RolesDir, m[1]); strings.HasPrefix(pattern, path.Join(tree.RolesDir, name)+"/") {
				names, _ := fs.Glob(d.Root.FS(), pattern)
				todo = append(todo, names...)
			}
		}
	}
	slices.Sort(s.Names)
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
func secretLine(file, text string) []document.Finding {
	r := &document.Report{File: file}
	shaped, declares, n := schema.SecretShaped(text), false, 0
	for line := range strings.Lines(text) {
		n++
		if c := line[0]; c != ' ' && c != '\t' && c != '\n' {
			declares = declaring().MatchString(line)
		}
		by := ""
		switch {
		case shaped && schema.SecretShaped(line):
			by = "shape"
		case declares && strings.Contains(line, `"`) && slices.ContainsFunc(literal().FindAllStringSubmatch(line, -1), func(m []string) bool { return m[1] != "secret_ref" && validate.SecretValue(m[1], m[2]) }):
			by = "name"
		default:
			continue
		}
		r.Add(n, 1, "R11", "", "a literal secret (by its "+by+")",
			"take it out, let the host give "+validate.SecretAdvice)
		break
	}
	return r.Findings
}

// Meaning returns a digest of the files without empty lines and lines that are comments.
func (s *cueSource) Meaning() string {
	var b strings.Builder
	for _, name := range s.Names {
		for line := range strings.Lines(s.Files[name]) {
			if line = strings.TrimSpace(line); line != "" && !strings.HasPrefix(line, "//") {
				b.WriteString(line + "\n")
			}
		}
	}
	return canonical.Digest([]byte(b.String()))
}
