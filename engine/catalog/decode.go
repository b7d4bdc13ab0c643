package catalog

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/internal/lazy"
)

// decoder turns the resources of one role into typed records.
type decoder struct {
	*checker
	catalog *loader
	role    *role
	// sources opens the files folder of the role.
	sources func() *sources
}

// resource checks and decodes one item of the resource list. ok is false when the type or the id of the item cannot be
// determined. A mistake in one field does not stop the checks of the other fields.
func (d *decoder) resource(n *node, index int) (res declared, ok bool) {
	at := "resources[" + strconv.Itoa(index) + "]"
	d.base, d.wrong = at, nil
	defer func() { d.report.resource, d.base = "", "" }()
	if n.kind != kindMap {
		d.at(n, RuleType, at, "this is "+n.kind.article()+", not a resource", "write - type: ... and the type's fields")
		return res, false
	}
	typ := n.get("type")
	if typ == nil {
		d.at(n, RuleMissing, at, "the field type is missing", "give type: "+strings.Join(definitions.Resource.field("type").Alts[0].Enum, ", ")+" (one of them)")
		return res, false
	}
	of := d.catalog.typ(typ.text)
	if of == nil && typ.kind == kindString && strings.HasPrefix(typ.text, OwnPrefix) {
		message, hint := d.catalog.noOwnType(typ.text)
		d.at(typ, RuleValue, at+".type", message, hint)
		return res, false
	}
	if of == nil || typ.kind != kindString {
		d.value(typ, &definitions.Resource.field("type").value, at+".type")
		if len(d.wrong) == 0 {
			d.at(typ, RuleValue, at+".type", "this resource type has no definition", "")
		}
		return res, false
	}
	def := of.Def
	d.report.resource = called(n)
	d.structure(n, def, at)
	n = d.makeFields(n, def, at)
	res = declared{node: n, index: index, typ: of}
	res.Role, res.Type = d.role.name, typ.text
	res.Pos = drift.Position{File: d.role.file, Line: n.line, Column: n.column}
	d.across(n, of, at)
	key, ok := d.identify(&res, def, at)
	if ok {
		d.places(&res, at)
	}
	switch {
	case ok && len(d.wrong) == 0:
		d.decode(&res, def, key)
		if v := n.get("idempotent"); v != nil && strings.EqualFold(v.text, "false") {
			res.Why = why(n.str("reason"), d.role.description)
		}
	case ok && def.field("content") != nil && right(d.wrong, "source"):
		d.content(&res) // the source file is checked even when another field, such as mode, is wrong
	}
	res.wrong = d.wrong
	return res, ok
}

// maxExcerpt is the maximum number of characters that a report shows of a role's description.
const maxExcerpt = 80

// why returns one line that explains why every apply repeats a resource. That is the resource's reason or, when it has
// none, the beginning of its role's description.
func why(reason, description string) string {
	if reason != "" {
		return strings.Join(strings.Fields(reason), " ")
	}
	var b strings.Builder
	for word := range strings.FieldsSeq(description) {
		if b.Len() > 0 {
			b.WriteByte(' ')
		}
		b.WriteString(word)
		if line := []rune(b.String()); len(line) > maxExcerpt {
			return string(line[:maxExcerpt-1]) + "…"
		}
	}
	return b.String()
}

// called returns the name that messages use for a resource that may be wrong. That is its id, or "" when the id is
// unknown or must not be printed.
func called(n *node) string {
	typ := n.str("type")
	for _, key := range []string{"path", "name"} {
		if v := n.str(key); v != "" && clip(v) == v {
			return typ + ":" + v
		}
	}
	if id := n.str("id"); id != "" && clip(id) == id {
		return id
	}
	return ""
}

// identify sets the resource's id, its cleaned paths and the keys of what it owns. It returns the field that the id is
// made of. ok is false when that field is missing or wrong.
func (d *decoder) identify(res *declared, def *alt, at string) (key string, ok bool) {
	n := res.node
	id := def.field("id")
	key, second, _ := strings.Cut(id.Alts[0].ID, "#")
	for _, field := range []string{cmp.Or(key, "id"), second} {
		if v := n.get(field); field != "" && (v == nil || v.kind != kindString || !right(d.wrong, field)) {
			return key, false
		}
	}
	res.present = n.str("state") != "absent"
	if key == "" { // the author of the manifest chooses the id
		res.ID = n.str("id")
		res.owns = []string{res.ID}
		return "", true
	}
	name, part := n.str(key), ""
	if slices.Contains(res.typ.paths, key) {
		name = path.Clean(name)
	}
	if second != "" {
		part = "#" + n.str(second)
	}
	if got := n.get("id"); got != nil && right(d.wrong, "id") && got.text != res.Type+":"+name+part {
		d.at(got, RuleValue, at+".id", strconv.Quote(clip(got.text))+" is not the id of this resource", "write "+res.Type+":"+clip(name+part)+", or leave the id out")
	}
	if key == "path" {
		res.path = path.Clean(name)
		res.ID = res.Type + ":" + res.path + part
		res.owns = []string{"path " + res.path}
		if part != "" { // the resource owns only a part of the file
			res.owns = []string{res.Type + " " + res.path + part}
		}
		return key, true
	}
	res.ID = res.Type + ":" + name + part
	res.owns = []string{res.ID}
	if end := endOfKey().FindStringSubmatch(n.str("key")); end != nil && res.present && right(d.wrong, "key") && !strings.HasPrefix(res.Type, OwnPrefix) {
		res.owns = append(res.owns, "the key of "+name+" that ends in "+end[1])
	}
	if res.typ.OwnsA(drift.Package) || res.typ.OwnsA(drift.Unit) { // several types can declare the same package or unit
		res.owns = []string{string(res.typ.Owns.Kind) + " " + name}
	}
	if t := res.typ.Owns; t != nil && t.Kind.IsPath() && n.str(t.Field) != "" { // a path that is made of other fields
		res.path = path.Clean(n.str(t.Field))
		res.owns = append(res.owns, "path "+res.path)
	}
	for _, id := range []string{"uid", "gid"} {
		if v := n.get(id); v != nil && res.present && right(d.wrong, id) && !strings.HasPrefix(res.Type, OwnPrefix) {
			res.owns = append(res.owns, id+" "+v.text)
		}
	}
	if f := n.str("unit_file"); f != "" && right(d.wrong, "unit_file") {
		res.unitFile = path.Clean(f)
	}
	return key, true
}

// endOfKey finds the end of the key in a line of authorized_keys, by which messages and people recognise it. A key is the same with other
// options and another comment. The keys of several security keys end the same if they are for one purpose, so of those it finds the
// whole. cue/links.cue has the same expression.
var endOfKey = lazy.Regexp(`(?:sk-[a-z0-9@.-]+ |(?:ssh-|ecdsa-)[a-z0-9@.-]+ [A-Za-z0-9+/]{20,})([A-Za-z0-9+/]{20,})=*`)

// decode builds the declared record and the view of it that the plugin receives, both as canonical JSON. The view
// contains the digest and size of a content instead of its text.
func (d *decoder) decode(res *declared, def *alt, key string) {
	n := res.node
	var content []byte // the digest and size that replace the content in the view
	if def.field("content") != nil || def.field("uris") != nil {
		content = d.content(res)
	}
	record := make([]byte, 0, 256)
	view := make([]byte, 0, 256)
	split := content != nil
	both := func(name string, value []byte) {
		record = appendField(record, name, value)
		if split {
			view = appendField(view, name, value)
		}
	}
	scratch := make([]byte, 0, 128)
	// A file of others keeps the mode and the owners that the manifest does not give.
	others := def.field("content") != nil && res.present && content == nil && n.get("content") == nil
	for _, f := range def.byName() {
		v := n.get(f.Name)
		switch {
		case v == nil && others && slices.Contains([]string{"mode", "owner", "group"}, f.Name):
		case f.Name == "content" && split:
			view = appendField(view, "content", content)
			switch {
			case v != nil && res.Content.Size <= MaxInline:
				record = appendField(record, "content", canonical.AppendString(scratch, v.text))
			case v != nil:
				record = appendField(record, "content", content)
			}
		case f.Name == "source" && split:
			if v != nil {
				record = appendField(record, "sha256", canonical.AppendString(scratch, res.Content.SHA256))
				record = appendField(record, "source", canonical.AppendString(scratch, v.text))
			}
		case f.Name == "id":
			both("id", canonical.AppendString(scratch, res.ID))
		case f.Name == "mode" || v != nil && f.Alts[0].Def == "Mode":
			both(f.Name, canonical.AppendString(scratch, fourDigits(cmp.Or(v, stringNode(f.fallback())).text)))
		case v == nil:
			switch value := f.Default.(type) {
			case string:
				both(f.Name, canonical.AppendString(scratch, value))
			case bool:
				both(f.Name, strconv.AppendBool(scratch, value))
			}
		case v.kind == kindString && (f.Name == key && key == "path" || f.Name == "unit_file" || slices.Contains(res.typ.paths, f.Name)):
			both(f.Name, canonical.AppendString(scratch, path.Clean(v.text)))
		case slices.Contains(inputFields, f.Name):
			ids := &node{kind: kindList}
			for _, item := range v.items {
				ids.items = append(ids.items, stringNode(cleanID(item.text)))
			}
			both(f.Name, ids.json())
		default:
			both(f.Name, appendNode(scratch, &res.Resource, v, f.Name))
		}
	}
	res.Declared = append(record, '}')
	res.View = res.Declared
	if split {
		res.View = append(view, '}')
	}
	if split && def.field("content") == nil { // it was made of other fields
		if whole, err := canonical.Transform(append(appendField(view, "content", content), '}')); err == nil {
			res.View = whole
		}
	}
}

// appendField appends a name and its value to an object that is being written.
func appendField(dst []byte, name string, value []byte) []byte {
	if len(dst) == 0 {
		dst = append(dst, '{')
	} else {
		dst = append(dst, ',')
	}
	return append(append(canonical.AppendString(dst, name), ':'), value...)
}

// cleanID cleans the path in an id, such as file:/a//b.
func cleanID(id string) string {
	typ, name, ok := strings.Cut(id, ":")
	if ok && strings.HasPrefix(name, "/") {
		return typ + ":" + path.Clean(name)
	}
	return id
}

// appendNode appends a checked node as canonical JSON and records its secret references in res.Secrets. res is nil for other data.
func appendNode(dst []byte, res *drift.Resource, n *node, at string) []byte {
	switch n.kind {
	case kindBool:
		return strconv.AppendBool(dst, strings.EqualFold(n.text, "true"))
	case kindNull:
		return append(dst, "null"...)
	case kindInt:
		if i, err := integer(n.text); err == nil {
			return strconv.AppendInt(dst, i, 10)
		}
		if i := bigInteger(n.text); i != nil && res == nil { // a role's values have any size
			return i.Append(dst, 10)
		}
	case kindFloat:
		text := n.text
		if strings.HasPrefix(strings.TrimPrefix(text, "-"), ".") {
			text = strings.Replace(text, ".", "0.", 1)
		}
		if number, err := canonical.Transform([]byte(text)); err == nil {
			if res == nil && !strings.ContainsAny(text, "eE") { // for a value of a role, 22.10 and 22.1 are two releases
				return append(dst, text...)
			}
			return append(dst, number...)
		}
	case kindList:
		dst = append(dst, '[')
		for i, item := range n.items {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = appendNode(dst, res, item, at+"["+strconv.Itoa(i)+"]")
		}
		return append(dst, ']')
	case kindMap:
		if ref := n.get("secret_ref"); ref != nil && res != nil && len(n.fields) == 1 {
			if res.Secrets == nil {
				res.Secrets = map[string]drift.SecretRef{}
			}
			provider, name, _ := strings.Cut(ref.text, ":")
			res.Secrets[at] = drift.SecretRef{Provider: provider, Name: name}
		}
		sorted := slices.SortedFunc(slices.Values(n.fields), func(a, b field) int { return strings.Compare(a.name, b.name) })
		dst = append(dst, '{')
		for i, f := range sorted {
			if i > 0 {
				dst = append(dst, ',')
			}
			dst = append(canonical.AppendString(dst, f.name), ':')
			dst = appendNode(dst, res, f.value, at+"."+f.name)
		}
		return append(dst, '}')
	}
	return canonical.AppendString(dst, n.text)
}

// content sets res.Content and returns its digest and size as JSON for the view. It returns nil when the resource has
// no content, when the content is a secret, or when the source cannot be used.
func (d *decoder) content(res *declared) []byte {
	n := res.node
	if c := n.get("content"); c != nil && c.kind == kindString {
		res.Content = inline([]byte(c.text))
	}
	if n.get("uris") != nil {
		d.aptSource(res)
	}
	if s := n.get("source"); s != nil {
		content, refused := d.sources().content(s.text)
		if refused != nil {
			d.at(s, "R10", res.at("source"), refused.message, refused.hint)
			return nil
		}
		res.Content = content
	}
	if res.Content == nil {
		return nil
	}
	return fmt.Appendf(nil, `{"sha256":"%s","size":%d}`, res.Content.SHA256, res.Content.Size)
}

// fourDigits returns a mode with four digits, such as 0644.
func fourDigits(mode string) string {
	switch len(mode) {
	case 3:
		return "0" + mode
	case 5:
		return mode[1:]
	}
	return mode
}

// inline returns a content that is held in memory.
func inline(text []byte) *drift.Content {
	sum := sha256.Sum256(text)
	return &drift.Content{SHA256: hex.EncodeToString(sum[:]), Size: int64(len(text)), Open: func() ([]byte, error) { return bytes.Clone(text), nil }}
}
