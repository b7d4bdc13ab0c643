// Package permissions finds the entries of a declared ACL that have no effect, or that contradict a declared mode.
package permissions

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/access"
)

// Entry is an entry of an ACL, such as user:alice:r-x.
type Entry struct {
	Tag, Name string
	Grants    access.Permission
}

// letters are those of the permissions, from the highest bit to the lowest.
const letters = "rwx"

func (e Entry) String() string {
	text := []byte("---")
	for i := range text {
		if e.Grants&(access.Read>>i) != 0 {
			text[i] = letters[i]
		}
	}
	return e.Tag + ":" + e.Name + ":" + string(text)
}

// List is the entries of an access ACL or a default ACL.
type List []Entry

// Declared returns the ACLs that a resource declares. Both are empty if its type has other fields.
func Declared(res *drift.Resource) (entries, defaults List) {
	var d struct{ Entries, Default []string }
	if json.Unmarshal(res.Declared, &d) != nil || res.Text("state") == "absent" {
		return nil, nil
	}
	return parse(d.Entries), parse(d.Default)
}

func parse(texts []string) (l List) {
	for _, text := range texts {
		tag, rest, _ := strings.Cut(text, ":")
		name, granted, _ := strings.Cut(rest, ":")
		e := Entry{Tag: tag, Name: name}
		for i, letter := range letters {
			if strings.ContainsRune(granted, letter) {
				e.Grants |= access.Read >> i
			}
		}
		l = append(l, e)
	}
	return l
}

// unnamed returns the entry of the mask or of the owning group.
func (l List) unnamed(tag string) (Entry, bool) {
	at := slices.IndexFunc(l, func(e Entry) bool { return e.Tag == tag && e.Name == "" })
	if at < 0 {
		return Entry{}, false
	}
	return l[at], true
}

// Contradiction returns the entry that sets the group's digit of the mode to another one than a mode has, and the mode that would agree.
// The mode is "" if there is no such entry.
func (l List) Contradiction(mode string) (e Entry, agreeing string) {
	e, setsMode := l.unnamed("mask")
	if len(l) == 1 && !setsMode {
		e, setsMode = l.unnamed("group") // without a named entry, there is no mask
	}
	digit, isMode := groupDigit(mode)
	if !setsMode || !isMode || digit == e.Grants {
		return e, ""
	}
	return e, mode[:len(mode)-2] + strconv.Itoa(int(e.Grants)) + mode[len(mode)-1:]
}

// groupDigit returns the group's permissions in an octal mode. It returns false for keep.
func groupDigit(mode string) (access.Permission, bool) {
	number, err := strconv.ParseUint(mode, 8, 32)
	return access.Permission(number >> 3 & 7), err == nil && len(mode) >= 3
}
