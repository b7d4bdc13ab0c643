package engine

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"gyrum.ai/engine/host"
)

// Questions are the questions of one capability that plugins asked the host.
type Questions struct {
	Count int
	// Time is how long the host took to answer. Questions of several types are answered at the same time.
	Time time.Duration
}

// usage counts the questions that plugins asked the host.
type usage struct {
	mu    sync.Mutex
	calls map[string]map[string]Questions // by resource type and capability
}

// CatalogTime returns how long it took to read the host's part of the catalog.
func (e *Engine) CatalogTime() time.Duration { return e.catalogTime }

// Usage returns what plugins have asked the host so far, by resource type and capability.
func (e *Engine) Usage() map[string]map[string]Questions {
	e.usage.mu.Lock()
	defer e.usage.mu.Unlock()
	calls := map[string]map[string]Questions{}
	for typ, counts := range e.usage.calls {
		calls[typ] = maps.Clone(counts)
	}
	return calls
}

// countingAsker counts the questions of one resource type and passes them on.
type countingAsker struct {
	host.Querier
	usage *usage
	typ   string
}

// For returns the asker for one resource type.
func (c countingAsker) For(typ string) host.Querier {
	inner := c.Querier
	if perType, ok := inner.(interface{ For(typ string) host.Querier }); ok {
		inner = perType.For(typ)
	}
	return countingAsker{inner, c.usage, typ}
}

// Ask counts a question and passes it on.
func (c countingAsker) Ask(ctx context.Context, capability string, request []byte) ([]byte, error) {
	begin := time.Now()
	reply, err := c.Querier.Ask(ctx, capability, request)
	took := time.Since(begin)
	c.usage.mu.Lock()
	defer c.usage.mu.Unlock()
	if c.usage.calls == nil {
		c.usage.calls = map[string]map[string]Questions{}
	}
	if c.usage.calls[c.typ] == nil {
		c.usage.calls[c.typ] = map[string]Questions{}
	}
	q := c.usage.calls[c.typ][capability]
	c.usage.calls[c.typ][capability] = Questions{q.Count + 1, q.Time + took}
	return reply, err
}

// NoteFiles returns a function that lists the files and directories that checks of this engine have looked at since. They include those that
// no resource manages, such as the settings of a unit.
func (e *Engine) NoteFiles() func() []string {
	var mu sync.Mutex
	looked := map[string]bool{}
	e.reader.OnFile(func(p string) {
		mu.Lock()
		defer mu.Unlock()
		looked[p] = true
	})
	return func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Sorted(maps.Keys(looked))
	}
}
