package ansiblerun

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"unicode/utf8"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
)

// setContent gives a file its content. Vault values become placeholders. If a secret may remain, the
// whole content is one. The text of a private file is a secret too, with its placeholders.
func (d *deriver) setContent(it *item, raw []byte, writers []*step) {
	pieces := d.Vault.Split(string(raw))
	var rest strings.Builder
	for _, p := range pieces {
		if rest.WriteString(p.Text); p.Secret != nil {
			rest.WriteString("${x}")
		}
	}
	withheld := false
	for _, s := range writers {
		withheld = withheld || s.Encrypted || s.NoLog && len(pieces) == 1
	}
	path, public := it.Name(), rest.String()
	switch {
	case len(bytes.TrimSpace(raw)) == 0:
	case withheld, d.Vault.FoundIn(public), discover.HasSecret([]byte(public)),
		len(pieces) == 1 && hostscan.CredentialFile().MatchString(path),
		len(pieces) > 1 && (!utf8.Valid(raw) || strings.Contains(public, "{secret:") || strings.Contains(public, "$${x}")):
		it.Set("content", d.store(it, filepath.Base(path), raw))
		return
	}
	var text strings.Builder
	refs := map[string]any{}
	for _, p := range pieces {
		if text.WriteString(p.Text); p.Secret != nil {
			ref := d.store(it, p.Secret.Name, []byte(p.Secret.Value))
			name := filepath.Base(ref["secret_ref"])
			refs[name] = ref
			text.WriteString("${secret:" + name + p.Filter + "}")
		}
	}
	if len(bytes.TrimSpace(raw)) > 0 && d.isPrivate(path, raw) {
		it.Set("content", d.store(it, filepath.Base(path), []byte(text.String())))
	} else {
		it.content = append([]byte{}, text.String()...)
	}
	if len(refs) > 0 {
		it.Set("secrets", refs)
	}
}

// store keeps a secret for an item and returns the reference to it. It never reuses the name of another value.
func (d *deriver) store(it *item, name string, value []byte) map[string]string {
	if name = strings.Join(alphanumeric().FindAllString(d.hidden.Redact(name), 8), "_"); name == "" || name[0] <= '9' {
		name = "secret" + name
	}
	path := discover.SecretsDir + "/" + name
	for i := 2; ; i++ {
		known := d.secrets[path]
		if known == nil {
			known, _ = os.ReadFile(path) // nil if the name is free
		}
		if known == nil || bytes.Equal(known, value) {
			break
		}
		path = fmt.Sprintf("%s/%s_%d", discover.SecretsDir, name, i)
	}
	d.secrets[path], it.secrets = value, append(it.secrets, path)
	return map[string]string{"secret_ref": "file:" + path}
}
