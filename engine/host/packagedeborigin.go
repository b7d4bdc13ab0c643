package host

import (
	"context"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/pkgdb"
)

// declaredDebs returns the packages that are declared with a file: those that are installed from it, and the others.
func (r *Reader) declaredDebs(ctx context.Context) (installed, pending []string) {
	for _, res := range r.ordered {
		if !declaresDeb(res) {
			continue
		}
		name := res.Text("name")
		if _, digest := r.installedDeb(ctx, name); digest == res.Text("sha256") {
			installed = append(installed, pkgdb.BaseName(name))
		} else {
			pending = append(pending, name)
		}
	}
	return installed, pending
}

func declaresDeb(res *drift.Resource) bool {
	return res.Type == typePackage && isDeb(res) && res.Text("state") != absent
}

// installedDeb returns the state of a package, and the digest of the file from which gyrum installed it, or "". The package's own
// resource reports errors.
func (r *Reader) installedDeb(ctx context.Context, name string) (PackageState, string) {
	s, _ := r.cfg.Packages.Package(ctx, name)
	digest, _ := r.debDigest(name, s)
	return s, digest
}

// unkeptBuild returns a warning if an undo would need a repository to bring back the installed version of a package, or "".
func (r *Reader) unkeptBuild(res *drift.Resource) string {
	ctx, name := context.Background(), res.Text("name")
	s, digest := r.installedDeb(ctx, name)
	if !s.Installed || digest != "" {
		return ""
	}
	if missing, _ := r.cfg.Packages.NotOffered(ctx, map[string]string{name: s.Version}); len(missing) == 0 { // only for a warning
		return ""
	}
	return "an undo cannot restore version " + s.Version + ", because gyrum has no copy of its file and no repository offers it"
}
