package fresh

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/lazy"
)

// repository is one suite at one address. The address has no login and no final slash, as in apt's messages.
type repository struct{ uri, suite string }

func newRepository(uri, suite string) repository {
	if scheme, rest, found := strings.Cut(uri, "://"); found {
		authority, _, _ := strings.Cut(rest, "/")
		uri = scheme + "://" + rest[strings.LastIndex(authority, "@")+1:]
	}
	return repository{strings.TrimRight(uri, "/"), suite}
}

// migration rewrites apt's sources from one release to the next.
type migration struct {
	from, to string
	// lacking has the repositories that do not exist for the new release. They keep their old suite.
	lacking []repository
}

var (
	suiteWord   = lazy.Regexp(`[a-z]+`)
	oneLine     = lazy.Regexp(`(?m)^([ \t]*deb(?:-src)?[ \t]+(?:\[[^\]\n]*\][ \t]*)?)([^\s#]+)([ \t]+)([^\s#]+)`)
	stanza      = lazy.Regexp(`(?m)(?:^.*\S.*(?:\n|\z))+`)
	urisField   = lazy.Regexp(`(?mi)^URIs[ \t]*:(.*(?:\n[ \t]+\S.*)*)`)
	suitesField = lazy.Regexp(`(?mi)^(Suites[ \t]*:)(.*(?:\n[ \t]+\S.*)*)`)
	anyWord     = lazy.Regexp(`\S+`)
	// noReleaseFile matches apt's error for a suite that a server does not have.
	noReleaseFile = lazy.Regexp(`The repository '(\S+) (\S+) Release' (?:does not have|no longer has) a Release file`)
)

// suite returns the name of a suite in the new release, as trixie-security for bookworm-security.
func (m migration) suite(old string, uris ...string) string {
	renamed := suiteWord().ReplaceAllStringFunc(old, func(word string) string {
		if word == m.from || word == "oldstable" {
			return m.to
		}
		return word
	})
	if slices.ContainsFunc(uris, func(uri string) bool { return slices.Contains(m.lacking, newRepository(uri, renamed)) }) {
		return old
	}
	return renamed
}

// rewrite returns the text of a file with sources for the new release. Its name decides the format, as it does for apt.
func (m migration) rewrite(name, text string) string {
	if filepath.Ext(name) != ".sources" {
		return oneLine().ReplaceAllStringFunc(text, func(line string) string {
			part := oneLine().FindStringSubmatch(line)
			return part[1] + part[2] + part[3] + m.suite(part[4], part[2])
		})
	}
	return stanza().ReplaceAllStringFunc(text, func(entry string) string {
		var uris []string
		if field := urisField().FindStringSubmatch(entry); field != nil {
			uris = strings.Fields(field[1])
		}
		return suitesField().ReplaceAllStringFunc(entry, func(field string) string {
			part := suitesField().FindStringSubmatch(field)
			return part[1] + anyWord().ReplaceAllStringFunc(part[2], func(old string) string { return m.suite(old, uris...) })
		})
	})
}

// lackingIn returns the repositories that the messages of apt-get update name as missing.
func lackingIn(messages string) (found []repository) {
	for _, m := range noReleaseFile().FindAllStringSubmatch(messages, -1) {
		found = append(found, newRepository(m[1], m[2]))
	}
	return found
}

// readSources returns this machine's files with apt sources, by path.
func readSources() (map[string]string, error) {
	sources := map[string]string{}
	for _, pattern := range []string{"/etc/apt/sources.list", "/etc/apt/sources.list.d/*.list", "/etc/apt/sources.list.d/*.sources"} {
		names, _ := filepath.Glob(pattern) // the patterns are well-formed
		for _, name := range names {
			raw, err := os.ReadFile(name)
			if err != nil && !os.IsNotExist(err) {
				return nil, err
			}
			sources[name] = string(raw)
		}
	}
	return sources, nil
}
