package services

import (
	"path"
	"slices"
	"strings"
)

// Files is the view of a host's files. All paths are absolute.
type Files interface {
	// Read returns the content of a regular file, following symlinks. It returns nil for anything else.
	Read(file string) []byte
	// Glob returns the existing paths that match a pattern of path.Match.
	Glob(pattern string) []string
	// Resolve returns a path with its symlinks resolved, or the path itself.
	Resolve(file string) string
}

// Configuration is what a service reads on one host.
type Configuration struct {
	// Loaded are the patterns of the files that the process reads when it starts: its main files, what they include, and certificates.
	// The targets of symlinks are listed too. A pattern can match files that do not exist yet.
	Loaded []string
	// Included are the main files and what they include, as far as those exist and are not only for clients.
	Included []string
	// ForClients are the included files that have nothing for the process.
	ForClients []string
	// Named are the other paths that the configuration mentions, such as password files, logs and document roots.
	Named []string
	// Served are the directories of a web server's sites. WorkerUser is the user that reads them, or "" if the configuration names none.
	Served     []string
	WorkerUser string
	// Tables are the lookup tables that must be compiled.
	Tables []Table
	// TLSPorts are the ports on which the configuration expects a TLS handshake first.
	TLSPorts []uint16
	// Upstreams are the names of nginx's groups of servers.
	Upstreams []string
}

// Loads reports whether the process reads a file when it starts or reloads.
func (c Configuration) Loads(file string) bool {
	return !slices.Contains(c.ForClients, file) && slices.ContainsFunc(c.Loaded, func(pattern string) bool { return matchesWhole(pattern, file) })
}

// Mentions reports whether the configuration loads or names a file.
func (c Configuration) Mentions(file string) bool {
	return c.Loads(file) || slices.Contains(c.Named, file)
}

// Missed returns the patterns of the names that the process loads from a file's directory, unless the file has such a name.
func (c Configuration) Missed(file string) (names []string) {
	for _, pattern := range c.Loaded {
		if matchesWhole(pattern, file) {
			return nil
		}
		if name := path.Base(pattern); strings.ContainsAny(name, wildcards) && matchesWhole(path.Dir(pattern), path.Dir(file)) {
			names = append(names, name)
		}
	}
	return names
}

func matchesWhole(pattern, file string) bool {
	if !hasFixedPrefix(pattern, file) {
		return false
	}
	ok, err := path.Match(pattern, file)
	return err == nil && ok
}

const wildcards = "*?["

// maxFiles limits how many files of one configuration are read.
const maxFiles = 5000

// Configuration follows the includes from the main files, and returns what they refer to. It does not know the grammar of any program: it
// looks at the first word of each statement, and at the words that are paths.
func (s Service) Configuration(files Files) Configuration {
	w := walk{service: s, files: files, seen: map[string]bool{}, included: map[string]bool{}}
	for _, pattern := range s.Main {
		w.include(pattern)
	}
	if s.HasTables {
		w.found.Tables = postfixTables(files)
	}
	for _, t := range w.found.Tables {
		w.found.Named = append(w.found.Named, t.Source)
	}
	for _, list := range []*[]string{&w.found.Loaded, &w.found.Named} {
		slices.Sort(*list)
		*list = slices.Compact(*list)
	}
	return w.found
}

type walk struct {
	service Service
	files   Files
	seen    map[string]bool
	found   Configuration
	// included has the patterns that were followed. AppArmor's profiles repeat many.
	included map[string]bool
	// bases are the directories that directives such as crt-base have named for relative paths.
	bases []string
	// virtualHost has the addresses of the last such section.
	virtualHost []string
}

// include reads the files that match a pattern, and those in the directories that do.
func (w *walk) include(pattern string) {
	if w.included[pattern] {
		return
	}
	w.included[pattern] = true

	names := w.service.IncludedNames
	if len(names) == 0 {
		names = []string{"*"}
	}
	for _, file := range w.load(pattern, names...) {
		if w.seen[file] || len(w.seen) >= maxFiles {
			continue
		}
		w.seen[file] = true
		text := w.files.Read(file)
		if w.service.isOnlyForClients(text) {
			w.found.ForClients = append(w.found.ForClients, file)
			continue
		}
		w.found.Included = append(w.found.Included, file)
		for _, words := range statements(string(text)) {
			w.follow(file, words)
		}
	}
}

// load records that the process loads the files of a pattern, and returns those that exist. If it is a directory, those are the files
// with some names.
func (w *walk) load(pattern string, names ...string) []string {
	patterns := []string{pattern}
	if !strings.ContainsAny(pattern, wildcards) {
		for _, name := range names {
			patterns = append(patterns, path.Join(pattern, name))
		}
	}
	var existing []string
	for _, p := range patterns {
		w.found.Loaded = append(w.found.Loaded, p)
		existing = append(existing, w.files.Glob(p)...)
	}
	for _, file := range existing {
		if real := w.files.Resolve(file); real != file {
			w.found.Loaded = append(w.found.Loaded, real)
		}
	}
	return existing
}

// follow records the paths in one statement of a file.
func (w *walk) follow(file string, words []string) {
	base := w.service.Directory
	if base == "" {
		base = path.Dir(file)
	}
	if slices.Contains(w.service.Includes, strings.ToLower(words[0])) {
		for _, word := range words[1:] {
			w.include(absolute(base, word))
		}
		return
	}
	if strings.HasPrefix(words[0], "#") || w.service.OnlyIncludes {
		return
	}
	w.noteSites(words)
	w.noteTLS(words)
	if words[0] == "upstream" {
		w.found.Upstreams = append(w.found.Upstreams, words[1])
	}
	text := strings.ToLower(strings.Join(words, " "))
	loads := slices.ContainsFunc(w.service.Loads, func(part string) bool { return strings.Contains(text, part) })
	for i, word := range words[1:] {
		named, ok := pathIn(word)
		if !ok && loads && strings.Contains(word, ".") {
			named, ok = w.lookUp(base, word)
		}
		switch {
		case !ok:
		case strings.HasSuffix(words[i], "-base"):
			w.bases = append(w.bases, named)
		case loads && slices.Contains(w.service.LoadsDirectories, words[i]):
			w.load(named, "*")
		case loads:
			w.load(named)
		default:
			w.found.Named = append(w.found.Named, named, w.files.Resolve(named))
		}
	}
}

// lookUp returns the existing path for which a relative one stands.
func (w *walk) lookUp(base, name string) (string, bool) {
	for _, dir := range append(slices.Clone(w.bases), base) {
		if file := absolute(dir, name); len(w.files.Glob(file)) > 0 {
			return file, true
		}
	}
	return "", false
}

// noteSites records a statement about the directory of a site, or about the user that reads it.
func (w *walk) noteSites(words []string) {
	directive := strings.ToLower(words[0])
	if directive == "export" && len(words) > 2 {
		words = words[1:]
		directive = strings.ToLower(words[0])
	}
	if directive == w.service.Becomes && w.found.WorkerUser == "" {
		w.found.WorkerUser = words[1]
	}
	if dir := words[len(words)-1]; slices.Contains(w.service.Serves, directive) && path.IsAbs(dir) {
		w.found.Served = append(w.found.Served, path.Clean(dir))
	}
}

func absolute(base, name string) string {
	if path.IsAbs(name) {
		return path.Clean(name)
	}
	return path.Join(base, name)
}

// pathIn returns the absolute path in a word, which may follow a prefix such as hash: or file:. A URL is no path.
func pathIn(word string) (string, bool) {
	if at := strings.Index(word, ":/"); at >= 0 {
		word = word[at+1:]
	}
	if len(word) < 2 || word[0] != '/' || word[1] == '/' {
		return "", false
	}
	return path.Clean(word), true
}

// statements splits a configuration into the words of its statements. It drops comments, but keeps sudo's #include.
func statements(text string) [][]string {
	var all [][]string
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		line = strings.TrimSpace(line)
		isComment := strings.HasPrefix(line, "#") && !strings.HasPrefix(line, "#include") || strings.HasPrefix(line, ";") || strings.HasPrefix(line, "//")
		if isComment {
			continue
		}
		for _, mark := range []string{" #", "\t#"} {
			line, _, _ = strings.Cut(line, mark)
		}
		for _, statement := range strings.FieldsFunc(line, endsStatement) {
			if words := strings.FieldsFunc(statement, endsWord); len(words) > 1 {
				all = append(all, words)
			}
		}
	}
	return all
}

func endsStatement(r rune) bool { return r == ';' || r == '{' }

func endsWord(r rune) bool { return strings.ContainsRune(" \t\r\"'=,()<>}", r) }
