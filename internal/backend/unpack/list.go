package unpack

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/backend/archive"
	"gyrum.ai/internal/system/fsys"
)

// ListName is the file in the directory that records what was unpacked there.
const ListName = ".gyrum-download"

const (
	// listVersion has no marker. A later version begins with gyrum-download/N.
	listVersion = 1
	maxList     = 96 << 20 // the longest names that an archive may have, quoted
	// incomplete is the origin while an archive is being unpacked. The list then has the entries of both versions.
	incomplete = "incomplete"
	// anyMode is the mode of a directory that a list only implies.
	anyMode = 1 << 12
)

// list is the content of the file ListName:
//
//	ORIGIN for UID:GID serial=N MODE="DIRECTORY" ...
//	MODE SIZE "DIGEST OR TARGET" "NAME"
//
// Everything after ORIGIN on the first line is optional, and releases that do not know it ignore it.
type list struct {
	origin, owner string
	// serial makes the list differ after a repair. It is the input by which a unit notices that its files have changed.
	serial  int
	entries map[string]archive.Entry
}

var errList = errors.New("damaged list")

func parseList(text string) (list, error) {
	first, rest, _ := strings.Cut(text, "\n")
	origin, details, _ := strings.Cut(first, " for ")
	l := list{origin: origin, entries: map[string]archive.Entry{}}
	l.owner, details, _ = strings.Cut(details, " ")
	for field := range strings.FieldsSeq(details) {
		key, value, _ := strings.Cut(field, "=")
		if key == "serial" {
			l.serial, _ = strconv.Atoi(value) // any number will do
		} else if strings.HasPrefix(value, `"`) && !l.add(archive.Entry{Kind: fsys.KindDirectory}, key, value) {
			return list{}, errList
		}
	}
	for line := range strings.Lines(rest) {
		f := strings.Fields(line)
		if len(f) != 4 {
			return list{}, errList
		}
		size, badSize := strconv.ParseInt(f[1], 10, 64)
		content, badContent := strconv.Unquote(f[2])
		e := archive.Entry{Kind: fsys.KindFile, Size: size, Content: content}
		if strings.TrimLeft(f[0], "0") == "777" && size == 0 && content != emptyDigest {
			e.Kind = fsys.KindSymlink
		}
		if cmp.Or(badSize, badContent) != nil || !l.add(e, f[0], f[3]) {
			return list{}, errList
		}
	}
	return l, nil
}

const emptyDigest = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// add enters an entry and its ancestors. It reports whether the mode and the name are valid.
func (l list) add(e archive.Entry, mode, quotedName string) bool {
	bits, badMode := strconv.ParseUint(mode, 8, 12)
	name, badName := strconv.Unquote(quotedName)
	if cmp.Or(badMode, badName) != nil || slices.ContainsFunc(strings.Split(name, "/"), func(n string) bool { return !fsys.ValidName(n) }) {
		return false
	}
	e.Name, e.Mode = name, uint32(bits)
	l.entries[name] = e
	for dir := path.Dir(name); dir != "." && !l.has(dir); dir = path.Dir(dir) {
		l.entries[dir] = archive.Entry{Name: dir, Kind: fsys.KindDirectory, Mode: anyMode}
	}
	return true
}

func (l list) has(name string) bool { return l.entries[name].Kind != "" }

// sorted returns the entries, each directory before its contents.
func (l list) sorted() []archive.Entry {
	return slices.SortedFunc(maps.Values(l.entries), func(a, b archive.Entry) int { return strings.Compare(a.Name, b.Name) })
}

// render returns the text of the list and the mode of its file. A digest can reveal a file's content, so the list is private if any
// entry is.
func (l list) render() (text string, mode uint32) {
	var head, body strings.Builder
	fmt.Fprintf(&head, "%s for %s serial=%d", l.origin, l.owner, l.serial)
	mode = 0o644
	for _, e := range l.sorted() {
		switch {
		case e.Mode == anyMode:
			continue
		case e.Kind == fsys.KindDirectory:
			fmt.Fprintf(&head, " %04o=%s", e.Mode, quoted(e.Name))
		default:
			fmt.Fprintf(&body, "%04o %d %s %s\n", e.Mode, e.Size, quoted(e.Content), quoted(e.Name))
		}
		if e.Mode&0o004 == 0 {
			mode = 0o600
		}
	}
	return head.String() + "\n" + body.String(), mode
}

// quoted quotes a text so that it has no space.
func quoted(text string) string { return strings.ReplaceAll(strconv.Quote(text), " ", `\x20`) }

func ownerText(uid, gid uint32) string { return fmt.Sprintf("%d:%d", uid, gid) }
