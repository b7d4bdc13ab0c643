package services

import (
	"bytes"
	"slices"

	"gyrum.ai/internal/util/lazy"
)

var sectionHeader = lazy.Regexp(`(?m)^\s*\[([^\]]+)\]`)

// isOnlyForClients reports whether a file has sections, and only those that the service leaves to its clients.
func (s Service) isOnlyForClients(text []byte) bool {
	sections := sectionHeader().FindAllSubmatch(text, -1)
	isForServer := func(section [][]byte) bool { return !slices.Contains(s.ClientSections, string(section[1])) }
	return len(sections) > 0 && !bytes.Contains(text, []byte("!include")) && !slices.ContainsFunc(sections, isForServer)
}
