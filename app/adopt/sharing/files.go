package sharing

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// isText reports whether the catalog holds an item's content unencrypted.
func isText(item catalog.Item) bool {
	content := item.Fields.Get("content")
	return item.Content != nil && (item.Fields.Get("source") != nil || content != nil && content.Kind == schema.String)
}

func haveSameContent(items []catalog.Item) bool {
	digest := func(item catalog.Item) string {
		if !isText(item) {
			return ""
		}
		return item.Content.SHA256
	}
	return !slices.ContainsFunc(items, func(item catalog.Item) bool { return digest(item) != digest(items[0]) })
}

// file rewrites the content of a resource that is text on at least one host.
func (u *unifier) file(written *document.Node, items []catalog.Item, former catalog.Item, label string) error {
	var texts []string
	for _, item := range items {
		if !isText(item) {
			return fmt.Errorf("only some hosts have the content of %s as text; adopt --plain can change that", item.ID)
		}
		raw, err := item.Content.Open()
		if err != nil {
			return err
		}
		texts = append(texts, string(raw))
	}

	if len(mentioned([]byte(written.Str("source")))) > 0 {
		u.filePerHost(written, items, texts, label)
		return nil
	}
	if haveSameContent(append(items, former)) {
		return nil
	}

	parts := split(texts, u.hosts)
	if parts == nil {
		u.filePerHost(written, items, texts, label)
		return nil
	}

	if content := written.Str("content"); content != "" && isText(former) {
		put(written, "content", document.StringNode(u.values.join(parts, inField, label, mentioned([]byte(content)))))
		return nil
	}

	name := cmp.Or(written.Str("template"), written.Str("source"), u.freeName("", items[0]))
	known := mentioned(u.draft.read(u.role.source(name)))
	u.next[u.role.source(name)] = []byte(u.values.join(parts, inTemplate, label, known))

	field := "template"
	if haveSameContent(items) {
		field = "source"
	}
	setContent(written, field, name)
	return nil
}

// filePerHost gives each host its own file, which a value chooses. The first one's stays in place.
func (u *unifier) filePerHost(written *document.Node, items []catalog.Item, texts []string, label string) {
	known := mentioned([]byte(written.Str("source")))
	var sources []*document.Node
	for i, item := range items {
		name := u.freeName(u.hosts[i], item)
		switch {
		case len(known) > 0 && i < u.known:
			name = cmp.Or(item.Fields.Str("source"), name)
		case i == 0:
			name = cmp.Or(written.Str("template"), written.Str("source"), name)
		}

		if content := append([]byte{}, texts[i]...); !isSame(u.draft.read(u.role.source(name)), content) {
			u.next[u.role.source(name)] = content
		}
		sources = append(sources, document.StringNode(name))
	}

	u.perHostFiles++
	name := u.values.add(sources, label+" file", known)
	find(u.values.now, name).choosesFile = true
	setContent(written, "source", fmt.Sprintf(inField.value, name))
}

// freeName returns a name for a new file of the role, in the directory of a host if one is given.
func (u *unifier) freeName(host string, item catalog.Item) string {
	name := path.Base(cmp.Or(item.Fields.Str("path"), item.Fields.Str("source"), item.Fields.Str("name")))
	name = strings.TrimPrefix(name, ".") // git often ignores such names
	for {
		file := u.role.source(path.Join(host, name))
		if _, isTaken := u.next[file]; !isTaken && u.draft.read(file) == nil {
			return path.Join(host, name)
		}
		name = "_" + name
	}
}

// setContent replaces the fields for a resource's content by one, in the place of the first.
func setContent(written *document.Node, field, text string) {
	isContent := func(f document.Field) bool {
		return f.Name == "content" || f.Name == "source" || f.Name == "template"
	}
	at := slices.IndexFunc(written.Fields, isContent)
	if at < 0 {
		at = len(written.Fields)
	}

	isOther := func(f document.Field) bool { return isContent(f) && f.Name != field }
	written.Fields = slices.DeleteFunc(written.Fields, isOther)
	if written.Get(field) == nil {
		added := document.Field{Name: field, Value: document.StringNode(text)}
		written.Fields = slices.Insert(written.Fields, at, added)
	}
	put(written, field, document.StringNode(text))
}
