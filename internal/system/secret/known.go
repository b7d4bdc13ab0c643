package secret

import (
	"bytes"
	"io"
	"slices"
	"strings"
	"sync"
)

// The lengths of the texts that Known looks for. Shorter ones occur by chance, and a longer one is found by its first part.
const (
	minValue = 4 // of a whole value
	minLine  = 8 // of a line in a value of several lines
	maxText  = 4096
)

// Known has the values of the secrets that a run has seen. It hides them in the output of programs and in errors. The
// zero value knows none. It is safe for concurrent use.
type Known struct {
	mu    sync.Mutex
	texts [][]byte // the longest first
	has   map[string]bool
}

// Add adds a value. A value of several lines is found by each line alone, since programs print parts of it.
func (k *Known) Add(v Value) {
	if k == nil {
		return
	}
	whole := bytes.TrimSpace(v.Bytes())
	lines, least := bytes.Split(whole, []byte("\n")), minValue
	if len(lines) > 1 {
		least = minLine
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.has == nil {
		k.has = map[string]bool{}
	}

	before := len(k.texts)
	for _, line := range lines {
		for line = bytes.TrimSpace(line); len(line) >= least; line = line[min(len(line), maxText):] {
			text := line[:min(len(line), maxText)]
			if !k.has[string(text)] {
				k.has[string(text)] = true
				k.texts = append(k.texts, bytes.Clone(text))
			}
		}
	}
	if len(k.texts) > before {
		slices.SortStableFunc(k.texts, func(a, b []byte) int { return len(b) - len(a) })
	}
}

// snapshot returns the texts as they are now.
func (k *Known) snapshot() [][]byte {
	if k == nil {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	return slices.Clone(k.texts)
}

// Hide returns the text with [secret] in place of every known secret.
func (k *Known) Hide(text string) string {
	var out strings.Builder
	w := k.Writer(&out)
	_, _ = io.WriteString(w, text) // a Builder does not fail
	_ = w.Close()
	return out.String()
}

// HideParts returns the beginning and the end of a text without known secrets. There may be something missing between the
// two, so it also hides a secret of which only the end is left.
func (k *Known) HideParts(head, tail string) string {
	cut := 0
	for _, text := range k.snapshot() {
		for n := min(len(text)-1, len(tail)); n > 0; n-- {
			begin, end := string(text[:len(text)-n]), string(text[len(text)-n:])
			if strings.HasPrefix(tail, end) && (n >= minValue || strings.HasSuffix(head, begin)) {
				cut = max(cut, n)
			}
		}
	}
	if cut > 0 {
		return k.Hide(head) + redacted + k.Hide(tail[cut:])
	}
	return k.Hide(head) + k.Hide(tail)
}

// Writer returns a writer that passes on what it gets, with [secret] in place of every known secret. It finds a secret
// also if that comes in several parts. Close writes the rest; it does not close to.
func (k *Known) Writer(to io.Writer) io.WriteCloser { return &hider{to: to, texts: k.snapshot()} }

type hider struct {
	to    io.Writer
	texts [][]byte
	held  []byte // may be the beginning of a secret
}

func (h *hider) Write(p []byte) (int, error) {
	if len(h.texts) == 0 {
		return h.to.Write(p)
	}
	h.held = append(h.held, p...)
	return len(p), h.pass(len(h.texts[0]) - 1)
}

// Close hides the beginning of a secret at the end too: the program may have been cut off while it printed.
func (h *hider) Close() error {
	if len(h.texts) == 0 {
		return nil
	}
	if err := h.pass(0); err != nil {
		return err
	}
	rest := h.held
	for _, text := range h.texts {
		for n := min(len(text)-1, len(rest)); n >= minValue; n-- {
			if bytes.HasSuffix(rest, text[:n]) {
				_, err := h.to.Write(append(slices.Clip(rest[:len(rest)-n]), redacted...))
				return err
			}
		}
	}
	_, err := h.to.Write(rest)
	return err
}

// pass writes what is decided. It keeps the last bytes, in which a secret may begin that is not complete yet.
func (h *hider) pass(keep int) error {
	var out []byte
	rest := h.held
	for {
		at, length := h.first(rest)
		if at < 0 || keep > 0 && at >= len(rest)-keep { // a longer secret may begin at the same place
			break
		}
		out = append(append(out, rest[:at]...), redacted...)
		rest = rest[at+length:]
	}
	if keep == 0 {
		keep = min(len(rest), len(h.texts[0])-1) // Close looks at it
	}
	if decided := len(rest) - keep; decided > 0 {
		out, rest = append(out, rest[:decided]...), rest[decided:]
	}
	h.held = append(h.held[:0], rest...)
	_, err := h.to.Write(out)
	return err
}

// first returns the place of the first secret, and its length. Of several at one place it takes the longest.
func (h *hider) first(in []byte) (at, length int) {
	at = -1
	for _, text := range h.texts {
		window := in
		if at >= 0 {
			window = in[:min(len(in), at+len(text)-1)] // only an earlier one counts
		}
		if i := bytes.Index(window, text); i >= 0 {
			at, length = i, len(text)
		}
	}
	return at, length
}
