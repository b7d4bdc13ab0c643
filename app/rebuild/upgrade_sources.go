package rebuild

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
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
	// fromVersion is the number of the old release.
	fromVersion string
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
	// noReleaseFile matches apt's errors for a suite that a server does not have. Some servers answer 403, which apt calls not signed.
	noReleaseFile = lazy.Regexp(`The repository '(\S+) (\S+) (?:In)?Release' (?:(?:does not have|no longer has) a Release file|is not signed)`)
	// noIndex matches the error for such a suite if the source is trusted, and so needs no Release file.
	noIndex = lazy.Regexp(`Failed to fetch (\S+)/dists/(\S+)/[^/\s]+/(?:binary-\S+/Packages|source/Sources)\S*\s+40[34] `)
	// failedDownload matches a failure in the progress lines of apt-get update, with its reason.
	failedDownload = lazy.Regexp(`(?m)^Err:\d+ (\S+) .*\n +(.*)`)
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
	for _, m := range slices.Concat(noReleaseFile().FindAllStringSubmatch(messages, -1), noIndex().FindAllStringSubmatch(messages, -1)) {
		r := newRepository(m[1], m[2])
		if !slices.Contains(found, r) {
			found = append(found, r)
		}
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

// judgeSources names the repositories that lack the release, and the declared sources that would take the host back to the old one.
func (u *upgrade) judgeSources(resources []drift.Resource) error {
	for _, r := range u.lacking {
		if len(u.leftBehind(r.uri)) > 0 { // the publisher has another URL for each release, which judgeAddresses reports
			continue
		}
		u.decide(Decision{Kind: OldSource, Subject: r.uri, Text: fmt.Sprintf("the repository %s has no suite %s that apt accepts, so the copy kept its old one", r.uri, r.suite),
			Advice: "Wait for its publisher, or remove the source and its packages."})
	}
	for _, r := range resources {
		_, name := r.Owned()
		if !strings.HasPrefix(name, "/etc/apt/sources.list") || r.Text("state") == "absent" {
			continue
		}
		text, err := u.ask("cat", name)
		if err != nil {
			return err
		}
		if u.rewrite(name, text) != text {
			u.decide(Decision{Kind: OldSource, Subject: r.ID, Text: fmt.Sprintf("%s still declares %s", r.ID, u.from),
				Advice: "Take the suite from host.machine.os.codename."})
		}
	}
	if err := u.judgeAddresses(); err != nil {
		return err
	}
	return u.judgeUpdate()
}

// leftBehind returns the repositories that have the old release in their address, and not the new one in their suite. Each line of
// targets has an address and a suite, which is empty for a flat repository.
func (m migration) leftBehind(targets string) (uris []string) {
	namesOld := regexp.MustCompile(`(?i)` + regexp.QuoteMeta(m.from) + `|debian[_/-]?` + regexp.QuoteMeta(m.fromVersion) + `\b`)
	for line := range strings.Lines(targets) {
		uri, suite, _ := strings.Cut(strings.TrimSpace(line), " ")
		uri = newRepository(uri, suite).uri
		if namesOld.MatchString(uri) && !strings.Contains(suite, m.to) && !slices.Contains(uris, uri) {
			uris = append(uris, uri)
		}
	}
	return uris
}

func (u *upgrade) judgeAddresses() error {
	targets, err := u.ask("apt-get", "indextargets", "--no-release-info", "--format=$(REPO_URI) $(RELEASE)", "Created-By: Packages")
	for _, uri := range u.leftBehind(targets) {
		if !u.decided(uri) {
			u.decide(Decision{Kind: OldSource, Subject: uri, Text: fmt.Sprintf("the repository URL %s names the old release", uri),
				Advice: "Declare the publisher's URL for " + u.to + "."})
		}
	}
	return err
}

// judgeUpdate names the repositories that the new apt refuses, which has stricter rules for signatures.
func (u *upgrade) judgeUpdate() error {
	out, err := u.system.Run(nil, "env", "LC_ALL=C", "apt-get", "update", "-q", "--error-on=any", "--allow-releaseinfo-change")
	if err != nil || out.Exit == 0 {
		return err
	}
	const advice = "Install the publisher's current key and name it in Signed-By, or remove the source."
	failures := failedDownload().FindAllStringSubmatch(string(out.Stdout), -1)
	for _, failure := range failures {
		uri := newRepository(failure[1], "").uri
		reason := strings.Join(strings.Fields(failure[2]), " ")
		u.decide(Decision{Kind: OldSource, Subject: uri, Text: fmt.Sprintf("the apt of %s refuses the repository %s", u.to, uri), Log: []string{reason}, Advice: advice})
	}
	if len(failures) == 0 {
		u.decide(Decision{Kind: OldSource, Subject: "update", Text: "apt-get update fails after the upgrade", Log: strings.Split(strings.TrimSpace(out.Stderr), "\n"),
			Advice: "Correct the source or the setting that it names."})
	}
	return nil
}
