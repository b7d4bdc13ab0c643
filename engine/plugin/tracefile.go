package plugin

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"slices"
)

// A trace file holds the traces of one request. It starts with a line that names the format. Then come the SHA-256
// digest of the rest, the key and the traces. Lists and fields have their length in front. The engine ignores a file
// with any other content.
const traceMagic = "gyrum trace 1\n"

// Limits of a trace file.
const (
	maxTraces     = 4
	maxTraceBytes = 8 << 20
)

var errTrace = errors.New("the cached result is corrupt")

// encodeTraces returns the content of a trace file. It omits the last traces if the file would become too large. It
// returns nil if the first trace alone is too large.
func encodeTraces(key traceKey, traces []*trace) []byte {
	var encoded [][]byte
	size := 0
	for _, t := range traces[:min(len(traces), maxTraces)] {
		one := encodeTrace(t)
		size += len(one)
		if size > maxTraceBytes {
			break
		}
		encoded = append(encoded, one)
	}
	if len(encoded) == 0 {
		return nil
	}

	count := binary.AppendUvarint(nil, uint64(len(encoded)))
	return sealTrace(key, slices.Insert(encoded, 0, count)...)
}

// sealTrace returns the traces with the format, the checksum and the key in front.
func sealTrace(key traceKey, traces ...[]byte) []byte {
	var sum [sha256.Size]byte
	file := bytes.Join(slices.Insert(traces, 0, []byte(traceMagic), sum[:], key[:]), nil)

	sum = sha256.Sum256(file[len(traceMagic)+len(sum):])
	copy(file[len(traceMagic):], sum[:])
	return file
}

func encodeTrace(t *trace) []byte {
	size := 2 * binary.MaxVarintLen32
	for _, c := range t.calls {
		size += len(c.capability) + len(c.request) + len(c.reply) + 2*binary.MaxVarintLen32
	}
	for _, r := range t.results {
		size += len(r) + binary.MaxVarintLen32
	}

	b := binary.AppendUvarint(make([]byte, 0, size), uint64(len(t.calls)))
	for _, c := range t.calls {
		b = appendBytes(b, []byte(c.capability))
		b = appendBytes(b, c.request)
		b = append(b, c.reply[:]...)
	}
	b = binary.AppendUvarint(b, uint64(len(t.results)))
	for _, r := range t.results {
		b = appendBytes(b, r)
	}
	return b
}

func appendBytes(b, field []byte) []byte {
	return append(binary.AppendUvarint(b, uint64(len(field))), field...)
}

// decodeTraces reads a trace file. It returns an error if the file has another key. The returned traces share the
// memory of raw.
func decodeTraces(key traceKey, raw []byte) ([]*trace, error) {
	rest, ok := bytes.CutPrefix(raw, []byte(traceMagic))
	if !ok || len(rest) < sha256.Size+len(key) {
		return nil, errTrace
	}
	body := rest[sha256.Size:]
	if sum := sha256.Sum256(body); !bytes.Equal(sum[:], rest[:sha256.Size]) || !bytes.Equal(body[:len(key)], key[:]) {
		return nil, errTrace
	}
	r := &sectionReader{in: body[len(key):]}
	var traces []*trace
	r.each(func() {
		t := &trace{}
		r.each(func() {
			c := tracedCall{capability: string(r.bytes()), request: r.bytes()}
			copy(c.reply[:], r.take(sha256.Size))
			t.calls = append(t.calls, c)
		})
		r.each(func() { t.results = append(t.results, r.bytes()) })
		traces = append(traces, t)
	})
	if r.err != nil || len(r.in) > 0 {
		return nil, errTrace
	}
	return traces, nil
}
