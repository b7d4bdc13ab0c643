package text

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
)

var update = flag.Bool("update", false, "write the golden files")

// Each testdata/NAME.json holds the one report of a check or the two of an apply, one a line, as the program prints
// them with -o json. NAME.txt is the page that a pipe gets, NAME.narrow.txt an ASCII one of 60 columns, NAME.color.txt
// a coloured one with escapes written as ESC.
func TestGoldenPages(t *testing.T) {
	files, err := filepath.Glob("testdata/*.json")
	if err != nil || len(files) == 0 {
		t.Fatal("no fixtures", err)
	}
	for _, file := range files {
		reports := read(t, file)
		stem := strings.TrimSuffix(file, ".json")
		for _, v := range []struct {
			suffix string
			style  Style
		}{
			{".txt", Style{}},
			{".narrow.txt", Style{ASCII: true, Width: 60}},
			{".color.txt", Style{Color: true}},
		} {
			golden := stem + v.suffix
			if _, err := os.Stat(golden); err != nil && v.suffix != ".txt" {
				continue
			}
			t.Run(strings.TrimPrefix(golden, "testdata/"), func(t *testing.T) {
				got := strings.ReplaceAll(page(v.style, reports), "\x1b", "ESC")
				if *update {
					if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
						t.Fatal(err)
					}
				}
				want, _ := os.ReadFile(golden)
				if got != string(want) {
					t.Errorf("%s differs (go test ./internal/ui/text -update writes it)\ngot:\n%s\nwant:\n%s", golden, got, want)
				}
			})
		}
	}
}

func page(s Style, reports []*drift.Report) string {
	o := Options{
		Command: "gyrum apply --host t",
		Unseen:  "Some resources need root to be seen: sudo gyrum check --host t",
	}
	if len(reports) == 2 {
		var b strings.Builder
		f := s.NewResultPrinter(reports[0].Items)
		for _, it := range reports[0].Items {
			b.WriteString(f.Item(it))
		}
		return b.String() + s.Verdict(reports[0], reports[1], o)
	}
	return s.Plan(reports[0], o)
}

func read(t *testing.T, file string) []*drift.Report {
	t.Helper()
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var out []*drift.Report
	dec := json.NewDecoder(bytes.NewReader(raw))
	for dec.More() {
		r := new(drift.Report)
		if err := dec.Decode(r); err != nil {
			t.Fatal(file, err)
		}
		r.Count(r.Stats.ResourcesChecked)
		out = append(out, r)
	}
	return out
}

func TestAPlanOfWhichNothingWouldBeDoneNamesNoCommand(t *testing.T) {
	r := read(t, "testdata/bare.json")[0]
	o := Options{Command: "gyrum apply"}
	if got := (Style{}).Plan(r, o); !strings.Contains(got, "--confirm-plan") {
		t.Errorf("got\n%s", got)
	}
	for i := range r.Items {
		r.Items[i].HeldBack = "package:p"
	}
	if got := (Style{}).Plan(r, o); strings.Contains(got, "plan  ") || strings.Contains(got, "--confirm-plan") {
		t.Errorf("got\n%s", got)
	}
}

func TestWhatAnOlderVersionRecordedShowsItsVerbAndReason(t *testing.T) {
	it := read(t, "testdata/drifted.json")[0].Items[6]
	it.Changes, it.Reason.Text = nil, "the content differs"
	for _, result := range []*drift.Result{nil, {Status: drift.Applied}} {
		it.Result = result
		if got := (Style{}).NewResultPrinter([]drift.Item{it}).Item(it); !strings.Contains(got, "   write: the content differs\n") {
			t.Errorf("got\n%s", got)
		}
	}
}

// TestAResultLeavesOutWhatWasBlockedFromTheStart checks that an apply does not print a blocked action, such as the removal of thousands of
// files. The plan leaves it out too.
func TestAResultLeavesOutWhatWasBlockedFromTheStart(t *testing.T) {
	it := drift.Item{Resource: drift.ResourceRef{Type: "directory", ID: "directory:/srv"}, Severity: drift.SeverityError, Blocked: "too many",
		Action: drift.Action{Verb: drift.Write}, Changes: []drift.Change{{What: "remove", To: "a,b,c"}}, Result: &drift.Result{Status: drift.Blocked}}
	want := "  ! directory  /srv   blocked\n      blocked: too many\n"
	if got := (Style{}).NewResultPrinter([]drift.Item{it}).Item(it); !strings.HasSuffix(got, want) {
		t.Errorf("%q, want %q", got, want)
	}
}

func TestNoLineEndsInBlanks(t *testing.T) {
	it := drift.Item{Role: "r", Resource: drift.ResourceRef{Type: "systemd_unit", ID: "systemd_unit:a.service"}, Severity: drift.SeverityError,
		Action: drift.Action{Verb: drift.Noop}, Result: &drift.Result{Status: drift.Blocked, Error: "is masked"}}
	for line := range strings.Lines((Style{}).NewResultPrinter([]drift.Item{it}).Item(it)) {
		if strings.TrimRight(line, " \n") != strings.TrimSuffix(line, "\n") {
			t.Errorf("%q", line)
		}
	}
}

func TestQuietKeepsErrorsAndTheSummary(t *testing.T) {
	r := read(t, "testdata/errors.json")[0]
	got := Style{}.Plan(r, Options{Quiet: true, Command: "gyrum apply"})
	if strings.Contains(got, "confirm-plan") || strings.Contains(got, "/srv/app/ok") || !strings.Contains(got, "/srv/app/deep/x") {
		t.Errorf("got\n%s", got)
	}
}

func TestVerboseNamesWhatIsInSync(t *testing.T) {
	r := read(t, "testdata/bare.json")[0]
	got := Style{}.Plan(r, Options{Verbose: true, InSync: []drift.ResourceRef{{Type: "file", ID: "file:/etc/motd"}}})
	for _, want := range []string{"in sync\n", "✓ file  /etc/motd", "the package is not installed"} {
		if !strings.Contains(got, want) {
			t.Errorf("no %q in\n%s", want, got)
		}
	}
}

func TestContentDifferencesStandUnderTheirItem(t *testing.T) {
	r := read(t, "testdata/drifted.json")[0]
	got := Style{}.Plan(r, Options{Diff: func(it drift.Item) ([]string, string) {
		if it.Resource.ID == "file:/etc/gyrum/prober.yaml" {
			return []string{"@@ -1,1 +1,2 @@", "-a: 1", "+a: 2", "+\x1b[2J"}, "host and manifest"
		}
		return nil, ""
	}})
	want := "      host and manifest\n      @@ -1,1 +1,2 @@\n      -a: 1\n      +a: 2\n      +\\x1b[2J\n"
	if !strings.Contains(got, want) {
		t.Errorf("got\n%s", got)
	}
}

func TestNothingPrintedCanSteerATerminal(t *testing.T) {
	for in, want := range map[string]string{
		"plain é 日本":     "plain é 日本",
		"a\x1b[2Jb":      `a\x1b[2Jb`,
		"line\nbreak":    `line\nbreak`,
		"bad\xffbyte":    `bad\xffbyte`,
		"turn\u202eback": `turn\u202eback`,
	} {
		if got := Clean(in); got != want {
			t.Errorf("Clean(%q) = %q, want %q", in, got, want)
		}
	}
}

// TestOneProblemOneLine checks that a problem that many resources share is printed once.
func TestOneProblemOneLine(t *testing.T) {
	var items []drift.Item
	for i := range 40 {
		items = append(items, drift.Item{Role: "r", Resource: drift.ResourceRef{Type: "file", ID: fmt.Sprintf("file:/none/%d", i)},
			Severity: drift.SeverityError, Blocked: "the directory /none does not exist"})
	}
	items = append(items, drift.Item{Role: "r", Resource: drift.ResourceRef{Type: "file", ID: "file:/other"}, Severity: drift.SeverityDrift})
	r := &drift.Report{Host: "h", Items: items}
	r.Count(len(items))
	got := Style{}.Plan(r, Options{})
	if strings.Count(got, "does not exist") != 1 || !strings.Contains(got, "39 more resources have the same problem (-v lists them)") || !strings.Contains(got, "/other") {
		t.Error(got)
	}
	if got := (Style{}).Plan(r, Options{Verbose: true}); strings.Count(got, "does not exist") != 40 {
		t.Errorf("-v: %s", got)
	}
	r.Items = r.Items[:2]
	if got := (Style{}).Plan(r, Options{}); strings.Count(got, "does not exist") != 1 || strings.Count(got, "/none/") != 2 || !strings.Contains(got, "the same problem as above") {
		t.Error(got)
	}
}

// One package can need a hundred others.
func TestLongListsInNotes(t *testing.T) {
	for note, want := range map[string]string{
		"also installs a=1, b=1, c=1":                                   "also installs a=1, b=1, c=1",
		"also installs a=1, b=1, c=1, d=1, e=1, f=1; also upgrades g=2": "also installs a=1, b=1, c=1 and 3 more (-v lists them); also upgrades g=2",
	} {
		it := drift.Item{Role: "r", Resource: drift.ResourceRef{Type: "package", ID: "package:p"}, Severity: drift.SeverityDrift, Note: note}
		r := &drift.Report{Host: "h", Items: []drift.Item{it}}
		r.Count(1)
		if got := (Style{}).Plan(r, Options{}); !strings.Contains(got, "note: "+want+"\n") {
			t.Errorf("%s, want %s", got, want)
		}
		if got := (Style{}).Plan(r, Options{Verbose: true}); !strings.Contains(got, note) {
			t.Errorf("-v: %s, want %s", got, note)
		}
		it.Note, it.Expected = note+"; user a is not there yet", "user a is not there yet"
		it.Result = &drift.Result{Status: drift.Skipped, Error: "not necessary any more"}
		if got := (Style{}).NewResultPrinter([]drift.Item{it}).Item(it); !strings.HasSuffix(got, "note: "+want+"\n") {
			t.Errorf("skipped: %s, want %s", got, want)
		}
	}
}

func TestTheHistoryNamesWhoApproved(t *testing.T) {
	by := journal.Confirmer{How: journal.ByHash, User: "root", Via: "unit"}
	line := func() string {
		return Style{}.FullHistory([]HistoryEntry{{Summary: journal.Summary{RunID: "01", Kind: "apply", Confirmed: by}}})
	}
	if got := line(); !strings.Contains(got, "confirmed by hash, root (unit)") {
		t.Error(got)
	}
	by.People, by.Approval = "alice bob", "01KBCD"
	if got := line(); !strings.Contains(got, "approved by alice and bob in 01KBCD") {
		t.Error(got)
	}
}

// A host of a hub has the catalog without git, so git pull would say nothing about it.
func TestHowOldACatalogIs(t *testing.T) {
	now := time.Now()
	for _, row := range []struct {
		catalog drift.Checkout
		pull    bool
	}{
		{drift.Checkout{Revision: "4f2c91a0b7d3", FetchedAt: now}, false},
		{drift.Checkout{Revision: "4f2c91a0b7d3"}, true},
		{drift.Checkout{Revision: "4f2c91a0b7d3", BehindUpstream: new(1), FetchedAt: now}, true},
	} {
		if got := checkout(row.catalog, now); strings.Contains(got, "git pull") != row.pull {
			t.Error(got)
		}
	}
}

func TestAWarningIsNoSkippedAction(t *testing.T) {
	it := drift.Item{Resource: drift.ResourceRef{Type: "file", ID: "file:/a"}, Severity: drift.SeverityWarn, Reason: drift.Reason{Text: "unused"},
		Action: drift.Action{Verb: drift.Noop}}
	after := &drift.Report{Items: []drift.Item{it}}
	it.Result = &drift.Result{Status: drift.Skipped}
	executed := &drift.Report{Items: []drift.Item{it}}
	got := (Style{}).NewResultPrinter(executed.Items).Item(it) + (Style{}).Verdict(executed, after, Options{})
	if strings.Contains(got, "skipped") || !strings.Contains(got, "unused") || !strings.Contains(got, "converged: nothing to do") {
		t.Error(got)
	}
}

func TestAVerdictDoesNotRepeatTheNoteOfAFailedAction(t *testing.T) {
	it := drift.Item{Resource: drift.ResourceRef{Type: "file", ID: "file:/a"}, Severity: drift.SeverityDrift, Note: "its links stay",
		Warnings: []drift.Reason{{Text: "nothing loads it"}},
		Action:   drift.Action{Verb: drift.Write}}
	after := &drift.Report{Items: []drift.Item{it}}
	it.Result = &drift.Result{Status: drift.Failed}
	executed := &drift.Report{Items: []drift.Item{it}}
	got := (Style{}).NewResultPrinter(executed.Items).Item(it) + (Style{}).Verdict(executed, after, Options{})
	if strings.Count(got, "its links stay") != 1 || strings.Count(got, "  note: nothing loads it") != 1 {
		t.Error(got)
	}
}
