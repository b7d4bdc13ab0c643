package fresh

import (
	"strings"
	"testing"

	"gyrum.ai/engine/host/machine"
)

var toTrixie = migration{from: "bookworm", to: "trixie",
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
	needed := installedSize("nginx 2048\nlinux-image-6.1.0-9-amd64 400000\nremoved \n")
	if err := (Memory{Needed: needed, Limit: 1 << 20}).fit(); err == nil || !strings.Contains(err.Error(), "about 2.0 MiB of memory, and this machine can spare only 1.0 MiB") {
		t.Errorf("got %v", err)
	}
}
