package term

import (
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
	"unicode/utf8"

	"gyrum.ai/app/ui/text"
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
	// drawn counts the lines on the screen.
	drawn int
	// board, unless nil, returns the current work and further lines in place of what.
	board  func() (string, []string)
	hidden bool
	timer  *time.Timer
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
func (p *Progress) Say(what string) { p.begin(what, nil) }

// Show is like Say for work that has several lines. lines must not call p, and must fit the height of the terminal.
func (p *Progress) Show(lines func() (what string, more []string)) { p.begin("", lines) }

func (p *Progress) begin(what string, board func() (string, []string)) {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.erase()
	p.what, p.board, p.since = what, board, time.Now()
}

// Aside erases the lines while use prints or asks, and then draws them again.
func (p *Progress) Aside(use func()) {
	if p == nil {
		use()
		return
	}
	p.mu.Lock()
	p.erase()
	p.hidden = true
	p.mu.Unlock()
	use()
	p.mu.Lock()
	defer p.mu.Unlock()
	p.hidden = false
	p.paint()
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
	p.paint()
}

// paint replaces the lines in one write, so that they do not flicker.
func (p *Progress) paint() {
	took := time.Since(p.since)
	if p.what == "" && p.board == nil || p.hidden || took < showDelay {
		return
	}
	what, more := p.what, []string(nil)
	if p.board != nil {
		what, more = p.board()
	}
	lines, width := append([]string{fmt.Sprintf("%s … %d s", what, int(took.Seconds()))}, more...), p.width()
	for i, line := range lines {
		if line = text.Clean(line); width > 1 && utf8.RuneCountInString(line) >= width {
			line = string([]rune(line)[:width-1])
		}
		lines[i] = "\x1b[2m" + line + "\x1b[0m"
	}
	// Without automatic wrapping, wide characters cannot add a row that the next erase would miss.
	fmt.Fprint(p.out, p.eraser()+"\x1b[?7l"+strings.Join(lines, "\n")+"\x1b[?7h")
	p.drawn = len(lines)
}

func (p *Progress) eraser() string {
	return "\r\x1b[K" + strings.Repeat("\x1b[A\x1b[K", max(0, p.drawn-1))
}

func (p *Progress) erase() {
	if p.drawn > 0 {
		fmt.Fprint(p.out, p.eraser())
		p.drawn = 0
	}
}
