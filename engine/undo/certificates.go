package undo

import (
	"fmt"
	"io"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/certfile"
)

// keptKey is a private key that stays, because its old content was not kept.
type keptKey struct {
	file string
	pair string // from certfile.Pair
}

// keptKeysOf returns the keys among some things that an undo cannot restore.
func keptKeysOf(things []*thing, contents Copies) (keys []keptKey) {
	for _, t := range things {
		if contents == nil || !t.hasSecrets() || t.OldContent() == "" {
			continue
		}
		if _, err := contents(t.OldContent(), io.Discard); err == nil {
			continue
		}

		content := t.readPEM()
		pair := certfile.Pair(content)
		if pair != "" && len(certfile.Blocks(content, "PRIVATE KEY")) > 0 {
			keys = append(keys, keptKey{t.Name, pair})
		}
	}
	return keys
}

// readPEM returns the present content of a small file, or nil.
func (t *thing) readPEM() []byte {
	info, _, err := t.on.tree().Follow(t.Name)
	if err != nil || t.Kind != drift.File || info.Size > certfile.MaxSize {
		return nil
	}
	content, _ := t.on.read(t.Name) // the test of its service still judges it
	return content
}

// keyInTheWay returns an error if the thing is the certificate of a key that stays.
func (t *thing) keyInTheWay(keys []keptKey) error {
	for _, key := range keys {
		if key.file != t.Name && key.pair == certfile.Pair(t.readPEM()) {
			return fmt.Errorf("it stays, because it belongs to the key %s", key.file)
		}
	}
	return nil
}
