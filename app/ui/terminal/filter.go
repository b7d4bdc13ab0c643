// Package terminal keeps names, files and messages from controlling a terminal. Any of them can have escape sequences.
//
//	fmt.Fprintln(terminal.Writer(os.Stdout), name)
//
// The package does not know what is printed.
package terminal

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"io"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// Filter makes output safe for a terminal. It writes every character that people cannot see, except line feeds, as an
// escape of JSON, such as \u009b. Text stays readable, and JSON keeps its meaning: there, these characters occur only
// inside strings. So no name, file or message can control a terminal, whoever prints it.
//
// The zero Filter lets no colours through.
type Filter struct {
	// Tabs lets tabs through. Some formats need them.
	Tabs bool
	// colour is what ColourMark returns. Nobody else can know it.
	colour []byte
	// rest is the beginning of a character whose last bytes come with the next call.
	rest []byte
}

// Writer returns a writer that passes everything through a new Filter, which keeps tabs.
func Writer(w io.Writer) io.Writer { return &writer{Filter{Tabs: true}, w} }

type writer struct {
	Filter
	to io.Writer
}

func (w *writer) Write(b []byte) (int, error) {
	if _, err := w.to.Write(w.Safe(b)); err != nil {
		return 0, err
	}
	return len(b), nil
}

// ColourMark returns the text that the program must write in place of the escape character in its own colour codes.
func (f *Filter) ColourMark() string {
	if f.colour == nil {
		f.colour = []byte("\x1b" + rand.Text())
	}
	return string(f.colour)
}

// Safe returns the next part of the output in its safe form. The result may share the memory of b.
func (f *Filter) Safe(b []byte) []byte {
	if len(f.rest) > 0 {
		b, f.rest = append(f.rest, b...), nil
	}
	var out []byte
	done := 0 // the bytes of b before this index are in out
	for i := 0; i < len(b); {
		c := b[i]
		if c >= ' ' && c < 0x7f || c == '\n' || c == '\t' && f.Tabs {
			i++
			continue
		}
		if !utf8.FullRune(b[i:]) {
			f.rest = bytes.Clone(b[i:])
			b = b[:i]
			break
		}
		r, n := utf8.DecodeRune(b[i:])
		switch {
		case c == '\x1b' && f.colour != nil && bytes.HasPrefix(b[i:], f.colour):
			out, n = append(append(out, b[done:i]...), '\x1b'), len(f.colour)
		case strconv.IsPrint(r) && (r != utf8.RuneError || n > 1):
			i += n
			continue
		default:
			out = appendEscape(append(out, b[done:i]...), r)
		}
		i += n
		done = i
	}
	if out == nil {
		return b
	}
	return append(out, b[done:]...)
}

// appendEscape appends a character as JSON escapes it.
func appendEscape(out []byte, r rune) []byte {
	if r > 0xffff {
		high, low := utf16.EncodeRune(r)
		return fmt.Appendf(out, `\u%04x\u%04x`, high, low)
	}
	return fmt.Appendf(out, `\u%04x`, r)
}
