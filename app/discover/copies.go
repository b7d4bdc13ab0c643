package discover

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/app/discover/passwords"
	"gyrum.ai/internal/util/lazy"
)

// The limits of the search for passwords in undeclared files.
const (
	searchDepth         = 4
	searchEntries       = 20000
	searchEntriesPerDir = 500
	searchFileSize      = 64 << 10
	searchBytes         = 64 << 20
)

// notSearched matches the names of libraries and records, from which no program takes its password.
var notSearched = lazy.Regexp(`^(\.git|\.cache|\.?venv|node_modules|vendor|\.viminfo)$|history$|\.log$|\.(dpkg|ucf)-\w+$`)

// noteCopies names the undeclared files that also have a password of the new roles, because a rotation does not change them.
func (p *proposal) noteCopies(v *vault, adopted []*adoptedFile) {
	used := slices.DeleteFunc(v.sorted(), func(pw *password) bool { return len(pw.users) == 0 || pw.isDoubtful })
	if len(used) == 0 {
		return
	}
	skipped := map[string]bool{filepath.Dir(SecretsDir): true}
	for _, path := range slices.Concat(p.known.Paths, p.m.host.Skip) {
		skipped[path] = true
	}
	for _, f := range adopted {
		skipped[f.path] = true
	}
	names := p.names()
	copies := map[*password][]string{}
	for _, path := range p.m.smallFiles(skipped) {
		_, raw, err := readFile(p.m.host.path(path))
		if err != nil || bytes.Contains(raw, []byte{0}) {
			continue
		}
		f := passwords.File{Path: path, Content: string(raw)}
		for _, pw := range used {
			if f.Has(pw.value, passwords.IsOrdinary(pw.value) || names[pw.value]) {
				copies[pw] = append(copies[pw], strings.ToValidUTF8(path, "?"))
			}
		}
	}
	for _, pw := range used {
		if paths := copies[pw]; len(paths) > 0 {
			r := pw.users[0]
			r.Notes = append(r.Notes, fmt.Sprintf("the password %s also stands in %s, where a rotation does not change it; adopt each file that is in use, as in file:%s",
				pw.name, firstOf(paths), paths[0]))
		}
	}
}

// firstOf lists the first few items, and counts the others.
func firstOf(items []string) string {
	const shown = 5
	if len(items) <= shown {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:shown], ", "), len(items)-shown)
}

// smallFiles returns the small files near the top of /etc, the homes and the directories for
// applications, the nearest first.
func (m *Machine) smallFiles(skipped map[string]bool) (paths []string) {
	level := []string{"/etc", "/root", "/home", "/var/www", "/srv", "/opt", "/usr/local"}
	for _, u := range m.accounts.users {
		if strings.HasPrefix(u.home, "/var/lib/") {
			level = append(level, u.home)
		}
	}
	level = sortedSet(level)
	seen, size := 0, int64(0)
	for range searchDepth {
		var next []string
		for _, dir := range level {
			for _, e := range m.someEntries(dir) {
				path := filepath.Join(dir, e.Name())
				info, err := e.Info()
				isServiceData := strings.HasPrefix(path, "/var/lib/") && !strings.Contains(path, "/.")
				seen++
				switch {
				case seen > searchEntries || size > searchBytes:
					return paths
				case err != nil || skipped[path] || isServiceData || notSearched().MatchString(e.Name()):
				case info.IsDir():
					next = append(next, path)
				case info.Mode().IsRegular() && info.Size() <= searchFileSize:
					paths = append(paths, path)
					size += info.Size()
				}
			}
		}
		level = next
	}
	return paths
}

// someEntries returns a limited number of a directory's entries by name, or none if it cannot be read.
func (m *Machine) someEntries(dir string) []fs.DirEntry {
	if m.host.isForeign(dir) {
		return nil
	}
	f, err := os.OpenFile(m.host.path(dir), os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil
	}
	defer f.Close()
	entries, err := f.ReadDir(searchEntriesPerDir)
	if err != nil {
		return nil
	}
	slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
	return entries
}
