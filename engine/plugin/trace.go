package plugin

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"runtime/debug"
	"slices"
	"sync"

	"gyrum.ai/internal/util/canonical"
)

// A trace stores an answer of a guest, so that the engine can use the answer again without running the guest. This
// works because a guest is deterministic: the same module, request and replies always lead to the same answer.
//
// A trace has the capability calls of the guest, the digests of the host's replies, and the answer. When the same
// request comes again, the engine makes the same capability calls in the same order. It uses the stored answer only if
// every reply is the same as before. Then it does not need to load the module. So the state of the host is always
// observed again. A diff makes no capability calls, and its trace has none.
type trace struct {
	calls   []tracedCall
	results []json.RawMessage
}

type tracedCall struct {
	capability string
	request    []byte
	reply      [sha256.Size]byte
}

// walk repeats the capability calls of traces for one request. There may be several traces, which have different
// replies from some call on. walk returns the trace whose replies match those of the host, or nil if there is none. It
// also returns all capability calls that it made.
func walk(ctx context.Context, traces []*trace, d *dialogue) (hit *trace, made []exchange, err error) {
	for i := 0; len(traces) > 0; i++ {
		first := traces[0]
		if i == len(first.calls) {
			return first, made, nil
		}
		if d == nil {
			return nil, nil, nil // a function without a dialogue must not have capability calls
		}
		c := first.calls[i]
		reply, err := d.put(ctx, c.capability, c.request)
		if ctx.Err() != nil {
			return nil, nil, ctx.Err()
		}
		if err != nil {
			return nil, made, nil // run the guest, so that the error is reported as its own
		}
		made = append(made, exchange{c.capability, c.request, reply})
		digest := sha256.Sum256(reply)
		traces = slices.DeleteFunc(slices.Clone(traces), func(t *trace) bool {
			return i >= len(t.calls) || t.calls[i].reply != digest || t.calls[i].capability != c.capability || string(t.calls[i].request) != string(c.request)
		})
	}
	return nil, made, nil
}

// traceKey is a digest of everything that an answer depends on, except the host's replies.
type traceKey [sha256.Size]byte

// engineBuild identifies the parts of the engine that can change an answer. It depends on the build and on the constant
// rules. Increase rules by hand when this package changes its WASI functions, the scope check or the way it reads
// answers.
var engineBuild = sync.OnceValue(func() string {
	const rules = "2"
	if info, ok := debug.ReadBuildInfo(); ok {
		return canonical.Digest([]byte(rules + info.String()))
	}
	return rules
})

// traceKey returns the key of a request. If the digest of the module is unknown, the module never runs and there are no
// traces for the key.
func (s *sandbox) traceKey(export string, request []byte) traceKey {
	digest, _ := s.identity()
	basis, err := canonical.Marshal(struct {
		Boundary, Engine, Module, Export string
		Manifest                         *Manifest
		Limits                           Limits
	}{Boundary, engineBuild(), digest, export, s.manifest, s.limits})
	if err != nil {
		panic(err) // a Manifest has only types that JSON can encode
	}

	hash := sha256.New()
	hash.Write(basis)
	hash.Write(request)
	return traceKey(hash.Sum(nil))
}
