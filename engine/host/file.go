package host

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/cron"
	"gyrum.ai/internal/effect/overrides"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/canonical"
)

var fileCapabilities = []Capability{
	{
		Name: "content_matches", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "content", "target", "secrets"},
		Handler: ask(byID((*Reader).contentMatches)),
		Doc: "compares a file's content, or a symlink's target, with what the resource declares, also if it is private. " +
			"The error has the code secret-unresolved if there is no value behind a reference",
	},
	{
		Name: "file_stat", Side: Read, Keys: []string{"path"}, Handler: ask((*Reader).fileStat),
		Doc: "describes what is at a path, without following a symlink in its last step",
	},
	{
		Name: "path_exists", Side: Read, Keys: []string{"path"}, Handler: ask((*Reader).pathExists),
		Doc: "finds out whether something is at a path, even a dangling symlink",
	},
	{
		Name: "file_remove", Side: Write, Keys: []string{"path"}, Requires: declaredAbsent, Handler: joint((*Writer).fileRemove),
		Doc: "removes a regular file or a symlink",
	},
	{
		Name: "file_replace", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint((*Writer).fileReplace),
		Doc: "writes the resource's own content to its path atomically",
	},
}

// statReply describes what is at a path, or why there is nothing.
type statReply struct {
	// Exists reports whether something is there, even if it is a dangling symlink.
	Exists bool `json:"exists"`
	// Kind is file, directory, symlink, fifo, socket, block or char.
	Kind string `json:"kind,omitempty"`
	// Mode is the twelve permission bits as four octal digits.
	Mode string `json:"mode,omitempty"`
	// Owner is a name, or an id in digits where there is no name.
	Owner string `json:"owner,omitempty"`
	// Group is a name, or an id in digits where there is no name.
	Group string  `json:"group,omitempty"`
	UID   *uint32 `json:"uid,omitempty"`
	GID   *uint32 `json:"gid,omitempty"`
	// Size is that of a file; a directory's would change with what lies in it.
	Size *int64 `json:"size,omitempty"`
	// Links counts the names of a file.
	Links *uint64 `json:"nlink,omitempty"`
	// Target is where a symlink points.
	Target string `json:"target,omitempty"`
	// Private reports whether some user of the host may not read the content or the target. Then size and target are
	// left out.
	Private bool `json:"private,omitempty"`
	// Empty reports whether a directory has no entries.
	Empty *bool `json:"empty,omitempty"`
	// Refused is why the path does not get what is declared, "" when it does.
	Refused string `json:"refused,omitempty"`
	// Label is the SELinux label if the policy wants another one, else "".
	Label string `json:"label,omitempty"`
	// PolicyLabel is that other label. A change of the mode or the owner sets it.
	PolicyLabel string `json:"policy_label,omitempty"`
	// MissingParent is the first ancestor that does not exist, "" when the parent does.
	MissingParent string `json:"missing_parent,omitempty"`
	// BadParent is an ancestor that is no directory.
	BadParent *files.BadParent `json:"bad_parent,omitempty"`
	// Acl names the users and groups that an ACL gives more access than the declared mode does, else "".
	Acl string `json:"acl,omitempty"`
	// Dangling reports whether it is a symlink below /etc or /usr that leads to nothing.
	Dangling bool `json:"dangling,omitempty"`
	// Unlisted names what apt could not fetch of the repository that is declared at the path, else "".
	Unlisted string `json:"unlisted,omitempty"`
	// JobStale is why cron has to read the cron job that is declared at the path again, or "".
	JobStale string `json:"job_stale,omitempty"`
	// JobRefused is why cron does not run the jobs of that job's user, or "".
	JobRefused string `json:"job_refused,omitempty"`
	// JobWarning is another reason why that job may not run, or "".
	JobWarning string `json:"job_warning,omitempty"`
	// JobWarningCode is the reason code of JobWarning, unless that is the usual one.
	JobWarningCode string `json:"job_warning_code,omitempty"`
	// Overridden is why sshd does not use the content that is declared at the path, or "".
	Overridden string `json:"overridden,omitempty"`
	// OverriddenCode is the reason code for Overridden.
	OverriddenCode string `json:"overridden_code,omitempty"`
}

// Mode formats permission bits as every report shows them: four octal digits.
func Mode(bits uint32) string { return fmt.Sprintf("%04o", bits&0o7777) }

func (r *Reader) fileStat(ctx context.Context, q pathRequest) (statReply, error) {
	s, err := r.tree.Stat(q.Path)
	if err != nil {
		return statReply{}, err
	}
	reply, err := r.describe(q.Path, s)
	conflict, cerr := overrides.AptConflict(ctx, aptHost{liveReader{r}}, q.Path)
	reply.Refused = cmp.Or(r.refused(q.Path, s), r.unusableHome(q.Path, s), conflict)
	if res := r.byPath[q.Path]; res != nil && !editsPart(res) {
		why := r.sshd.Override(ctx, res)
		reply.Overridden, reply.OverriddenCode = why.Text, why.Code
	}
	names, hasFailed := aptHost{liveReader{r}}.unlistedSource(ctx, q.Path)
	if hasFailed {
		reply.Unlisted = names
	}
	job, jerr := cron.Describe(ctx, cronHost{liveReader{r}}, q.Path, s)
	reply.JobStale, reply.JobRefused, reply.JobWarning = job.Stale, job.Refused, job.Warning
	reply.JobWarningCode = job.WarningCode
	return reply, cmp.Or(err, cerr, jerr)
}

// describe returns the reply for a path, with the names of owner and group.
func (r *Reader) describe(p string, s files.Stat) (statReply, error) {
	if err := declares.CheckKeep(r.byPath[path.Clean(p)], r.hasAccountKeep); err != nil {
		return statReply{}, err
	}
	if !s.Exists {
		return statReply{MissingParent: s.MissingParent, BadParent: s.BadParent}, nil
	}
	owner, err := r.cfg.Accounts.UserName(s.UID)
	if err != nil {
		return statReply{}, err
	}
	group, err := r.cfg.Accounts.GroupName(s.GID)
	if err != nil {
		return statReply{}, err
	}
	reply := statReply{
		Exists: true, Kind: s.Kind, Mode: Mode(s.Mode), Owner: owner, Group: group, UID: &s.UID, GID: &s.GID,
		Target: s.Target, Empty: s.Empty,
	}
	if s.Kind == fsys.KindFile {
		reply.Size, reply.Links = &s.Size, &s.Nlink
		s.Private = r.hides(p, s.Private)
	}
	if s.Private && slices.Contains([]string{fsys.KindFile, fsys.KindSymlink, fsys.KindDirectory}, s.Kind) {
		reply.Private, reply.Size, reply.Target = true, nil, "" // a size would narrow the content down
	}
	reply.Acl = r.aclGrants(p, s)
	// Programs read these directories. Elsewhere, a link often waits for its target, such as a release or a mount.
	reply.Dangling = s.Kind == fsys.KindSymlink && (strings.HasPrefix(p, "/etc/") || strings.HasPrefix(p, "/usr/")) && r.dangles(p)
	reply.Label, reply.PolicyLabel, err = r.wrongLabel(p, s.Kind)
	return reply, err
}

// foundReply reports whether something is at a path.
type foundReply struct {
	// Exists reports whether something does.
	Exists bool `json:"exists"`
	// Kind is as in Stat.
	Kind string `json:"kind,omitempty"`
	// Dangling reports whether it is a symlink to nothing.
	Dangling bool `json:"dangling,omitempty"`
	// Unfinished are the commands with this path in creates or removes whose last run failed or was killed.
	Unfinished []string `json:"unfinished,omitempty"`
}

func (r *Reader) pathExists(_ context.Context, q pathRequest) (foundReply, error) {
	exists, kind, err := r.tree.Exists(q.Path)
	unfinished, unread := r.unfinishedAt(q.Path)
	return foundReply{exists, kind, kind == fsys.KindSymlink && r.dangles(q.Path), unfinished}, cmp.Or(err, unread)
}

// dangles reports whether a symlink is known to lead to nothing. Links in /proc mean something else to each process.
func (r *Reader) dangles(link string) bool {
	s, _, err := r.own.Follow(link)
	return err == nil && !s.Exists && !strings.HasPrefix(s.MissingParent, "/proc/")
}

// The words by which a report describes a private value.
const (
	match   = "match"
	differs = "differs"
	absent  = "absent"
	present = "present"
)

// matchReply is how a file or a symlink compares with what is declared.
type matchReply struct {
	// Match is match, differs or absent.
	Match string `json:"match"`
	// Digest is a keyed digest of what is there, "" before the first apply and for users who may not read the key.
	Digest string `json:"digest,omitempty"`
}

func (r *Reader) contentMatches(ctx context.Context, res *drift.Resource) (matchReply, error) {
	large := r.streamed(res)
	fits, err := r.declaredContent(ctx, res)
	if err != nil && large == nil {
		return matchReply{}, err
	}
	p := pathOf(res)
	s, err := r.tree.Stat(p)
	switch {
	case err != nil:
		return matchReply{}, err
	case !s.Exists:
		return matchReply{Match: absent}, nil
	case s.Kind == fsys.KindSymlink && res.LinkTarget() != "":
		return r.compared([]byte(s.Target), s.Target == res.LinkTarget()), nil
	case s.Kind == fsys.KindFile && large != nil:
		return r.streamMatches(p, large)
	case s.Kind != fsys.KindFile || s.Size > files.MaxContent:
		return matchReply{Match: differs}, nil
	}
	have, err := r.tree.Read(p, files.MaxContent)
	switch {
	case errors.Is(err, files.ErrTooLarge):
		return matchReply{Match: differs}, nil
	case errors.Is(err, fs.ErrNotExist):
		return matchReply{Match: absent}, nil
	case err != nil:
		return matchReply{}, err
	}
	return r.compared(have, fits(have)), nil
}

func (r *Reader) compared(have []byte, fits bool) matchReply {
	return matchReply{matches(fits), r.keyed(have)}
}

// declaredContent returns a function that reports whether a content is the declared one. Nothing fits a resource without
// a content, such as one that is declared absent.
func (r *Reader) declaredContent(ctx context.Context, res *drift.Resource) (func([]byte) bool, error) {
	if _, ok := res.Secrets["content"]; ok {
		want, err := r.secretContent(ctx, res)
		return want.Equal, err
	}
	if res.Content != nil && expands(res) {
		want, err := r.content(ctx, res)
		return secret.NewValue(want).Equal, err
	}
	return func(have []byte) bool {
		return res.Content != nil && canonical.Digest(have) == "sha256:"+res.Content.SHA256
	}, nil
}

type replaceRequest struct {
	ID   string `json:"id"`
	Path string `json:"path"`
	Access
}

// ownedResource returns the resource that a request names. It rejects a path that does not belong to the resource.
func (w *Writer) ownedResource(id, p string) (*drift.Resource, error) {
	res, err := w.r.resource(id)
	if err != nil {
		return nil, err
	}
	if pathOf(res) != path.Clean(p) {
		return nil, misusef("%s does not own %s", id, p)
	}
	return res, nil
}

func (w *Writer) fileReplace(ctx context.Context, q replaceRequest) (done, error) {
	return w.replace(ctx, "file_replace", q, w.r.content)
}

// replace writes the content that a resource declares to its path.
func (w *Writer) replace(ctx context.Context, name string, q replaceRequest,
	declared func(context.Context, *drift.Resource) ([]byte, error),
) (done, error) {
	res, err := w.ownedResource(q.ID, q.Path)
	if err != nil {
		return done{}, err
	}
	owner, err := w.ownerOf(q.Access)
	if err != nil {
		return done{}, err
	}
	if keepsOmitted(res) && res.Text("mode") == "" {
		// The group bits of a kept mode may be the mask of an ACL that the new file does not get.
		if old, err := w.r.tree.CopyToEdit(q.Path, io.Discard, drift.MaxContentSize); err == nil {
			if s, err := w.r.tree.Stat(q.Path); err == nil {
				owner.Mode &^= s.Mode &^ old.Mode
			}
		}
	}
	e := Effect{Resource: res.ID, Name: name, Target: q.Path}
	if w.r.keepsContent(res) {
		return done{}, fault.New(fault.Busy, "%s exists by now, and its content is written only once", q.Path)
	}
	var found files.Stat
	return w.changeFile(ctx, e, fileChange{when: staged, content: true, found: &found, write: func(ctx context.Context, e *Effect, t files.WriteTree) error {
		if large := w.r.streamed(res); large != nil && name == "file_replace" {
			return w.replaceStreamed(e, t, large, owner)
		}
		content, err := declared(ctx, res)
		if err == nil {
			err = w.testSource(ctx, res, content)
		}
		if err == nil {
			e.After, err = w.digestReplacing(q.Path, found, content)
		}
		if err != nil {
			return err
		}
		return t.Replace(q.Path, content, owner)
	}})
}

// content returns the content that a file resource declares.
func (r *Reader) content(ctx context.Context, res *drift.Resource) ([]byte, error) {
	if _, ok := res.Secrets["content"]; ok {
		value, err := r.secretContent(ctx, res)
		return value.Bytes(), err
	}
	if res.Content == nil {
		return nil, misusef("%s declares no content", res.ID)
	}
	raw, err := res.Content.Open()
	if err != nil {
		return nil, fault.Of(err)
	}
	if canonical.Digest(raw) != "sha256:"+res.Content.SHA256 {
		return nil, fault.New(fault.Invalid, "%s: its source file has changed since the plan was made: plan again", res.ID)
	}
	if expands(res) {
		text, err := r.expand(ctx, res, string(raw), "")
		return []byte(text), err
	}
	return raw, nil
}

// resourceAt returns the id of the resource that owns a path, or "" if there is none. One that
// declares the file itself precedes those that edit a part of it.
func (w *Writer) resourceAt(p string) string {
	res := w.r.byPath[path.Clean(p)]
	if res == nil {
		return ""
	}

	if editsPart(res) {
		for _, other := range w.r.ordered {
			if !editsPart(other) && pathOf(other) == pathOf(res) {
				return other.ID
			}
		}
	}
	return res.ID
}

// removerAt is like resourceAt for the removal of a path.
func (w *Writer) removerAt(p string) string {
	if res := w.r.removals[path.Clean(p)]; res != nil {
		return res.ID
	}
	return w.resourceAt(p)
}

func (w *Writer) fileRemove(ctx context.Context, q pathRequest) (done, error) {
	e := Effect{Resource: w.removerAt(q.Path), Name: "file_remove", Target: q.Path}
	return w.changeFile(ctx, e, fileChange{when: inTurn, content: true, write: on(func(t files.WriteTree) error { return t.Remove(q.Path) })})
}
