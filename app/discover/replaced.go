package discover

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/app/discover/role"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// revealed is a declared file whose content moves from a secret to the role's files directory. Only the source and the secrets of its
// resource are written. If it has to stay a secret, it has no source, and its comment has the reason.
type revealed struct {
	resource Resource
	// isTemplate is set if the source is the secret's own text, so the field secrets stays as it is.
	isTemplate bool
}

// declaredAt returns the resources of the catalog that manage a file or a part of it.
func (p *proposal) declaredAt(path string) []drift.Resource {
	return slices.DeleteFunc(slices.Clone(p.known.Resources), func(res drift.Resource) bool {
		kind, name := res.Owned()
		return !kind.IsPath() || name != path
	})
}

// isEncryptedWhole reports whether a resource has a secret as its content.
func isEncryptedWhole(res drift.Resource) bool {
	_, isSecret := res.Secrets["content"]
	return isSecret
}

// redeclare takes a file as text that the catalog declares as a secret, or by some of its lines.
func (p *proposal) redeclare(f *file, declared []drift.Resource) (*Role, error) {
	first := declared[0]
	r := p.role(first.Role, "")
	for _, res := range declared {
		switch {
		case f.target != "", res.Type != "line" && !isEncryptedWhole(res):
			return nil, fmt.Errorf("the manifests of host %s declare %s already; to keep a manual edit of it, add --drift", p.known.Host, res.ID)
		case res.Role != r.Name || len(res.SharedWith) > 0:
			return nil, fmt.Errorf("%s is in the role %s; adopt can replace only the resources of one role, in that role", res.ID, strings.Join(res.Roles(), " and "))
		}
	}
	if isEncryptedWhole(first) {
		return r, p.reveal(r, f, first)
	}
	r.addFile(p.m, f)
	r.replacesLines = append(r.replacesLines, f.path)
	at := slices.IndexFunc(r.Resources, func(x Resource) bool { return x.from == f })
	if at >= 0 && first.Text("validate") != "" {
		r.Resources[at].Set("validate", first.Text("validate"))
	}
	return r, nil
}

// reveal takes a file as text whose content is a secret. If that has placeholders, they all stay,
// since whoever has read the encrypted text has not seen their values.
func (p *proposal) reveal(r *Role, f *file, res drift.Resource) error {
	ref := res.Secrets["content"]
	r.unused = append(r.unused, ref.Name)
	if !declares.SecretTemplate(&res) {
		f.isDeclared = true
		r.revealed = append(r.revealed, revealed{resource: p.m.fileResource(f)})
		return nil
	}

	content, err := p.known.contentOf(&res)
	switch {
	case !f.plain:
		return errors.New("nothing was written: " + staysEncrypted(f.path, "the catalog has it so"))
	case p.known.Secrets[ref] == nil || err != nil:
		return fmt.Errorf("nothing was written: the secrets of %s cannot be read; a check shows why", res.ID)
	case !bytes.Equal(content, f.raw):
		return fmt.Errorf("nothing was written: %s differs from the catalog; first apply, or use --drift", f.path)
	}

	x := NewResource("file", "path", f.path)
	x.Set("source", r.store(f.path, p.known.Secrets[ref]))
	r.revealed = append(r.revealed, revealed{resource: x, isTemplate: true})
	return nil
}

// noteUnused names the secrets that had the revealed files.
func (r *Role) noteUnused() {
	if len(r.unused) > 0 {
		r.Notes = append(r.Notes, "the role "+r.Name+" no longer needs these secrets, "+
			"so delete them unless something else does: "+strings.Join(r.unused, " "))
	}
}

// replaceSecret gives the file in a manifest a source in place of its secret.
func (v revealed) replaceSecret(manifest *document.Node) error {
	for _, item := range manifest.List("resources") {
		isFile := item.Str("type") == "file" && item.Str("path") == v.resource.Name()
		if !isFile || item.Get("content").Get("secret_ref") == nil {
			continue
		}
		item.SetAfter("content", "source", document.StringNode(v.resource.Text("source")))
		if refs, expands := v.resource.Value("secrets").(map[string]any); expands {
			item.SetAfter("source", "secrets", secretsNode(refs))
		}
		return item.Put([]string{"content"}, nil)
	}
	return fmt.Errorf("it does not declare %s with content: {secret_ref: …}, so there is no secret to replace", v.resource.Name())
}

func secretsNode(refs map[string]any) *document.Node {
	all := &document.Node{Kind: schema.Map}
	for _, name := range slices.Sorted(maps.Keys(refs)) {
		all.Add(name, (&document.Node{Kind: schema.Map}).Add("secret_ref", document.StringNode(refs[name].(role.SecretRef).Ref)))
	}
	return all
}

// removeLines deletes the line resources of a path from the list of a manifest.
func removeLines(resources *document.Node, path string) error {
	before := len(resources.Items)
	resources.Items = slices.DeleteFunc(resources.Items, func(item *document.Node) bool {
		return item.Str("type") == "line" && item.Str("path") == path
	})
	if len(resources.Items) == before {
		return fmt.Errorf("adopt cannot find the line resources of %s in it; delete them, and adopt the file again", path)
	}
	return nil
}
