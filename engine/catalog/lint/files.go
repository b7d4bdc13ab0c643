package lint

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/inert"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/tool"
)

// errTooLarge is returned for a file that is too large or not regular. Validation reports such a file.
var errTooLarge = errors.New("the file is too large for a manifest")

// readManifest reads a regular file that is not larger than a manifest may be.
func readManifest(files fs.FS, name string) ([]byte, error) {
	info, err := fs.Stat(files, name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > catalog.MaxFile {
		return nil, errTooLarge
	}
	return fs.ReadFile(files, name)
}

// quiet reports whether the linter ignores a file because of its name. It ignores hidden files and Markdown files.
func quiet(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasSuffix(name, ".md")
}

// folders reports files in hosts/ and host-roles/ that nothing reads, and checks the modes of the manifests.
func (l *linter) folders() {
	for _, dir := range []string{"hosts", "host-roles"} {
		entries, err := fs.ReadDir(l.files, dir)
		if err != nil {
			continue
		}
		for _, e := range entries {
			full := path.Join(dir, e.Name())
			at := drift.Position{File: full}
			ext := strings.ToLower(path.Ext(e.Name()))
			_, isRole := l.roles[e.Name()]
			switch {
			case quiet(e.Name()):
			case !e.IsDir() && (ext == ".yaml" || ext == ".yml" || dir == "host-roles" && ext == ".cue"):
				l.manifestMode(full)
			case tree.IsYAML(e.Name()): // validation reports this folder
			case !e.IsDir():
				l.warn(at, RuleStray, "nothing reads this file", strayHint(dir, e.Name()))
			case dir == "hosts":
				l.warn(at, RuleStray, "nothing reads this directory", "a host is one file, hosts/<name>.yaml")
			case !isRole && l.shared(full):
			case !schema.Definitions.Role.Field("role").Accepts(e.Name()):
				l.warn(at, RuleStray, "nothing reads this directory", strayHint(dir, e.Name()))
			case !isRole:
				l.warn(at, RuleStray, "there is no role "+e.Name()+" that this directory belongs to", "write "+full+".yaml, or delete the directory")
			default:
				l.roleFolder(full)
			}
		}
	}
	l.manifestMode(tree.Locate(l.files, tree.CatalogFile))
}

// shared reports whether a folder has CUE files that roles can import.
func (l *linter) shared(dir string) bool {
	found, _ := fs.Glob(l.files, path.Join(dir, "*.cue"))
	return len(found) > 0
}

// manifestMode checks the mode of a manifest. It ignores a missing manifest.
func (l *linter) manifestMode(name string) {
	info, err := fs.Lstat(l.files, name)
	if err != nil || !info.Mode().IsRegular() {
		return
	}
	if mode := info.Mode().Perm(); mode&0o002 != 0 {
		l.warn(drift.Position{File: name}, RuleMode, fmt.Sprintf("the file is world-writable (mode %04o)", mode),
			"chmod o-w "+tool.ShellQuote(name))
	} else if mode&0o111 != 0 {
		l.warn(drift.Position{File: name}, RuleMode,
			fmt.Sprintf("a manifest must not be executable (mode %04o)", mode),
			"chmod a-x "+tool.ShellQuote(name))
	}
}

// roleFolder reports files in a role's folder that nothing reads. Only files/ belongs there.
func (l *linter) roleFolder(dir string) {
	entries, err := fs.ReadDir(l.files, dir)
	if err != nil {
		return
	}
	for _, e := range entries {
		if e.Name() != "files" && !quiet(e.Name()) {
			full := path.Join(dir, e.Name())
			l.warn(drift.Position{File: full}, RuleStray, "nothing reads this", "sources are in "+dir+"/files/")
		}
	}
}

// sources compares the files in a role's files/ folder with the sources that the role's resources name.
func (l *linter) sources(r *role) {
	dir := path.Join("host-roles", r.Name, "files")
	if info, err := fs.Lstat(l.files, dir); err != nil || !info.IsDir() {
		return
	}

	var names []string
	entries, mayHaveLinks := map[string]fs.DirEntry{}, false
	_ = fs.WalkDir(l.files, dir, func(name string, e fs.DirEntry, err error) error {
		mayHaveLinks = mayHaveLinks || err != nil || e.Type()&fs.ModeSymlink != 0
		if err != nil {
			return fs.SkipDir // if a resource names it, validation reports it
		}
		names, entries[name] = append(names, name), e
		return nil
	})

	used := l.usedSources(r, mayHaveLinks)
	for _, name := range names {
		l.source(r, name, entries[name], used[name])
	}
}

// usedSources returns a resource for each source of a role, and for each link on the way to one.
func (l *linter) usedSources(r *role, mayHaveLinks bool) map[string]*declared {
	used := map[string]*declared{}
	for _, d := range r.all {
		if d.Content == nil || d.Content.Source == "" {
			continue
		}
		names := []string{d.Content.Source}
		if mayHaveLinks {
			real, links := tree.Resolve(l.files, d.Content.Source)
			names = slices.AppendSeq([]string{real}, maps.Keys(links))
		}
		for _, name := range names {
			if used[name] == nil || d.executable() {
				used[name] = d
			}
		}
	}
	return used
}

// source checks one entry of a role's files/ folder. d is a resource that uses it, or nil.
func (l *linter) source(r *role, name string, e fs.DirEntry, d *declared) {
	dir := path.Join("host-roles", r.Name, "files")
	at := drift.Position{File: name}
	info, err := e.Info()
	if err != nil {
		return
	}
	mode := info.Mode().Perm()
	switch {
	case e.Type()&fs.ModeSymlink != 0:
		if t, err := fs.Stat(l.files, name); err != nil || !l.linksInto(dir, name) {
			l.warn(at, RuleLink, "this link points to nothing in "+dir, "let it name a file there by a relative path, or delete it")
			return
		} else if t.IsDir() {
			return
		}
	case mode&0o002 != 0:
		l.warn(at, RuleMode, fmt.Sprintf("this path is world-writable (mode %04o)", mode),
			"chmod o-w "+tool.ShellQuote(name))
	}
	if e.IsDir() || quiet(path.Base(name)) {
		return
	}
	switch {
	case d == nil && r.Complete && r.Text == "": // a role in CUE can compute the names of its sources
		l.warn(at, RuleUnused, "no resource of the role "+r.Name+" has this file as its source", "name it in source:, or delete it")
	case d != nil && mode&0o111 != 0 && e.Type().IsRegular() && !d.executable() && !inert.ForPrograms(d.Path):
		l.warn(d.Pos, RuleMode, fmt.Sprintf("%s: the source %s is executable and the declared mode %s is not", d.ID, name, d.Mode), `write mode: "0755", or chmod a-x `+name)
	}
}

// linksInto reports whether name is a relative link to something in a folder.
func (l *linter) linksInto(dir, name string) bool {
	to, err := fs.ReadLink(l.files, name)
	return err == nil && !path.IsAbs(to) && strings.HasPrefix(path.Join(path.Dir(name), to), dir+"/")
}

// strayHint suggests the name of a manifest only if that name would be valid.
func strayHint(dir, name string) string {
	if catalog.IsHostName(name) && !strings.Contains(name, ".") {
		return "delete it, or name it as a manifest, " + path.Join(dir, name) + tree.Extension
	}
	return "delete it, or move it out of " + dir + "/"
}
