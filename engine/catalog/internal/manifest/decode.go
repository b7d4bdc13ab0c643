package manifest

import (
	"cmp"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/lazy"
)

// MaxInline is the maximum size of a content that a declared record shows in full, in bytes.
const MaxInline = 64 << 10

// decoder turns the resources of one role into typed records.
type decoder struct {
	*validate.Checker
	catalog *Loader
	role    *Role
	// sources opens the files folder of the role.
	sources func() *tree.Sources
}

// resource checks and decodes one item of the resource list. ok is false when the type or the id of the item cannot be
// determined. A mistake in one field does not stop the checks of the other fields.
func (d *decoder) resource(n *document.Node, index int) (res Declared, ok bool) {
	at := "resources[" + strconv.Itoa(index) + "]"
	d.Base, d.Wrong = at, nil
	defer func() { d.Report.Resource, d.Base = "", "" }()
	if n.Kind != schema.Map {
		d.At(n, document.RuleType, at, "this is "+n.Kind.Article()+", not a resource", "write - type: ... and the type's fields")
		return res, false
	}
	of := d.catalog.TypeOf(d.Checker, n, at)
	if of == nil {
		return res, false
	}
	def := of.Def
	d.Report.Resource = called(n)
	d.Structure(n, def, at)
	n = d.MakeFields(n, def, at)
	res = Declared{Node: n, Index: index, Schema: of}
	res.Role, res.Type, res.CustomTraits = d.role.Name, n.Str("type"), of.Custom
	res.Pos = drift.Position{File: d.role.File, Line: n.Line, Column: n.Column}
	for _, f := range n.Fields {
		res.Template = cmp.Or(res.Template, f.Value.Template)
	}
	d.Across(n, of, at)
	key, ok := d.identify(&res, def, at)
	if ok {
		d.places(&res, at)
	}
	switch {
	case ok && len(d.Wrong) == 0:
		d.decode(&res, def, key)
		d.placeholders(&res)
		d.firewall(&res)
		if res.Traits().Render == drift.RenderEntry {
			d.entry(&res)
		}
		if v := res.interpreted("idempotent"); v != nil && strings.EqualFold(v.Text, "false") {
			res.Why = why(n.Str("reason"), d.role.Description)
		}
	case ok && res.source() != nil && document.Right(d.Wrong, "source"):
		d.content(&res) // the source file is checked even when another field, such as mode, is wrong
	}
	res.Wrong = d.Wrong
	return res, ok
}

// TypeOf returns the type of a resource, or reports why it has none.
func (l *Loader) TypeOf(d *validate.Checker, n *document.Node, at string) *schema.Type {
	typ := n.Get("type")
	if typ == nil {
		d.At(n, document.RuleMissing, at, "the field type is missing", "give type: "+strings.Join(schema.Definitions.Resource.Field("type").Alts[0].Enum, ", ")+" (one of them)")
		return nil
	}
	of := l.Type(typ.Text)
	if of == nil && typ.Kind == schema.String && strings.HasPrefix(typ.Text, schema.OwnPrefix) {
		message, hint := l.noOwnType(typ.Text)
		d.At(typ, document.RuleValue, at+".type", message, hint)
		return nil
	}
	if of == nil || typ.Kind != schema.String {
		before := len(d.Findings) + len(d.Wrong)
		d.Value(typ, &schema.Definitions.Resource.Field("type").Value, at+".type")
		if len(d.Findings)+len(d.Wrong) == before {
			d.At(typ, document.RuleValue, at+".type", "this resource type has no definition", "")
		}
		return nil
	}
	return of
}

// maxExcerpt is the maximum number of characters that a report shows of a role's description.
const maxExcerpt = 80

// why returns one line that explains why every apply repeats a resource. That is the resource's reason or, when it has
// none, the beginning of its role's description.
func why(reason, description string) string {
	if reason != "" {
		return strings.Join(strings.Fields(reason), " ")
	}
	line := []rune(strings.Join(strings.Fields(description), " "))
	if len(line) > maxExcerpt {
		return string(line[:maxExcerpt-1]) + "…"
	}
	return string(line)
}

// interpreted returns a field if the engine gives it its built-in meaning, and otherwise nil.
func (d *Declared) interpreted(field string) *document.Node {
	if !d.Traits().Reads(field) {
		return nil
	}
	return d.Node.Get(field)
}

// text returns the string in a field, or the field's default if the manifest leaves it out.
func (d *Declared) text(field string) string {
	if f := d.Schema.Def.Field(field); f != nil && d.Node.Get(field) == nil {
		return f.Fallback()
	}
	return d.Node.Str(field)
}

// called returns the name that messages use for a resource that may be wrong. That is its id, or "" when the id is
// unknown or must not be printed.
func called(n *document.Node) string {
	typ := n.Str("type")
	for _, key := range []string{"path", "name"} {
		if v := n.Str(key); v != "" && schema.Clip(v) == v {
			return typ + ":" + v
		}
	}
	if id := n.Str("id"); id != "" && schema.Clip(id) == id {
		return id
	}
	return ""
}

// identify sets the resource's id, its cleaned paths and the keys of what it owns. It returns the field that the id is
// made of. ok is false when that field is missing or wrong.
func (d *decoder) identify(res *Declared, def *schema.Alt, at string) (key string, ok bool) {
	n := res.Node
	id := def.Field("id")
	key, second, _ := strings.Cut(id.Alts[0].ID, "#")
	parts := strings.Split(second, "#") // all but the last are optional
	for _, field := range []string{cmp.Or(key, "id"), parts[len(parts)-1]} {
		if n.Get(field) == nil && res.text(field) != "" {
			d.At(n, document.RuleMissing, at, "the field "+field+" is part of the id, so its default does not apply", "give "+field)
		}
		if v := n.Get(field); field != "" && (v == nil || v.Kind != schema.String || !document.Right(d.Wrong, field)) {
			return key, false
		}
	}
	res.present = n.Str("state") != "absent"
	if key == "" { // the author of the manifest chooses the id
		res.ID = n.Str("id")
		res.Owns = []string{res.ID}
		return "", true
	}
	name, part := n.Str(key), ""
	if slices.Contains(res.Schema.Paths, key) {
		name = path.Clean(name)
	}
	if second != "" {
		part = "#" + strings.Join(partNames(n, parts...), ".")
	}
	if got := n.Get("id"); got != nil && document.Right(d.Wrong, "id") && got.Text != res.Type+":"+name+part {
		d.At(got, document.RuleValue, at+".id", strconv.Quote(schema.Clip(got.Text))+" is not the id of this resource", "write "+res.Type+":"+schema.Clip(name+part)+", or leave the id out")
	}
	if key == "path" && !livestate.BorrowsPath(&res.Resource) && !livestate.IsProject(&res.Resource) {
		res.Path = path.Clean(name)
		res.ID = res.Type + ":" + res.Path + part
		res.Owns = []string{"path " + res.Path}
		if livestate.IsMount(&res.Resource) {
			res.Owns = []string{res.Type + " " + res.Path}
		}
		if part != "" { // the resource owns only a part of the file
			res.Owns = []string{res.Type + " " + res.Path + part}
		}
		return key, true
	}
	res.ID = res.Type + ":" + name + part
	res.Owns = []string{res.ID}
	if end := endOfKey().FindStringSubmatch(n.Str("key")); end != nil && res.present && document.Right(d.Wrong, "key") && res.Traits().Checks(drift.ConflictSSHKey) {
		res.Owns = append(res.Owns, "the key of "+name+" that ends in "+end[1])
	}
	if res.Schema.OwnsA(drift.Package) || res.Schema.OwnsA(drift.Unit) { // several types can declare the same package or unit
		res.Owns = []string{string(res.Schema.Owns.Kind) + " " + name}
	}
	if t := res.Schema.Owns; t != nil && t.Kind.IsPath() && n.Str(t.Field) != "" { // a path that is made of other fields
		res.Path = path.Clean(n.Str(t.Field))
		res.Owns = append(res.Owns, "path "+res.Path)
	}
	for _, id := range []string{"uid", "gid"} {
		if v := n.Get(id); v != nil && res.present && document.Right(d.Wrong, id) && res.Traits().Checks(drift.ConflictAccountID) {
			res.Owns = append(res.Owns, id+" "+v.Text)
		}
	}
	if f := n.Str("unit_file"); f != "" && res.Traits().Reads("unit_file") && document.Right(d.Wrong, "unit_file") {
		res.UnitFile = path.Clean(f)
	}
	return key, true
}

// endOfKey finds the end of the key in a line of authorized_keys, by which messages and people recognise it. A key is the same with other
// options and another comment. The keys of several security keys end the same if they are for one purpose, so of those it finds the
// whole. cue/links.cue has the same expression.
var endOfKey = lazy.Regexp(`(?:sk-[a-z0-9@.-]+ |(?:ssh-|ecdsa-)[a-z0-9@.-]+ [A-Za-z0-9+/]{20,})([A-Za-z0-9+/]{20,})=*`)

// decode builds the declared record and the view of it that the plugin receives, both as canonical JSON. The view
// contains the digest and size of a content instead of its text.
func (d *decoder) decode(res *Declared, def *schema.Alt, key string) {
	n, reads := res.Node, res.Traits().Reads
	content := d.content(res) // the digest and size that replace the content in the view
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
	others := reads("content") && def.Field("content") != nil && res.present && content == nil && n.Get("content") == nil
	for _, f := range def.ByName() {
		v := n.Get(f.Name)
		switch {
		case (v == nil && others || v != nil && v.Text == declares.Keep && allowsKeep(def)) && slices.Contains([]string{"mode", "owner", "group"}, f.Name):
		case f.Name == "content" && split:
			view = appendField(view, "content", content)
			switch {
			case v != nil && res.Content.Size <= MaxInline:
				record = appendField(record, "content", canonical.AppendString(scratch, v.Text))
			case v != nil:
				record = appendField(record, "content", content)
			}
		case f.Name == "source" && split && res.source() != nil:
			record = appendField(record, "sha256", canonical.AppendString(scratch, res.Content.SHA256))
			record = appendField(record, "source", canonical.AppendString(scratch, v.Text))
		case f.Name == "id":
			both("id", canonical.AppendString(scratch, res.ID))
		case v == nil && f.Default == nil:
		case f.Name == "mode" && reads("mode") && f.Alts[0].Kind == schema.String || v != nil && (f.Alts[0].Def == "Mode" || f.Alts[0].Def == "ModeOrKeep"):
			both(f.Name, canonical.AppendString(scratch, fourDigits(cmp.Or(v, document.StringNode(f.Fallback())).Text)))
			res.HasDefaultMode = res.HasDefaultMode || v == nil
		case v == nil:
			switch value := f.Default.(type) {
			case string:
				both(f.Name, canonical.AppendString(scratch, value))
			case bool:
				both(f.Name, strconv.AppendBool(scratch, value))
			case int:
				both(f.Name, strconv.AppendInt(scratch, int64(value), 10))
			}
		case v.Kind == schema.String && (f.Name == key && key == "path" || f.Name == "unit_file" && reads(f.Name) || slices.Contains(res.Schema.Paths, f.Name)):
			both(f.Name, canonical.AppendString(scratch, path.Clean(v.Text)))
		case slices.Contains(inputFields, f.Name) && reads(f.Name):
			ids := &document.Node{Kind: schema.List}
			for _, item := range v.Items {
				ids.Items = append(ids.Items, document.StringNode(cleanID(item.Text)))
			}
			both(f.Name, ids.JSON())
		default:
			both(f.Name, document.AppendJSON(scratch, &res.Resource, v, f.Name))
		}
	}
	res.Declared = append(record, '}')
	res.View = res.Declared
	if split {
		res.View = append(view, '}')
	}
	if split && def.Field("content") == nil { // it was made of other fields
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

// fourDigits returns a mode with four digits, such as 0644.
func fourDigits(mode string) string {
	switch {
	case strings.Trim(mode, "01234567") != "":
	case len(mode) == 3:
		return "0" + mode
	case len(mode) == 5:
		return mode[1:]
	}
	return mode
}
