package overrides

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/aptsource"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/lazy"
)

// This file knows which source files apt reads, and whether a declared one contradicts the others.

// The file and the directory in which apt finds its sources.
const (
	AptMain  = "/etc/apt/sources.list"
	AptParts = "/etc/apt/sources.list.d"
)

// partName matches the names that apt reads in AptParts.
var partName = lazy.Regexp(`^[A-Za-z0-9_:-][A-Za-z0-9_.:-]*\.(list|sources)$`)

// maxParts is the largest number of names in AptParts that are read.
const maxParts = 1000

// IsAptPart reports whether apt reads a file because it is in AptParts.
func IsAptPart(p string) bool { return path.Dir(p) == AptParts && partName().MatchString(path.Base(p)) }

// AptHost is what AptConflict needs of engine/host.
type AptHost interface {
	livestate.Host
	Content(ctx context.Context, res *drift.Resource) ([]byte, error)
	// Undeclared returns the names in a directory that no resource declares.
	Undeclared(dir string) ([]string, error)
	AptVersion(ctx context.Context) (string, error)
}

// AptConflict returns why apt would read no source at all with the one that the resource at a path
// declares: another file gives another key for the same repository. The text begins with the path
// of that file, or says that another resource declares it. It is "" if there is none, and for other
// resources.
func AptConflict(ctx context.Context, h AptHost, own string) (string, error) {
	const gives = " gives another key or other options for the same repository, and apt then reads no source at all; "
	res := h.Owner(path.Clean(own))
	if path.Dir(own) != AptParts || res == nil || !res.Traits().Checks(drift.ConflictRepository) {
		return "", nil
	}
	text, err := h.Content(ctx, res)
	if err != nil {
		return "", nil // it is declared absent, or the question about its content returns the error
	}
	declared := aptsource.Parse(own, string(text))
	version, err := h.AptVersion(ctx)
	if err != nil {
		return "", err
	}
	major, _, _ := strings.Cut(version, ".")
	strict := major == "1" || major == "2" // later versions accept a source without a key beside one with a key
	// What another resource declares counts, and not what its file still has: several sources can get a new key together.
	settled := map[string]bool{own: true}
	for _, other := range h.Resources() {
		if p := declares.Path(other); (p == AptMain || path.Dir(p) == AptParts) && p != own && other.Content != nil {
			text, err := h.Content(ctx, other)
			if err == nil && aptsource.Contradicts(p, string(text), own, declared, strict) {
				return "the resource " + other.ID + gives + "give both the same key, or remove one", nil
			}
			settled[p] = err == nil
		}
	}
	if dir := h.Owner(AptParts); dir != nil && dir.Enables("only_declared") { // that resource removes what no other one declares
		names, err := h.Undeclared(AptParts)
		if err != nil {
			return "", err
		}
		for _, name := range names {
			settled[path.Join(AptParts, name)] = true
		}
	}
	others, err := list(h)
	if err != nil {
		return "", err
	}
	for _, p := range others {
		s, real, err := h.Tree().Follow(p)
		if settled[p] || err != nil || s.Kind != fsys.KindFile {
			continue // it is judged above, or apt reads nothing there either
		}
		text, err := h.Tree().Read(real, files.MaxContent)
		if err != nil {
			return "", err
		}
		if aptsource.Contradicts(p, string(text), own, declared, strict) {
			return p + gives + "remove that file, or declare it absent before this one", nil
		}
	}
	return "", nil
}

// list lists the source files that apt reads. Those that resources manage come last, since the plan may change them.
func list(h AptHost) ([]string, error) {
	names, _, err := h.Tree().Names(AptParts, maxParts)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	alone, managed := []string{AptMain}, []string{}
	for _, name := range names {
		p := path.Join(AptParts, name)
		switch {
		case !partName().MatchString(name):
		case h.Owner(p) != nil:
			managed = append(managed, p)
		default:
			alone = append(alone, p)
		}
	}
	return append(alone, managed...), nil
}
