package release

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

// PartSize is the size of the parts in which a file above catalog.MaxFile travels and is stored, and MaxParts their largest number.
const (
	PartSize = 4 << 20
	MaxParts = drift.MaxContentSize / PartSize
)

// Upload sends a file of a packed release to a hub. put makes one PUT request and does not keep the body.
func (b *Builder) Upload(digest string, put func(path string, body []byte) error) error {
	raw, path := b.Content[digest], "/files/"+digest
	file := cmp.Or(b.streamed[digest], &drift.Content{Size: int64(len(raw)), Source: digest, Open: func() ([]byte, error) { return raw, nil }})
	if file.Size <= catalog.MaxFile {
		raw, err := file.Open()
		if err != nil {
			return err
		}
		return put(path, raw)
	}
	r, w := io.Pipe()
	defer r.Close()
	go func() { w.CloseWithError(file.CopyTo(w)) }()
	for n, part := 0, make([]byte, PartSize); ; n++ {
		size, err := io.ReadFull(r, part)
		if err == io.EOF {
			return put(fmt.Sprintf("%s?parts=%d", path, n), nil)
		}
		if err != nil && err != io.ErrUnexpectedEOF {
			return err
		}
		if err := put(fmt.Sprintf("%s?part=%d", path, n), part[:size]); err != nil {
			return fmt.Errorf("%s: %w", file.Source, err)
		}
	}
}

// largeSources returns the sources of a host that a release does not hold in memory, by path.
func largeSources(p *catalog.HostPlan) map[string]*drift.Content {
	large := map[string]*drift.Content{}
	for _, r := range p.Resources {
		if c := r.Content; c != nil && c.Stream != nil && c.Size > catalog.MaxSource {
			large[c.Source] = c
		}
	}
	return large
}

// checkSize refuses an entry that does not fit into a NATS message.
func (e Entry) checkSize() error {
	raw, err := json.Marshal(e)
	if len(raw) > catalog.MaxFile {
		return fmt.Errorf("%s: the names and digests of its %d files take more than %d MiB; fetch large directories with a resource of type download",
			e.Host, len(e.Files), catalog.MaxFile>>20)
	}
	return err
}
