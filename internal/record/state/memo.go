package state

import (
	"bytes"
	"errors"
	"io/fs"
	"sync"
)

// Memo decodes a file only if its content is not the one that the memo has seen last. The zero value is ready for use.
type Memo[Document any] struct {
	mu      sync.Mutex
	content []byte
	decoded *Document
}

// Read returns the document in a file, or an empty one if the file is missing or after an error. The caller must not change it.
func (m *Memo[Document]) Read(f File, from Reader, dir string) (*Document, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	content, err := f.ReadRaw(from, dir)
	if errors.Is(err, fs.ErrNotExist) {
		return new(Document), nil
	}
	if err != nil {
		return new(Document), err
	}
	if m.decoded != nil && bytes.Equal(content, m.content) {
		return m.decoded, nil
	}
	decoded := new(Document)
	err = f.Decode(dir, content, decoded)
	if err != nil {
		return new(Document), err
	}
	m.content, m.decoded = content, decoded
	return decoded, nil
}

// Remember saves the decoding of a content that the caller is about to write.
func (m *Memo[Document]) Remember(content []byte, decoded *Document) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.content, m.decoded = content, decoded
}
