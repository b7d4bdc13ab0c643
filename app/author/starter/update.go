package starter

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// recordFile lists the files in a catalog that come from gyrum, with their digests.
const recordFile = "cue.mod/pkg/gyrum.ai/vendored.json"

// checkScript belongs to the catalog, so Update replaces it only if it has the digest
// earlierCheckScript, with which 0.11.0 wrote it.
const (
	checkScript        = "ci/check"
	earlierCheckScript = "sha256:682126e3a12f70f49a5085fb9473a1cd67b832515a6746c548cf558194cee684"
)

// ErrEdited is returned if files that come from gyrum were changed by hand.
var ErrEdited = errors.New("files from gyrum were changed by hand")

// ErrNoCatalog is returned if a folder has no part of a catalog.
var ErrNoCatalog = errors.New("not a catalog: it has neither hosts/ nor host-roles/")

// isCatalog reports whether a folder is a catalog. It need not have manifests yet.
func isCatalog(root *os.Root) bool {
	return slices.ContainsFunc([]string{hostsDir, rolesDir, recordFile}, func(name string) bool {
		_, err := root.Lstat(filepath.FromSlash(name))
		return err == nil
	})
}

// record is the content of recordFile and of libraryRecord.
type record struct {
	// Gyrum is the version that wrote the files.
	Gyrum string `json:"gyrum,omitempty"`
	// Files has the digests by path: "sha256:" and hexadecimal digits.
	Files map[string]string `json:"files"`
}

func newRecord(version string, files []File) File {
	return record{Gyrum: version, Files: digests(files)}.file(recordFile)
}

// digests returns the digests of files, by path.
func digests(files []File) map[string]string {
	all := map[string]string{}
	for _, f := range files {
		all[f.Path] = canonical.Digest(f.Data)
	}
	return all
}

func (r record) file(name string) File {
	raw, _ := json.MarshalIndent(r, "", "  ") // it has only strings
	return File{Path: name, Data: append(raw, '\n')}
}

// writeRecord writes the file of a record with the line ends that it had, which git may have converted.
func writeRecord(root *os.Root, f File) error {
	old, err := read(root, f.Path)
	if err == nil && bytes.Contains(old, []byte("\r\n")) {
		f.Data = bytes.ReplaceAll(f.Data, []byte("\n"), []byte("\r\n"))
	}
	return write(root, f)
}

// generatedWithTypes are the definitions that differ in a catalog with types of its own. tools/schemagen generates them there.
var generatedWithTypes = []string{definitionsDir + "/role.cue", definitionsDir + "/judged.cue"}

// wasGenerated reports whether a file is a definition that was generated with a custom type.
func wasGenerated(p string, content []byte) bool {
	return slices.Contains(generatedWithTypes, p) && strings.Contains(string(content), `"x_`)
}

// definitionsOfRemovedTypes returns the copies of type.cue whose types are not among the directories in own.
func definitionsOfRemovedTypes(root *os.Root, own []string) []string {
	copies, _ := fs.Glob(root.FS(), definitionsDir+"/x_*.cue") // the pattern is valid
	return slices.DeleteFunc(copies, func(p string) bool {
		return slices.Contains(own, "plugins/"+strings.TrimSuffix(path.Base(p), ".cue"))
	})
}

// Update replaces the definitions and schemas in a catalog with those of this version, and removes those that no longer
// exist. It creates the CUE module if it is missing. If definitions were generated with the catalog's own types, it
// calls generate for their new contents, by path, and changes nothing if that fails.
//
// If a file was changed by hand, Update changes nothing, and the error wraps ErrEdited and lists all such files.
func Update(dir, version string, generate func() (map[string]string, error)) (*Result, error) {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	if !isCatalog(root) {
		return nil, ErrNoCatalog
	}
	files := vendoredIn(dir)
	old, err := readRecord(root, recordFile)
	if err != nil {
		return nil, err
	}
	result := &Result{Written: []string{}}
	want, paths := map[string][]byte{}, slices.Collect(maps.Keys(old.Files))
	for _, f := range files {
		want[f.Path] = f.Data
		paths = append(paths, f.Path)
	}
	slices.Sort(paths)
	own, _ := fs.Glob(root.FS(), "plugins/x_*") // the pattern is valid
	result.Removed = definitionsOfRemovedTypes(root, own)
	var edited []string
	for _, p := range slices.Compact(paths) {
		data, wanted := want[p]
		have, err := read(root, p)
		switch {
		case errors.Is(err, fs.ErrNotExist) && wanted:
			result.Written = append(result.Written, p)
		case errors.Is(err, fs.ErrNotExist):
		case err == nil && wanted && string(have) == string(data):
		case err == nil && wanted && len(own) > 0 && canonical.Digest(have) != old.Files[p] && slices.Contains(generatedWithTypes, p):
			result.Generated = append(result.Generated, p)
		case err == nil && wanted && wasGenerated(p, have): // the last type was removed
			result.Written = append(result.Written, p)
		case err != nil || canonical.Digest(have) != old.Files[p]:
			edited = append(edited, p)
		case wanted:
			result.Written = append(result.Written, p)
		default:
			result.Removed = append(result.Removed, p)
		}
	}
	if len(edited) > 0 {
		return nil, fmt.Errorf("%w: %s", ErrEdited, strings.Join(edited, ", "))
	}
	if len(result.Generated) > 0 {
		generated, err := generate()
		if err != nil {
			return nil, fmt.Errorf("nothing was changed, because the definitions of the custom types cannot be generated: %w", err)
		}
		result.addGenerated(root, generated, want)
	}
	// An existing module file belongs to the catalog and is kept.
	if _, err := root.Lstat(filepath.FromSlash(moduleCUE)); errors.Is(err, fs.ErrNotExist) {
		if want[moduleCUE], err = embedded.ReadFile("files/" + moduleCUE); err != nil {
			return nil, err
		}
		result.Written = append(result.Written, moduleCUE)
	}
	if script, _ := read(root, checkScript); canonical.Digest(script) == earlierCheckScript { // it may be missing
		if want[checkScript], err = embedded.ReadFile("files/" + checkScript); err != nil {
			return nil, err
		}
		result.Written = append(result.Written, checkScript)
	}
	for _, p := range result.Written {
		if err := write(root, File{Path: p, Data: want[p], Executable: p == checkScript}); err != nil {
			return result, err
		}
	}
	for _, p := range result.Removed {
		if err := root.Remove(filepath.FromSlash(p)); err != nil {
			return result, err
		}
	}
	if len(result.Written)+len(result.Removed) == 0 && old.Files != nil {
		return result, nil
	}
	return result, writeRecord(root, newRecord(version, files))
}

// HasMixedDefinitions reports whether an export has put role.cue of its own version among the definitions of an earlier one. It is
// false if the catalog's files cannot show that.
func HasMixedDefinitions(dir string) bool {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return false
	}
	defer root.Close()
	const role = definitionsDir + "/role.cue"
	old, _ := readRecord(root, recordFile) // Update reports a damaged record
	have, err := read(root, role)
	isReplaced := err == nil && old.Files[role] != "" && old.Files[role] != canonical.Digest(have) && !wasGenerated(role, have)
	return isReplaced && slices.ContainsFunc(vendored(), func(f File) bool {
		other, _ := read(root, f.Path) // a missing file differs too
		return path.Dir(f.Path) == definitionsDir && !slices.Contains(generatedWithTypes, f.Path) && string(other) != string(f.Data)
	})
}

// addGenerated puts the generated definitions into want, and lists those as written that differ from the catalog's.
func (r *Result) addGenerated(root *os.Root, generated map[string]string, want map[string][]byte) {
	for p, text := range generated {
		want[p] = []byte(text)
		if have, _ := read(root, p); string(have) != text { // what cannot be read is written again
			r.Written = append(r.Written, p)
		}
	}
	slices.Sort(r.Written)
	r.Written = slices.Compact(r.Written)
}

// readRecord reads a record. It returns an empty record if there is none, as in a catalog that was not created by gyrum init.
func readRecord(root *os.Root, name string) (record, error) {
	var r record
	raw, err := read(root, name)
	if errors.Is(err, fs.ErrNotExist) {
		return r, nil
	}
	if err != nil {
		return r, err
	}
	if err := drift.CheckFormat(raw, "format", 1); err != nil {
		return r, fmt.Errorf("%s: %w", name, err)
	}
	if err := json.Unmarshal(raw, &r); err != nil {
		return r, fmt.Errorf("%s: %w; delete the file, and gyrum writes it again", name, err)
	}
	for p := range r.Files {
		if !filepath.IsLocal(filepath.FromSlash(p)) {
			return r, fmt.Errorf("%s names %s, which is outside the catalog", name, p)
		}
	}
	return r, nil
}
