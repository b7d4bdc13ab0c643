// Package envfile reads the files that a unit names in EnvironmentFile=, as systemd reads them (systemd.exec(5),
// tested with version 252). It also writes files that systemd reads back as exactly the given variables.
//
//	f := envfile.Read([]byte("A='x y'\n"))                       // f.Vars is {"A": "x y"}
//	raw, err := envfile.Write(map[string]string{"A": "x y"})     // A="x y"
//
// The package knows nothing of resources, paths or secrets.
package envfile

import (
	"bytes"
	"fmt"
	"iter"
	"maps"
	"strings"
	"unicode/utf8"
)

// File is what systemd reads from the bytes of a file.
type File struct {
	// Vars are the variables that systemd adds to the environment.
	Vars map[string]string
	// Ignored counts the assignments that systemd drops because of an invalid variable name.
	Ignored int
	// Damage is the reason why systemd does not read the file, or reads something else than it seems to contain. It
	// is empty for a good file.
	Damage string
	// Unreadable is set if a unit with this file fails to start.
	Unreadable bool
	// Newer is what systemd reads from the file since version 254, if that differs: a comment ends in a backslash.
	Newer *File
}

// MaxSize is the largest file that is read. systemd accepts more, but the kernel gives a process at most 2 MiB of arguments
// and variables, unless it may use a larger stack than usual (execve(2)).
const MaxSize = 2 << 20

// TooLarge is the damage of a larger file.
const TooLarge = "it has more than 2 MiB, which is more than a process can be given"

// Read parses the content of a file.
func Read(raw []byte) File {
	if len(raw) > MaxSize {
		return File{Unreadable: true, Damage: TooLarge}
	}
	if i := bytes.IndexByte(raw, 0); i >= 0 {
		return File{Unreadable: true, Damage: fmt.Sprintf("it has a NUL byte at offset %d, with which systemd refuses the whole file", i)}
	}
	f := collect(raw, false)
	if bytes.Contains(raw, []byte("\\\n")) || bytes.Contains(raw, []byte("\\\r")) { // perhaps in a comment
		newer := collect(raw, true)
		if !maps.Equal(f.Vars, newer.Vars) || f.Ignored != newer.Ignored || f.Unreadable != newer.Unreadable {
			f.Newer = &newer
		}
	}
	if bytes.HasPrefix(raw, []byte("\xef\xbb\xbf")) && f.Damage == "" {
		f.Damage = "it begins with a byte order mark, which systemd takes for part of the first name"
	}
	return f
}

// collect treats the assignments as systemd does. The last assignment of a name counts, an invalid name is dropped,
// and invalid text makes systemd refuse the whole file.
func collect(raw []byte, commentsEnd bool) File {
	f := File{Vars: map[string]string{}}
	for a := range parse(raw, commentsEnd) {
		if !ValidText(a.key) || !ValidText(a.value) {
			return File{Unreadable: true, Damage: fmt.Sprintf("line %d is not UTF-8, with which systemd refuses the whole file", a.line)}
		}
		if !ValidName(a.key) {
			f.Ignored++
			continue
		}
		f.Vars[a.key] = a.value
	}
	return f
}

// ValidName reports whether systemd accepts the name of a variable: [A-Za-z_][A-Za-z0-9_]*.
func ValidName(name string) bool {
	for i := range len(name) {
		c := name[i]
		letter := c == '_' || c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		if !letter && (i == 0 || c < '0' || c > '9') {
			return false
		}
	}
	return name != ""
}

// ValidText reports whether systemd accepts a text. It must be UTF-8 without NUL and without Unicode noncharacters.
func ValidText(s string) bool {
	if !utf8.ValidString(s) {
		return false
	}
	return !strings.ContainsFunc(s, func(r rune) bool {
		return r == 0 || r >= 0xfdd0 && r <= 0xfdef || r&0xfffe == 0xfffe
	})
}

type assignment struct {
	key, value string
	line       int
}

// place is the parser's position in the syntax.
type place int

const (
	beforeName place = iota
	inName
	beforeValue
	inValue
	afterBackslash // in an unquoted value
	inSingle
	inDouble
	afterDoubleBackslash
	inComment
	afterCommentBackslash
)

func isNewline(c byte) bool { return c == '\n' || c == '\r' }

func isSpace(c byte) bool { return c == ' ' || c == '\t' || isNewline(c) }

// text collects bytes and remembers where its trailing white space begins.
type text struct {
	b     []byte
	solid int // length without trailing white space
}

func (t *text) reset() { t.b, t.solid = t.b[:0], 0 }

// keep appends a byte that stays even if it is white space at the end.
func (t *text) keep(c byte) {
	t.b = append(t.b, c)
	t.solid = len(t.b)
}

// add appends a byte that is dropped if it is white space at the end.
func (t *text) add(c byte) {
	t.b = append(t.b, c)
	if !isSpace(c) {
		t.solid = len(t.b)
	}
}

func (t *text) trimmed() string { return string(t.b[:t.solid]) }

// parse returns the assignments in the bytes. commentsEnd selects the rule of systemd 254 and later: a backslash at the
// end of a comment no longer joins the next line to the comment.
func parse(raw []byte, commentsEnd bool) iter.Seq[assignment] {
	return func(yield func(assignment) bool) { parseTo(raw, commentsEnd, yield) }
}

func parseTo(raw []byte, commentsEnd bool, yield func(assignment) bool) {
	more := true
	var key, value text
	line := 1
	at := beforeName
	end := func() {
		more = yield(assignment{key.trimmed(), value.trimmed(), line})
		key.reset()
		value.reset()
		at = beforeName
	}
	for _, c := range raw {
		switch at {
		case beforeName:
			switch {
			case c == '#' || c == ';':
				at = inComment
			case !isSpace(c):
				key.reset()
				key.add(c)
				at = inName
			}
		case inName:
			switch {
			case isNewline(c):
				key.reset() // a line without "=" is ignored
				at = beforeName
			case c == '=':
				at = beforeValue
			default:
				key.add(c)
			}
		case beforeValue, inValue:
			// White space between the parts of a value is dropped. Within an unquoted part it stays.
			switch {
			case isNewline(c):
				end()
			case c == '\'' && at == beforeValue:
				at = inSingle
			case c == '"' && at == beforeValue:
				at = inDouble
			case c == '\\':
				value.solid = len(value.b) // white space before a backslash is not trailing white space
				at = afterBackslash
			case at == inValue:
				value.add(c)
			case !isSpace(c):
				value.add(c)
				at = inValue
			}
		case afterBackslash:
			if !isNewline(c) {
				value.keep(c)
			}
			at = inValue
		case inSingle:
			if c == '\'' {
				at = beforeValue
			} else {
				value.keep(c)
			}
		case inDouble:
			switch c {
			case '"':
				at = beforeValue
			case '\\':
				at = afterDoubleBackslash
			default:
				value.keep(c)
			}
		case afterDoubleBackslash:
			switch c {
			case '"', '\\', '`', '$':
				value.keep(c)
			case '\n':
			default:
				value.keep('\\')
				value.keep(c)
			}
			at = inDouble
		case inComment:
			if c == '\\' {
				at = afterCommentBackslash
			} else if isNewline(c) {
				at = beforeName
			}
		case afterCommentBackslash:
			if commentsEnd && isNewline(c) {
				at = beforeName
			} else {
				at = inComment
			}
		}
		if c == '\n' {
			line++
		}
		if !more {
			return
		}
	}
	switch at {
	case beforeName, inName, inComment, afterCommentBackslash:
	default:
		end()
	}
}
