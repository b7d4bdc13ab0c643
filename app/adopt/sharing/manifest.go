package sharing

import (
	"bytes"
	"fmt"
	"io/fs"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/util/lazy"
)

// mark stands above the values of a role that this package has merged.
const mark = "# adopt:shared These values differ between the hosts, so each host's record sets them.\n"

var (
	marked      = lazy.Regexp(`(?m)^# adopt:shared\b`)
	commentLine = lazy.Regexp(`(?m)^[ \t]*(#.*?)\r?$`)
	// ownSyntax matches all that this package writes. Its groups have the name of a value.
	ownSyntax = lazy.Regexp(`\$\{value:(\w+)\}`, `\{\{\.values\.(\w+)\}\}`, `\$\{host:name\}`, `\{\{\.host\.name\}\}`)
	// placeholder matches the start of any placeholder of a role with values.
	placeholder = lazy.Regexp(`\$\{(values?|host|each)[:.]`)
)

// IsShared reports whether a role's manifest is the result of a merge.
func IsShared(manifest []byte) bool { return marked().Match(manifest) }

// manifest is a role in YAML, as it is written.
type manifest struct {
	name, file string
	raw        []byte
	root       *document.Node
}

func (d *draft) manifest(role string) (*manifest, error) {
	m := &manifest{name: role, file: catalog.Locate(d.now.catalog.Files(), "host-roles/"+role+".yaml")}
	m.raw = d.read(m.file)
	m.root = document.Parse(&document.Report{}, m.raw)
	if m.root == nil {
		return nil, fmt.Errorf("%s has errors", m.file)
	}
	return m, nil
}

// source returns the path of one of the role's files.
func (m *manifest) source(name string) string { return "host-roles/" + m.name + "/files/" + name }

// origin returns the Ansible role that the description of a converted role names.
func (m *manifest) origin() string {
	origin, _, _ := strings.Cut(m.root.Str("description"), ", with the values")
	return origin
}

func (m *manifest) comments() (lines []string) {
	for _, match := range commentLine().FindAllSubmatch(m.raw, -1) {
		lines = append(lines, string(match[1]))
	}
	return lines
}

// isWrittenByPerson reports whether a role has values, templates, loops or conditions that adopt
// has not made. mayHaveValues is set if adopt has merged it.
func (d *draft) isWrittenByPerson(m *manifest, mayHaveValues bool) bool {
	if m.root.Get("selections") != nil || len(m.root.Get("values").Members()) > 0 && !mayHaveValues {
		return true
	}

	for _, item := range m.root.List("resources") {
		if item.Get("for_each") != nil || item.Get("when") != nil || item.Get("resources") != nil {
			return true
		}
		if m.root.Get("values") != nil && placeholder().Match(ownSyntax().ReplaceAll(item.JSON(), nil)) {
			return true
		}

		if template := item.Str("template"); template != "" {
			rest := ownSyntax().ReplaceAll(d.read(m.source(template)), nil)
			if !mayHaveValues || bytes.Contains(rest, []byte("{{")) {
				return true
			}
		}
	}
	return false
}

// mentioned returns the names of the values in a text.
func mentioned(text []byte) (names []string) {
	for _, match := range ownSyntax().FindAllSubmatch(text, -1) {
		if name := string(match[1]) + string(match[2]); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// files returns the paths of a role's manifest and of all files in its directory.
func (d *draft) files(m *manifest) []string {
	names := []string{m.file}
	_ = fs.WalkDir(d.now.catalog.Files(), "host-roles/"+m.name, func(name string, e fs.DirEntry, err error) error {
		if err == nil && !e.IsDir() { // a role needs no directory
			names = append(names, name)
		}
		return nil
	})
	return names
}

// edit adds a change of a YAML file to others, unless the file is missing or stays as it is.
func (d *draft) edit(next changes, name string, change func(root *document.Node) error) error {
	name = catalog.Locate(d.now.catalog.Files(), name)
	raw, isChanged := next[name]
	if !isChanged {
		raw = d.read(name)
	}
	if raw == nil {
		return nil
	}

	edited, err := document.Update(raw, change)
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	if !bytes.Equal(edited, raw) {
		next[name] = edited
	}
	return nil
}
