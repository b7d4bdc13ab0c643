package process

import (
	"slices"
	"unicode/utf8"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/util/canonical"
)

// keepBytes is how many bytes are recorded from the beginning of a stream, and as many from its end.
const keepBytes = 8 << 10

// Output keeps the beginning and the end of what is written to it, and counts all bytes. The zero value is ready to
// use. It is an io.Writer that never fails, so a program that prints without end is not stopped and does not fill the
// memory.
type Output struct {
	head, tail []byte
	total      int64
	whole      bool // the head has no limit
}

// Write accepts all of p.
func (o *Output) Write(p []byte) (int, error) {
	n := len(p)
	o.total += int64(n)
	if o.whole {
		o.head = append(o.head, p...)
		return n, nil
	}
	if room := keepBytes - len(o.head); room > 0 {
		take := min(room, len(p))
		o.head = append(o.head, p[:take]...)
		p = p[take:]
	}
	o.tail = append(o.tail, p...)
	if len(o.tail) > 2*keepBytes {
		o.tail = append(o.tail[:0], o.tail[len(o.tail)-keepBytes:]...)
	}
	return n, nil
}

// Record returns the stream as a report shows it. It leaves out characters that are cut in two.
func (o *Output) Record() host.CommandOutput {
	tail := o.tail[max(0, len(o.tail)-keepBytes):]
	n := len(trimEnd(o.head))
	head := o.head[:n:n]
	if o.total > keepBytes+int64(len(tail)) { // the middle is missing
		tail = trimStart(tail)
	} else { // a character may be split between head and tail
		tail = slices.Concat(o.head[n:], tail)
	}
	return host.CommandOutput{Head: canonical.Text(string(head)), Tail: canonical.Text(string(tail)), Bytes: o.total}
}

// End returns at most n bytes from the end, for an error text.
func (o *Output) End(n int) string {
	all := slices.Concat(o.head, o.tail)
	if len(all) > n {
		all = trimStart(all[len(all)-n:])
	}
	return canonical.Text(string(all))
}

// trimStart drops an incomplete character at the beginning.
func trimStart(b []byte) []byte {
	for len(b) > 0 && !utf8.RuneStart(b[0]) {
		b = b[1:]
	}
	return b
}

// trimEnd drops an incomplete character at the end.
func trimEnd(b []byte) []byte {
	for i := 1; i <= utf8.UTFMax && i <= len(b); i++ {
		if c := b[len(b)-i]; utf8.RuneStart(c) {
			if c >= utf8.RuneSelf && !utf8.FullRune(b[len(b)-i:]) {
				return b[:len(b)-i]
			}
			return b
		}
	}
	return b
}
