package withheld

import (
	"errors"
	"slices"
	"strings"
)

// Lines has the digests of the lines of the secrets themselves. With them, a check can hide a secret wherever somebody has pasted it.
type Lines struct {
	// Key is the digest of the empty text, which identifies the key.
	Key      string           `json:"key"`
	ByLength map[int][]string `json:"by_length"`
}

// NewLines returns the digests of some lines.
func NewLines(lines []string, digest func([]byte) string) *Lines {
	l := &Lines{Key: digest(nil), ByLength: map[int][]string{}}
	for _, line := range lines {
		sum := digest([]byte(line))
		if !slices.Contains(l.ByLength[len(line)], sum) {
			l.ByLength[len(line)] = append(l.ByLength[len(line)], sum)
		}
	}
	return l
}

// ErrNotRecorded is returned if there are no digests for the present key.
var ErrNotRecorded = errors.New("the last apply recorded no digests with this key")

// Find returns the recorded lines that occur anywhere in a text. After an error, the text may have any of them. l may be nil.
func (l *Lines) Find(text string, digest func([]byte) string) ([]string, error) {
	if l == nil || l.Key != digest(nil) {
		return nil, ErrNotRecorded
	}
	var found []string
	hashed := 0
	for line := range strings.SplitSeq(text, "\n") {
		for length, sums := range l.ByLength {
			for start := 0; length > 0 && start+length <= len(line); start++ {
				hashed += length + overhead
				if hashed > maxHashed {
					return nil, ErrTooLarge
				}
				candidate := line[start : start+length]
				if slices.Contains(sums, digest([]byte(candidate))) {
					found = append(found, candidate)
				}
			}
		}
	}
	return found, nil
}
