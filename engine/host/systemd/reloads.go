package systemd

import (
	"context"
	"encoding/json"
	"strconv"
	"strings"

	"gyrum.ai/internal/util/tool"
)

// LastReload returns when the last reload of a unit began that systemd completed, in nanoseconds since the epoch. It returns zero if the
// journal does not have it or cannot be read, so that the unit counts as not reloaded.
// systemd itself forgets the time when it reads the unit files again.
func LastReload(ctx context.Context, unit string) int64 {
	entries, err := tool.Journal(ctx, "--output=json", "--output-fields=JOB_ID,JOB_RESULT", "--lines=2", "_PID=1", "UNIT="+unit, "JOB_TYPE=reload")
	if err != nil {
		return 0
	}
	return completedReload(entries)
}

// completedReload returns when a reload began. The entries are the last two about reloads: one for the beginning and one for the end.
func completedReload(entries string) int64 {
	type entry struct {
		Time   string `json:"__REALTIME_TIMESTAMP"`
		Job    string `json:"JOB_ID"`
		Result string `json:"JOB_RESULT"`
	}
	lines := strings.Split(entries, "\n")
	if len(lines) != 2 {
		return 0
	}
	var begin, end entry
	if json.Unmarshal([]byte(lines[0]), &begin) != nil || json.Unmarshal([]byte(lines[1]), &end) != nil || begin.Job != end.Job || end.Result != "done" {
		return 0
	}
	microseconds, _ := strconv.ParseInt(begin.Time, 10, 64)
	return microseconds * 1000
}
