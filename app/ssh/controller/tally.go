package controller

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/internal/util/words"
)

// slowStep is the time after which a step is printed as a plain line, if there are no live lines.
const slowStep = 5 * time.Second

// tally is the progress of a phase.
type tally struct {
	sync.Mutex
	done, total int
	active      map[string]*step
	// notices are those that any host has sent during the command.
	notices []string
}

// step is what a host is doing.
type step struct {
	what  string
	since time.Time
}

func (t *tally) finished() {
	t.Lock()
	defer t.Unlock()
	t.done++
}

// set returns nil if what is empty, which ends the host's line.
func (t *tally) set(host, what string) *step {
	t.Lock()
	defer t.Unlock()
	if delete(t.active, host); what == "" {
		return nil
	}
	if t.active == nil {
		t.active = map[string]*step{}
	}
	t.active[host] = &step{what, time.Now()}
	return t.active[host]
}

func (t *tally) isCurrent(host string, s *step) bool {
	t.Lock()
	defer t.Unlock()
	return t.active[host] == s
}

// isNew reports whether no host has sent a notice before, and remembers it.
func (t *tally) isNew(notice string) bool {
	t.Lock()
	defer t.Unlock()

	if slices.Contains(t.notices, notice) {
		return false
	}
	t.notices = append(t.notices, notice)
	return true
}

// lines returns the count of hosts, and a line for each active one. If they exceed rows, the slowest get one.
func (t *tally) lines(rows int, now time.Time) (count string, lines []string) {
	t.Lock()
	defer t.Unlock()
	names, width := slices.Sorted(maps.Keys(t.active)), 0
	if len(names) > rows {
		slices.SortStableFunc(names, func(a, b string) int { return t.active[a].since.Compare(t.active[b].since) })
		names = names[:max(0, rows-1)]
		slices.Sort(names)
	}
	for _, name := range names {
		width = max(width, len(name))
	}
	for _, name := range names {
		lines = append(lines, fmt.Sprintf("    %-*s %3d s  %s", width, name, int(now.Sub(t.active[name].since).Seconds()), t.active[name].what))
	}
	if more := len(t.active) - len(names); more > 0 && rows > 0 {
		lines = append(lines, fmt.Sprintf("    and %d more", more))
	}
	return fmt.Sprintf("%d of %s done", t.done, words.Count(t.total, "host")), lines
}

// begin starts a phase on some hosts. No call may be running.
func (c *Controller) begin(hosts int, timeout time.Duration) {
	c.tally.Lock()
	c.tally.done, c.tally.total = 0, hosts
	c.tally.Unlock()
	c.Transport.Limit(cmp.Or(c.Timeout, timeout))
	c.Bar.Show(func() (string, []string) { return c.tally.lines(cmp.Or(c.Rows(), 24)-3, time.Now()) })
}

// progress is remote.Target.Progress.
func (c *Controller) progress(host, what string) {
	if notice, ok := strings.CutPrefix(what, remote.NoticePrefix); ok {
		if c.tally.isNew(notice) {
			c.atConsole(func() { c.Say("%s: %s", host, text.Clean(notice)) })
		}
		return
	}

	s := c.tally.set(host, what)
	if s == nil || c.Bar != nil || c.Quiet || c.JSON {
		return
	}
	time.AfterFunc(slowStep, func() {
		c.atConsole(func() {
			if c.tally.isCurrent(host, s) {
				c.Say("%s: %s", host, text.Clean(what))
			}
		})
	})
}
