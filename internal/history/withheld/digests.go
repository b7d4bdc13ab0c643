package withheld

import (
	"errors"
	"slices"
	"strings"
	"sync"
)

// This file lets a host compare secrets that it cannot decrypt. While a controller supplies them,
// the host records a keyed digest of each text that it makes from them, such as the content of a
// file or a line. Later it searches its files for a text with that digest.
// docs/adr/0214-hosts-check-themselves.md explains the design.

// Digests has the digests of one apply. It is safe for concurrent use.
type Digests struct {
	// Withheld lists the encrypted files of the catalog whose plaintext the controller supplied.
	Withheld []string `json:"withheld"`
	// Texts has the digests by the resource and the place in it.
	Texts map[string]DigestedText `json:"texts"`
	// Lines is nil if the lines of the secrets could not be recorded.
	Lines *Lines `json:"lines,omitempty"`

	recording bool
	mu        sync.Mutex
}

// DigestedText describes a text that contains a secret.
type DigestedText struct {
	Digest string `json:"digest"`
	Length int    `json:"length"`
	// Premises is the keyed digest of the resource's other secrets, which the host resolves itself. It changes with them and with the key.
	Premises string `json:"premises"`
	// WasInPlace reports whether the host had the text literally after the apply.
	WasInPlace bool `json:"was_in_place"`
}

// NewRecorder returns an empty set that a check fills.
func NewRecorder(withheld []string) *Digests {
	return &Digests{Withheld: withheld, Texts: map[string]DigestedText{}, recording: true}
}

// IsRecording reports whether the set came from NewRecorder.
func (s *Digests) IsRecording() bool { return s.recording }

// Withholds reports whether the controller supplied the plaintext of an encrypted file.
func (s *Digests) Withholds(file string) bool { return slices.Contains(s.Withheld, file) }

// Record adds a text.
func (s *Digests) Record(place string, t DigestedText) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.Texts[place] = t
}

// Lookup returns the text that was recorded for a place.
func (s *Digests) Lookup(place string) (DigestedText, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t, ok := s.Texts[place]
	return t, ok
}

// maxHashed limits the bytes that one search hashes. Each digest also counts as overhead bytes.
const (
	maxHashed = 256 << 20
	overhead  = 256
)

// ErrTooLarge is returned if a search would take too long.
var ErrTooLarge = errors.New("its file is too large to search")

// Find returns the part of content that has the text's digest. The text is known to begin with prefix and to end with suffix, which may
// be empty.
func (t DigestedText) Find(content, prefix, suffix string, digest func([]byte) string) (text string, found bool, err error) {
	if t.Length <= 0 {
		return "", false, nil
	}
	hashed := 0
	for start := 0; start+t.Length <= len(content); start++ {
		candidate := content[start : start+t.Length]
		if !strings.HasPrefix(candidate, prefix) || !strings.HasSuffix(candidate, suffix) {
			continue
		}
		if hashed > maxHashed {
			return "", false, ErrTooLarge
		}
		hashed += t.Length + overhead
		if digest([]byte(candidate)) == t.Digest {
			return candidate, true, nil
		}
	}
	return "", false, nil
}
