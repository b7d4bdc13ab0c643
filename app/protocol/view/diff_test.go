package view

import (
	"strings"
	"testing"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/internal/drift"
)

// silentlyCut is a diff as a host of 0.11.0 sends it of a long one.
var silentlyCut = "@@ -0,0 +1,40000 @@" + strings.Repeat("\n+new", message.MaxDiffLines-1)

func changeWith(host, observed, diff string, unshown message.Unshown) Change {
	const id = "file:/etc/f"
	return ChangesOf(&message.Report{
		Host:    host,
		Items:   []drift.Item{{Resource: drift.ResourceRef{Type: "file", ID: id}, Observed: []byte(observed)}},
		Diffs:   map[string]string{id: diff},
		Unshown: map[string]message.Unshown{id: unshown},
	})[0]
}

func TestAChangeHasNoWrongCount(t *testing.T) {
	cut := message.Unshown{Reason: message.DiffTooLong, Lines: 7}
	dropped := message.AllUnshown(map[string]string{"": "@@\n-a\n+b\n\\ notice"}, map[string]message.Unshown{"": cut})
	for _, c := range []struct {
		diff    string
		unshown message.Unshown
		count   int
		summary string
	}{
		{"", message.Unshown{}, 0, ""},
		{"@@\n-a\n+b\n c", message.Unshown{}, 2, "2 changed lines"},
		{"@@\n-a\n+b\n\\ notice", cut, 9, "9 changed lines, 7 not shown"},
		{"", dropped[""], 9, "9 changed lines, not shown"},
		{silentlyCut, message.Unshown{}, 0, "at least 399 changed lines, may be cut"},
		{"", message.Unshown{Reason: message.FilePrivate}, 0, "lines not shown: the file is not world-readable"},
		{"", message.Unshown{Reason: "run this", Lines: -1}, 0, "lines not shown: the host has not sent them"},
	} {
		change := changeWith("a", "{}", c.diff, c.unshown)
		if got := change.Lines().Summary(); change.ChangedLines != c.count || got != c.summary {
			t.Errorf("got %d and %q, want %d and %q", change.ChangedLines, got, c.count, c.summary)
		}
	}
}

func TestHostsShareAChangeOnlyIfItsMissingLinesCanBeEqual(t *testing.T) {
	const keyed = `{"sha256":"hmac-sha256:00"}`
	key := func(host, observed string) string {
		return changeWith(host, observed, silentlyCut, message.Unshown{}).Key
	}
	if key("a", "{}") != key("b", "{}") {
		t.Error("hosts whose digests cover the file have different changes")
	}
	if key("a", keyed) == key("b", keyed) {
		t.Error("hosts whose files may differ after the cut have one change")
	}

	private := changeWith("a", "{}", "", message.Unshown{Reason: message.FilePrivate})
	if private.Key == changeWith("b", "{}", "", message.Unshown{Reason: message.FileNotText}).Key {
		t.Error("one host can give the reason for another")
	}
}

func FuzzDiff(f *testing.F) {
	f.Add("@@\n-a\n\\ notice", string(message.DiffTooLong), 3)
	f.Add(silentlyCut, "", 0)
	f.Fuzz(func(t *testing.T, text, reason string, lines int) {
		d := NewDiff(text, message.Unshown{Reason: message.UnshownReason(reason), Lines: lines})
		if message.ChangedLines(d.Text) != message.ChangedLines(text) {
			t.Errorf("changed lines are lost: %q", d.Text)
		}
		if d.Changed() < 0 || (d.Changed() != message.ChangedLines(text) && d.Notice() == "") {
			t.Errorf("%d changed lines, with the notice %q", d.Changed(), d.Notice())
		}
	})
}
