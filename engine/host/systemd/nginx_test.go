package systemd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/system/sdbus"
)

// showProcesses replaces the processes in a directory. The master is 1. Each word is a letter for
// the title and a process ID. Those below 10 are older than the reload, and the others are newer.
func showProcesses(t *testing.T, root, words string) {
	titles := map[byte]string{
		'm': nginxMaster + " /usr/sbin/nginx", 'w': nginxServing, 'q': nginxLeaving, 'z': "",
		'c': "nginx: cache manager process", 'o': nginxServing, // the last one has another master
	}
	if err := os.RemoveAll(root); err != nil {
		t.Fatal(err)
	}

	for word := range strings.FieldsSeq("m1 " + words) {
		parent := 1
		if word[0] == 'o' || word == "m1" {
			parent = 0
		}
		ticks := int64(1)
		if len(word) > 2 {
			ticks = 1 << 38
		}

		dir := filepath.Join(root, word[1:])
		stat := fmt.Sprintf("%s (nginx) S %d %s%d", word[1:], parent, strings.Repeat("0 ", 17), ticks)
		err := errors.Join(os.MkdirAll(dir, 0o700), os.WriteFile(dir+"/stat", []byte(stat), 0o600),
			os.WriteFile(dir+"/cmdline", []byte(titles[word[0]]+"\x00"), 0o600))
		if err != nil {
			t.Fatal(err)
		}
	}
}

// reloading is a host on which nginx.service and other.service are reloaded.
type reloading struct {
	asked
	pauses int
	slept  time.Duration
	// otherExits is the time from which other.service has failed, or zero.
	otherExits time.Duration
}

func (r *reloading) Properties(_ context.Context, name string) (sdbus.Properties, error) {
	p := sdbus.Properties{ID: name, LoadState: "loaded", ActiveState: "active", SubState: "running", Type: "forking"}
	if name == "nginx.service" {
		p.MainPID = 1
	} else if r.otherExits > 0 && r.slept >= r.otherExits {
		p.ActiveState = "failed"
		p.SubState = "failed"
	}
	return p, nil
}

func (r *reloading) Activity(ctx context.Context, name string) (sdbus.Properties, error) {
	return r.Properties(ctx, name)
}

// writer returns a writer that sees the first processes at once, and the next after each pause.
func (r *reloading) writer(t *testing.T, c Config, processes ...string) *Writer {
	if _, ok := sdbus.BootTime(); !ok {
		t.Skip("this system has no time of its boot")
	}
	usual := procDir
	t.Cleanup(func() { procDir = usual })
	root := t.TempDir()
	procDir = root
	showProcesses(t, root, processes[0])

	c.Evidence = ReloadEvidence
	return NewWriter(NewUnits(r, c), control{a: &r.asked}, nil, func(_ context.Context, d time.Duration) {
		r.pauses++
		r.slept += max(d, nginxStep) // a slow look shortens the pause
		if r.pauses < len(processes) {
			showProcesses(t, root, processes[r.pauses])
		}
	})
}

var reloadOfNginx = host.UnitJob{Name: "nginx.service", Kind: host.ReloadUnit}

func TestTheWatchOverNginxEndsOnlyWithProof(t *testing.T) {
	const rejected, lost = "rejected the reload", "serves nothing"
	for name, c := range map[string]struct {
		processes string // at each look
		isProven  bool   // by the last of them
		failure   string
	}{
		"as many workers":    {processes: "w2 w3, w2 w3 w10 w11, w3 w10 w11, w10 w11", isProven: true},
		"fewer workers":      {processes: "w2 w3 w4, w2 w3 w4 w10, w10", isProven: true},
		"more workers":       {processes: "w2, w10 w11", isProven: true},
		"one worker":         {processes: "w2 c3, w2 c3 w10 c11, w10 c11", isProven: true},
		"long requests":      {processes: "w2 w3 q4, q2 q4 w10 w11", isProven: true},
		"a slow new worker":  {processes: "w2, w2 w10 m11, w10 m11, w10 w11", isProven: true},
		"beside a container": {processes: "w2 o3, w2 o3 w10, o3 w10", isProven: true},

		"a crash of the only worker":      {processes: "w2, z2, w10"},
		"crashes of all workers":          {processes: "w2 w3, w3 w10, w10 w11"},
		"a crash beside a long request":   {processes: "w2 q3, q3 w10"},
		"a crash beside a container":      {processes: "w2, w10 o11"},
		"a new worker that is very slow":  {processes: "w2, w2 m10, m10"},
		"no worker before":                {processes: ", w10"},
		"a rejection":                     {processes: "w2 w3", failure: rejected},
		"a rejection and a crash":         {processes: "w2 w3, w3 w10", failure: rejected},
		"an old worker that stays":        {processes: "w2, w2 w10", failure: rejected},
		"a fatal error of the new ones":   {processes: "w2, w2 m10, w2 z10, q2", failure: lost},
		"a fatal error after their start": {processes: "w2, w2 w10, ", failure: lost},
	} {
		t.Run(name, func(t *testing.T) {
			var r reloading
			looks := strings.Split(c.processes, ",")

			err := r.writer(t, Config{}, looks...).Run(t.Context(), []host.UnitJob{reloadOfNginx})[0]

			if (err != nil) != (c.failure != "") || !strings.Contains(fmt.Sprint(err), c.failure) {
				t.Errorf("got %v", err)
			}
			if c.isProven && r.pauses != len(looks)-1 {
				t.Errorf("the watch has ended after %d pauses", r.pauses)
			}
			if !c.isProven && r.pauses <= len(looks) {
				t.Errorf("the watch has ended without proof, after %d pauses", r.pauses)
			}
		})
	}
}

func TestAnotherServiceIsWatchedBeyondTheProofOfNginx(t *testing.T) {
	r := reloading{otherExits: watchTime * 3 / 5}
	w := r.writer(t, Config{}, "w2", "w2 w10", "w10")

	errs := w.Run(t.Context(), []host.UnitJob{reloadOfNginx, {Name: "other.service", Kind: host.ReloadUnit}})

	if errs[0] != nil || !strings.Contains(fmt.Sprint(errs[1]), "other.service exited") {
		t.Errorf("got %v", errs)
	}
}

func TestAProbeFollowsTheProofOfNginxAndLosesNoTime(t *testing.T) {
	var r reloading
	var first time.Time
	probe := func(context.Context, host.UnitHealth, []string) error {
		if first.IsZero() {
			first = time.Now()
		}
		return errors.New("status 502")
	}
	job := reloadOfNginx
	job.Query.Health = &host.UnitHealth{Timeout: time.Millisecond}

	err := r.writer(t, Config{Probe: probe}, "w2", "w2 w10", "w10").Run(t.Context(), []host.UnitJob{job})[0]

	if !strings.Contains(fmt.Sprint(err), "status 502") || r.pauses != 2 {
		t.Errorf("got %v after %d pauses", err, r.pauses)
	}
	if patience := time.Since(first); patience < watchTime/2 { // a slow machine only adds to it
		t.Errorf("the probe was given up after %v", patience)
	}
}
