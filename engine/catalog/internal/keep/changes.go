package keep

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"unicode/utf8"

	"gyrum.ai/engine/catalog/internal/expand"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/reverse"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/record/manualedit"
)

// fileChange is one change of a file in the catalog.
type fileChange struct {
	file string
	// path and value are the arguments of Node.Put. Without a path, content replaces the whole file.
	path    []string
	value   *document.Node
	content []byte
	// ifMissing leaves a value alone that the file has already.
	ifMissing bool
	// inserts adds the value to a list, at the index that ends the path.
	inserts bool
	// item is set if the path leads to a new item of the role, or into it. The index in the path is
	// the first that it may have, because other edits append items too.
	item *document.Node
}

// apply makes changes of one file in files, which has the contents that differ from those on disk.
func apply(dir *tree.Directory, files map[string][]byte, file string, changes []fileChange) error {
	info, err := dir.Root.Lstat(file)
	if err != nil {
		return tree.Bare(err)
	}
	if !info.Mode().IsRegular() {
		return errors.New("it is a link, which gyrum does not replace; edit the file that it leads to")
	}
	if last := changes[len(changes)-1]; last.path == nil {
		files[file] = last.content
		return nil
	}

	raw, isChanged := files[file]
	if !isChanged {
		raw, err = tree.ReadRegular(dir.Root, file, document.MaxFile)
		if err != nil {
			return tree.Bare(err)
		}
	}
	raw, err = document.Update(raw, func(root *document.Node) error {
		for _, change := range changes {
			if err := change.edit(root); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	files[file] = raw
	return nil
}

func (f fileChange) edit(root *document.Node) error {
	path, value := f.path, f.value
	if f.item != nil {
		items := root.List(path[0])
		index, _ := strconv.Atoi(path[1]) // override has written it
		for index < len(items) && !document.Equal(items[index].Get("path"), f.item.Get("path")) {
			index++
		}
		path = slices.Concat([]string{path[0], strconv.Itoa(index)}, path[2:])
	}
	if f.ifMissing && root.At(path) != nil {
		return nil
	}
	if value != nil {
		value = value.Clone() // the change of another edit may go inside it
	}
	if !f.inserts {
		return root.Put(path, value)
	}

	last := len(path) - 1
	list := root.At(path[:last])
	index, err := strconv.Atoi(path[last])
	if err != nil || list == nil || index > len(list.AsList()) {
		return errors.New("it lacks the list that would get a new entry; add that by hand")
	}
	list.Insert(index, value)
	return nil
}

// attempts returns the sets of changes that may make the draft render an edit, the best first.
func (d *draft) attempts(declared *manifest.Declared, edit manualedit.Edit) ([][]fileChange, error) {
	s, err := d.siteOf(declared)
	if err != nil {
		return nil, err
	}
	var parts [][][]fileChange // the alternatives for each field
	if edit.Content != nil && !hasContent(declared, *edit.Content) {
		ways, err := s.content(*edit.Content)
		if err != nil {
			return nil, err
		}
		parts = append(parts, ways)
	}
	for _, field := range edit.Fields {
		ways, err := s.field(field.Path(), document.FromJSON(field.Value))
		if err != nil {
			return nil, err
		}
		parts = append(parts, ways)
	}

	most := 0
	for _, ways := range parts {
		most = max(most, len(ways))
	}
	attempts := make([][]fileChange, most)
	for rank := range attempts {
		for _, ways := range parts {
			attempts[rank] = append(attempts[rank], ways[min(rank, len(ways)-1)]...)
		}
	}
	return attempts, nil
}

// site is where the catalog declares a resource for a host.
type site struct {
	declared *manifest.Declared
	hostFile string
	// role is the role's file as it is written, and item the path of the resource in it.
	role *document.Node
	item []string
	// origins is nil for a role without values.
	origins *expand.Origins
}

func (d *draft) siteOf(declared *manifest.Declared) (*site, error) {
	role := d.outline(declared.Pos.File)
	s := &site{declared: declared, hostFile: d.plan.HostFile, role: role.root, item: role.pathOf(declared.Pos)}
	if s.item == nil || s.role.At(s.item).Kind != schema.Map {
		return nil, fmt.Errorf("%s has no item of its own for it; change the role by hand", declared.Pos.File)
	}

	s.origins = d.originsOf(declared.Role)
	return s, nil
}

// content returns the ways to give a file another content.
func (s *site) content(content []byte) ([][]fileChange, error) {
	if source := s.declared.Content.Source; source != "" {
		return [][]fileChange{{{file: source, content: content}}}, nil
	}
	if !utf8.Valid(content) {
		return nil, errors.New("the file is not UTF-8 text; put it into the role's files directory, and name it with source")
	}
	return s.field([]string{"content"}, document.StringNode(string(content)))
}

// field returns the ways to give a field another value, or to remove it if the value is nil.
func (s *site) field(path []string, value *document.Node) ([][]fileChange, error) {
	if !s.declared.IsListed() {
		return s.override(path, value)
	}
	var from expand.Provenance
	removesField := value == nil && len(path) == 1
	if s.origins != nil && !s.declared.IsFromDirectory() && !removesField {
		from = s.origins.Provenance(s.declared.Index, path)
	}
	isText := value != nil && value.IsScalar()
	switch {
	case from.IsComputed, from.Text != nil && !isText:
		return nil, fmt.Errorf("its field %s is made from something that the host's record cannot set; change %s by hand", path[0], s.declared.Pos)
	case from.Value != nil:
		if isText && value.Kind == schema.String {
			value = from.Value.Typed(value.Text)
		}
		return [][]fileChange{s.inRecord(reverse.Assignment{Value: from.Value, To: value})}, nil
	case from.Text != nil:
		return s.text(path, from, value.Text)
	}
	return [][]fileChange{s.inRole(path, s.literal(value))}, nil
}

// literal returns a value, which may be nil, as the role has to write it.
func (s *site) literal(value *document.Node) *document.Node {
	if s.origins == nil || value == nil {
		return value
	}
	return expand.Literal(value)
}

// override gives a file from the source of a directory an item of its own, with a field.
func (s *site) override(path []string, value *document.Node) ([][]fileChange, error) {
	if !s.declared.Traits().OwnsA(drift.File) || path[0] == "state" {
		return nil, fmt.Errorf("it comes from the source of the directory in %s; change that by hand", s.declared.Pos)
	}
	item := []string{"resources", strconv.Itoa(len(s.role.List("resources")))}
	resource := (&document.Node{Kind: schema.Map}).Add("type", document.StringNode(s.declared.Type)).Add("path", document.StringNode(s.declared.Path))
	resource = s.literal(resource)
	return [][]fileChange{{
		{file: s.declared.Pos.File, path: item, item: resource, value: resource, ifMissing: true},
		{file: s.declared.Pos.File, path: slices.Concat(item, path), item: resource, value: s.literal(value)},
	}}, nil
}

// text returns the ways in which a template, or a string with placeholders, may yield an edited text.
func (s *site) text(path []string, from expand.Provenance, edited string) ([][]fileChange, error) {
	proposals, err := from.Text.Propose(edited)
	if err != nil {
		return nil, err
	}
	ways := make([][]fileChange, len(proposals))
	for i, proposal := range proposals {
		for _, assignment := range proposal.Values {
			ways[i] = append(ways[i], s.inRecord(assignment)...)
		}
		switch {
		case proposal.Source == from.Text.Source:
		case from.Template != "":
			ways[i] = append(ways[i], fileChange{file: from.Template, content: []byte(proposal.Source)})
		default:
			ways[i] = append(ways[i], s.inRole(path, document.StringNode(proposal.Source))...)
		}
	}
	return ways, nil
}

// inRole returns the change that sets a field of the resource's item, unless it has that value.
func (s *site) inRole(path []string, value *document.Node) []fileChange {
	path = slices.Concat(s.item, path)
	if document.Equal(s.role.At(path), value) {
		return nil
	}
	return []fileChange{{file: s.declared.Pos.File, path: path, value: value}}
}

// inRecord returns the changes that set a value in the host's record. A value inside a list brings the whole list there.
func (s *site) inRecord(a reverse.Assignment) []fileChange {
	values := []string{"values", s.declared.Role}
	var changes []fileChange
	if a.Value.List != nil {
		changes = append(changes, fileChange{file: s.hostFile, path: slices.Concat(values, a.Value.ListPath), value: a.Value.List.Clone(), ifMissing: true})
	}
	return append(changes, fileChange{file: s.hostFile, path: slices.Concat(values, a.Value.Path), value: a.To, inserts: a.Inserts})
}
