package tape

import (
	"cmp"
	"context"
	"path"
	"slices"
	"sync"

	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Recorder forwards questions to a host and records them with their replies. Each resource type needs its own Querier,
// which For returns.
type Recorder struct {
	asker   host.Querier
	records records

	mu        sync.Mutex
	exchanges []Exchange
}

// NewRecorder returns a Recorder for the questions to asker about the resources rs.
func NewRecorder(asker host.Querier, rs []drift.Resource) *Recorder {
	return &Recorder{asker: asker, records: recordsOf(rs), exchanges: ciphertextsOf(rs)}
}

// For returns the Querier of one resource type.
func (r *Recorder) For(typ string) host.Querier {
	return askerFunc(func(ctx context.Context, capability string, request []byte) ([]byte, error) {
		reply, err := r.asker.Ask(ctx, capability, request)
		if err == nil {
			r.keep(Exchange{typ, capability, request, r.records.about(capability, request), reply})
		}
		return reply, err
	})
}

// Ask forwards and records a question of the engine itself, which belongs to no type.
func (r *Recorder) Ask(ctx context.Context, capability string, request []byte) ([]byte, error) {
	return r.For("").Ask(ctx, capability, request)
}

func (r *Recorder) keep(e Exchange) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.exchanges = append(r.exchanges, e)
}

// resolving is the name of the question that the engine asks without a plugin: where a folder leads after its symlinks
// are resolved.
const resolving = "resolve"

type folder struct {
	Folder string `json:"folder"`
}

type resolved struct {
	Folder string `json:"folder,omitempty"`
	Error  string `json:"error,omitempty"`
}

// Resolve returns a function that calls resolve and records its result. resolve must resolve the symlinks among the
// parent folders of a path.
func (r *Recorder) Resolve(resolve func(string) (string, error)) func(string) (string, error) {
	return func(p string) (string, error) {
		real, err := resolve(p)
		reply := resolved{Folder: path.Dir(real)}
		if err != nil {
			reply = resolved{Error: err.Error()}
		}
		q, qerr := canonical.Marshal(folder{path.Dir(p)})
		a, aerr := canonical.Marshal(reply)
		if qerr == nil && aerr == nil {
			r.keep(Exchange{Capability: resolving, Request: q, Reply: a})
		}
		return real, err
	}
}

// Tape returns everything that was recorded so far.
func (r *Recorder) Tape(h Header) *Tape {
	r.mu.Lock()
	defer r.mu.Unlock()
	h.Format = Format
	// Types ask concurrently. Sort by type, so that the order does not depend on which type asked first.
	byType := func(a, b Exchange) int { return cmp.Compare(a.Type, b.Type) }
	return &Tape{Header: h, Exchanges: append(slices.SortedStableFunc(slices.Values(r.exchanges), byType), currentRevision())}
}
