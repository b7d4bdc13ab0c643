package host

import (
	"context"
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host/files"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/lazy"
)

const (
	aptMain  = "/etc/apt/sources.list"
	aptParts = "/etc/apt/sources.list.d"
	// aptLimitNames are options that apt compares only from the first source on that sets them.
	aptLimitNames = "valid-until-min|valid-until-max|date-max-future"
)

// aptReads matches the names that apt reads in its folder.
var aptReads = lazy.Regexp(`^[A-Za-z0-9_:-][A-Za-z0-9_.:-]*\.(list|sources)$`)

// aptConflict returns why apt would read no source at all with the one that the resource at a path declares: another file gives another
// key for the same repository. The text begins with the path of that file, or says that another resource declares it. It is "" if there is
// none, and for other resources.
func (r *Reader) aptConflict(ctx context.Context, own string) (string, error) {
	const gives = " gives another key or other options for the same repository, and apt then reads no source at all; "
	res := r.byPath[path.Clean(own)]
	if path.Dir(own) != aptParts || res == nil || canonical.Members(res.Declared).Get("uris") == nil {
		return "", nil
	}
	text, err := r.content(ctx, res)
	if err != nil {
		return "", nil // it is declared absent, or the question about its content returns the error
	}
	declared := aptSources(own, string(text))
	apt, err := r.cfg.Packages.Package(ctx, "apt")
	if err != nil {
		return "", err
	}
	major, _, _ := strings.Cut(apt.Version, ".")
	strict := major == "1" || major == "2" // later versions accept a source without a key beside one with a key
	// What another resource declares counts, and not what its file still has: several sources can get a new key together.
	settled := map[string]bool{own: true}
	for _, other := range r.ordered {
		if p := pathOf(other); (p == aptMain || path.Dir(p) == aptParts) && p != own && other.Content != nil {
			text, err := r.content(ctx, other)
			if err == nil && contradicts(p, string(text), own, declared, strict) {
				return "the resource " + other.ID + gives + "give both the same key, or remove one", nil
			}
			settled[p] = err == nil
		}
	}
	if dir := r.byPath[aptParts]; dir != nil && ownsEntries(dir) { // that resource removes what no other one declares
		names, _, err := r.undeclared(aptParts)
		if err != nil {
			return "", err
		}
		for _, name := range names {
			settled[path.Join(aptParts, name)] = true
		}
	}
	others, err := r.aptFiles()
	if err != nil {
		return "", err
	}
	for _, p := range others {
		s, real, err := r.own.Follow(p)
		if settled[p] || err != nil || s.Kind != fsys.KindFile {
			continue // it is judged above, or apt reads nothing there either
		}
		text, err := r.own.Read(real, files.MaxContent)
		if err != nil {
			return "", err
		}
		if contradicts(p, string(text), own, declared, strict) {
			return p + gives + "remove that file, or declare it absent before this one", nil
		}
	}
	return "", nil
}

// aptFiles lists the source files that apt reads. Those that resources manage come last, since the plan may change them.
func (r *Reader) aptFiles() ([]string, error) {
	names, _, err := r.own.Names(aptParts, maxEntries)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	alone, managed := []string{aptMain}, []string{}
	for _, name := range names {
		p := path.Join(aptParts, name)
		switch {
		case !aptReads().MatchString(name):
		case r.byPath[p] != nil:
			managed = append(managed, p)
		default:
			alone = append(alone, p)
		}
	}
	return append(alone, managed...), nil
}

// contradicts reports whether a source file gives another key for a repository that the file own declares. For a strict apt, one
// without a key contradicts a file that apt has read before.
func contradicts(p, text, own string, declared []aptSource, strict bool) bool {
	if p > own {
		text = aptLimits().ReplaceAllString(text, "ignored")
	}
	return slices.ContainsFunc(aptSources(p, text), func(other aptSource) bool {
		return (other.key != "" || strict && p > own) && slices.ContainsFunc(declared, func(d aptSource) bool {
			return d.repository == other.repository && d.key != other.key && (strict || d.key != "")
		})
	})
}

// aptSource is a suite of a repository in a source file.
type aptSource struct {
	// repository is the address without its scheme and login, and the suite. That is how apt tells repositories apart.
	repository string
	// key is the path or the text of the key, and the first of the options in aptVerifies. All sources of a repository have to give the same.
	// It is "" if the file gives none of them.
	key string
}

// aptSources reads a source file in one of apt's formats, which the end of its name tells; see sources.list(5).
func aptSources(p, text string) []aptSource {
	if path.Ext(p) == ".sources" {
		return aptRecords(text)
	}
	var found []aptSource
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if m := aptLine().FindStringSubmatch(line); m != nil {
			key := ""
			if signed := aptSigned().FindStringSubmatch(m[1]); signed != nil {
				key = signed[1]
			}
			key += aptVerifies().FindString(m[1])
			found = append(found, aptSource{repositoryOf(m[2], m[3]), key})
		}
	}
	return found
}

var (
	aptLine = lazy.Regexp(`^\s*deb(?:-src)?\s+(?:\[([^\]]*)\]\s*)?"?([^\s"]+)"?\s+"?([^\s"]+)`)
	aptOff  = lazy.Regexp(`(?i)^\s*(no|false|without|off|disable|0+)\s*$`)
	// aptVerifies matches the options that change how apt verifies a repository.
	aptVerifies = lazy.Regexp(`(?i)(?:^|\s)(?:trusted|check-valid-until|check-date|allow-insecure|allow-weak|allow-downgrade-to-insecure|inrelease-path|` + aptLimitNames + `)=`)
	aptLimits   = lazy.Regexp(`(?i)` + aptLimitNames)
	aptSigned   = lazy.Regexp(`(?:^|\s)signed-by="?([^\s"]+)`)
)

// aptRecords reads the format deb822: records of fields, whose values can go on in lines that begin with a space.
func aptRecords(text string) []aptSource {
	var found []aptSource
	fields, last := map[string]string{}, ""
	for line := range strings.Lines(text + "\n\n") {
		name, value, _ := strings.Cut(line, ":")
		switch {
		case strings.HasPrefix(line, "#"):
		case strings.TrimSpace(line) == "":
			for _, uri := range strings.Fields(fields["uris"]) {
				for _, suite := range strings.Fields(fields["suites"]) {
					if !aptOff().MatchString(fields["enabled"]) {
						found = append(found, aptSource{repositoryOf(uri, suite), strings.Join(strings.Fields(fields["signed-by"]), " ") + fields["option"]})
					}
				}
			}
			clear(fields)
		case line[0] == ' ' || line[0] == '\t':
			fields[last] += line
		default:
			last = strings.ToLower(name)
			fields[last] = value
			fields["option"] += aptVerifies().FindString(name + "=")
		}
	}
	return found
}

func repositoryOf(uri, suite string) string {
	_, rest, _ := strings.Cut(uri, ":")
	host, folder, _ := strings.Cut(strings.TrimPrefix(rest, "//"), "/")
	return host[strings.LastIndex(host, "@")+1:] + "/" + strings.TrimSuffix(folder, "/") + " " + suite
}
