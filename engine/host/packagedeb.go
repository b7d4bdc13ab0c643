package host

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history/urls"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/canonical"
)

// debsDir has a file for each package that gyrum installed from a .deb, with its digest, its version and the digest of its files. Like dpkg's
// database, it belongs to the root file system: an image keeps it, and everyone can read it.
const debsDir = "/var/lib/gyrum-debs"

// debInstaller is optional for a PackageWriter. ChangeWithDebs is Change, but installs the packages in fetch from the files that it writes.
type debInstaller interface {
	ChangeWithDebs(ctx context.Context, changes []PackageChange, fetch map[string]func(io.Writer) error, mayRemove ...string) []PackageResult
}

// isDeb reports whether a package is declared with a file, by url or by deb.
func isDeb(res *drift.Resource) bool { return res != nil && res.Text("sha256") != "" }

// addDebOrigin adds to a package's state from which file gyrum installed it.
func (r *Reader) addDebOrigin(res *drift.Resource, s *PackageState) (err error) {
	name := res.Text("name")
	s.DebDigest, err = r.debDigest(name, *s)
	if s.DebDigest == "" {
		return err
	}
	kept := keptDebPath(name, s.DebDigest)
	if exists, _, _ := r.own.Exists(kept); exists { // only root sees it, and only root can undo
		s.KeptDeb = kept
	}
	s.URLChanged = s.DebDigest == res.Text("sha256") && urls.HasChanged(liveReader{r}, res)
	s.Reinstall = r.cfg.Undoing && !isDeb(res) && declaresVersion(res)
	return nil
}

// debDigest returns the digest of the file from which gyrum installed a package in its present version, or "".
func (r *Reader) debDigest(name string, s PackageState) (string, error) {
	record, err := r.readSettings(debsDir + "/" + name)
	words := strings.Fields(string(record))
	if len(words) != 3 || !s.Installed || words[1] != s.Version {
		return "", err
	}
	if build, err := r.buildDigest(name, s); err != nil || build != words[2] {
		return "", err
	}
	return words[0], nil
}

// buildDigest tells two builds with the same version apart, by the checksums that dpkg keeps of a package's files.
func (r *Reader) buildDigest(name string, s PackageState) (string, error) {
	ofArchitecture, plain := pkgdb.ChecksumFiles(name, s.Architecture)
	sums, err := r.readSettings(ofArchitecture)
	if sums == nil && err == nil {
		sums, err = r.readSettings(plain)
	}
	return canonical.Digest(sums), err
}

// plannedPackage is a change of a package, and how far it has come.
type plannedPackage struct {
	PackageChange
	res *drift.Resource
	// needsFile is set if the declared file is not the installed one. file is gyrum's copy, once it is fetched.
	needsFile bool
	file      string
	// wasKept is set if an earlier apply had made that copy.
	wasKept bool
	result  PackageResult
}

// changeInOrder makes one transaction of neighbouring files, and one of the changes between them. So a file that adds a repository comes
// before the packages from there. What apt refuses in that order is tried once more together.
func (w *Writer) changeInOrder(ctx context.Context, changes []PackageChange) (results []PackageResult) {
	all := make([]*plannedPackage, len(changes))
	for i, c := range changes {
		all[i] = w.planPackage(ctx, c)
	}
	transactions := 0
	for rest := all; len(rest) > 0; transactions++ {
		n := slices.IndexFunc(rest, func(p *plannedPackage) bool { return p.needsFile != rest[0].needsFile })
		if n < 0 {
			n = len(rest)
		}
		w.transact(ctx, rest[:n])
		rest = rest[n:]
	}

	refused := slices.DeleteFunc(slices.Clone(all), func(p *plannedPackage) bool { return !p.lacksCompany() })
	if transactions > 1 && len(refused) > 0 {
		for _, p := range refused {
			p.result.Err = nil
		}
		w.transact(ctx, refused)
	}

	for _, p := range all {
		w.tidyKeptDebs(p)
		if p.needsFile && p.lacksCompany() {
			p.result.Err = w.withSiblings(ctx, p.result.Err, changes)
		}
		results = append(results, p.result)
	}
	return results
}

func (w *Writer) planPackage(ctx context.Context, c PackageChange) *plannedPackage {
	p := &plannedPackage{PackageChange: c, res: w.r.resources[typePackage+":"+c.Name]}
	if p.res == nil || c.Absent || !isDeb(p.res) && !w.r.cfg.Undoing {
		return p
	}
	s, err := w.r.cfg.Packages.Package(ctx, c.Name)
	if err == nil {
		err = w.r.addDebOrigin(p.res, &s)
	}
	installed := s.DebDigest == p.res.Text("sha256") && (c.Version == "" || c.Version == s.Version)
	p.result.Err, p.needsFile, p.Reinstall = err, isDeb(p.res) && !installed, s.Reinstall
	if err == nil && installed && s.URLChanged {
		p.result.Err = w.verifyURL(ctx, p.res)
	}
	return p
}

// lacksCompany reports whether apt refused the change for the sake of other packages, so that it may work together with their changes.
func (p *plannedPackage) lacksCompany() bool {
	return p.result.Err != nil && slices.Contains([]string{fault.WouldRemove, "broken", fault.Held}, fault.Of(p.result.Err).Code)
}

// withSiblings adds advice to an error that names another package with a declared file, which was not among the changes.
func (w *Writer) withSiblings(ctx context.Context, err error, changes []PackageChange) error {
	installed, _ := w.r.declaredDebs(ctx)
	words := strings.FieldsFunc(err.Error(), func(c rune) bool { return c == ' ' || c == ',' })
	for _, res := range w.r.ordered {
		name := res.Text("name")
		together := slices.ContainsFunc(changes, func(c PackageChange) bool { return c.Name == name })
		if res.Type == typePackage && isDeb(res) && !together && slices.Contains(words, name) {
			if slices.Contains(installed, name) {
				return fault.New(fault.Of(err).Code, "%w; the declared file of %s does not fit this one, so change both (dpkg -s %s lists its dependencies)",
					err, res.ID, name)
			}
			return fault.New(fault.Of(err).Code, "%w; if %s has to change with it, declare them next to each other", err, res.ID)
		}
	}
	return err
}

// transact makes those of the changes that have not failed, if possible in one transaction.
func (w *Writer) transact(ctx context.Context, planned []*plannedPackage) {
	installer, installsDebs := w.cfg.Packages.(debInstaller)
	var open []*plannedPackage
	var changes []PackageChange
	fetch := map[string]func(io.Writer) error{}
	for _, p := range planned {
		switch {
		case p.result.Err != nil, !p.needsFile, p.file != "":
		case installsDebs:
			p.result.Err = w.keepDeb(ctx, p)
		default:
			p.result.Err = fault.New(fault.Unavailable, "this host cannot install a .deb file")
		}
		if p.result.Err != nil {
			continue
		}
		if p.needsFile {
			fetch[p.Name] = func(to io.Writer) error { return w.r.own.CopyUnchecked(p.file, to) }
		}
		open, changes = append(open, p), append(changes, p.PackageChange)
	}

	installed, _ := w.r.declaredDebs(ctx)
	ctx = pkgdb.Keeping(ctx, installed)
	var results []PackageResult
	if len(fetch) > 0 {
		results = installer.ChangeWithDebs(ctx, changes, fetch, w.declaredAbsentPackages()...)
	} else if len(changes) > 0 {
		results = w.cfg.Packages.Change(ctx, changes, w.declaredAbsentPackages()...)
	}
	for i, p := range open {
		p.result.Changed, p.result.Err = append(p.result.Changed, results[i].Changed...), results[i].Err
		switch {
		case p.result.Err != nil:
		case p.needsFile:
			p.result.Err = cmp.Or(w.recordDeb(ctx, p.Name, p.res.Text("sha256")), w.recordURL(p.res))
		case p.Reinstall: // the two builds can have the same checksums
			p.result.Err = w.own.Remove(debsDir + "/" + p.Name)
		}
	}
}

func (w *Writer) recordDeb(ctx context.Context, name, digest string) error {
	w.r.cfg.Packages.Forget()
	s, err := w.r.cfg.Packages.Package(ctx, name)
	build := ""
	if err == nil {
		build, err = w.r.buildDigest(name, s)
	}
	if err == nil {
		err = liveWriter{liveReader{w.r}, w}.MakeParent(debsDir + "/" + name)
	}
	if err != nil {
		return err
	}
	return w.own.Replace(debsDir+"/"+name, []byte(digest+" "+s.Version+" "+build+"\n"), files.Owner{Mode: 0o644})
}
