package host_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/hosttest"
	"gyrum.ai/internal/drift"
)

// cronLog is a service manager whose journal gives one answer to all questions.
type cronLog struct {
	host.Units
	messages string
	err      error
}

func (l cronLog) Log(context.Context, ...string) (string, error) { return l.messages, l.err }

func TestAJournalThatDoesNotAnswerIsNoCronWithoutComplaints(t *testing.T) {
	job := declare(`{"type":"cron_job","id":"cron_job:a","path":"/etc/cron.d/a","user":"app","state":"present","command":"true"}`)
	for want, log := range map[string]cronLog{
		"":                       {}, // a journal that does not reach back is no drift
		"cron rejected the file": {messages: "(*system*a) ERROR"},
		"it is unknown whether cron accepted the file: timed out": {err: errors.New("timed out")},
	} {
		h := hosttest.NewHost()
		h.FS.AddDir("/proc/7", 0o555, 0, 0)
		h.FS.AddFile("/run/crond.pid", "7\n", 0o644)
		h.FS.AddFile("/etc/cron.d/a", "@daily app true\n", 0o644)
		h.FS.AddFile("/etc/shadow", "app:*:::::::\n", 0o600)
		h.FS.AddFile("/etc/passwd", "root:x:0:0:::\napp:x:9:9:::\n", 0o644)
		config, _ := h.Configs()
		log.Units = config.Units
		config.Units = log
		s := &stage{t: t, r: host.NewReader(config, []drift.Resource{job})}
		reply := s.ask("file_stat", `{"path":"/etc/cron.d/a"}`)
		if !strings.Contains(reply, want) || strings.Contains(reply, `"job_`) != (want != "") {
			t.Errorf("want %q: %s", want, reply)
		}
	}
}
