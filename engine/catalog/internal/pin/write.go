package pin

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"

	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/atomicfile"
)

// assignment gives a text to a field in the mapping that has a scalar at a place.
type assignment struct {
	at         evaluate.Place
	name, text string
}

// write saves the pins that are resolved, and sets Err in those that cannot be saved.
func write(root *os.Root, pins []*pin) {
	byFile := map[string][]*pin{}
	for _, p := range pins {
		if p.Err == nil {
			p.Err = p.checkOneFile()
		}
		if p.Err == nil {
			byFile[p.At.File] = append(byFile[p.At.File], p)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(byFile)) {
		err := writeFile(root, name, byFile[name])
		for _, p := range byFile[name] {
			p.Err = cmp.Or(p.Err, err)
		}
	}
}

func (p *pin) checkOneFile() error {
	for _, a := range p.extra {
		if a.at.File != p.At.File {
			return fmt.Errorf("the resource needs the field %s; add %[1]s: %s to it", a.name, a.text)
		}
	}
	return nil
}

// writeFile saves the pins of one file, and their keys.
func writeFile(root *os.Root, name string, pins []*pin) error {
	raw, err := tree.ReadRegular(root, name, document.MaxFile)
	if err != nil {
		return err
	}
	m := &manifest{raw: raw}
	m.accept(pins)
	for _, p := range m.accepted {
		p.Err = p.writeKey(root)
	}
	saved := slices.DeleteFunc(slices.Clone(m.accepted), func(p *pin) bool { return p.Err != nil })
	if len(saved) < len(m.accepted) {
		m = &manifest{raw: raw}
		m.accept(saved)
	}
	if len(m.accepted) == 0 {
		return nil
	}
	return replace(root, name, m.result)
}

func (p *pin) writeKey(root *os.Root) error {
	if p.key == nil {
		return nil
	}
	if err := root.MkdirAll(path.Dir(p.keyFile), 0o755); err != nil {
		return err
	}
	return replace(root, p.keyFile, p.key)
}

// manifest is a file of the catalog, and its text with the pins that it has accepted so far.
type manifest struct {
	raw, result []byte
	accepted    []*pin
}

// accept edits the text for more pins. If it cannot take them all at once, accept halves them until it finds those that are refused.
func (m *manifest) accept(pins []*pin) {
	all := slices.Concat(m.accepted, pins)
	result, err := document.Update(m.raw, func(root *document.Node) error { return assign(root, all) })
	switch {
	case err == nil:
		m.accepted, m.result = all, result
	case len(pins) == 1:
		pins[0].Err = fmt.Errorf("%w; write %s: %s yourself", err, pins[0].name, pins[0].New)
	case len(pins) > 1:
		m.accept(pins[:len(pins)/2])
		m.accept(pins[len(pins)/2:])
	}
}

// field is a key of a mapping.
type field struct {
	mapping *document.Node
	name    string
}

// assign writes pins into the nodes of their file. A missing field is added after the scalar that locates it.
func assign(root *document.Node, pins []*pin) error {
	var assignments []assignment
	for _, p := range pins {
		assignments = append(assignments, p.extra...)
		assignments = append(assignments, assignment{p.At, p.name, p.New})
	}
	scalars := scalarFields(root)
	written := map[field]string{}
	for _, a := range slices.Backward(assignments) { // each goes before those that were added at the same place
		neighbour, found := scalars[evaluate.Place{Line: a.at.Line, Column: a.at.Column}]
		if !found {
			return fmt.Errorf("line %d has no field of a mapping", a.at.Line)
		}
		target := field{neighbour.mapping, a.name}
		other, isWritten := written[target]
		if isWritten && other != a.text {
			return fmt.Errorf("line %d would need two values for %s", a.at.Line, a.name)
		}
		written[target] = a.text
		target.mapping.SetAfter(neighbour.name, a.name, document.StringNode(a.text))
	}
	return nil
}

// scalarFields returns the fields with a scalar or an empty value, by the position of the value.
func scalarFields(root *document.Node) map[evaluate.Place]field {
	fields := map[evaluate.Place]field{}
	for mapping := range root.All() {
		for _, f := range mapping.Fields {
			isCollection := f.Value.Kind == schema.Map || f.Value.Kind == schema.List
			if !isCollection && !f.Value.IsCopy() {
				fields[evaluate.Place{Line: f.Value.Line, Column: f.Value.Column}] = field{mapping, f.Name}
			}
		}
	}
	return fields
}

// replace writes a file, which keeps its mode. It refuses a symlink, which the new file would take the place of.
func replace(root *os.Root, name string, content []byte) error {
	o := atomicfile.Options{Root: root, Mode: 0o644}
	if info, err := root.Lstat(name); err == nil {
		if !info.Mode().IsRegular() {
			return fmt.Errorf("%s is not a regular file", name)
		}
		o.Mode, o.Exact = info.Mode().Perm(), true
	}
	return atomicfile.Write(name, content, o)
}
