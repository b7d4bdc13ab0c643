// Package locale reads and changes the generated locales and the system's default. This file has the parsers.
package locale

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"unicode"

	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/lazy"
)

// Normal returns a name as the C library stores it: en_US.UTF-8 becomes en_US.utf8.
func Normal(name string) string {
	base, codeset, modifier := split(name)
	if codeset == "" {
		return name
	}
	codeset = strings.Map(func(r rune) rune {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			return unicode.ToLower(r)
		}
		return -1
	}, codeset)
	if strings.Trim(codeset, "0123456789") == "" {
		codeset = "iso" + codeset
	}
	return base + "." + codeset + modifier
}

// split returns the parts of a name. The modifier keeps its @.
func split(name string) (base, codeset, modifier string) {
	if at := strings.IndexByte(name, '@'); at >= 0 {
		name, modifier = name[:at], name[at:]
	}
	base, codeset, _ = strings.Cut(name, ".")
	return base, codeset, modifier
}

// Entry is a line of /etc/locale.gen or SUPPORTED.
type Entry struct{ Name, Charset string }

// Provides reports whether the entry generates a locale. "en_IN UTF-8" generates both en_IN and en_IN.utf8.
func (e Entry) Provides(name string) bool {
	base, codeset, modifier := split(e.Name)
	return Normal(e.Name) == Normal(name) || codeset == "" && Normal(base+"."+e.Charset+modifier) == Normal(name)
}

// entryOf parses a line. Like locale-gen, it takes the rest of the line for the character set, so that a comment or a carriage return
// makes the entry useless. locale-gen also skips a last line without a line feed.
func entryOf(line string) (Entry, bool) {
	words := strings.Fields(line)
	if len(words) != 2 || words[0][0] == '#' || !strings.HasSuffix(line, "\n") || strings.Contains(line, "\r") {
		return Entry{}, false
	}
	return Entry{words[0], words[1]}, true
}

// Entries returns the entries of a list that are in effect.
func Entries(text string) (entries []Entry) {
	for line := range strings.Lines(text) {
		if e, ok := entryOf(line); ok {
			entries = append(entries, e)
		}
	}
	return entries
}

func find(text, name string) (Entry, bool) {
	for _, e := range Entries(text) {
		if e.Provides(name) {
			return e, true
		}
	}
	return Entry{}, false
}

// enable returns a list with an entry, in place of its commented line if there is one.
func enable(text string, e Entry) string {
	text = terminated(text)
	if _, listed := find(text, e.Name); listed {
		return text
	}
	at := 0
	for line := range strings.Lines(text) {
		if other, ok := entryOf(strings.TrimLeft(line, "# \t")); ok && other == e {
			return text[:at] + e.Name + " " + e.Charset + "\n" + text[at+len(line):]
		}
		at += len(line)
	}
	return text + e.Name + " " + e.Charset + "\n"
}

// disable comments out the entries that generate a locale.
func disable(text, name string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if e, ok := entryOf(line); ok && e.Provides(name) {
			b.WriteString("# ")
		}
		b.WriteString(line)
	}
	return b.String()
}

func terminated(text string) string {
	if text != "" && !strings.HasSuffix(text, "\n") {
		return text + "\n"
	}
	return text
}

var assignment = lazy.Regexp(`^[ \t]*(?:export[ \t]+)?(LANG|LC_ALL)=["']?([^"'\s#]*)`)

// Variable returns the last value of LANG or LC_ALL in a file of variables.
func Variable(text, name string) (value string) {
	for line := range strings.Lines(text) {
		if m := assignment().FindStringSubmatch(line); m != nil && m[1] == name {
			value = livestate.Shown(m[2])
		}
	}
	return value
}

// withLang returns a file of variables with another LANG, or without one if lang is empty.
func withLang(text, lang string) string {
	if lang != "" {
		lang = "LANG=" + lang + "\n"
	}
	var b strings.Builder
	for line := range strings.Lines(terminated(text)) {
		if m := assignment().FindStringSubmatch(line); m != nil && m[1] == "LANG" {
			line, lang = lang, ""
		}
		b.WriteString(line)
	}
	return b.String() + lang
}

var errDamaged = errors.New("the locale archive is damaged; run locale-gen")

// readArchive returns the names in glibc's locale-archive, each with the offset of its record, which aliases share. It reads only the
// tables at the start of the file.
func readArchive(r io.Reader) (map[string]uint32, error) {
	const magic, entrySize, maxTables = 0xde020109, 12, 8 << 20
	var head struct{ Magic, Serial, Names, NamesUsed, NamesSize, Strings, StringsUsed uint32 }
	var read bytes.Buffer
	if err := binary.Read(io.TeeReader(r, &read), binary.NativeEndian, &head); err != nil || head.Magic != magic {
		return nil, errDamaged
	}
	namesEnd := int64(head.Names) + int64(head.NamesSize)*entrySize
	end := max(namesEnd, int64(head.Strings)+int64(head.StringsUsed))
	if end > maxTables {
		return nil, errDamaged
	}
	if _, err := io.CopyN(&read, r, max(0, end-int64(read.Len()))); err != nil {
		return nil, errDamaged
	}
	raw, names := read.Bytes(), map[string]uint32{}
	for at := int64(head.Names); at < namesEnd; at += entrySize {
		name, record := binary.NativeEndian.Uint32(raw[at+4:]), binary.NativeEndian.Uint32(raw[at+8:])
		if record == 0 { // unused or deleted
			continue
		}
		if int64(name) >= end {
			return nil, errDamaged
		}
		text, _, _ := bytes.Cut(raw[name:min(end, int64(name)+256)], []byte{0})
		names[string(text)] = record
	}
	return names, nil
}
