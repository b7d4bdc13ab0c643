package term

import (
	"fmt"
	"io"
	"sync"
	"time"
	"unicode/utf8"

	"gyrum.ai/cmd/gyrum/internal/text"
)

// showDelay is the time after which work is shown as progress.
const showDelay = 400 * time.Millisecond

// Progress is a line on a terminal that shows the current work and how long it has taken. Call Pause before you print
// anything else. A nil Progress shows nothing.
type Progress struct {
	mu    sync.Mutex
	out   io.Writer
	width func() int
	what  string
	since time.Time
	drawn bool
	timer *time.Timer
}

// NewProgress returns a line on the terminal out. width returns the terminal's number of columns.
func NewProgress(out io.Writer, width func() int) *Progress {
	p := &Progress{out: out, width: width}
	p.mu.Lock() // draw uses the timer
	defer p.mu.Unlock()
	p.timer = time.AfterFunc(showDelay, p.draw)
	return p
}

// Say sets the current work.
func (p *Progress) Say(what string) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.erase()
	p.what, p.since = what, time.Now()
}

// Update changes the text of the current work without restarting its clock. It does nothing while the line is paused.
func (p *Progress) Update(what string) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.what != "" {
		p.what = what
	}
}

// Pause erases the line until the next call of Say.
func (p *Progress) Pause() { p.Say("") }

// Close erases the line and stops showing progress.
func (p *Progress) Close() {
	if p == nil {
		return
	}
	p.Pause()
	p.timer.Stop()
}

// draw shows the current work, and calls itself again after a while.
func (p *Progress) draw() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.timer.Reset(showDelay)
	took := time.Since(p.since)
	if p.what == "" || took < showDelay {
		return
	}
	line := fmt.Sprintf("%s … %d s", text.Clean(p.what), int(took.Seconds()))
	if w := p.width(); w > 1 && utf8.RuneCountInString(line) >= w {
		line = string([]rune(line)[:w-1])
	}
	fmt.Fprintf(p.out, "\r\x1b[K\x1b[2m%s\x1b[0m", line)
	p.drawn = true
}

func (p *Progress) erase() {
	if p.drawn {
		fmt.Fprint(p.out, "\r\x1b[K")
		p.drawn = false
	}
}
