package host

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"path"
	"slices"
	"sync"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/ini"
	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
)

// maxLineFile is the largest file in which gyrum manages lines. Anything larger is data.
const maxLineFile = 4 << 20

// maxTexts is how many bytes of files are kept.
const maxTexts = 4 * maxLineFile

// texts keeps the contents of files, so that a file with a thousand managed lines is read once and not a thousand times.
type texts struct {
	mu   sync.Mutex
	size int
	kept map[string]keptText
}

type keptText struct {
	info fsys.Info
	text *format.Text
}

// get returns the content of a file. info is what the file system says about the file now. If that has changed since the
// file was read, get reads it again.
func (t *texts) get(p string, info fsys.Info, read func(string) ([]byte, error)) (*format.Text, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if k, ok := t.kept[p]; ok && k.info == info {
		return k.text, nil
	}
	text, err := read(p)
	if err != nil {
		return nil, err
	}
	if t.size+len(text) > maxTexts || t.kept == nil {
		t.kept, t.size = map[string]keptText{}, 0
	}
	t.kept[p] = keptText{info, &format.Text{Bytes: text}}
	t.size += len(text)
	return t.kept[p].text, nil
}

// forget drops all contents. Within a few milliseconds, two changes can leave a file with the same times.
func (t *texts) forget() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.kept, t.size = nil, 0
}

// newFile returns the owner and mode of the file that a resource makes if it does not exist. It is nil if the resource makes none.
func newFile(res *drift.Resource) *files.Owner {
	if res.Text("create") == "" {
		return nil
	}
	mode, err := parseMode(res.Text("create"))
	if err != nil {
		return nil
	}
	return &files.Owner{Mode: mode}
}

// inFolder returns the owner and mode of a new file. Root's file in the folder of a user is the user's instead: the user could neither
// change it, nor could gyrum edit it again.
func (r *Reader) inFolder(p string, o files.Owner) files.Owner {
	if folder, _, err := r.tree.Follow(path.Dir(p)); err == nil && o.UID == 0 && folder.UID != 0 {
		o.UID, o.GID = folder.UID, folder.GID
	}
	return o
}

// edited is a file in which a group edits lines.
type edited struct {
	before, after []byte
	owner         files.Owner
	makes         *files.Owner
	changes       []*change
	edits         []format.Edit
}

// mergeEdits makes one change of all edits of a file: the first one writes the file, and the others go with it. An edit that is
// not possible fails alone.
func (w *Writer) mergeEdits(changes []*change) {
	byPath, makes := map[string]*edited{}, map[string]*files.Owner{}
	for _, c := range changes {
		if c.file.makes != nil && makes[c.Target] == nil {
			makes[c.Target] = c.file.makes
		}
	}
	for _, c := range changes {
		if c.file.edit == nil {
			continue
		}
		f := byPath[c.Target]
		if f == nil {
			f = &edited{makes: makes[c.Target]}
			if f.before, f.owner, c.err = w.readForLine(c.Target, f.makes); c.err != nil {
				continue
			}
			byPath[c.Target] = f
		}
		f.changes, f.edits = append(f.changes, c), append(f.edits, *c.file.edit)
	}
	for p, f := range byPath {
		var errs []error
		f.after, errs = format.Apply(f.before, f.edits)
		for i, err := range errs {
			if err != nil {
				f.changes[i].err = fault.New(fault.Invalid, "%s: %w", p, err)
			}
		}
		f.changes = slices.DeleteFunc(f.changes, func(c *change) bool { return c.err != nil })
		for i, c := range f.changes {
			if i > 0 {
				c.file.with = f.changes[0]
				continue
			}
			c.file.write = func(_ context.Context, e *Effect, t files.WriteTree) (err error) {
				if e.After, err = w.digest(p, f.after); err != nil {
					return err
				}
				owner := f.owner
				if f.before == nil { // there is no file yet
					owner = w.r.inFolder(p, owner)
				} else {
					t.Label = nil // an edit keeps the label, like the owner and mode
				}
				return t.Replace(p, f.after, owner)
			}
			c.file.still = func() error { return w.stillUnedited(p, f) }
		}
	}
}

// stillUnedited returns an error if another program, which owns the file, has changed it meanwhile. That change must not be lost.
func (w *Writer) stillUnedited(p string, f *edited) error {
	now, has, err := w.readForLine(p, f.makes)
	if err == nil && (has != f.owner || !bytes.Equal(now, f.before)) {
		err = fault.New(fault.Busy, "%s was changed by another process while gyrum edited it; apply again", p)
	}
	return err
}

// readForLine reads a file in which a line is managed, with the owner and mode that the edited file gets. The content of a file that does
// not exist is nil if makes is set.
func (w *Writer) readForLine(p string, makes *files.Owner) ([]byte, files.Owner, error) {
	s, err := w.r.tree.Stat(p)
	switch {
	case err != nil:
		return nil, files.Owner{}, err
	case !s.Exists && makes != nil:
		return nil, *makes, nil
	case !s.Exists:
		return nil, files.Owner{}, fault.New(fault.Invalid,
			"%s does not exist, and a line can only be written into an existing file; declare before it what creates the file", p)
	case s.Kind != fsys.KindFile:
		return nil, files.Owner{}, fault.New(fault.Invalid,
			"%s is a %s, and a line can only be written into a regular file; inspect it and move it away", p, s.Kind)
	}
	return w.r.tree.ReadToEdit(p, maxLineFile)
}

type lineRequest struct {
	ID   string `json:"id"`
	Path string `json:"path"`
}

// entryOf returns the entry that a resource declares in the file at its path.
type entryOf func(*Reader, context.Context, *drift.Resource) (format.Entry, error)

// inspect describes a resource's entry, and nothing else of its file.
func (declared entryOf) inspect(r *Reader, ctx context.Context, res *drift.Resource) (lineReply, error) {
	entry, err := declared(r, ctx, res)
	if err != nil {
		return lineReply{}, err
	}
	p := pathOf(res)
	s, err := r.tree.Stat(p)
	if err == nil && !s.Exists && expands(res) {
		return lineReply{}, nil // the plugin only asks whether the secrets resolve
	}
	if err != nil || s.Kind != fsys.KindFile {
		return lineReply{}, cmp.Or(err, misusef("%s: lines can be managed only in a regular file", res.ID))
	}
	text, err := r.lineTexts.get(p, s.Info, func(p string) ([]byte, error) { return r.tree.Read(p, maxLineFile) })
	switch {
	case s.Size > maxLineFile || errors.Is(err, files.ErrTooLarge):
		return lineReply{TooLarge: true}, tooLargeForCustom(res, p, maxLineFile)
	case err != nil:
		return lineReply{}, err
	case lines.UTF16(text.Bytes):
		return lineReply{}, fault.New(fault.Invalid, "%s is encoded in UTF-16: convert it to UTF-8, or declare the whole file", p)
	}
	why := r.sshd.Override(ctx, res)
	reply := lineReply{Overridden: why.Text, OverriddenCode: why.Code}
	if reply.State, reply.Note, err = entry.Examine(text); err != nil {
		return lineReply{}, fault.New(fault.Invalid, "%s: %w", p, err)
	}
	if e, is := entry.(ini.Entry); is {
		err := r.addOverride(&reply, e, text)
		return reply, err
	}
	if part, is := entry.(format.Lines); is {
		reply.Misplaced = part.Misplaced(text.Bytes)
	}
	return reply, nil
}

// edit returns the handler that changes only a resource's entry in its file. The other content, the owner, the mode and the attributes stay.
func (declared entryOf) edit(remove bool) func(*Writer, context.Context, lineRequest) (done, error) {
	return func(w *Writer, ctx context.Context, q lineRequest) (done, error) {
		res, err := w.ownedResource(q.ID, q.Path)
		if err != nil {
			return done{}, err
		}
		entry, err := declared(w.r, ctx, res)
		if err == nil {
			addEdit(ctx, q.ID, pathOf(res), entry, remove, newFile(res))
		}
		return done{}, err
	}
}

// addEdit has the group write or remove an entry. makes is as in fileChange.
func addEdit(ctx context.Context, id, p string, entry format.Entry, remove bool, makes *files.Owner) {
	e, edit := Effect{Resource: id, Name: "line_write", Target: p}, &format.Edit{Entry: entry, Remove: remove}
	if remove {
		e.Name = "line_remove"
	}
	groupOf(ctx).add(drift.BatchFiles, &change{Effect: e, file: &fileChange{when: staged, content: true, makes: makes, edit: edit}})
}
