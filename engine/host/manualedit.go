package host

import (
	"context"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history/edits"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/system/secret"
)

// ManualEdit returns the fields with which a resource would declare what the host has. item is the resource's item in a check. The
// result has a secret only in its field Secret. With plain, it may have a new line that resembles one with a secret.
func (r *Reader) ManualEdit(ctx context.Context, res *drift.Resource, item drift.Item, plain bool) manualedit.Edit {
	return edits.Find(ctx, editsHost{liveReader{r}}, res, item, plain)
}

// editsHost implements edits.Host.
type editsHost struct{ liveReader }

func (r editsHost) SecretValues(ctx context.Context, res *drift.Resource) (map[string]string, error) {
	return r.secretValues(ctx, res)
}

func (r editsHost) Hide(ctx context.Context, text string) string {
	return r.toHide.get(ctx, r.knowSecrets).Hide(text)
}

func (r editsHost) HasPassword(ctx context.Context, text string) bool {
	return r.passwords.get(ctx, r.findPasswords).Hide(text) != text
}

func (r editsHost) findPasswords(ctx context.Context) *secret.Known {
	passwords := &secret.Known{}
	for _, res := range r.withSecrets {
		for field, ref := range res.Secrets {
			value, _ := r.cfg.Secrets.Resolve(ctx, ref) // the resource's item reports errors
			if field == "content" && isText(value.Variable()) {
				continue
			}

			passwords.Add(value)
			addEscaped(passwords, value)
		}
	}
	return passwords
}

// isText reports whether the content of an encrypted file is neither a single password nor a key.
func isText(content string) bool {
	return strings.ContainsAny(content, " \n") && !strings.Contains(content, "-----BEGIN ")
}

func (r editsHost) Variables(ctx context.Context, res *drift.Resource) (map[string]edits.Variable, error) {
	declared, err := r.variables(ctx, res)
	if err != nil {
		return nil, err
	}
	vars := map[string]edits.Variable{}
	for name, v := range declared {
		vars[name] = edits.Variable{IsSecret: v.secret != nil, Matches: v.matches}
	}
	return vars, nil
}
