package host

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/secret"
	"gyrum.ai/internal/util/canonical"
)

// secretValues resolves the field secrets by name, and makes the escaped values known as secrets too.
func (r *Reader) secretValues(ctx context.Context, res *drift.Resource) (map[string]string, error) {
	values := map[string]string{}
	for _, field := range slices.Sorted(maps.Keys(res.Secrets)) {
		name, ok := strings.CutPrefix(field, "secrets.")
		if !ok {
			continue
		}
		value, err := r.cfg.Secrets.Resolve(ctx, res.Secrets[field])
		if err != nil {
			return values, err
		}
		if values[name] = value.Variable(); values[name] == "" {
			return values, fault.New(fault.SecretUnresolved, "the secret %s is empty", res.Secrets[field])
		}
		addEscaped(r.known, value)
	}
	return values, nil
}

// addEscaped adds every form in which a placeholder can write a value.
func addEscaped(known *secret.Known, value secret.Value) {
	for _, escaped := range placeholder.Forms(value.Variable()) {
		known.Add(secret.NewValue([]byte(escaped)))
	}
}

// expand returns a text of a resource with its secrets. fallback is as in placeholder.Expand.
func (r *Reader) expand(ctx context.Context, res *drift.Resource, text, fallback string) (string, error) {
	expanded := ""
	values, err := r.secretValues(ctx, res)
	if err == nil {
		if expanded, err = placeholder.Expand(text, values, fallback); err != nil {
			return "", fault.New(fault.SecretUnresolved, "%w", err)
		}
	}
	if err == nil && res.Traits().Render != drift.RenderEntry { // a setting escapes its value itself
		err = refuseUnescaped(r, res, text, values)
	}
	if !r.withheld.AnyOf(res) {
		return expanded, err
	}
	if template, malformed := placeholder.Parse(text); malformed == nil && len(template.Uses) == 0 { // one of several values
		return template.Rest, nil
	}
	place := r.withheld.InFile(res, canonical.Digest([]byte(text)))
	place.Template, place.Filter = text, fallback
	place.MayBeRespelled = res.Content == nil
	return r.withheld.Text(ctx, place, expanded, err)
}

// secretContent returns the content of a file that is a secret, with the secrets of its placeholders.
func (r *Reader) secretContent(ctx context.Context, res *drift.Resource) (secret.Value, error) {
	place := r.withheld.InFile(res, "content")
	if !declares.SecretTemplate(res) {
		return r.withheld.Value(ctx, place, res.Secrets["content"], true)
	}

	var values map[string]string
	var expanded string
	template, err := r.cfg.Secrets.Resolve(ctx, res.Secrets["content"])
	if err == nil {
		values, err = r.secretValues(ctx, res)
	}
	if err == nil {
		expanded, err = expandSecret(res.Secrets["content"].String(), template, values)
	}
	if err == nil {
		err = refuseUnescaped(r, res, string(template.Bytes()), values)
	}

	text, err := r.withheld.Text(ctx, place, expanded, err)
	value := secret.NewValue([]byte(text))
	r.known.Add(value)
	return value, err
}

// expandSecret returns the text of the secret template with some name, with its secrets.
func expandSecret(name string, template secret.Value, values map[string]string) (string, error) {
	text, err := placeholder.Expand(string(template.Bytes()), values, "")
	if err != nil {
		return "", fault.New(fault.SecretUnresolved, "in %s, %w; correct that text, or the field secrets", name, err)
	}
	return text, nil
}

// refuseUnescaped returns an error if a text would put a secret into a file whose syntax it breaks.
// A value that the file already has stays accepted, because a service may depend on how it is read.
func refuseUnescaped(r *Reader, res *drift.Resource, text string, values map[string]string) error {
	names := placeholder.Broken(pathOf(res), text, values)
	if len(names) == 0 || r.cfg.Undoing {
		return nil
	}

	present, _ := r.tree.Read(pathOf(res), placeholder.MaxExpanded) // a missing file has no value
	for _, name := range names {
		if !strings.Contains(string(present), values[name]) {
			return fault.New(fault.SecretUnresolved, "the secret %s has a character that breaks the syntax of "+
				"this file; add a filter from docs/reference/values.md, such as json or shell, "+
				"or write ${secret:%[1]s|raw}", name)
		}
	}
	return nil
}

// expandLines expands a line or a block. It fails if the result could not be found again.
func (r *Reader) expandLines(ctx context.Context, res *drift.Resource, text string, block bool, match *regexp.Regexp) (string, error) {
	if !expands(res) {
		return text, nil
	}
	text, err := r.expand(ctx, res, text, "")
	switch {
	case err != nil:
		return "", err
	case strings.ContainsAny(text, "\r\x00"):
		return "", fault.New(fault.SecretUnresolved, "a secret contains a carriage return or NUL; escape it, or declare the whole file")
	case !block && strings.Contains(text, "\n"):
		return "", fault.New(fault.SecretUnresolved, "a secret has several lines; escape it, or use block")
	case match != nil && !match.MatchString(text):
		return "", fault.New(fault.SecretUnresolved, "match does not find the line with its secret, so it would stay after a rotation; match only its public part")
	}
	return text, nil
}

// knowFormerSecrets makes the values known that files have in the places of secrets. A service may print them after a rotation.
func (r *Reader) knowFormerSecrets(ctx context.Context) {
	for _, res := range r.ordered {
		if len(res.Secrets) == 0 || !expands(res) {
			continue
		}
		template, key := cmp.Or(res.Text("block"), res.Text("line")), ""
		if res.Content != nil {
			raw, _ := res.Content.Open() // the resource's item reports errors
			earlier, _ := r.own.Read(r.templatePath(pathOf(res)), placeholder.MaxTemplate)
			template = string(raw) + "\n" + string(earlier) // the catalog may have dropped a secret
		} else if declares.SecretTemplate(res) {
			value, _ := r.cfg.Secrets.Resolve(ctx, res.Secrets["content"]) // the resource's item reports errors
			template = string(value.Bytes())
		} else if res.Traits().Render == drift.RenderEntry {
			template, key = res.Text("value"), res.Text("key")
		}
		content, _ := r.tree.Read(pathOf(res), placeholder.MaxExpanded)
		for _, value := range placeholder.Former(string(content), template, key) {
			r.known.Add(secret.NewValue([]byte(value)))
		}
	}
}

// templatePath returns where the text with placeholders is kept that an apply last wrote to a path.
func (r *Reader) templatePath(p string) string {
	return contentPath(r.cfg.StateDir, canonical.Digest([]byte(r.realPath(p)))) + ".template"
}

// keepTemplate records which lines of a file are public. If that fails, later diffs hide more.
func (w *Writer) keepTemplate(res *drift.Resource) {
	if res == nil || res.Content == nil || !expands(res) {
		return
	}
	if raw, err := res.Content.Open(); err == nil {
		w.keepOwn(w.r.templatePath(pathOf(res)), raw)
	}
}

// keepOwn writes a file among the kept contents. An apply does not fail because of one.
func (w *Writer) keepOwn(at string, content []byte) {
	if w.kept.Add(int64(len(content))) <= maxContents && w.own.MakeOwn(path.Dir(at)) == nil {
		_ = w.own.Replace(at, content, files.Owner{Mode: 0o600, UID: w.r.cfg.Self, GID: uint32(os.Getegid())})
	}
}

// redact reduces the content of a file with secrets to text from the catalog.
func (r *Reader) redact(ctx context.Context, res *drift.Resource, content, template []byte) []byte {
	values, _ := r.secretValues(ctx, res) // lines with an unresolved secret are hidden
	r.withheld.AddInline(ctx, res, values)
	earlier, _ := r.own.Read(r.templatePath(pathOf(res)), placeholder.MaxTemplate)
	return []byte(placeholder.Redact(string(content), values, string(template), string(earlier)))
}
