package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
)

var downloadCapabilities = []Capability{
	{
		Name: "download_state", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "sha256", "unpack", "strip"}, Handler: ask((*Reader).downloadState),
		Doc: "finds out whether the declared download is at the resource's path, without the network",
	},
	{
		Name: "download", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: do((*Writer).download),
		Doc: "fetches the resource's file or archive, compares its digest, and puts it into its place whole or not at all",
	},
	{
		Name: "download_remove", Side: Write, Keys: []string{"path"}, Requires: declaredAbsent, Handler: do((*Writer).downloadRemove),
		Doc: "removes a downloaded file, or a directory with an unpacked archive",
	},
}

const (
	// maxDownload is the largest file that is fetched, unpacked or compared. A server can send data without end.
	maxDownload = 4 << 30
	// fetchTime and unpackTime limit the two programs.
	fetchTime, unpackTime = time.Hour, 10 * time.Minute
	// contentsList is a file in the directory of an unpacked archive. Its first line has declaredDownload.origin and the owner. Each other
	// line has the mode, the size, the digest and the name of a file.
	contentsList = ".gyrum-download"
)

// declaredDownload is the declared record of a download.
type declaredDownload struct {
	Path   string `json:"path"`
	URL    string `json:"url"`
	SHA256 string `json:"sha256"`
	Unpack bool   `json:"unpack"`
	Strip  int    `json:"strip"`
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
	// Shared is the folder above, if others than root can change names there. gyrum does not fetch anything into it.
	Shared string `json:"shared,omitempty"`
}

func (r *Reader) downloadState(_ context.Context, q idRequest) (downloadReply, error) {
	res, err := r.resource(q.ID)
	if err != nil {
		return downloadReply{}, err
	}
	var d declaredDownload
	if err := declaredOf(res, &d); err != nil {
		return downloadReply{}, err
	}
	s, err := r.tree.Stat(d.Path)
	if err != nil {
		return downloadReply{}, err
	}
	reply, err := r.findDownload(d, s)
	if err == nil && reply.Found != match {
		reply.Shared, err = r.tree.SharedFolder(d.Path)
	}
	return reply, err
}

// findDownload compares what is at the path of a download with its digest.
func (r *Reader) findDownload(d declaredDownload, s files.Stat) (downloadReply, error) {
	switch {
	case !s.Exists:
		return downloadReply{Found: absent}, nil
	case s.Kind == fsys.KindFile && !d.Unpack:
		sum, err := r.tree.Sum(d.Path, maxDownload)
		if err != nil && !errors.Is(err, files.ErrTooLarge) {
			return downloadReply{}, err
		}
		return downloadReply{Found: matches(sum == d.SHA256)}, nil
	case s.Kind != fsys.KindDirectory:
		return downloadReply{Found: differs}, nil
	}
	return r.unpackedState(d)
}

func matches(is bool) string {
	if is {
		return match
	}
	return differs
}

// unpackedState compares the files of an unpacked archive with the list of its contents. The directory can belong to a user, who can
// replace the list. Only one that he cannot have written counts.
func (r *Reader) unpackedState(d declaredDownload) (downloadReply, error) {
	p := path.Join(d.Path, contentsList)
	s, err := r.tree.Stat(p)
	switch {
	case err != nil:
		return downloadReply{}, err
	case !s.Exists:
		if ours, err := isOurs(r.tree, d.Path); err != nil || ours {
			return downloadReply{Found: differs}, err
		}
		return downloadReply{Found: "foreign"}, nil
	case s.Kind != fsys.KindFile || s.UID != 0 && s.UID != r.cfg.Self || s.Mode&0o022 != 0:
		return downloadReply{Found: differs, Changed: contentsList}, nil
	}
	list, err := r.tree.Read(p, files.MaxContent)
	if err != nil {
		return downloadReply{}, err
	}
	first, rest, _ := strings.Cut(string(list), "\n")
	if origin, _, _ := strings.Cut(first, " for "); origin != d.origin() {
		return downloadReply{Found: differs}, nil
	}
	for line := range strings.Lines(rest) {
		name, err := strconv.Unquote(strings.TrimSuffix(line[strings.LastIndexByte(line, ' ')+1:], "\n"))
		if err != nil || !filepath.IsLocal(name) {
			return downloadReply{Found: differs, Changed: contentsList}, nil
		}
		now, err := describeFile(r.tree, d.Path, name, line)
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return downloadReply{}, err
		}
		if now != line {
			return downloadReply{Found: differs, Changed: name}, nil
		}
	}
	return downloadReply{Found: match}, nil
}

// isOurs reports whether gyrum has unpacked a directory. An empty one counts too: an interrupted removal can leave it.
func isOurs(t files.Tree, dir string) (bool, error) {
	if made, _, err := t.Exists(path.Join(dir, contentsList)); err != nil || made {
		return made, err
	}
	names, _, err := t.Names(dir, 1)
	return err == nil && len(names) == 0, err
}

// describeFile returns the line for a file in the list of contents. If the mode or the size is not that of the line want, describeFile
// does not read the file. An empty want stands for any.
func describeFile(t files.Tree, dir, name, want string) (string, error) {
	s, err := t.Stat(path.Join(dir, name))
	if err != nil || !s.Exists {
		return "", err
	}
	sum, size := s.Target, int64(0)
	switch s.Kind {
	case fsys.KindFile:
		size = s.Size
	case fsys.KindSymlink:
	default:
		if want != "" {
			return "", nil
		}
		return "", fault.New(fault.Invalid, "%s is a %s: an archive can only have files, directories and symlinks", strconv.Quote(name), s.Kind)
	}
	line := fmt.Sprintf("%s %d ", Mode(s.Mode), size)
	if want != "" && !strings.HasPrefix(want, line) {
		return line, nil
	}
	if s.Kind == fsys.KindFile {
		if sum, err = t.Sum(path.Join(dir, name), maxDownload); err != nil {
			return "", err
		}
	}
	return line + quoted(sum) + " " + quoted(name) + "\n", nil
}

// quoted quotes a text so that it has no space.
func quoted(text string) string { return strings.ReplaceAll(strconv.Quote(text), " ", `\x20`) }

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
	return done{}, w.contentEffect(ctx, Effect{Resource: res.ID, Name: "download", Target: q.Path}, func() error {
		return w.tree.Prepare(q.Path, owner, func(temp string) error {
			if d.Unpack {
				return w.fetchArchive(ctx, res, d, temp, owner)
			}
			return w.fetch(ctx, d, temp)
		})
	})
}

// fetch downloads a file with apt's own program. So the host's settings for proxies and certificates count.
func (w *Writer) fetch(ctx context.Context, d declaredDownload, to string) error {
	err := w.runTool(ctx, fetchTime, "/usr/lib/apt/apt-helper", "-o", "APT::Sandbox::User=root", "download-file", d.URL, to, "SHA256:"+d.SHA256)
	if err != nil {
		return fmt.Errorf("%s could not be fetched: %w", d.URL, err)
	}
	sum, err := w.r.tree.Sum(to, maxDownload)
	if err == nil && sum != d.SHA256 {
		err = fault.New(fault.Invalid, "%s has the digest %s, declared is %s", d.URL, sum, d.SHA256)
	}
	if err != nil {
		return err
	}
	return w.runTool(ctx, unpackTime, "touch", to) // it has the server's time, and a unit must see that it is new
}

// fetchArchive unpacks an archive into a new directory and writes the list of its contents.
func (w *Writer) fetchArchive(ctx context.Context, res *drift.Resource, d declaredDownload, dir string, owner files.Owner) error {
	if err := w.tree.MakeDirectory(dir, files.Owner{Mode: 0o700, UID: w.r.cfg.Self, GID: uint32(os.Getegid())}); err != nil {
		return err
	}
	archive := path.Join(dir, contentsList)
	if err := w.fetch(ctx, d, archive); err != nil {
		return err
	}
	err := w.runTool(ctx, unpackTime, "tar", "--extract", "--file", archive, "--directory", dir, "--no-same-owner", "--exclude", contentsList,
		"--strip-components", strconv.Itoa(d.Strip))
	if err != nil {
		return fmt.Errorf("%s could not be unpacked: %w", d.URL, err)
	}
	if err := w.tree.Remove(archive); err != nil {
		return err
	}
	if owner.UID != w.r.cfg.Self || owner.GID != uint32(os.Getegid()) {
		if err := w.runTool(ctx, unpackTime, "chown", "--recursive", "--no-dereference", fmt.Sprintf("%d:%d", owner.UID, owner.GID), dir); err != nil {
			return err
		}
	}
	var list strings.Builder
	// With another owner, the list differs. So a unit notices that the directory in which it works was replaced.
	fmt.Fprintf(&list, "%s for %d:%d\n", d.origin(), owner.UID, owner.GID)
	empty := list.Len()
	if err := w.listContents(&list, dir, ""); err != nil {
		return err
	}
	if list.Len() == empty {
		return fault.New(fault.Invalid, "%s: with strip: %d, nothing is left of the archive; no file in it lies below that many folders", res.ID, d.Strip)
	}
	if list.Len() > files.MaxContent {
		return fault.New(fault.Invalid, "%s: the archive has too many files", res.ID)
	}
	return w.tree.Replace(archive, []byte(list.String()), files.Owner{Mode: listMode(list.String()), UID: w.r.cfg.Self, GID: uint32(os.Getegid())})
}

// listMode returns the mode of a list of contents. A digest can tell what is in a file, so not everybody may read the list if not
// everybody may read all files.
func listMode(list string) uint32 {
	_, rest, _ := strings.Cut(list, "\n")
	for line := range strings.Lines(rest) {
		if mode, err := parseMode(line[:strings.IndexByte(line, ' ')]); err != nil || mode&0o004 == 0 {
			return 0o600
		}
	}
	return 0o644
}

func (w *Writer) listContents(list *strings.Builder, dir, below string) error {
	names, _, err := w.tree.Names(path.Join(dir, below), math.MaxInt)
	if err != nil {
		return err
	}
	for _, name := range names {
		name = path.Join(below, name)
		s, err := w.tree.Stat(path.Join(dir, name))
		if err == nil && s.Kind == fsys.KindDirectory {
			err = w.listContents(list, dir, name)
		} else if err == nil {
			var line string
			line, err = describeFile(w.tree.Tree, dir, name, "")
			list.WriteString(line)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// runTool runs a program of the system and returns an error with what it printed if it fails.
func (w *Writer) runTool(ctx context.Context, limit time.Duration, argv ...string) error {
	env := map[string]string{}
	for _, name := range []string{"http_proxy", "https_proxy", "no_proxy"} {
		if value := os.Getenv(name); value != "" {
			env[name] = value
		}
	}
	argv = append([]string{"prlimit", fmt.Sprint("--fsize=", int64(maxDownload))}, argv...)
	o, err := w.cfg.Commands.Run(ctx, CommandSpec{Argv: argv, Env: w.cfg.CommandEnv(env), Dir: "/", Timeout: limit})
	if err != nil {
		return err
	}
	if wrong := commandFault(o, limit); wrong != nil {
		return fault.New(fault.CodeOf(wrong), "%w: %s", wrong, strings.Join(strings.Fields(o.Stderr.Head+" "+o.Stderr.Tail), " "))
	}
	return nil
}

func (w *Writer) downloadRemove(ctx context.Context, q pathRequest) (done, error) {
	return done{}, w.contentEffect(ctx, Effect{Resource: w.resourceAt(q.Path), Name: "download_remove", Target: q.Path}, func() error {
		_, kind, err := w.r.tree.Exists(q.Path)
		if err != nil {
			return err
		}
		if kind != fsys.KindDirectory {
			return w.tree.Remove(q.Path)
		}
		if ours, err := isOurs(w.r.tree, q.Path); err != nil || !ours {
			return cmp.Or(err, error(fault.New(fault.Invalid, "gyrum has not unpacked %s, and does not remove it", q.Path)))
		}
		return w.tree.RemoveTree(q.Path)
	})
}

// inputPath returns the path whose content tells a unit whether the resource has changed.
func inputPath(res *drift.Resource) string {
	var d declaredDownload
	if declaredOf(res, &d) == nil && d.Unpack {
		return path.Join(pathOf(res), contentsList)
	}
	return pathOf(res) // the key of a resource may be more than its path
}
