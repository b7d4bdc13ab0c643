package host

import (
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"slices"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/backend/unpack"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history/urls"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fetch"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

var downloadCapabilities = []Capability{
	{
		Name: "download_state", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "sha256", "unpack", "strip"}, Handler: ask(byID((*Reader).downloadState)),
		Doc: "finds out whether the declared download is at the resource's path, without the network",
	},
	{
		Name: "download", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: do((*Writer).download),
		Doc: "fetches the resource's file or archive, compares its digest, and only then puts it into its place",
	},
	{
		Name: "download_remove", Side: Write, Keys: []string{"path"}, Requires: declaredAbsent, Handler: do((*Writer).downloadRemove),
		Doc: "removes a downloaded file, or a directory with an unpacked archive",
	},
}

// maxChanged is how many changed or extra entries of an archive a reply names.
const maxChanged = 20

// declaredDownload is the declared record of a download.
type declaredDownload struct {
	Path   string `json:"path"`
	URL    string `json:"url"`
	SHA256 string `json:"sha256"`
	Unpack bool   `json:"unpack"`
	Strip  int    `json:"strip"`
	State  string `json:"state"`
}

// origin returns what a directory was unpacked from: the digest of the archive, and how many folders were left out.
func (d declaredDownload) origin() string {
	if d.Strip == 0 {
		return d.SHA256
	}
	return fmt.Sprintf("%s strip=%d", d.SHA256, d.Strip)
}

// downloadReply is what is known of a download.
type downloadReply struct {
	// Found is match, differs or absent; and foreign for a directory that gyrum has not unpacked.
	Found string `json:"found"`
	// Changed is the first file of an unpacked archive that is not as it was in there.
	Changed string `json:"changed,omitempty"`
	// Shared is set only in old tapes, to a parent directory that others than root could change.
	Shared string `json:"shared,omitempty"`
	// AlsoChanged lists further such files. If there are many, the last element counts the rest.
	AlsoChanged []string `json:"also_changed,omitempty"`
	// Replaced counts the files of another archive that was unpacked there.
	Replaced int `json:"replaced,omitempty"`
	// Extra lists what a directory that is declared absent contains besides the archive.
	Extra []string `json:"extra,omitempty"`
	// Refused says why a directory that is declared absent must stay.
	Refused string `json:"refused,omitempty"`
	// URLChanged reports whether gyrum has fetched the declared digest from another URL.
	URLChanged bool `json:"url_changed,omitempty"`
}

func (r *Reader) downloadState(ctx context.Context, res *drift.Resource) (downloadReply, error) {
	var d declaredDownload
	if err := declaredOf(res, &d); err != nil {
		return downloadReply{}, err
	}
	s, err := r.tree.Stat(d.Path)
	if err != nil {
		return downloadReply{}, err
	}

	reply, err := r.findDownload(ctx, d, s)
	reply.URLChanged = reply.Found == match && urls.HasChanged(liveReader{r}, res)
	return reply, err
}

// findDownload compares what is at the path of a download with its digest.
func (r *Reader) findDownload(ctx context.Context, d declaredDownload, s files.Stat) (downloadReply, error) {
	switch {
	case !s.Exists:
		return downloadReply{Found: absent}, nil
	case s.Kind == fsys.KindFile && !d.Unpack:
		sum, err := r.tree.Sum(d.Path, fetch.MaxSize)
		if err != nil && !errors.Is(err, files.ErrTooLarge) {
			return downloadReply{}, err
		}
		return downloadReply{Found: matches(sum == d.SHA256)}, nil
	case s.Kind != fsys.KindDirectory:
		return downloadReply{Found: differs}, nil
	}
	return r.unpackedState(ctx, d)
}

func matches(is bool) string {
	if is {
		return match
	}
	return differs
}

func (r *Reader) unpackedState(ctx context.Context, d declaredDownload) (downloadReply, error) {
	target := r.archiveAt(ctx, d.Path, d.origin())
	s, err := target.Compare(r.tree)
	if err != nil || s.Foreign {
		return downloadReply{Found: "foreign"}, err
	}
	reply := downloadReply{Found: matches(s.Current && s.Changed == nil), Replaced: s.Replaced}
	if changed := readableNames(s.Changed, maxChanged); changed != nil {
		reply.Changed, reply.AlsoChanged = changed[0], changed[1:]
	}
	if d.State != absent {
		return reply, nil
	}
	removal, err := target.PlanRemoval(r.tree)
	reply.Extra, reply.Refused = readableNames(removal.Extra, maxChanged), removal.Refused
	return reply, err
}

// readableNames returns the first names as valid text, followed by the number of the others.
func readableNames(names []string, limit int) (readable []string) {
	for i, name := range names {
		if i == limit {
			return append(readable, fmt.Sprintf("%d more", len(names)-limit))
		}
		readable = append(readable, canonical.Text(name))
	}
	return readable
}

type downloadRequest struct {
	ID   string `json:"id"`
	Path string `json:"path"`
	Access
}

func (w *Writer) download(ctx context.Context, q downloadRequest) (done, error) {
	res, err := w.ownedResource(q.ID, q.Path)
	if err != nil {
		return done{}, err
	}
	var d declaredDownload
	if err := declaredOf(res, &d); err != nil {
		return done{}, err
	}
	owner, err := w.ownerOf(q.Access)
	if err != nil {
		return done{}, err
	}
	if w.differsOnlyInURL(ctx, res, owner) {
		return done{}, w.verifyURL(ctx, res)
	}

	e := Effect{Resource: res.ID, Name: "download", Target: q.Path}
	err = w.contentEffect(ctx, e, func() error {
		get := func(to io.Writer) error { return w.fetch(ctx, d, to) }
		if !d.Unpack {
			w.keepTree(e)
			return w.replaceTested(ctx, e, owner, get)
		}
		return w.tree.Spool(q.Path, get, func(content *io.SectionReader) error { return w.unpack(ctx, e, d, content, owner) })
	})
	if err != nil {
		return done{}, err
	}
	return done{}, w.recordURL(res)
}

// fetch writes the content of a download, and returns an error unless it has the declared digest.
func (w *Writer) fetch(ctx context.Context, d declaredDownload, to io.Writer) error {
	get := w.cfg.Fetch
	if get == nil {
		get = fetch.Get
	}
	sum, err := get(ctx, d.URL, to)
	if err == nil && sum != d.SHA256 {
		return fault.New(fault.Invalid, "%s has the digest %s, declared is %s", d.URL, sum, d.SHA256)
	}
	return err
}

func (w *Writer) unpack(ctx context.Context, e Effect, d declaredDownload, content *io.SectionReader, owner files.Owner) error {
	a, err := archive.Open(ctx, content, d.Strip)
	if err != nil {
		return fault.New(fault.Invalid, "%s could not be unpacked: %w", d.URL, err)
	}
	if !slices.ContainsFunc(a.Entries, func(e archive.Entry) bool { return e.Kind != fsys.KindDirectory }) {
		return fault.New(fault.Invalid, "with strip: %d, nothing is left of the archive; no file in it is below that many directories", d.Strip)
	}
	w.keepUnpacked(e, a)
	target := w.r.archiveAt(ctx, d.Path, d.origin())
	target.Admit = w.admitTree(ctx, e)
	return target.Install(ctx, w.treeForArchive(d.Path, a), a, owner)
}

func (w *Writer) downloadRemove(ctx context.Context, q pathRequest) (done, error) {
	e := Effect{Resource: w.removerAt(q.Path), Name: "download_remove", Target: q.Path}
	return done{}, w.contentEffect(ctx, e, func() error {
		_, kind, err := w.r.tree.Exists(q.Path)
		if err != nil {
			return err
		}
		w.keepTree(e)
		if kind != fsys.KindDirectory {
			return w.removeTested(ctx, e)
		}
		if err := w.testRemovalOfTree(ctx, e); err != nil {
			return err
		}
		return w.r.archiveAt(ctx, q.Path, "").Remove(w.tree)
	})
}

// inputPath returns the path whose content tells a unit whether the resource has changed.
func inputPath(res *drift.Resource) string {
	if res.Traits().Render == drift.RenderGit {
		return path.Join(pathOf(res), ".git/HEAD")
	}
	if res.Enables("unpack") {
		return path.Join(pathOf(res), unpack.ListName)
	}
	return pathOf(res) // the key of a resource may be more than its path
}
