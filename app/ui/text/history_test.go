package text

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"gyrum.ai/engine/journal"
)

var historyNow = time.Date(2026, 12, 29, 18, 0, 0, 0, time.UTC)

func everydayRuns() []HistoryEntry {
	const upload, unit = "file:/etc/nginx/conf.d/upload.conf", "systemd_unit:nginx.service"
	var runs []HistoryEntry
	add := func(kind string, exit *int, changes ...HistoryChange) *HistoryEntry {
		at := historyNow.Add(time.Duration(len(runs)-20) * 7 * time.Hour)
		id := fmt.Sprintf("01MAZHN%03dAR55RC3MH1GRRS9K", len(runs)*37)
		summary := journal.Summary{RunID: id, Kind: kind, StartedAt: at, ExitCode: exit, Items: len(changes), Executed: len(changes)}
		runs = append(runs, HistoryEntry{Summary: summary, Changed: changes})
		return &runs[len(runs)-1]
	}
	named := func(ids ...string) (changes []HistoryChange) {
		for _, id := range ids {
			changes = append(changes, HistoryChange{Resource: id})
		}
		return changes
	}
	add("apply", new(0), named("package:nginx", "user:app", "directory:/srv/app", upload, unit)...).StartedAt = historyNow.AddDate(-1, 0, 0)
	add("apply", new(0), named(upload, unit, unit)...)
	add("apply", new(1), HistoryChange{Resource: upload, Failed: true}).Refused = true
	add("apply", new(1), HistoryChange{Resource: upload}, HistoryChange{Resource: unit, Failed: true})
	add("undo", new(0), named(upload, unit)...)
	add("check", nil, HistoryChange{Resource: "file:/etc/motd", Edit: true})
	add("check", nil).Items = 1
	add("apply", new(0), HistoryChange{Resource: "file:/etc/motd", Edit: true})
	add("check", nil)
	add("patch", new(0), named("package:openssl", "package:libssl3", "package:curl", "package:libcurl4", "package:tzdata")...)
	add("cleanup", new(0), named("file:/etc/systemd/system/nftables.service.d/fail2ban.conf", "package:fail2ban")...)
	add("apply", nil, HistoryChange{Resource: "command:migrate", Failed: true})
	add("apply", new(2), named("command:migrate")...)
	add("apply", new(0))
	return runs
}

func TestGoldenHistory(t *testing.T) {
	for _, width := range []int{80, 120} {
		golden := fmt.Sprintf("testdata/history.%d.txt", width)
		got := FromHost("web-1", Style{}.History(everydayRuns(), width-len("web-1 | "), historyNow))
		if *update {
			if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
				t.Fatal(err)
			}
		}
		want, err := os.ReadFile(golden)
		if err != nil || got != string(want) {
			t.Errorf("%s differs (-update writes it): %v\n%s", golden, err, got)
		}
	}
}

func TestEachLineOfTheHistoryFits(t *testing.T) {
	for width := 45; width < 130; width++ {
		for _, s := range []Style{{}, {ASCII: true}} {
			for _, line := range strings.Split(s.History(everydayRuns(), width, historyNow), "\n") {
				if utf8.RuneCountInString(line) > width {
					t.Errorf("wider than %d: %s", width, line)
				}
			}
		}
	}
}
