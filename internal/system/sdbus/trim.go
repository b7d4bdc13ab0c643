package sdbus

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"strings"
	"sync/atomic"
)

// trimmer is a D-Bus socket that removes what gyrum would only decode and discard: nine in ten of a unit's properties, and most signals.
// Decoding those took a third of the CPU time of starting services.
type trimmer struct {
	io.ReadWriteCloser
	in *bufio.Reader
	// allSignals is set if other signals than JobRemoved are needed.
	allSignals bool
	// begun is set once the authentication has ended, and messages follow.
	begun  atomic.Bool
	unread []byte
}

// Sizes and codes from the D-Bus specification, "Message Format".
const (
	fixedHeader    = 16
	maxMessage     = 1 << 27
	maxNesting     = 64
	signalMessage  = 4
	memberField    = 3
	signatureField = 8
)

func newTrimmer(socket io.ReadWriteCloser, allSignals bool) *trimmer {
	return &trimmer{ReadWriteCloser: socket, in: bufio.NewReaderSize(socket, 64<<10), allSignals: allSignals}
}

func (t *trimmer) Write(p []byte) (int, error) {
	if string(p) == "BEGIN\r\n" {
		t.begun.Store(true)
	}
	return t.ReadWriteCloser.Write(p)
}

func (t *trimmer) Read(p []byte) (int, error) {
	for len(t.unread) == 0 {
		if !t.begun.Load() {
			return t.in.Read(p)
		}
		head, err := t.in.Peek(fixedHeader)
		if err != nil {
			return 0, err
		}
		order := orderOf(head)
		size := (fixedHeader+int64(order.Uint32(head[12:]))+7)&^7 + int64(order.Uint32(head[4:]))
		if size > maxMessage {
			return 0, errors.New("a D-Bus message is too long")
		}
		message := make([]byte, size)
		if _, err := io.ReadFull(t.in, message); err != nil {
			return 0, err
		}
		t.unread = trim(message, t.allSignals)
	}
	n := copy(p, t.unread)
	t.unread = t.unread[n:]
	return n, nil
}

func orderOf(message []byte) binary.ByteOrder {
	if message[0] == 'B' {
		return binary.BigEndian
	}
	return binary.LittleEndian
}

// trim returns a message without the properties that decode does not read, or nil for a signal that is not needed. It leaves a malformed
// message to the decoder.
func trim(message []byte, allSignals bool) []byte {
	w := &wire{data: message, order: orderOf(message), at: fixedHeader - 4}
	var member, signature []byte
	for end := w.arrayEnd(); w.at < end && !w.bad; {
		w.align(8)
		switch code, kind := w.take(1), string(w.signature()); {
		case w.bad:
		case code[0] == memberField && kind == "s":
			member = w.text()
		case code[0] == signatureField && kind == "g":
			signature = w.signature()
		default:
			w.skip(kind, 0)
		}
	}
	switch w.align(8); {
	case w.bad:
	case message[1] == signalMessage && !allSignals && string(member) != "JobRemoved":
		return nil
	case message[1] != signalMessage && string(signature) == "a{sv}":
		return w.wantedProperties()
	}
	return message
}

// wantedProperties trims the body, which is next. The entries of a dictionary are aligned to 8 bytes, so they stay valid when they move.
func (w *wire) wantedProperties() []byte {
	body := w.at
	end := w.arrayEnd()
	if w.align(8); w.bad {
		return w.data
	}
	first, out := w.at, bytes.Clone(w.data[:w.at])
	for w.at < end && !w.bad {
		w.align(8)
		from := w.at
		name := w.text()
		if w.skip("v", 0); !w.bad && decoded()[string(name)] {
			out = append(append(out, make([]byte, -len(out)&7)...), w.data[from:w.at]...)
		}
	}
	if w.bad {
		return w.data
	}
	w.order.PutUint32(out[4:], uint32(len(out)-body))
	w.order.PutUint32(out[body:], uint32(len(out)-first))
	return out
}

// wire is a position in a message. bad is set once something did not fit.
type wire struct {
	data  []byte
	order binary.ByteOrder
	at    int
	bad   bool
}

func (w *wire) take(n int) []byte {
	if w.bad = w.bad || n < 0 || n > len(w.data)-w.at; w.bad {
		return nil
	}
	w.at += n
	return w.data[w.at-n : w.at]
}

func (w *wire) align(to int) { w.take(-w.at & (to - 1)) }

func (w *wire) length() int {
	w.align(4)
	if raw := w.take(4); !w.bad {
		return int(w.order.Uint32(raw))
	}
	return 0
}

// arrayEnd reads the length of an array of structs or dictionary entries, and returns its end.
func (w *wire) arrayEnd() int {
	n := w.length()
	return (w.at+7)&^7 + n
}

func (w *wire) text() []byte { return bytes.TrimSuffix(w.take(w.length()+1), []byte{0}) }

func (w *wire) signature() []byte {
	if n := w.take(1); !w.bad {
		return bytes.TrimSuffix(w.take(int(n[0])+1), []byte{0})
	}
	return nil
}

// alignments has the alignment of each type. For the types in fixedSize, that is also the size.
var alignments = [256]int{'y': 1, 'n': 2, 'q': 2, 'b': 4, 'i': 4, 'u': 4, 'h': 4, 'x': 8, 't': 8, 'd': 8, 's': 4, 'o': 4, 'g': 1, 'v': 1, 'a': 4, '(': 8, '{': 8}

const fixedSize = "ynqbiuhxtd"

// skip passes over the values of a signature.
func (w *wire) skip(signature string, depth int) {
	w.bad = w.bad || depth > maxNesting
	for i := 0; i < len(signature) && !w.bad; i++ {
		kind := signature[i]
		if kind == ')' {
			continue
		}
		w.align(max(1, alignments[kind]))
		switch {
		case strings.IndexByte(fixedSize, kind) >= 0:
			w.take(alignments[kind])
		case kind == 's' || kind == 'o':
			w.text()
		case kind == 'g':
			w.signature()
		case kind == 'v':
			w.skip(string(w.signature()), depth+1)
		case kind == 'a' && i+1 < len(signature):
			n := w.length()
			w.align(max(1, alignments[signature[i+1]]))
			w.take(n)
			i = lastOfType(signature, i)
		case kind != '(':
			w.bad = true
		}
	}
}

// lastOfType returns the index of the last character of the type that begins at an index.
func lastOfType(signature string, i int) int {
	for open := 0; i < len(signature); i++ {
		switch signature[i] {
		case 'a':
			continue
		case '(', '{':
			open++
		case ')', '}':
			open--
		}
		if open <= 0 {
			break
		}
	}
	return i
}
