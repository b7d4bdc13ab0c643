package patch

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host/system"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/own"
	"gyrum.ai/internal/system/pkgdb"
)

// This file reports this machine's pending package updates and whether it needs a reboot. It
// changes neither, and needs no privileges.

// UpdatesReader asks apt only if the packages, the lists or apt's configuration have changed. It is
// safe for concurrent use, and the zero value is ready to use.
type UpdatesReader struct {
	// CacheDir, if set, is an existing directory that keeps the answer for other processes.
	CacheDir string

	mu   sync.Mutex
	last answer
}

type answer struct {
	Stamp    string         `json:"stamp"`
	Packages []drift.Update `json:"packages"`
	Notes    []string       `json:"notes,omitempty"`
}

// answerVersion begins each stamp, so that releases that count updates differently do not use each other's answers.
const answerVersion = "2\n"

// Read returns the present state. An error makes the counts unknown.
func (r *UpdatesReader) Read(ctx context.Context) *drift.Updates {
	u := &drift.Updates{ListsAt: system.Updates().ListsTime(), RebootDue: RebootDue(), BootID: BootID()}
	a, err := r.ask(ctx)
	if err != nil {
		u.Unknown = validate.ConcealValues(err.Error())
		return u
	}
	for _, note := range slices.Concat(a.Notes, pkgdb.Dpkg{}.Caveats(time.Now())) {
		u.Notes = append(u.Notes, validate.ConcealValues(note))
	}
	pending, security := len(a.Packages), 0
	for _, p := range a.Packages {
		if p.Security {
			security++
		}
	}
	u.Packages, u.Pending, u.Security = slices.Clone(a.Packages), &pending, &security
	return u
}

func (r *UpdatesReader) ask(ctx context.Context) (answer, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	stamp := system.Updates().UpdatesStamp()
	if r.CacheDir != "" && r.last.Stamp == "" {
		r.last = cached(state.Updates.Path(r.CacheDir))
	}
	if stamp != "" && answerVersion+stamp == r.last.Stamp {
		return r.last, nil
	}
	packages, notes, err := system.Updates().Updates(ctx)
	if err != nil {
		return answer{}, err
	}
	r.last = answer{answerVersion + stamp, packages, notes}
	if r.CacheDir != "" {
		_ = state.Updates.Write(baseline.CacheTree(), r.CacheDir, r.last) // the next process is only slower
	}
	return r.last, nil
}

// cached returns a stored answer, unless it is damaged or another user could have written it.
func cached(file string) (a answer) {
	f, err := own.Gyrum().OpenFile(file)
	if err != nil {
		return answer{}
	}
	defer f.Close()
	if json.NewDecoder(f).Decode(&a) != nil {
		return answer{}
	}
	return a
}
