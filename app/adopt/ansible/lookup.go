package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"unicode"
)

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}

func isDirectory(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

// under returns name relative to dir, unless it is absolute.
func under(dir, name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	return filepath.Join(dir, name)
}

// find returns the first file with a name on Ansible's search path. kind is the conventional subdirectory, such as templates.
func (v variables) find(kind, name string) (string, error) {
	dirs, _ := v[searchPath].([]string)
	for _, dir := range dirs {
		for _, at := range []string{under(filepath.Join(dir, kind), name), under(dir, name)} {
			if _, err := os.Stat(at); err == nil {
				return at, nil
			}
		}
	}
	return "", fmt.Errorf("the file %s was not found", name)
}

// source returns the content of a file on the search path.
func (v variables) source(kind, name string) ([]byte, error) {
	at, err := v.find(kind, name)
	if err != nil {
		return nil, err
	}
	return contentOf(at)
}

// lookup evaluates the lookups file and first_found.
func (v variables) lookup(args []any) (any, error) {
	if len(args) == 2 {
		switch strings.TrimPrefix(fmt.Sprint(args[0]), "ansible.builtin.") {
		case "first_found":
			found, err := v.firstFound("files", args[1])
			if len(found) == 0 {
				return nil, cmp.Or(err, errNoneFound)
			}
			return found[0], nil
		case "file":
			name, err := textOf(args[1])
			if err != nil {
				return nil, err
			}
			raw, err := v.source("files", name)
			return strings.TrimRightFunc(string(raw), unicode.IsSpace), err
		}
	}
	return nil, errors.New("lookup() is supported only with file or first_found and one argument")
}

var errNoneFound = errors.New("first_found matches no file")

// firstFound returns a list with the first candidate that exists, or an empty list if the option skip allows that.
func (v variables) firstFound(kind string, terms any) ([]any, error) {
	if list, ok := terms.([]any); ok && len(list) == 1 {
		terms = list[0]
	}
	a := newArguments(nil, variables{"files": terms})
	if m, ok := terms.(mapping); ok {
		a.all = named(m)
	}
	names, dirs, skip := a.list("files"), a.list("paths"), a.flag(false, "skip")
	if err := a.rest(); err != nil {
		return nil, fmt.Errorf("first_found: %w", err)
	}
	if len(dirs) == 0 {
		dirs = []string{""}
	}
	for _, dir := range dirs {
		for _, name := range names {
			if at, err := v.find(kind, under(dir, name)); err == nil {
				return []any{at}, nil
			}
		}
	}
	if skip {
		return nil, nil
	}
	return nil, errNoneFound
}
