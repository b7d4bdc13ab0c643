package acl

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/internal/answer"
)

// entry is one line of an ACL, such as user:alice:r-x.
type entry struct {
	tag string
	// name is empty for the owner, the owning group, the mask and others.
	name string
	// permissions has three characters.
	permissions string
}

func (e entry) key() string    { return e.tag + ":" + e.name }
func (e entry) String() string { return e.key() + ":" + e.permissions }

// parseEntry reads an entry. Its permissions may omit the dashes.
func parseEntry(text string) entry {
	tag, rest := answer.Cut(text, ":")
	name, letters := answer.Cut(rest, ":")
	permissions := []byte("rwx")
	for i, letter := range permissions {
		if !slices.Contains([]byte(letters), letter) {
			permissions[i] = '-'
		}
	}
	return entry{tag: tag, name: name, permissions: string(permissions)}
}

// list is an access ACL or a default ACL.
type list []entry

func parseList(texts []string) list {
	var l list
	for _, text := range texts {
		l = append(l, parseEntry(text))
	}
	return l
}

// parseOutput reads what getfacl prints with names and with numbers. An entry gets its number where its declared list uses that.
func parseOutput(names, numbers string, wantAccess, wantDefaults list) (access, defaults list) {
	numbered := live.Split(numbers, "\n")
	for i, line := range live.Split(names, "\n") {
		target, declared := &access, wantAccess
		number := line
		if i < len(numbered) {
			number = numbered[i]
		}
		if prefix, rest := answer.Cut(line, ":"); prefix == "default" {
			target, declared = &defaults, wantDefaults
			line = rest
			_, number = answer.Cut(number, ":")
		}
		if declared.has(parseEntry(number).key()) {
			line = number
		}
		if line != "" {
			*target = append(*target, parseEntry(line))
		}
	}
	return access, defaults
}

// permissionsOf returns the permissions of the entry with a key, or "".
func (l list) permissionsOf(key string) string {
	for _, e := range l {
		if e.key() == key {
			return e.permissions
		}
	}
	return ""
}

func (l list) has(key string) bool { return l.permissionsOf(key) != "" }

// isExtended reports whether the list has more than a mode can express.
func (l list) isExtended() bool { return l.has("mask:") }

func (l list) named() list {
	return slices.DeleteFunc(slices.Clone(l), func(e entry) bool { return e.name == "" })
}

// includes reports whether the list has all entries of another.
func (l list) includes(other list) bool {
	return !slices.ContainsFunc(other, func(e entry) bool { return !slices.Contains(l, e) })
}

// undeclared returns the keys of the named entries that wanted lacks, separated by commas.
func (l list) undeclared(wanted list) string {
	keys := ""
	for _, e := range l.named() {
		if !wanted.has(e.key()) {
			keys = guest.Join(keys, ",", e.key())
		}
	}
	return keys
}

// masked returns the first named entry that the mask limits, or "".
func (l list) masked() string {
	mask := l.permissionsOf("mask:")
	for _, e := range l.named() {
		for i := range len(mask) {
			if e.permissions[i] != '-' && mask[i] == '-' {
				return e.String()
			}
		}
	}
	return ""
}

// repeated returns the key of an entry that the list has twice, or "".
func (l list) repeated() string {
	for i, e := range l {
		if l[:i].has(e.key()) {
			return e.key()
		}
	}
	return ""
}

func (l list) texts() []string {
	var texts []string
	for _, e := range l {
		texts = append(texts, e.String())
	}
	return texts
}

func (l list) String() string { return answer.Join(l.texts(), ",") }
