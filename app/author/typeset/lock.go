package typeset

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/lock"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/atomicfile"
)

// LockRequest has the options of gyrum lock. Exact counts only with ExactGiven.
type LockRequest struct {
	Check, Add, Exact, ExactGiven bool
	Keys                          []string
}

// Lock writes or checks gyrum.lock in dir, the catalog of the set. changes can be set together with an error, and written is nil if the
// file was up to date.
func (s *Set) Lock(dir string, o LockRequest) (changes []string, written *lock.Lock, err error) {
	switch {
	case s.Own == nil:
		return nil, nil, fmt.Errorf("the catalog %s cannot be opened; name one with --catalog", dir)
	case s.Own.LockError != nil && (o.Check || o.Add || errors.Is(s.Own.LockError, drift.ErrNewer)):
		return nil, nil, fmt.Errorf("%s cannot be read: %w", lock.Name, s.Own.LockError)
	case len(s.Types()) == 0:
		return nil, nil, plugin.ErrNoPlugin
	}
	if err := refuseWrongTypes(s.Own); err != nil {
		return nil, nil, err
	}
	now := o.next(s.Types(), s.Own.Lock)
	changes = lock.Changes(s.Own.Lock, now)
	text, file := now.Format(), filepath.Join(dir, lock.Name)
	if s.Own.Lock != nil { // otherwise the file is missing, or it cannot be read and is replaced
		if have, err := os.ReadFile(file); err != nil || bytes.Equal(have, text) || o.Check && len(changes) == 0 {
			return changes, nil, err
		}
	}
	if o.Check {
		return changes, nil, fmt.Errorf("%s is out of date: run gyrum lock", file)
	}
	return changes, now, atomicfile.Write(file, text, atomicfile.Options{Mode: 0o644})
}

// next returns the lock that the request asks for. old is nil if the catalog has none.
func (o LockRequest) next(plugins []plugin.Info, old *lock.Lock) *lock.Lock {
	base := lock.Make(nil, old, true)
	if o.ExactGiven {
		base.Exact = o.Exact
	}
	for _, key := range o.Keys {
		if !slices.Contains(base.Keys, key) {
			base.Keys = append(base.Keys, key)
		}
	}
	outdated := func(info plugin.Info) bool { return len(base.Check(info)) > 0 && !base.Admit(info).Rebuilt }
	if o.Check && !slices.ContainsFunc(plugins, outdated) {
		return base // it may accept other plugins too
	}
	return lock.Make(plugins, base, o.Add && !o.Check)
}

// refuseWrongTypes returns an error if one of the catalog's own types cannot be used for another reason than the lock itself.
// Signatures do not count, because the new lock may have the key that they need.
func refuseWrongTypes(types *owntype.Catalog) error {
	var wrong []string
	for _, t := range types.Types {
		for _, p := range t.Verify() {
			if p.File != lock.Name && !strings.HasSuffix(p.File, ".minisig") {
				wrong = append(wrong, p.File+": "+p.Text)
			}
		}
	}
	if len(wrong) > 0 {
		return errors.New(strings.Join(wrong, "\n"))
	}
	return nil
}
