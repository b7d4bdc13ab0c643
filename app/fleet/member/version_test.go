package member

import (
	"encoding/json"
	"testing"

	"gyrum.ai/app/protocol/release"
	"gyrum.ai/internal/util/compat"
)

func (p *publisher) entry(t *release.Ticket) release.Entry {
	var e release.Entry
	p.ok(json.Unmarshal(t.Entry, &e))
	return e
}

// needing returns a ticket with the host's catalog and the marker of a version.
func (p *publisher) needing(version string) *release.Ticket {
	e := p.entry(p.release())
	e.Files[compat.Marker(version)] = ""
	b := release.New("", 2, p.now)
	b.Add(e)
	return p.sign(b)
}

func TestAHostNamesTheLaterVersionThatItNeeds(t *testing.T) {
	p := newPublisher(t)
	p.refuses(p.needing("99.1.0"), "needs gyrum 99.1.0, and this host has "+compat.Current)
	p.accepts(p.needing(compat.Current))
}

func TestEachReleaseNeedsTheOldestVersion(t *testing.T) {
	p := newPublisher(t)
	ticket := p.release()
	if got := compat.Needed(p.entry(ticket).Files); got != compat.Oldest {
		t.Errorf("the release needs %q", got)
	}
	p.accepts(ticket)
}

func TestThePublisherLearnsWhichHostsAreTooOld(t *testing.T) {
	p := newPublisher(t)
	for version, want := range map[string]string{
		"0.10.0":      "web-1 will refuse this catalog until upgraded: it needs gyrum " + compat.Oldest,
		compat.Oldest: "",
	} {
		p.status.Versions = map[string][]string{version: {"web-1"}, "0.9.0": {"not-in-the-catalog"}}
		if _, d := p.pack(); d.Outdated() != want {
			t.Errorf("%s: %q", version, d.Outdated())
		}
	}
}
