package discover

import (
	"bytes"
	"os"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/system/secret"
)

// outgrownFiles returns the files with once: true whose content is no longer the catalog's. They
// are data, since another host would get only that first content.
func (p *proposal) outgrownFiles() (all []Omission) {
	for _, res := range p.known.Resources {
		if !res.Enables("once") || !declares.Content(&res) {
			continue
		}
		path := declares.Path(&res)
		info, err := p.m.stat(path)
		if err != nil || !info.Mode().IsRegular() {
			continue
		}

		first, err := p.known.contentOf(&res)
		if err == nil && info.Size() == int64(len(first)) {
			present, err := os.ReadFile(p.m.host.path(path))
			if err == nil && bytes.Equal(present, first) {
				continue
			}
		}
		all = append(all, Omission{What: path, Reason: Data, Directory: path, Bytes: info.Size(),
			Detail: "it has once: true, so another host gets only the catalog's content"})
	}
	return all
}

// contentOf returns what a resource writes into its file. A secret that cannot be read is empty.
func (d Declared) contentOf(res *drift.Resource) ([]byte, error) {
	if res.Content == nil {
		raw := d.Secrets[res.Secrets["content"]]
		if !declares.SecretTemplate(res) {
			return raw, nil
		}
		return d.expand(res, raw)
	}

	raw, err := res.Content.Open()
	if err != nil || !declares.Placeholders(res) {
		return raw, err
	}
	return d.expand(res, raw)
}

// expand returns a text with the secrets of a resource in place of its placeholders.
func (d Declared) expand(res *drift.Resource, raw []byte) ([]byte, error) {
	values := map[string]string{}
	for field, ref := range res.Secrets {
		values[strings.TrimPrefix(field, "secrets.")] = secret.NewValue(d.Secrets[ref]).Variable()
	}
	text, err := placeholder.Expand(string(raw), values, "")
	return []byte(text), err
}
