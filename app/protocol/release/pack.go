package release

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/compat"
)

// Pack returns a release of a catalog without mistakes. Each host gets only its own part, with the values of its roles.
func Pack(c *engine.Catalog, now time.Time) (*Builder, error) {
	var b *Builder
	var err error
	commit := c.Commit()
	c.Plans(func(name string, p *catalog.HostPlan, found []catalog.Finding) {
		if err != nil {
			return
		}
		if p == nil {
			err = fmt.Errorf("%s: %s", name, found[0])
			return
		}
		if b == nil {
			b = New(p.Revision(commit), p.People(), now)
			b.Content, b.quorum, b.guards, b.records = map[string][]byte{}, c.Quorum(), Guards{}, map[string]Record{}
			b.roles = map[string]string{}
		}
		for _, role := range p.Roles {
			if role.Description != "" {
				b.roles[role.Name] = role.Description
			}
		}
		if description, address := p.Describe(); description+address != "" {
			b.records[name] = Record{Description: description, Address: address}
		}
		var files map[string][]byte
		large := largeSources(p)
		if files, err = c.Alone(p, now, large); err == nil {
			b.guards[name], err = p.Guard()
		}
		if err != nil {
			err = fmt.Errorf("%s: %w", name, err)
			return
		}
		e := b.entry(p, files)
		for path, c := range large {
			e.Files[path], b.streamed[c.SHA256] = c.SHA256, c
		}
		b.parts = append(b.parts, timeless(p, e))
		e.Digest = p.Digest
		e.Files[compat.Marker(compat.Oldest)] = ""
		b.Add(e)
		err = e.checkSize()
	})
	if err == nil && b == nil {
		err = errors.New("the catalog has no host")
	}
	return b, err
}

func (b *Builder) entry(p *catalog.HostPlan, files map[string][]byte) Entry {
	e := Entry{Host: p.Host, Labels: p.Labels(), Files: map[string]string{}}
	if p.IsPool() {
		e.ExpireAfter = p.ExpireAfter().String()
	}
	for _, r := range p.Roles {
		e.Roles = append(e.Roles, r.Name)
	}
	for path, raw := range files {
		if strings.HasSuffix(path, "/") {
			e.Files[path] = ""
			continue
		}
		digest := sum(raw)
		e.Files[path], b.Content[digest] = digest, raw
	}
	return e
}
