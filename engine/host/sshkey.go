package host

import (
	"context"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/sshd"
	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
)

var sshKeyCapabilities = []Capability{
	{
		Name: "ssh_key_state", Side: Read, Keys: []string{"user"}, DependsOn: []string{"key", "state"}, Handler: ask((*Reader).sshKeyState),
		Doc: "finds out whether the resource's key is in the user's authorized_keys, and counts it as a line does",
	},
	{
		Name: "ssh_key_remove", Side: Write, Keys: []string{"user"}, Requires: declaredAbsent, Handler: joint((*Writer).sshKeyRemove),
		Doc: "removes the resource's key from the user's authorized_keys",
	},
	{
		Name: "ssh_key_write", Side: Write, Keys: []string{"user"}, Requires: declaredPresent, Handler: joint((*Writer).sshKeyWrite),
		Doc: "writes the resource's key into the user's authorized_keys. It makes the file and its directory if they are missing",
	},
}

// keyRequest names the resource with a key, and its user.
type keyRequest struct {
	ID   string `json:"id"`
	User string `json:"user"`
}

// keyFile returns where the key of a resource belongs.
func (r *Reader) keyFile(q keyRequest) (sshd.Key, error) {
	res, err := r.resource(q.ID)
	if err != nil {
		return sshd.Key{}, err
	}
	f, err := r.sshd.KeyOf(res)
	if err == nil && f.User.Name != q.User {
		err = misusef("%s declares no key of %s", q.ID, q.User)
	}
	return f, err
}

// KeyFile returns the file in which a resource declares an SSH key, and "" if it declares none.
func (r *Reader) KeyFile(res *drift.Resource) string {
	if !res.Traits().Checks(drift.ConflictSSHKey) {
		return ""
	}
	f, _ := r.sshd.KeyOf(res) // a user who is still missing has no file
	return f.Path
}

// keyReply is a key in the user's authorized_keys.
type keyReply struct {
	lines.State
	// Home is the user's home folder if it does not exist, else "".
	Home string `json:"home,omitempty"`
	// Path is the file.
	Path string `json:"path"`
	// Open is the file or a folder on the way to it, from the home folder on, if others than the user can write to it; else "". sshd then
	// ignores the file.
	Open string `json:"open,omitempty"`
	// Ignored is another reason why sshd will not accept a present key, else "".
	Ignored string `json:"ignored,omitempty"`
	// Copies are the user's other files that must change: they have an absent key, or a present one in another form.
	Copies []string `json:"copies,omitempty"`
	// Shared is a file with an absent key that sshd reads for other users too, else "".
	Shared string `json:"shared,omitempty"`
	// Unverified reports whether sshd's AuthorizedKeysCommand may still supply an absent key.
	Unverified bool `json:"unverified,omitempty"`
	// Accepted is why a running sshd with other options still accepts an absent key, or
	// may, else "".
	Accepted string `json:"accepted,omitempty"`
	// Code is the reason code for Ignored or Accepted.
	Code string `json:"code,omitempty"`
}

func (r *Reader) sshKeyState(_ context.Context, q keyRequest) (keyReply, error) {
	f, err := r.keyFile(q)
	if err != nil {
		return keyReply{}, err
	}
	state, err := r.sshd.Inspect(f)
	return keyReply(state), err
}

func (w *Writer) sshKeyWrite(ctx context.Context, q keyRequest) (done, error) {
	f, err := w.r.keyFile(q)
	if err != nil {
		return done{}, err
	}
	if f.Path == "" {
		return done{}, fault.New(fault.Invalid, "there is no user %s", f.User.Name)
	}
	_, owner := f.Owners()
	for _, dir := range f.Directories() {
		if s, err := w.r.tree.Stat(dir); err != nil {
			return done{}, err
		} else if s.Exists || w.makes(ctx, dir) {
			continue
		}
		e := Effect{Resource: q.ID, Name: "directory_make", Target: dir}
		if _, err := w.changeFile(ctx, e, fileChange{when: atOnce, write: on(func(t files.WriteTree) error { return t.MakeDirectory(dir, owner) })}); err != nil {
			return done{}, err
		}
	}
	return w.editKey(ctx, q, f, false)
}

// makes reports whether an earlier change of the group makes a folder.
func (w *Writer) makes(ctx context.Context, folder string) bool {
	return slices.ContainsFunc(groupOf(ctx).changes, func(c *change) bool {
		return c.file != nil && c.file.when == atOnce && c.Target == folder
	})
}

func (w *Writer) sshKeyRemove(ctx context.Context, q keyRequest) (done, error) {
	f, err := w.r.keyFile(q)
	if err != nil || f.Renamed || f.Path == "" {
		return done{}, err
	}
	return w.editKey(ctx, q, f, true)
}

// editKey edits the key's file and its copies.
func (w *Writer) editKey(ctx context.Context, q keyRequest, f sshd.Key, remove bool) (done, error) {
	owner, _ := f.Owners()
	for _, p := range w.r.sshd.FilesToEdit(f) {
		addEdit(ctx, q.ID, p, format.Lines{Part: f.Line}, remove, &owner)
	}
	return done{}, nil
}
