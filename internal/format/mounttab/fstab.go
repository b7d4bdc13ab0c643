package mounttab

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
)

// Fstab is the file that lists the mounts of a boot.
const Fstab = "/etc/fstab"

// Entry is a line of fstab.
type Entry struct {
	// Path is clean. Type is auto and Options is defaults if the line lacks them.
	Device, Path, Type, Options string
	Dump, Pass                  int
	// Comment is what follows the fields, from its # on.
	Comment string
	// Index is the number of lines before this one.
	Index int
}

// String returns the fields as a line, without the comment.
func (e Entry) String() string {
	return fmt.Sprintf("%s %s %s %s %d %d", Escape(e.Device), Escape(e.Path), Escape(e.Type), Escape(e.Options), e.Dump, e.Pass)
}

// ParseFstab returns the entries of an fstab. Like systemd, it accepts a line whose last fields are missing. If a line has no mount point,
// it returns the other entries and an error. The error does not quote the line, which may have a password.
func ParseFstab(text string) ([]Entry, error) {
	var entries []Entry
	var firstErr error
	for index, line := range slices.Collect(strings.Lines(text)) {
		fields := strings.FieldsFunc(strings.TrimRight(line, "\r\n"), isBlank)
		switch {
		case len(fields) == 0 || isComment(fields[0]):
		case len(fields) > 1:
			entries = append(entries, parseEntry(fields, index))
		case firstErr == nil:
			firstErr = fmt.Errorf("line %d of %s has no mount point", index+1, Fstab)
		}
	}
	return entries, firstErr
}

func isBlank(r rune) bool { return r == ' ' || r == '\t' }

func isComment(field string) bool { return field[0] == '#' }

func parseEntry(fields []string, index int) Entry {
	e := Entry{Index: index}
	if at := slices.IndexFunc(fields, isComment); at >= 4 {
		e.Comment = strings.Join(fields[at:], " ")
		fields = fields[:at]
	}
	var all [6]string
	copy(all[:], fields)
	e.Device = unescape(all[0])
	e.Path = path.Clean(unescape(all[1]))
	e.Type = cmp.Or(unescape(all[2]), "auto")
	e.Options = cmp.Or(unescape(all[3]), "defaults")
	e.Dump, _ = strconv.Atoi(all[4]) // as for getmntent(3), anything but a number is 0
	e.Pass, _ = strconv.Atoi(all[5])
	return e
}
