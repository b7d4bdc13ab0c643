// Package mount observes and changes one mount point, in the kernel and in fstab(5).
package mount

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/sysfiles"
)

// Fstab is the file that lists the mounts of a boot.
const Fstab = "/etc/fstab"

// Entry is a line of fstab, without its escapes.
type Entry struct {
	Device, Path, Type, Options string
	Dump, Pass                  int
	// comment is what follows the fields, and line the index of the line.
	comment string
	line    int
}

func escape(s string) string {
	var b strings.Builder
	for i, c := range []byte(s) {
		if c <= ' ' || c == '\\' || c == '#' && i == 0 {
			fmt.Fprintf(&b, `\%03o`, c)
		} else {
			b.WriteByte(c)
		}
	}
	return b.String()
}

// Entries returns the entries of an fstab. Like systemd, it accepts a line whose last fields are missing.
func Entries(text string) (all []Entry) {
	for i, line := range slices.Collect(strings.Lines(text)) {
		f := strings.FieldsFunc(strings.TrimRight(line, "\r\n"), func(r rune) bool { return r == ' ' || r == '\t' })
		if len(f) < 2 || f[0][0] == '#' {
			continue
		}
		e := Entry{line: i}
		if at := slices.IndexFunc(f, func(field string) bool { return field[0] == '#' }); at >= 4 {
			f, e.comment = f[:at], " "+strings.Join(f[at:], " ")
		}
		f = append(f, "", "", "", "")
		e.Device, e.Path, e.Type, e.Options = sysfiles.Unescape(f[0]), path.Clean(sysfiles.Unescape(f[1])), cmp.Or(sysfiles.Unescape(f[2]), "auto"), cmp.Or(sysfiles.Unescape(f[3]), "defaults")
		e.Dump, _ = strconv.Atoi(f[4]) // a missing number is 0
		e.Pass, _ = strconv.Atoi(f[5])
		all = append(all, e)
	}
	return all
}

// String returns the fields as a line.
func (e Entry) String() string {
	return fmt.Sprintf("%s %s %s %s %d %d", escape(e.Device), escape(e.Path), escape(e.Type), escape(e.Options), e.Dump, e.Pass)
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
