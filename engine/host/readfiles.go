package host

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/host/secret"
)

var fileQuestions = []Capability{
	{
		Name: "content_matches", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "content", "target"},
		Handler: ask((*Reader).contentMatches),
		Doc: "compares a file's content, or a symlink's target, with what the resource declares, also if it is private. " +
			"The error has the code secret-unresolved if there is no value behind a reference",
	},
	{
		Name: "directory_entries", Side: Read, Keys: []string{"path"}, Handler: ask((*Reader).directoryEntries),
		Doc: "lists the names in a directory. Of a private one it lists only the names that resources declare",
	},
	{
		Name: "file_digest", Side: Read, Keys: []string{"path"}, Handler: ask((*Reader).fileDigest),
		Doc: "returns digest and size of a regular file. If the file is private and has not the declared content, " +
			"the digest is a keyed one, which only tells whether the content is still the same, and the size is 0",
	},
	{
		Name: "file_stat", Side: Read, Keys: []string{"path"}, Handler: ask((*Reader).fileStat),
		Doc: "describes what is at a path, without following a symlink in its last step",
	},
	{
		Name: "path_exists", Side: Read, Keys: []string{"path"}, Handler: ask((*Reader).pathExists),
		Doc: "finds out whether something is at a path, even a dangling symlink",
	},
}

type pathRequest struct {
	Path string `json:"path"`
}

type idRequest struct {
	ID string `json:"id"`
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
}

// Mode formats permission bits as every report shows them: four octal digits.
func Mode(bits uint32) string { return fmt.Sprintf("%04o", bits&0o7777) }

func (r *Reader) fileStat(ctx context.Context, q pathRequest) (statReply, error) {
	s, err := r.tree.Stat(q.Path)
	if err != nil {
		return statReply{}, err
	}
	reply, err := r.describe(q.Path, s)
	conflict, cerr := r.aptConflict(ctx, q.Path)
	reply.Refused = cmp.Or(r.refused(q.Path, s), conflict)
	return reply, cmp.Or(err, cerr)
}

// describe returns the reply for a path, with the names of owner and group.
func (r *Reader) describe(p string, s files.Stat) (statReply, error) {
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
	reply.Label, reply.PolicyLabel, err = r.wrongLabel(p, s.Kind)
	return reply, err
}

// digestReply is the content of a file, as far as it is shown.
type digestReply struct {
	// SHA256 is in lower-case hexadecimal.
	SHA256 string `json:"sha256"`
	// Size is in bytes.
	Size int64 `json:"size"`
	// TooLarge reports whether the file is larger than any content that a manifest can declare (8 MiB). Then the digest is
	// empty.
	TooLarge bool `json:"too_large,omitempty"`
}

func (r *Reader) fileDigest(_ context.Context, q pathRequest) (digestReply, error) {
	// A short secret can be guessed from its plain digest.
	if r.holdsSecret(q.Path) {
		if at := r.byPath[q.Path]; at != nil && len(at.Secrets) == 0 {
			// The manifest does not show that both paths are the same file, so this is no mistake of the plugin.
			return digestReply{}, fault.New(fault.PermissionDenied,
				"%s is another name of a file that holds a secret; declare that file once", q.Path)
		}
		return digestReply{}, misusef("%s holds a secret, whose digest does not leave the host side", q.Path)
	}
	sha, size, private, err := r.tree.DigestWithAccess(q.Path)
	large := errors.Is(err, files.ErrTooLarge)
	if large {
		err = nil
	}
	if err != nil || !r.hides(q.Path, private) {
		return digestReply{sha, size, large}, err
	}
	if at := r.byPath[path.Clean(q.Path)]; at != nil && at.Content != nil && at.Content.SHA256 == sha {
		return digestReply{SHA256: sha, Size: size}, nil // the manifest has it too
	}
	if large {
		return digestReply{TooLarge: true}, nil
	}
	_, keyed, _ := strings.Cut(r.keyed([]byte(sha)), ":")
	return digestReply{SHA256: cmp.Or(keyed, unknownDigest)}, nil
}

// unknownDigest is the digest of a private content while there is no key.
var unknownDigest = strings.Repeat("0", sha256.Size*2)

// foundReply reports whether something is at a path.
type foundReply struct {
	// Exists reports whether something does.
	Exists bool `json:"exists"`
	// Kind is as in Stat.
	Kind string `json:"kind,omitempty"`
}

func (r *Reader) pathExists(_ context.Context, q pathRequest) (foundReply, error) {
	exists, kind, err := r.tree.Exists(q.Path)
	return foundReply{exists, kind}, err
}

// maxEntries is how many names of a directory a reply contains at most.
const maxEntries = 1000

// entriesReply lists the names in a directory.
type entriesReply struct {
	// Names are sorted.
	Names []string `json:"names"`
	// More reports whether there are others.
	More bool `json:"more"`
}

func (r *Reader) directoryEntries(_ context.Context, q pathRequest) (entriesReply, error) {
	s, err := r.tree.Stat(q.Path)
	if err != nil {
		return entriesReply{}, err
	}
	names, more, err := r.tree.Names(q.Path, maxEntries)
	reply := entriesReply{[]string{}, more}
	for _, name := range names {
		if s.Private && r.byPath[path.Join(q.Path, name)] == nil {
			reply.More = true
			continue
		}
		reply.Names = append(reply.Names, name)
	}
	return reply, err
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

func (r *Reader) contentMatches(ctx context.Context, q idRequest) (matchReply, error) {
	res, err := r.resource(q.ID)
	if err != nil {
		return matchReply{}, err
	}
	fits, err := r.declaredContent(ctx, res)
	if err != nil {
		return matchReply{}, err
	}
	p := pathOf(res)
	s, err := r.tree.Stat(p)
	switch {
	case err != nil:
		return matchReply{}, err
	case !s.Exists:
		return matchReply{Match: absent}, nil
	case s.Kind == fsys.KindSymlink && targetOf(res) != "":
		return r.compared([]byte(s.Target), s.Target == targetOf(res)), nil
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
	if fits {
		return matchReply{match, r.keyed(have)}
	}
	return matchReply{differs, r.keyed(have)}
}

// declaredContent returns a function that reports whether a content is the declared one. Nothing fits a resource without
// a content, such as one that is declared absent.
func (r *Reader) declaredContent(ctx context.Context, res *drift.Resource) (func([]byte) bool, error) {
	if ref, ok := res.Secrets["content"]; ok {
		want, err := r.cfg.Secrets.Resolve(ctx, ref)
		return want.Equal, err
	}
	return func(have []byte) bool {
		return res.Content != nil && canonical.Digest(have) == "sha256:"+res.Content.SHA256
	}, nil
}

// holdsSecret reports whether a resource of this run declares a secret in the file at a path.
func (r *Reader) holdsSecret(p string) bool {
	if r.secretPaths[p] {
		return true
	}
	real, err := r.tree.Resolve(p)
	return err == nil && r.secretPaths[real]
}

// digestOf returns the digest of what write writes, and its digest of the other form. The first one is keyed if the
// content is private. A keyed digest is empty if there is no key yet.
func (r *Reader) digestOf(private bool, write func(io.Writer) error) (digest, other string, err error) {
	key, ok, err := r.newestKey()
	if err != nil {
		return "", "", err
	}
	plain, keyed := sha256.New(), key.NewHash()
	if err := write(io.MultiWriter(plain, keyed)); err != nil {
		return "", "", err
	}
	digest = "sha256:" + hex.EncodeToString(plain.Sum(nil))
	if ok {
		other = secret.Sum(keyed)
	}
	if private {
		return other, digest, nil
	}
	return digest, other, nil
}

// digestFile returns the digests of the file at a path, as digestOf does. They are empty for a file that is larger than
// files.MaxContent.
func (r *Reader) digestFile(p string, private bool) (digest, other string, err error) {
	digest, other, err = r.digestOf(private, func(to io.Writer) error { return r.own.CopyUnchecked(p, to) })
	if errors.Is(err, files.ErrTooLarge) {
		return "", "", nil
	}
	return digest, other, err
}

// inspectContent returns the digest and the times of an input.
func (r *Reader) inspectContent(p string) (InputFact, error) {
	s, real, err := r.own.Follow(p)
	if err != nil || !s.Exists {
		return InputFact{}, err
	}
	own, err := r.statLink(p)
	if err != nil {
		return InputFact{}, err
	}
	fact := InputFact{Exists: true, Kind: s.Kind, CTime: max(s.CTime, own.CTime), MTime: max(s.MTime, own.MTime)}
	switch s.Kind {
	case fsys.KindDirectory:
		own := fmt.Sprintf("%s %d:%d", Mode(s.Mode), s.UID, s.GID)
		if declared := r.byPath[path.Clean(p)]; declared != nil && ownsEntries(declared) {
			if fact.Digest, fact.Other, err = r.digestEntries(real, own, s.Private); err != nil {
				return fact, err
			}
			break
		}
		fact.MTime, fact.Digest = 0, canonical.Digest([]byte(own))
	case fsys.KindFile:
		if own.Target != "" {
			fact.LeadsTo = real
		}
		if fact.Digest, fact.Other, err = r.digestFile(real, r.hides(real, s.Private)); err != nil {
			return fact, err
		}
	case fsys.KindChar:
		fact.Digest = "device" // /dev/null masks a unit or a drop-in
	default:
		return InputFact{}, fault.New(fault.Invalid, "%s is a %s, which no unit is started from", p, s.Kind)
	}
	if declared := r.byPath[path.Clean(p)]; declared != nil && own.Target != "" && fact.Digest != "" && targetOf(declared) != "" {
		// A link to another file with the same content is a changed input: the program may use the name.
		fact.Digest = linkDigest(own.Target + "\n" + fact.Digest)
		if fact.Other != "" {
			fact.Other = linkDigest(own.Target + "\n" + fact.Other)
		}
	}
	return fact, nil
}

// digestEntries returns the digests of a directory whose entries are all declared: of what is given about itself, and of the names in it.
// So a unit notices a file that was removed. The digests are empty if there are too many names.
func (r *Reader) digestEntries(p, own string, private bool) (digest, other string, err error) {
	names, more, err := r.own.Names(p, maxEntries)
	if err != nil || more {
		return "", "", err
	}
	slices.Sort(names)
	return r.digestOf(private, func(to io.Writer) error {
		_, err := io.WriteString(to, own+"\x00"+strings.Join(names, "\x00"))
		return err
	})
}

// statLink returns the symlink itself if the path is one, since a change of its target is a change of the input too.
func (r *Reader) statLink(p string) (files.Stat, error) {
	exists, kind, err := r.own.Exists(p)
	if err != nil || !exists || kind != fsys.KindSymlink {
		return files.Stat{}, err
	}
	return r.own.StatUnchecked(p)
}
