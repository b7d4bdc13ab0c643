package lint

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/util/atomicfile"
)

// Fix corrects those findings of Catalog that have only one solution, and changes nothing else. It rewrites the forms that cue vet
// does not accept, renames .yml to .yaml, puts disputed words in quotes, adds required roles to host records that lack them, removes the
// execute bits from manifests, and removes the write permission for others from manifests and sources. Fix replaces
// a file by a rename, so that readers never see half of it, and it follows no links. It returns the names of the
// changed files, relative to the catalog's root.
// It also raises the versions of changed roles, and lists the new roles of hosts in catalog.yaml.
// since is as Options.Since.
func Fix(c *catalog.Catalog, since string) (changed []string, err error) {
	root, err := os.OpenRoot(c.Root())
	if err != nil {
		return nil, err
	}
	defer root.Close()
	todo, err := faultsOf(c, since)
	if err != nil {
		return nil, err
	}
	l := &linter{catalog: c, files: root.FS()}
	for _, name := range l.manifests() {
		fixed, err := l.fix(root, name, todo)
		if err != nil {
			return changed, fmt.Errorf("fix %s: %w", name, err)
		}
		if fixed != "" {
			changed = append(changed, fixed)
		}
	}
	for _, role := range c.RoleNames() {
		err := fs.WalkDir(l.files, "host-roles/"+role+"/files", func(name string, e fs.DirEntry, err error) error {
			if err != nil || e.Type()&fs.ModeSymlink != 0 || !todo.reported[fault{name, RuleMode}] {
				return nil // an error means that the folder is missing, or cannot be read
			}
			info, err := e.Info()
			if err != nil || info.Mode()&0o002 == 0 {
				return err
			}
			changed = append(changed, name)
			return root.Chmod(filepath.FromSlash(name), info.Mode()&^0o002)
		})
		if err != nil {
			return changed, err
		}
	}
	return changed, nil
}

// fault is a rule that a file breaks.
type fault struct{ file, rule string }

// faults is what lint reports before the fix.
type faults struct {
	reported map[fault]bool
	// undecided has the files with an ambiguous word that is an error. Only the author knows whether such a no means false or a text.
	undecided map[string]bool
	// required has the roles that each host record lacks.
	required map[string][]string
	// unlisted has the roles of hosts that the closed list lacks.
	unlisted []string
	// versions has the right version of each manifest with a wrong one.
	versions map[string]int64
}

// faultsOf opens the catalog again, because a catalog keeps what it has read, and Fix is about to change it.
func faultsOf(of *catalog.Catalog, since string) (faults, error) {
	c, err := of.Reopen()
	if err != nil {
		return faults{}, err
	}
	defer c.Close()
	l := newLinter(c)
	_ = l.versions(c.Root(), since) // Catalog returns this error, which need not prevent the other fixes
	all := faults{versions: l.wanted, reported: map[fault]bool{}, required: requiredRoles(c)}
	l.eachFile()

	// Validation renders every host, so it runs only if a fix can depend on its result.
	var ofValidation []catalog.Finding
	isSpelling := func(f catalog.Finding) bool { return f.Rule == catalog.RuleForm || f.Rule == RuleAmbiguous }
	if slices.ContainsFunc(l.found, isSpelling) || c.HasUnlistedRole() {
		ofValidation = c.Validate()
		l.yieldTo(ofValidation)
	}
	for _, f := range slices.Concat(ofValidation, l.found) {
		all.reported[fault{f.Pos.File, f.Rule}] = true
	}
	all.undecided = l.undecided

	used := usedRoles(c)
	for _, name := range c.RoleNames() {
		r := l.roles[name]
		isUnlisted := r != nil && all.reported[fault{r.File, "R2"}]
		if isUnlisted && used[name] {
			all.unlisted = append(all.unlisted, name)
		}
	}
	return all, nil
}

// fix fixes one manifest and returns its name afterwards, or "" if it has not changed.
func (l *linter) fix(root *os.Root, name string, todo faults) (changed string, err error) {
	raw, unreadable := readManifest(l.files, name)
	info, err := root.Lstat(name)
	if unreadable != nil || err != nil || !info.Mode().IsRegular() {
		return "", nil // validation reports what cannot be read
	}
	fixed, mode := raw, info.Mode().Perm()
	if todo.reported[fault{name, catalog.RuleForm}] {
		tidy, _ := l.catalog.Tidy(name, raw)
		fixed = document.WithMarkOf(raw, tidy)
	}
	required := todo.required[tree.Stem(name)+tree.Extension]
	if tree.IsYAML(name) && len(required) > 0 {
		fixed, _ = AssignRoles(fixed, required) // if they cannot be added, the finding stays
	}
	if tree.Stem(name) == tree.Stem(tree.CatalogFile) && len(todo.unlisted) > 0 {
		fixed, _ = AddRoles(fixed, todo.unlisted)
	}
	hasWords := todo.reported[fault{name, RuleAmbiguous}] || !bytes.Equal(fixed, raw) // a fix can bring a new one
	if tree.IsYAML(name) && hasWords && !todo.undecided[name] {
		fixed = quoteWords(fixed, l.catalog.SpellingOf(name, fixed))
	}
	if todo.reported[fault{name, RuleVersion}] && todo.versions[name] > 0 {
		fixed = withVersion(fixed, todo.versions[name])
	}
	if todo.reported[fault{name, RuleMode}] {
		mode &^= 0o113
	}
	if !bytes.Equal(fixed, raw) {
		changed, err = name, Replace(root, name, fixed, mode)
	} else if mode != info.Mode().Perm() {
		changed, err = name, root.Chmod(name, mode)
	}
	if long := tree.Stem(name) + tree.Extension; err == nil && name != long && tree.Locate(l.files, long) == name {
		return long, root.Rename(name, long)
	}
	return changed, err
}

// Replace writes the new content to a temporary file in the same folder and renames that file over the old one.
func Replace(root *os.Root, name string, raw []byte, mode fs.FileMode) error {
	return atomicfile.Write(name, raw, atomicfile.Options{Root: root, Mode: mode, Exact: true})
}
