package manifest

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/aptsource"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// contentView is the format in which a view has the digest and the size of a content.
const contentView = `{"sha256":"%s","size":%d}`

// content sets res.Content and returns its digest and size as JSON for the view. It returns nil when the resource has
// no content, when the content is a secret, or when the source cannot be used.
func (d *decoder) content(res *Declared) []byte {
	if c := res.interpreted("content"); c != nil && c.Kind == schema.String {
		res.Content = inline([]byte(c.Text))
	}
	if res.Traits().Render == drift.RenderAptSource {
		d.aptSource(res)
	}
	if s := res.source(); s != nil {
		content, refused := d.sources().Content(s.Text)
		if refused != nil {
			d.At(s, "R10", res.At("source"), refused.Message, refused.Hint)
			return nil
		}
		res.Content = content
	}
	if res.Content == nil {
		return nil
	}
	return fmt.Appendf(nil, contentView, res.Content.SHA256, res.Content.Size)
}

// source returns the field that names a file with the resource's content, or nil. A derived content has no source.
func (d *Declared) source() *document.Node {
	if f := d.Schema.Def.Field("content"); f == nil || f.Alts[0].Made != nil {
		return nil
	}
	return d.interpreted("source")
}

// inline returns a content that is held in memory.
func inline(text []byte) *drift.Content {
	sum := sha256.Sum256(text)
	return &drift.Content{SHA256: hex.EncodeToString(sum[:]), Size: int64(len(text)), Open: func() ([]byte, error) { return bytes.Clone(text), nil }}
}

// aptSource sets the content of a file that declares a repository to apt: its fields in the format deb822, and the key in the field
// Signed-By. So the key is valid for this repository alone, and both change together.
func (d *decoder) aptSource(res *Declared) {
	n := res.Node
	if n.Str("state") == "absent" {
		return
	}
	// With such a record, apt reads no source at all.
	for _, suite := range n.List("suites") {
		switch flat := strings.HasSuffix(suite.Text, "/"); {
		case flat && len(n.List("components")) > 0:
			d.At(suite, document.RuleValue, res.At("suites"), suite.Text+" is a directory, and a directory has no components", "leave components out, or name a suite such as bookworm")
			return
		case !flat && len(n.List("components")) == 0:
			d.At(suite, document.RuleValue, res.At("suites"), "the suite "+suite.Text+" has no components", "give components: [main], or write ./ for a repository without suites")
			return
		}
	}
	file := n.Get("key")
	if file == nil || n.List("uris") == nil || n.List("suites") == nil {
		d.At(n, document.RuleMissing, d.Base, "the renderer apt_source requires uris, suites and key", "declare these fields")
		return
	}
	key, refused := d.sources().Content(file.Text)
	if refused != nil {
		d.At(file, "R10", res.At("key"), refused.Message, refused.Hint)
		return
	}
	raw, err := key.Open()
	if err != nil {
		d.At(file, "R10", res.At("key"), err.Error(), "check again")
		return
	}
	if pinned := n.Get("key_sha256"); pinned != nil && pinned.Text != key.SHA256 {
		d.At(pinned, document.RuleValue, res.At("key_sha256"), key.Source+" has another digest", "restore the file, or run gyrum pin --update")
		return
	}
	text, ok := aptsource.Render(raw, document.Texts(n.List("uris")), document.Texts(n.List("suites")), document.Texts(n.List("components")), document.Texts(n.List("architectures")))
	if !ok {
		d.At(file, document.RuleValue, res.At("key"), key.Source+" is not a public key", "save the key there that the repository publishes, as text or as a file for gpg")
		return
	}
	res.Content = inline([]byte(text))
	res.Content.Source, res.Content.Open = key.Source, func() ([]byte, error) {
		if _, err := key.Open(); err != nil {
			return nil, err
		}
		return []byte(text), nil
	}
}

// within returns the resources that a directory declares by the field source: a file for each file in that folder of the role, and
// a directory for each folder in it, which has a source itself. They are written like resources of a manifest, at the place of the
// directory. top reports whether the manifest itself lists it.
func (d *decoder) within(res *Declared, top bool) []*document.Node {
	source := res.interpreted("source")
	if !res.Schema.OwnsA(drift.Directory) || source == nil || !res.present || len(res.Wrong) > 0 {
		return nil
	}
	entries, refused := d.sources().Folder(source.Text)
	if top && slices.ContainsFunc(entries, func(e tree.Entry) bool { return e.Dir }) {
		refused = d.sources().CheckLinks(source.Text)
	}
	if refused != nil {
		d.Report.Resource = res.ID
		d.At(source, "R10", res.At("source"), refused.Message, refused.Hint)
		d.Report.Resource = ""
		return nil
	}
	var nodes []*document.Node
	for _, e := range entries {
		n := &document.Node{Kind: schema.Map, Line: res.Node.Line, Column: res.Node.Column}
		text := func(s string) *document.Node {
			return &document.Node{Kind: schema.String, Text: s, Line: source.Line, Column: source.Column}
		}
		n.Add("path", text(path.Join(res.Path, e.Name)))
		n.Add("source", text(path.Join(source.Text, e.Name)))
		n.Add("owner", res.Node.Get("owner"))
		n.Add("group", res.Node.Get("group"))
		if e.Dir {
			n.Add("type", text(res.Type))
			for _, name := range []string{"mode", "file_mode", "only_declared", "force"} {
				n.Add(name, res.Node.Get(name))
			}
		} else {
			n.Add("type", text(string(drift.File)))
			n.Add("mode", res.Node.Get("file_mode"))
		}
		nodes = append(nodes, n)
	}
	return nodes
}

// overrides are the file resources without content that amend a file from the source of a directory in the same role, by path. They
// give one file its own mode or owners. The mode of a source file cannot serve, because a signed release does not record it.
type overrides map[string]*document.Node

func (d *decoder) overrides(items []*document.Node) overrides {
	found := overrides{}
	for _, dir := range items {
		if dir.Str("type") != string(drift.Directory) || dir.Str("source") == "" || dir.Str("state") == "absent" || d.sources().Problem != nil {
			continue
		}
		for _, n := range items {
			if n.Str("type") != string(drift.File) || n.Get("content") != nil || n.Get("source") != nil || n.Str("state") == "absent" {
				continue
			}
			p := path.Clean(n.Str("path"))
			rest, below := strings.CutPrefix(p, path.Clean(dir.Str("path"))+"/")
			if !below || slices.ContainsFunc(strings.Split(rest, "/"), tree.NoSource().MatchString) {
				continue
			}
			if info, err := d.sources().Root.Stat(path.Join(dir.Str("source"), rest)); err == nil && !info.IsDir() {
				found[p] = cmp.Or(found[p], n) // a loop may repeat it
			}
		}
	}
	return found
}

// has reports whether an item of the manifest is an override, and so not a resource of its own.
func (o overrides) has(item *document.Node) bool {
	return len(o) > 0 && o[path.Clean(item.Str("path"))] == item
}

// amend puts the fields of the overrides into the resources that a source declares.
func (o overrides) amend(nodes []*document.Node) []*document.Node {
	for _, n := range nodes {
		if over := o[n.Str("path")]; over != nil {
			n.Fields = append(slices.DeleteFunc(n.Fields, func(f document.Field) bool { return over.Get(f.Name) != nil }), over.Fields...)
			n.Line, n.Column = over.Line, over.Column
		}
	}
	return nodes
}
