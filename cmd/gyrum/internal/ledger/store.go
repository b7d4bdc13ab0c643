package ledger

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"syscall"
	"time"

	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/atomicfile"
)

const (
	fileName = "failed-rollouts.json"
	format   = 1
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
	path := filepath.Join(s.Dir, fileName)
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if err := drift.CheckFormat(raw, "format", format); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	var d document
	if err := json.Unmarshal(raw, &d); err != nil {
		return nil, fmt.Errorf("%s is damaged; remove it to forget which rollouts have failed: %w", path, err)
	}
	return d.Failures.Filter(s.keeps), nil
}

func (s Store) keeps(f Failure) bool {
	if hasPassedSoak := f.Unverified && f.Over && !f.SoakEnds.IsZero(); hasPassedSoak { // these would crowd out the failures
		return false
	}
	isStillUnwell := f.Host == s.Host && !f.Over
	return isStillUnwell || time.Since(f.At) < memory
}

// Add joins failures with the stored ones, and returns all. It writes only if there is news.
func (s Store) Add(more ...Failure) (Failures, error) {
	known, err := s.Read()
	if err != nil || len(more) == 0 || reflect.DeepEqual(known, known.With(more...)) {
		return known, err
	}
	unlock, err := s.lock()
	if err != nil {
		return known, err
	}
	defer unlock()

	known, err = s.Read() // another process may have written meanwhile
	if err != nil {
		return nil, err
	}
	all := known.With(more...)
	all = all[max(0, len(all)-maxFailures):]
	raw, err := json.Marshal(document{Format: format, Failures: all})
	if err != nil {
		return nil, err
	}
	return all, atomicfile.Write(filepath.Join(s.Dir, fileName), raw, atomicfile.Options{})
}

func (s Store) lock() (unlock func() error, err error) {
	if err := os.MkdirAll(s.Dir, 0o700); err != nil {
		return nil, err
	}
	dir, err := os.Open(s.Dir)
	if err != nil {
		return nil, err
	}
	for {
		err := syscall.Flock(int(dir.Fd()), syscall.LOCK_EX)
		if err == nil {
			return dir.Close, nil
		}
		if !errors.Is(err, syscall.EINTR) {
			return nil, errors.Join(fmt.Errorf("lock %s: %w", s.Dir, err), dir.Close())
		}
	}
}
