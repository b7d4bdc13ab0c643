// Package mount observes and changes one mount point, in the kernel and in fstab(5).
package mount

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/format/mounttab"
)

// Fstab is the file that lists the mounts of a boot.
const Fstab = mounttab.Fstab

// Entry is a line of fstab, without its escapes.
type Entry struct {
	Device, Path, Type, Options string
	Dump, Pass                  int
	// comment is what follows the fields, and line the index of the line.
	comment string
	line    int
}

// Entries returns the entries of an fstab.
func Entries(text string) (all []Entry) {
	parsed, _ := mounttab.ParseFstab(text) // systemd also skips a line without a mount point
	for _, p := range parsed {
		e := Entry{Device: p.Device, Path: p.Path, Type: p.Type, Options: p.Options, Dump: p.Dump, Pass: p.Pass, line: p.Index}
		if p.Comment != "" {
			e.comment = " " + p.Comment
		}
		all = append(all, e)
	}
	return all
}

// String returns the fields as a line.
func (e Entry) String() string {
	return mounttab.Entry{Device: e.Device, Path: e.Path, Type: e.Type, Options: e.Options, Dump: e.Dump, Pass: e.Pass}.String()
}

// same reports whether two entries differ only in spelling.
func (e Entry) same(o Entry) bool {
	return deviceName(e.Device) == deviceName(o.Device) && e.Type == o.Type && e.Pass == o.Pass && parseOptions(e.Options).key() == parseOptions(o.Options).key()
}

// withEntry returns an fstab in which a path has this entry, or none if it is nil. Every other line stays as it is. A new entry precedes
// those below it, because mount -a goes through the file in order.
func withEntry(text, at string, want *Entry) string {
	lines, entries := slices.Collect(strings.Lines(text)), Entries(text)
	own := slices.IndexFunc(entries, func(e Entry) bool { return e.Path == at })
	below := slices.IndexFunc(entries, func(e Entry) bool { return strings.HasPrefix(e.Path, at+"/") })
	switch {
	case own >= 0 && want == nil:
		lines[entries[own].line] = ""
	case own >= 0:
		lines[entries[own].line] = want.String() + entries[own].comment + "\n"
	case want == nil:
	case below >= 0:
		lines = slices.Insert(lines, entries[below].line, want.String()+"\n")
	case text != "" && !strings.HasSuffix(text, "\n"):
		lines = append(lines, "\n"+want.String()+"\n")
	default:
		lines = append(lines, want.String()+"\n")
	}
	return strings.Join(lines, "")
}

// unitName returns the name of the mount unit for a path, as systemd-escape --path does.
func unitName(p string) string {
	if p == "/" {
		return "-.mount"
	}
	var b strings.Builder
	for i, c := range []byte(p[1:]) {
		switch {
		case c == '/':
			b.WriteByte('-')
		case 'a' <= c && c <= 'z', 'A' <= c && c <= 'Z', '0' <= c && c <= '9', c == ':', c == '_', c == '.' && i > 0:
			b.WriteByte(c)
		default:
			fmt.Fprintf(&b, `\x%02x`, c)
		}
	}
	return b.String() + ".mount"
}
