package host

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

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
		if declared := r.byPath[path.Clean(p)]; declared != nil && declared.Enables("only_declared") {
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
		if fact.Digest, fact.Other, err = r.digestFile(real, r.compareLimit(p, real), r.hides(real, s.Private)); err != nil {
			return fact, err
		}
	case fsys.KindChar:
		fact.Digest = "device" // /dev/null masks a unit or a drop-in
	default:
		return InputFact{}, fault.New(fault.Invalid, "%s is a %s, which no unit is started from", p, s.Kind)
	}
	if declared := r.byPath[path.Clean(p)]; declared != nil && own.Target != "" && fact.Digest != "" && declared.LinkTarget() != "" {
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
