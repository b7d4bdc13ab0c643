package rebuild

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/system/machine"

	"gyrum.ai/internal/record/verdict"
)

var toTrixie = migration{from: "bookworm", fromVersion: "12", to: "trixie",
	lacking: lackingIn("E: The repository 'https://vendor.example/apt trixie Release' does not have a Release file.\n")}

// sourceCases has NAME where the suite must change from bookworm to trixie.
var sourceCases = map[string]string{
	"a.list": "deb http://mirror.example/bookworm NAME main # bookworm\n# deb http://mirror.example bookworm main\n" +
		"deb-src [arch=amd64 signed-by=/k/bookworm.gpg] http://mirror.example NAME-security main\ndeb http://x.example sdk-NAME main\n" +
		"deb https://me:secret@vendor.example/apt/ bookworm main\ndeb http://x.example stable main\ndeb file:/srv/repo ./",
	"a.sources": "Types: deb\n# Suites: bookworm\nURIs: http://mirror.example/bookworm\nsuites: NAME\n NAME-updates\nComponents: bookworm\n\n" +
		"Suites: bookworm\nURIs: https://vendor.example/apt\n\n\nURIs: http://x.example\nSuites: NAME-pgdg",
}

func TestSourcesAreRewrittenInBothFormats(t *testing.T) {
	for name, text := range sourceCases {
		got := toTrixie.rewrite(name, strings.ReplaceAll(text, "NAME", "bookworm"))
		if want := strings.ReplaceAll(text, "NAME", "trixie"); got != want {
			t.Errorf("%s:\n%s\nwant\n%s", name, got, want)
		}
	}
}

func FuzzRewritingSourcesChangesOnlyTheRelease(f *testing.F) {
	for name, text := range sourceCases {
		f.Add(name, strings.ReplaceAll(text, "NAME", "bookworm"))
	}
	neutral := strings.NewReplacer("bookworm", "", "oldstable", "", "trixie", "")
	f.Fuzz(func(t *testing.T, name, text string) {
		if got := toTrixie.rewrite(name, text); neutral.Replace(got) != neutral.Replace(text) {
			t.Errorf("%q became %q", text, got)
		}
	})
}

func TestOnlyTheNextReleaseIsAnUpgrade(t *testing.T) {
	bookworm := machine.Release{ID: "debian", Version: "12", Codename: "bookworm"}
	if err := checkNext(bookworm, "trixie"); err != nil {
		t.Error(err)
	}
	for codename, want := range map[string]string{"bookworm": "already", "forky": "only Debian 13", "bullseye": "only Debian 10", "13": "not the codename"} {
		if err := checkNext(bookworm, codename); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", codename, err, want)
		}
	}
}

func TestACopyThatWouldNotFitIsRefused(t *testing.T) {
	if err := (Memory{Needed: 2 << 20, Limit: 1 << 20}).fit(); err == nil || !strings.Contains(err.Error(), "about 2.0 MiB of memory, and this machine can spare only 1.0 MiB") {
		t.Errorf("got %v", err)
	}
}

func TestEachWayOfLackingTheReleaseIsRecognized(t *testing.T) {
	got := lackingIn(`E: The repository 'http://a.example/apt trixie Release' does not have a Release file.
E: The repository 'http://b.example trixie InRelease' is not signed.
E: Failed to fetch http://c.example/x/dists/trixie/db/7.0/main/binary-amd64/Packages  404  Not Found [IP: 192.0.2.1 80]
E: Failed to fetch http://c.example/x/dists/trixie/db/7.0/main/source/Sources  404  Not Found [IP: 192.0.2.1 80]
E: Failed to fetch http://d.example/dists/trixie/main/binary-amd64/Packages  503  Service Unavailable
`)
	want := []repository{{"http://a.example/apt", "trixie"}, {"http://b.example", "trixie"}, {"http://c.example/x", "trixie/db/7.0"}}
	if !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestAnAddressCanNameTheOldRelease(t *testing.T) {
	got := toTrixie.leftBehind("http://a.example/Debian_12/ \nhttp://me:secret@b.example/bookworm/ ./\nhttp://b.example/bookworm/ ./\n" +
		"http://c.example/bookworm/ trixie\nhttp://d.example/debian/ stable\nhttp://e.example/debian/120/ any\n")
	if want := []string{"http://a.example/Debian_12", "http://b.example/bookworm"}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

const newsFiles = `openssh (1:9.8p1-1) unstable; urgency=medium

  DSA keys are refused.

 -- A Maintainer <a@example.org>  Wed, 31 Jul 2024 17:16:04 +0100

openssh (1:9.2p1-1) unstable; urgency=medium

  This is known.
sqv (1.3-1) unstable; urgency=low

  This package is new on the host.
`

func TestOnlyNewsSinceTheInstalledVersionCounts(t *testing.T) {
	got := unreadNews(parseNews(newsFiles+newsFiles), []News{{Package: "openssh", Version: "1:9.2p1-1"}}, map[string]bool{"openssh": true})
	if want := []News{{Package: "openssh", Version: "1:9.8p1-1", Text: "  DSA keys are refused."}}; !slices.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func TestAFileOfUcfNeedsAnOwner(t *testing.T) {
	got := parseUcf("c \t /etc/c\n", "33  /etc/c\n44  /etc/unowned\n")
	if want := map[string]shippedFile{"/etc/c": {"c", "33"}}; !maps.Equal(got, want) {
		t.Errorf("got %q", got)
	}
}

func FuzzOutputOfThePackageTools(f *testing.F) {
	f.Add(newsFiles)
	f.Add("b\n /etc/b 11\nhttp://me:x@a.example/bookworm ./\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, entry := range parseNews(text) {
			if !strings.Contains(text, entry.Text) {
				t.Errorf("%q has no entry %q", text, entry)
			}
		}
		for name := range parseUcf(text, text) {
			if !strings.Contains(text, name) {
				t.Errorf("%q has no file %q", text, name)
			}
		}
		lackingIn(text)
		newAptFailure("upgrade", text)
		toTrixie.leftBehind(text)
	})
}

func TestAFailureOfAptNamesItsPackages(t *testing.T) {
	got := newAptFailure("full-upgrade", "cause\nErrors were encountered while processing:\n a\n b:amd64\nE: Sub-process /usr/bin/dpkg returned an error code (1)\n")
	if got.what != "apt-get full-upgrade stops at a, b:amd64" || !slices.Equal(got.log, []string{"cause"}) {
		t.Errorf("got %q", got)
	}
}

func TestAMirrorOffersAReleaseWhateverItsLabel(t *testing.T) {
	const installed = "base-files:\n  Installed: 12.4+deb12u9\n  Version table:\n *** 12.4+deb12u9 100\n        100 /var/lib/dpkg/status\n"
	const offered = "     13.8+deb13u1 500\n        500 http://mirror.example/aptly trixie/main amd64 Packages\n"
	if offersRelease(installed, 13) || !offersRelease(installed+offered, 13) || offersRelease(installed+offered, 14) {
		t.Error("only the version of base-files must decide")
	}
}

func TestAServiceSucceedsAUnitOnlyIfItDidNotRunBefore(t *testing.T) {
	before := state{examination: &examination{Units: map[string]verdict.UnitStatus{
		"postfix.service": {ActiveState: "active", SubState: "exited"}, "redis-server.service": {ActiveState: "active", SubState: "running"},
	}}}
	running := []string{"php8.4-fpm.service", "postfix.service", "redis-server.service"}
	for unit, want := range map[string]string{
		"postfix@-.service": "postfix.service", "php8.2-fpm.service": "php8.4-fpm.service", "redis-server@cache.service": "", "postfix.service": "",
	} {
		if got := successorOf(unit, before, running); got != want {
			t.Errorf("%s: got %q, want %q", unit, got, want)
		}
	}
}
