// Package aptsource parses and renders the source files of apt, and reads the deb822 stanzas in
// which apt and dpkg also describe packages; see sources.list(5).
package aptsource

import (
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// aptLimitNames are options that apt compares only from the first source on that sets them.
const aptLimitNames = "valid-until-min|valid-until-max|date-max-future"

// Contradicts reports whether a source file gives another key for a repository that the file own declares. For a strict apt, one
// without a key contradicts a file that apt has read before.
func Contradicts(p, text, own string, declared []Source, strict bool) bool {
	if p > own {
		text = aptLimits().ReplaceAllString(text, "ignored")
	}
	return slices.ContainsFunc(Parse(p, text), func(other Source) bool {
		return (other.key != "" || strict && p > own) && slices.ContainsFunc(declared, func(d Source) bool {
			return d.repository == other.repository && d.key != other.key && (strict || d.key != "")
		})
	})
}

// Source is a suite of a repository in a source file.
type Source struct {
	// repository is the address without its scheme and login, and the suite. That is how apt tells repositories apart.
	repository string
	// key is the path or the text of the key, and the first of the options in aptVerifies. All sources of a repository have to give the same.
	// It is "" if the file gives none of them.
	key string
}

// Parse reads a source file in one of apt's formats, which the end of its name tells; see sources.list(5).
func Parse(p, text string) []Source {
	if path.Ext(p) == ".sources" {
		return aptRecords(text)
	}
	var found []Source
	for line := range strings.Lines(text) {
		line, _, _ = strings.Cut(line, "#")
		if m := aptLine().FindStringSubmatch(line); m != nil {
			key := ""
			if signed := aptSigned().FindStringSubmatch(m[1]); signed != nil {
				key = signed[1]
			}
			key += aptVerifies().FindString(m[1])
			found = append(found, Source{repositoryOf(m[2], m[3]), key})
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
func aptRecords(text string) []Source {
	var found []Source
	for fields := range Stanzas(text) {
		key := strings.Join(strings.Fields(fields["signed-by"]), " ")
		for _, name := range slices.Sorted(maps.Keys(fields)) {
			key += aptVerifies().FindString(name + "=")
		}
		for _, uri := range strings.Fields(fields["uris"]) {
			for _, suite := range strings.Fields(fields["suites"]) {
				if !aptOff().MatchString(fields["enabled"]) {
					found = append(found, Source{repositoryOf(uri, suite), key})
				}
			}
		}
	}
	return found
}

func repositoryOf(uri, suite string) string {
	_, rest, _ := strings.Cut(uri, ":")
	host, folder, _ := strings.Cut(strings.TrimPrefix(rest, "//"), "/")
	return host[strings.LastIndex(host, "@")+1:] + "/" + strings.TrimSuffix(folder, "/") + " " + suite
}
