//go:build !linux

package watch

import "errors"

// Watcher reports changes of files.
type Watcher struct{}

// New returns an error, because only Linux reports changes in the way that this package needs.
func New(func(why string)) (*Watcher, error) {
	return nil, errors.New("changes can be watched on Linux only")
}

// Path does nothing.
func (*Watcher) Path(string, func()) {}

// Entries does nothing.
func (*Watcher) Entries(string, func()) {}

// Tree does nothing.
func (*Watcher) Tree(string, func()) {}

// Start does nothing.
func (*Watcher) Start() error { return nil }

// Close does nothing.
func (*Watcher) Close() {}
