package catalog

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/reserved"
)

// Catalog is an opened catalog. It reads each file once, when the file is first needed. Every read goes through an
// os.Root, so no link can lead out of the catalog. A Catalog is safe for concurrent use once Reserve, Adopt and Decline
// have been called.
type Catalog struct {
	path   string
	dir    *directory
	loader loader
	hosts  []string // names, sorted
	roles  []string
	stray  []Finding // files with a wrong extension
	// inCUE has the roles that are written in CUE. evaluator returns their manifests.
	inCUE     map[string]bool
	evaluator evaluate.Evaluator
	sources   files[*source]
	// partial has the manifests of the roles in CUE as far as they do not depend on a host.
	partial func() map[string]*manifest

	catalog func() (*catalogRecord, []Finding)

	roleFiles files[*role]
	hostFiles files[*host]
	sealed    files[sealed]
}

// ErrNoCatalog is the error for a folder that cannot be opened or is not a catalog. The caller adds how the user can
// name another folder.
var ErrNoCatalog = errors.New("no catalog")

// noCatalog is an error with its own message. errors.Is reports it as ErrNoCatalog.
type noCatalog struct{ error }

func (noCatalog) Is(target error) bool { return target == ErrNoCatalog }
func (e noCatalog) Unwrap() error      { return e.error }

// Open opens the catalog in a folder and lists its hosts and roles. It reads no manifest yet. The error is ErrNoCatalog
// when the folder cannot be opened or is not a catalog.
func Open(root string) (*Catalog, error) {
	r, err := os.OpenRoot(root)
	if err != nil {
		return nil, noCatalog{fmt.Errorf("open catalog %s: %w", root, bare(err))}
	}
	c := &Catalog{path: root, dir: &directory{root: r}, inCUE: map[string]bool{}}
	c.loader = loader{dir: c.dir, reserved: reserved.Folders(), own: map[string]*typeDef{}, declined: map[string]string{}}
	var missing int
	for dir, into := range map[string]*[]string{hostsDir: &c.hosts, rolesDir: &c.roles} {
		names, stray, err := c.list(dir)
		if errors.Is(err, fs.ErrNotExist) {
			missing++
			continue
		}
		if err != nil {
			r.Close()
			return nil, fmt.Errorf("open catalog %s: %s: %w", root, dir, bare(err))
		}
		*into = names
		c.stray = append(c.stray, stray...)
	}
	if missing == 2 {
		r.Close()
		return nil, noCatalog{fmt.Errorf("%s is no catalog: it has neither %s/ nor %s/", root, hostsDir, rolesDir)}
	}
	Sort(c.stray)
	c.catalog = sync.OnceValues(c.readCatalog)
	c.partial = sync.OnceValue(c.withoutHost)
	return c, nil
}

// Close closes the catalog's folder. Read all contents that are needed before that.
func (c *Catalog) Close() error { return c.dir.root.Close() }

// Root returns the path of the folder as it was given to Open.
func (c *Catalog) Root() string { return c.path }

// HostNames returns the names of the hosts that have a record, sorted.
func (c *Catalog) HostNames() []string { return slices.Clone(c.hosts) }

// RoleNames returns the names of the roles that have a manifest, sorted.
func (c *Catalog) RoleNames() []string { return slices.Clone(c.roles) }

// Reserve adds folders in which no manifest may name a path: the state and cache folders of this run. gyrum's usual
// folders are always reserved. Relative paths are resolved against the working directory.
func (c *Catalog) Reserve(folders ...string) {
	for _, f := range folders {
		if abs, err := filepath.Abs(f); err == nil && f != "" {
			c.loader.reserved = append(c.loader.reserved, abs)
		}
	}
}

// list returns the names of a folder's manifests without their extension, .yaml or for roles also .cue. It also returns a
// finding for each file that looks like a manifest but has another extension, and for each role that has two.
func (c *Catalog) list(dir string) (stems []string, stray []Finding, err error) {
	entries, err := fs.ReadDir(c.dir.root.FS(), dir)
	if err != nil {
		return nil, nil, err
	}
	for _, e := range entries {
		name := e.Name()
		stem, ok := strings.CutSuffix(name, extension)
		switch {
		case strings.HasPrefix(name, "."):
		case ok:
			stems = append(stems, stem)
		case e.IsDir():
		case dir == rolesDir && path.Ext(name) == cueExtension:
			c.inCUE[strings.TrimSuffix(name, cueExtension)] = true
			stems = append(stems, strings.TrimSuffix(name, cueExtension))
		case strings.EqualFold(filepath.Ext(name), ".yml"), strings.EqualFold(filepath.Ext(name), extension):
			stray = append(stray, Finding{Pos: drift.Position{File: path.Join(dir, name)}, Rule: "R3", Severity: SeverityError,
				Message: "a manifest's file ends in .yaml", Hint: "rename it to " + strings.TrimSuffix(name, filepath.Ext(name)) + extension})
		}
	}
	slices.Sort(stems)
	for i := 1; i < len(stems); i++ {
		if stems[i] == stems[i-1] {
			stray = append(stray, Finding{Pos: drift.Position{File: path.Join(dir, stems[i]+extension)}, Rule: "R3", Severity: SeverityError,
				Message: "the role " + stems[i] + " is written twice, in YAML and in CUE", Hint: "delete one of the two files"})
		}
	}
	return slices.Compact(stems), stray, nil
}

// read returns the bytes of a file. When the file cannot be read, the report holds a finding with the reason.
func (d *directory) read(name string) ([]byte, *report) {
	r := &report{file: name}
	raw, err := readRegular(d.root, name, MaxFile)
	if err != nil {
		d.unreadable(r, err)
		return nil, r
	}
	d.blobs.Store(name, objectIDs(raw))
	return raw, r
}

var errNotRegular = errors.New("it is no regular file")

// readRegular reads a regular file. It reads at most one byte more than most, so that the caller can detect a file that
// is too large.
func readRegular(root *os.Root, name string, most int64) ([]byte, error) {
	// O_NONBLOCK: opening a named pipe must not wait for a writer.
	f, err := root.OpenFile(filepath.FromSlash(name), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() {
		return nil, errNotRegular
	}
	var raw bytes.Buffer
	raw.Grow(int(min(info.Size(), most)) + bytes.MinRead)
	_, err = raw.ReadFrom(io.LimitReader(f, most+1))
	return raw.Bytes(), err
}

// unreadable reports why a file could not be read and what to do about it.
func (d *directory) unreadable(r *report, err error) {
	var mode fs.FileMode
	if info, err := d.root.Lstat(filepath.FromSlash(r.file)); err == nil {
		mode = info.Mode()
	}
	say := func(message, hint string) { r.add(0, 0, RuleRead, "", message, hint) }
	link := mode&fs.ModeSymlink != 0
	switch {
	case errors.Is(err, fs.ErrPermission):
		say("this user may not read the file (permission denied)", mayNotRead)
	case link && errors.Is(err, fs.ErrNotExist):
		say("the link leads to nothing", "put the file in place of the link, or delete the link")
	case link && errors.Is(err, syscall.ELOOP):
		say("the link leads to itself", "put the file in place of the link, or delete the link")
	case link && strings.Contains(err.Error(), "escapes"): // os.Root has no error value for it
		say("the link leads out of the catalog", "put the file itself here, or link to one inside the catalog")
	case link && (errors.Is(err, errNotRegular) || errors.Is(err, syscall.ENXIO)):
		say("the link leads to something that is no regular file", "put the file in place of the link, or delete the link")
	case mode.IsDir():
		say("this is a folder, not a file", "a manifest is one file; rename the folder, or delete it")
	case mode&fs.ModeNamedPipe != 0:
		say("this is a named pipe, not a regular file", "put the file in its place, or delete it")
	case mode&(fs.ModeSocket|fs.ModeDevice) != 0:
		say("this is a socket or a device, not a regular file", "put the file in its place, or delete it")
	default:
		say("the file cannot be read: "+bare(err).Error(), "read it by hand; the disk or the file system may be damaged")
	}
}

// bare removes the operation and the path from an error, because findings name the file themselves.
func bare(err error) error {
	if pe, ok := errors.AsType[*fs.PathError](err); ok {
		return pe.Err
	}
	return err
}

// catalogRecord is the content of catalog.yaml.
type catalogRecord struct {
	closed   bool // catalog.yaml lists the roles, so no other role may exist
	listed   map[string]bool
	roles    []*node
	defaults []*node
	enforce  []*node
	groups   []group
	ignore   []ignoreRule
	freezes  []freeze
	people   int // who have to approve a change; 0 if the catalog does not say it
}

// readCatalog reads catalog.yaml, which may be missing.
func (c *Catalog) readCatalog() (*catalogRecord, []Finding) {
	if _, err := c.dir.root.Lstat(catalogFile); errors.Is(err, fs.ErrNotExist) {
		return &catalogRecord{}, nil
	}
	rec := &catalogRecord{}
	n, r := c.dir.parse(catalogFile)
	if n != nil {
		(&checker{report: r}).structure(n, definitions.Catalog, "")
		list := n.get("roles")
		rec.closed = list != nil && list.kind == kindList
		rec.roles, rec.defaults, rec.enforce = n.strings("roles"), n.strings("defaults"), n.strings("enforce")
		rec.listed = make(map[string]bool, len(rec.roles))
		for _, n := range rec.roles {
			rec.listed[n.text] = true
		}
		unique(r, "roles", rec.roles)
		unique(r, "defaults", rec.defaults)
		unique(r, "enforce", rec.enforce)
		rec.groups = c.readGroups(r, n)
		rec.ignore = readIgnore(r, n)
		rec.freezes = readFreezes(r, n)
		if people := n.get("approvals").get("people"); people != nil {
			rec.people, _ = strconv.Atoi(people.text)
		}
	}
	return rec, r.findings
}

// unique warns about a name that a list contains twice.
func unique(r *report, field string, names []*node) {
	seen := make(map[string]bool, len(names))
	for _, n := range names {
		if seen[n.text] {
			r.warn(n, RuleValue, "", fmt.Sprintf("%s names %s twice", field, clip(n.text)), "the first place counts; delete the other")
			r.findings[len(r.findings)-1].Path = field
		}
		seen[n.text] = true
	}
}

// files caches the records of one folder by name. It reads each file once.
type files[T any] struct{ read sync.Map }

func (f *files[T]) get(name string, read func(string) (T, []Finding)) (T, []Finding) {
	once, _ := f.read.LoadOrStore(name, sync.OnceValues(func() (T, []Finding) { return read(name) }))
	return once.(func() (T, []Finding))()
}

// role returns the manifest of a role. The file is read once. The manifest is nil when it cannot be used.
// Of a role in CUE it has only what does not depend on a host.
func (c *Catalog) role(name string) (*role, []Finding) { return c.roleFiles.get(name, c.readRole) }

// host returns the record of a host. The file is read once. The record is nil when it cannot be used.
func (c *Catalog) host(name string) (*host, []Finding) { return c.hostFiles.get(name, c.readHost) }

// has reports whether a sorted list contains a name.
func has(sorted []string, name string) bool {
	_, ok := slices.BinarySearch(sorted, name)
	return ok
}
