package starter

import (
	"bytes"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/atomicfile"
	"gyrum.ai/internal/util/lazy"
)

// ErrTaken is returned if files of a new catalog exist with other content.
var ErrTaken = errors.New("files exist already")

// Result lists what was done in a catalog. Paths are relative to its root.
type Result struct {
	Written []string `json:"written"`
	Removed []string `json:"removed,omitempty"`
	// Kept are existing files with other content that were kept.
	Kept []string `json:"kept,omitempty"`
	// Generated are definitions that are generated with the catalog's own types.
	Generated []string `json:"generated,omitempty"`
	// Example is true if example manifests were written. A folder that already has manifests gets none.
	Example bool `json:"example"`
}

// Init creates a catalog in a folder, and the folder if it does not exist. host is the name of the example host. version is
// stored next to the definitions. If the folder has manifests, Init keeps them and adds the other files.
//
// Init does not overwrite files. With ErrTaken it has written nothing, and the error lists all files with the problem. With any
// other error, the result lists the files that were already written.
func Init(dir, host, version string) (*Result, error) {
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return nil, err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil, err
	}
	defer root.Close()
	hosts, err := manifests(root, hostsDir)
	if err != nil {
		return nil, err
	}
	roles, err := manifests(root, rolesDir)
	if err != nil {
		return nil, err
	}
	files := vendoredIn(dir)
	files = slices.Concat(files, []File{newRecord(version, files)}, supportFiles())
	result := &Result{Example: len(hosts) == 0 && len(roles) == 0, Written: []string{}}
	if result.Example {
		files = append(files, example(host)...)
	} else {
		files = append(files, catalogFile(roles))
	}
	return result, result.create(root, files)
}

// Empty creates a catalog without hosts and roles. In a directory that has roles or settings, it
// only adds hosts/.
func Empty(dir string) error {
	if err := os.MkdirAll(filepath.Join(dir, hostsDir), 0o755); err != nil {
		return err
	}
	root, err := os.OpenRoot(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if roles, err := manifests(root, rolesDir); err != nil || len(roles) > 0 {
		return err
	}
	files := slices.DeleteFunc(supportFiles(), func(f File) bool { return f.Path != gitAttributes })
	files = append(files, File{Path: "catalog.yaml", KeepExisting: true, Data: []byte(emptySettings[0])})
	return new(Result).create(root, files)
}

// Earlier releases wrote strictSetting, undoSetting and problemsSetting, which are now
// the defaults.
const strictSetting = "# Refuse likely errors, such as a ${secret:NAME} that stays literal text.\nstrict: true\n"

const undoSetting = "# Undo a change that locks you out or breaks a running service. " +
	"The other values are lockout, outage and failure.\nundo_on: unhealthy\n"

const pruneSetting = "# Let an apply remove what you delete from a role. Packages, data and whole roles are left to gyrum cleanup.\nprune: true\n"

const problemsSetting = "# Let gyrum ssh status exit with 1 while the scheduled check finds a problem, such as a failed unit.\nfail_on_problems: true\n"

// emptySettings are the contents that Empty gives catalog.yaml, in this release and in earlier ones.
var emptySettings = []string{
	pruneSetting + scheduleOffer,
	strictSetting + undoSetting + pruneSetting + problemsSetting + scheduleOffer,
	strictSetting + undoSetting + pruneSetting + scheduleOffer, strictSetting + undoSetting + scheduleOffer, strictSetting + scheduleOffer, strictSetting,
}

// scheduleOffer is a comment, because a timer is a change of the hosts that their owner has to ask for.
const scheduleOffer = "# Let hosts that are managed with gyrum ssh check themselves: hourly, daily or weekly. gyrum ssh status shows the result.\n" +
	"# check_schedule: daily\n"

const settingsFile = "catalog.yaml"

const idComment = "# Only the catalog that last declared a thing removes it from a host. Give a copy that is to be another catalog another id.\n"

// idLines matches a result of newID.
var idLines = lazy.Regexp(regexp.QuoteMeta(idComment) + `id: \S+\n`)

// newID returns the lines of catalog.yaml that tell a new catalog from all others.
func newID() string { return idComment + "id: catalog-" + strings.ToLower(rand.Text()[:12]) + "\n" }

// create writes all files. It writes none if one of them exists with other content. A new catalog.yaml gets an id.
func (r *Result) create(root *os.Root, files []File) error {
	var taken []string
	var todo []File
	for _, f := range files {
		if f.KeepExisting && path.Ext(f.Path) == ".yaml" {
			f.Path = catalog.Locate(root.FS(), f.Path)
		}
		have, err := read(root, f.Path)
		if f.Path == settingsFile {
			have = idLines().ReplaceAll(have, nil)
		}
		switch {
		case errors.Is(err, fs.ErrNotExist):
			todo = append(todo, f)
		case err == nil && bytes.Equal(have, f.Data):
		case err == nil && (f.KeepExisting || slices.Contains(emptySettings, string(have))):
			r.Kept = append(r.Kept, f.Path)
		default:
			taken = append(taken, f.Path)
		}
	}
	if len(taken) > 0 {
		return fmt.Errorf("%w: %s", ErrTaken, strings.Join(taken, ", "))
	}
	for _, f := range todo {
		if f.Path == settingsFile {
			f.Data = append(slices.Clone(f.Data), newID()...)
		}
		if err := write(root, f); err != nil {
			return err
		}
		r.Written = append(r.Written, f.Path)
	}
	return nil
}

// read returns the content of a regular file. If something blocks the path, such as a file in place of a folder, the error is
// not fs.ErrNotExist.
func read(root *os.Root, name string) ([]byte, error) {
	info, err := root.Lstat(filepath.FromSlash(name))
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", name)
	}
	return root.ReadFile(filepath.FromSlash(name))
}

// write replaces a file atomically and creates its parent directories.
func write(root *os.Root, f File) error {
	if err := root.MkdirAll(filepath.FromSlash(path.Dir(f.Path)), 0o755); err != nil {
		return err
	}
	mode := fs.FileMode(0o644)
	if f.Executable {
		mode = 0o755
	}
	return atomicfile.Write(filepath.FromSlash(f.Path), f.Data, atomicfile.Options{Root: root, Mode: mode})
}

// manifests returns the names of a folder's manifests, without .yaml or .cue.
func manifests(root *os.Root, dir string) ([]string, error) {
	if info, err := root.Stat(dir); err == nil && !info.IsDir() {
		return nil, fmt.Errorf("%w: %s, which is not a directory", ErrTaken, dir)
	}
	var names []string
	for _, extension := range []string{".yaml", ".yml", ".cue"} {
		files, _ := fs.Glob(root.FS(), dir+"/[^.]*"+extension) // the pattern is valid
		for _, name := range files {
			names = append(names, strings.TrimSuffix(path.Base(name), extension))
		}
	}
	return names, nil
}
