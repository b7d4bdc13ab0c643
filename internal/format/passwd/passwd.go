// Package passwd parses the account files: passwd(5), group(5), shadow(5) and gshadow(5).
//
// Each function for a whole file skips empty lines, comments, and the NIS entries that begin with + or -. If a line is malformed, it
// returns the other entries and an error. Errors never quote a line, which may have a password hash.
package passwd

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
)

// The account files.
const (
	UsersFile       = "/etc/passwd"
	GroupsFile      = "/etc/group"
	ShadowFile      = "/etc/shadow"
	GroupShadowFile = "/etc/gshadow"
)

// NoHome is the default home directory of a system account. It must not exist.
const NoHome = "/nonexistent"

// FirstPerson and LastPerson are the numbers that Debian gives to people (policy 9.2.2).
const FirstPerson, LastPerson = 1000, 59999

// Files returns the paths of all account files.
func Files() []string { return []string{UsersFile, GroupsFile, ShadowFile, GroupShadowFile} }

// User is a line of passwd.
type User struct {
	Name string
	// Password is x if logins use the shadow file.
	Password             string
	UID, GID             uint32
	Comment, Home, Shell string
}

// Group is a line of group.
type Group struct {
	Name    string
	GID     uint32
	Members []string
}

// GroupShadow is a line of gshadow.
type GroupShadow struct {
	Name    string
	Members []string
}

// ParseUsers returns the users of a passwd file.
func ParseUsers(text string) ([]User, error) { return parseFile(text, ParseUser) }

// ParseGroups returns the groups of a group file.
func ParseGroups(text string) ([]Group, error) { return parseFile(text, ParseGroup) }

// ParseGroupShadows returns the groups of a gshadow file.
func ParseGroupShadows(text string) ([]GroupShadow, error) { return parseFile(text, parseGroupShadow) }

// FindUser returns the first well-formed entry of a user in a passwd file, which is the one that glibc uses.
func FindUser(text, name string) (User, bool) {
	for line := range strings.SplitSeq(text, "\n") {
		if !isEntryOf(line, name) {
			continue
		}
		if u, err := ParseUser(line); err == nil {
			return u, true
		}
	}
	return User{}, false
}

// ParseUser parses one line of passwd, without its newline.
func ParseUser(line string) (User, error) {
	fields, err := split(line, 7)
	if err != nil {
		return User{}, err
	}
	uid, err := parseID("uid", fields[2])
	if err != nil {
		return User{}, err
	}
	gid, err := parseID("gid", fields[3])
	if err != nil {
		return User{}, err
	}
	return User{Name: fields[0], Password: fields[1], UID: uid, GID: gid, Comment: fields[4], Home: fields[5], Shell: fields[6]}, nil
}

// ParseGroup parses one line of group, without its newline.
func ParseGroup(line string) (Group, error) {
	fields, err := split(line, 4)
	if err != nil {
		return Group{}, err
	}
	gid, err := parseID("gid", fields[2])
	if err != nil {
		return Group{}, err
	}
	return Group{Name: fields[0], GID: gid, Members: members(fields[3])}, nil
}

func parseGroupShadow(line string) (GroupShadow, error) {
	fields, err := split(line, 4)
	if err != nil {
		return GroupShadow{}, err
	}
	return GroupShadow{Name: fields[0], Members: members(fields[3])}, nil
}

// members splits a list of names. Like glibc, it ignores white space before a name, but not after it.
func members(list string) []string {
	var names []string
	for name := range strings.SplitSeq(list, ",") {
		name = strings.TrimLeft(name, " \t")
		if name != "" {
			names = append(names, name)
		}
	}
	return names
}

func parseFile[Entry any](text string, parse func(line string) (Entry, error)) ([]Entry, error) {
	var entries []Entry
	var firstErr error
	for index, line := range strings.Split(text, "\n") {
		if isSkipped(line) {
			continue
		}
		e, err := parse(line)
		if err == nil {
			entries = append(entries, e)
		} else if firstErr == nil {
			firstErr = fmt.Errorf("line %d: %w", index+1, err)
		}
	}
	return entries, firstErr
}

func isSkipped(line string) bool {
	line = strings.TrimSpace(line)
	return line == "" || strings.ContainsAny(line[:1], "#+-")
}

func isEntryOf(line, name string) bool {
	first, _, _ := strings.Cut(line, ":")
	return first == name && !isSkipped(line)
}

var errNoName = errors.New("it does not begin with a name")

func split(line string, count int) ([]string, error) {
	fields := strings.Split(line, ":")
	if fields[0] == "" || isSkipped(line) {
		return nil, errNoName
	}
	if len(fields) != count {
		return nil, fmt.Errorf("it has %d fields instead of %d", len(fields), count)
	}
	return fields, nil
}

func parseID(what, field string) (uint32, error) {
	id, err := strconv.ParseUint(field, 10, 32)
	if err != nil {
		return 0, fmt.Errorf("its %s is not a number", what)
	}
	return uint32(id), nil
}

// MaxFile is the size in bytes of the largest account file that is read.
const MaxFile = 64 << 20
