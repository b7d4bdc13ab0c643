package ledger

import (
	"os"
	"reflect"
	"time"

	"gyrum.ai/internal/record/state"
)

const (
	// memory is how long a failure is kept, unless its host is still unwell. A hub keeps its rollouts for the same time.
	memory = 31 * 24 * time.Hour
	// maxFailures is the most that a store keeps.
	maxFailures = 1000
)

// Store is the file with the failures that a host or a controller knows.
type Store struct {
	Dir string
	// Host is the host whose state directory Dir is. It is empty on a controller.
	Host string
}

type document struct {
	Format   int      `json:"format"`
	Failures Failures `json:"failures"`
}

// Read returns the failures that have not expired.
func (s Store) Read() (Failures, error) {
	var d document
	found, err := state.FailedRollouts.Read(state.OS, s.Dir, &d)
	if !found {
		return nil, err
	}
	return s.kept(d.Failures), nil
}

// kept returns the records that are still of use. One that has passed is so only while a later wave may need its baseline.
func (s Store) kept(all Failures) Failures {
	own := all.Of(s.Host)
	all = all.Filter(func(f Failure) bool {
		if f.State() == Passed {
			return f.Baseline != nil && len(own) > 0 && f.IsCopyOf(own[len(own)-1])
		}
		isStillOpen := f.Host == s.Host && f.State().IsOpen()
		return isStillOpen || time.Since(f.At) < memory
	})
	return all[max(0, len(all)-maxFailures):]
}

// Add joins failures with the stored ones, and returns all, also those that it does not keep. It writes only if there is news.
func (s Store) Add(more ...Failure) (Failures, error) {
	known, err := s.Read()
	if err != nil {
		return nil, err
	}
	all := known.With(more...)
	kept := s.kept(all)
	if len(known)+len(kept) == 0 || reflect.DeepEqual(known, kept) {
		return all, nil
	}
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return known, err
	}
	lock, err := state.Lock(s.Dir, state.Exclusive)
	if err != nil {
		return known, err
	}
	defer lock.Close()

	known, err = s.Read() // another process may have written meanwhile
	if err != nil {
		return nil, err
	}
	all = known.With(more...)
	return all, state.FailedRollouts.Write(state.OS, s.Dir, document{Format: state.FailedRollouts.Format, Failures: s.kept(all)})
}
