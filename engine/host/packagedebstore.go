package host

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"io"
	"path"
	"slices"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

// keptDebsDir has the files that gyrum installed, as PACKAGE/SHA256.deb. An undo needs them, because a URL can
// serve another file by then. Only root can read the directory, and no package can have its name. It is outside the state directory, whose
// paths no manifest may name.
const keptDebsDir = debsDir + "/_files"

// maxKeptDebs is the number of files that are kept of each package, including the installed one.
const maxKeptDebs = 3

func keptDebPath(name, digest string) string {
	return path.Join(keptDebsDir, name, digest+".deb")
}

// keepDeb copies the declared file of a package into keptDebsDir, provided that it has the declared digest.
func (w *Writer) keepDeb(ctx context.Context, p *plannedPackage) error {
	digest := p.res.Text("sha256")
	file := keptDebPath(p.Name, digest)
	if err := (liveWriter{liveReader{w.r}, w}).MakeParent(keptDebsDir); err != nil {
		return err
	}
	if err := w.own.MakeOwn(path.Dir(file)); err != nil {
		return err
	}
	wasKept, _, err := w.r.own.Exists(file)
	if err != nil {
		return err
	}
	var notFetched error
	err = w.own.ReplaceFrom(file, files.Owner{Mode: 0o600}, func(to io.Writer) error {
		if local := p.res.Text("deb"); local != "" {
			return w.copyDeb(local, digest, to)
		}
		notFetched = w.fetch(ctx, declaredDownload{URL: p.res.Text("url"), SHA256: digest}, to)
		return notFetched
	})
	if err == nil {
		p.file, p.wasKept = file, wasKept
	}
	return cmp.Or(notFetched, err) // the path of the copy means nothing to the user
}

// copyDeb writes a file of this host, and returns an error unless it has the digest.
func (w *Writer) copyDeb(local, digest string, to io.Writer) error {
	advice := "correct deb, or declare what creates the file before this"
	if subpath.Below(local, keptDebsDir) {
		advice = "gyrum has not kept the earlier file, so declare it again"
	}
	s, real, err := w.r.tree.Follow(local)
	if err != nil {
		return err
	}
	if s.Kind != fsys.KindFile {
		return fault.New(fault.Invalid, "there is no file at %s; %s", local, advice)
	}
	sum := sha256.New()
	if err := w.r.tree.CopyUnchecked(real, io.MultiWriter(to, sum)); err != nil {
		return err
	}
	if found := hex.EncodeToString(sum.Sum(nil)); found != digest {
		return fault.New(fault.Invalid, "%s has the digest %s, declared is %s", local, found, digest)
	}
	return nil
}

// tidyKeptDebs removes the copy of a file that was not installed, and the oldest ones of the package. An image keeps none. An error
// only costs disk space until the next installation.
func (w *Writer) tidyKeptDebs(p *plannedPackage) {
	if p.file == "" {
		return
	}
	inImage := w.cfg.Offline != nil && w.cfg.Offline()
	if inImage || p.result.Err != nil && !p.wasKept {
		_ = w.own.Remove(p.file)
		return
	}
	if p.result.Err != nil {
		return
	}
	dir := path.Dir(p.file)
	names, _, _ := w.r.own.Names(dir, 1000)
	names = slices.DeleteFunc(names, func(name string) bool { return name == path.Base(p.file) })
	written := map[string]int64{}
	for _, name := range names {
		s, _ := w.r.own.Stat(path.Join(dir, name))
		written[name] = s.MTime
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(written[b], written[a]) })
	for _, name := range names[min(len(names), maxKeptDebs-1):] {
		_ = w.own.Remove(path.Join(dir, name))
	}
}
