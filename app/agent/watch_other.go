//go:build !linux

package agent

import "errors"

// watcher reports changes of files.
type watcher struct{}

// newWatcher returns an error, because only Linux reports changes in the way that a watcher needs.
func newWatcher(func(why string)) (*watcher, error) {
	return nil, errors.New("changes can be watched on Linux only")
}

// Path does nothing.
func (*watcher) Path(string, func()) {}

// Entries does nothing.
func (*watcher) Entries(string, func()) {}

// Tree does nothing.
func (*watcher) Tree(string, func()) {}

// Start does nothing.
func (*watcher) Start() error { return nil }

// Close does nothing.
func (*watcher) Close() {}
