package engine

import (
	"context"
	"crypto/sha256"
	"fmt"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host"
)

// Compare returns the content at the path of a declared resource and the declared one, for people who may read both. See
// host.Reader.Compare.
func (e *Engine) Compare(ctx context.Context, id string, limit int64) (c host.Comparison, ok bool, err error) {
	r, declared := e.Resource(id)
	if !declared || e.reader == nil {
		return c, false, nil
	}

	c, ok, err = e.reader.Compare(ctx, &r, limit)
	c.WasDeclared = c.Private && e.wasDeclared(id, c.Have)
	return c, ok, err
}

// CompareEntry is Compare for a resource that writes a line or a key into a shared file; see [host.Reader.CompareEntry].
func (e *Engine) CompareEntry(ctx context.Context, id string, limit int64) (c host.Comparison, ok bool, err error) {
	r, declared := e.Resource(id)
	if !declared || e.reader == nil {
		return c, false, nil
	}
	return e.reader.CompareEntry(ctx, &r, limit)
}

// declaredText is the id of a resource with the digest of a content.
type declaredText struct{ id, sha256 string }

// lastTexts caches the result of readLastTexts until the next plan, or the next update of the
// baseline. Reading the records for each private file of a plan would take quadratic time.
type lastTexts struct {
	mutex sync.Mutex
	// known is nil until the records have been read.
	known map[declaredText]bool
}

func (l *lastTexts) forget() {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	l.known = nil
}

// wasDeclared reports whether a text is the content, without secrets, that a resource declared when
// an apply or a check last found it in sync.
func (e *Engine) wasDeclared(id string, text []byte) bool {
	e.lastTexts.mutex.Lock()
	defer e.lastTexts.mutex.Unlock()

	if e.lastTexts.known == nil {
		e.lastTexts.known = e.readLastTexts()
	}
	return e.lastTexts.known[declaredText{id, fmt.Sprintf("%x", sha256.Sum256(text))}]
}

// readLastTexts returns the contents without secrets in the baseline and in the records of checks.
// The set is empty if the baseline cannot be read.
func (e *Engine) readLastTexts() map[declaredText]bool {
	texts := map[declaredText]bool{}
	b, err := e.baseline.Read(e.machine.Reading().FS, e.StateDir())
	if err != nil {
		return texts
	}

	for _, records := range []map[string]baseline.Record{b.Records, e.seen().Read(b)} {
		for id, r := range records {
			if r.Secrets == nil && r.Content != nil {
				texts[declaredText{id, r.Content.SHA256}] = true
			}
		}
	}
	return texts
}
