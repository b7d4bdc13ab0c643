package catalog

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// debianVersions has the numbers of Debian's releases, including the announced ones.
var debianVersions = map[string]int{"bullseye": 11, "bookworm": 12, "trixie": 13, "forky": 14, "duke": 15}

// DebianVersion returns the number of the Debian release with a codename.
func DebianVersion(codename string) (int, error) {
	version, known := debianVersions[codename]
	if !known {
		names := slices.SortedFunc(maps.Keys(debianVersions), func(a, b string) int { return debianVersions[a] - debianVersions[b] })
		return 0, fmt.Errorf("%q is not the codename of a Debian release; write one of %s", codename, strings.Join(names, ", "))
	}
	return version, nil
}

// AssumeRelease makes the catalog read every host record as if its machine.os were the Debian release with a codename. Call it before
// any host is read. An empty codename changes nothing.
func (c *Catalog) AssumeRelease(codename string) error {
	if codename == "" {
		return nil
	}
	version, err := DebianVersion(codename)
	if err != nil {
		return err
	}
	c.release = &document.Node{Kind: schema.Map, Fields: []document.Field{
		{Name: "id", Value: document.StringNode("debian")},
		{Name: "version", Value: document.StringNode(strconv.Itoa(version))},
		{Name: "codename", Value: document.StringNode(codename)},
	}}
	return nil
}

// withRelease returns a host record with the release that the catalog assumes.
func (c *Catalog) withRelease(record *document.Node) *document.Node {
	if c.release == nil {
		return record
	}
	return withField(record, "machine", withField(record.Get("machine"), "os", c.release))
}

// withField returns a copy of a mapping, which may be nil, in which one field has another value.
func withField(mapping *document.Node, name string, value *document.Node) *document.Node {
	changed := document.Node{Kind: schema.Map}
	if mapping != nil {
		changed.Line = mapping.Line
		changed.Column = mapping.Column
	}
	changed.Fields = slices.DeleteFunc(slices.Clone(mapping.Members()), func(f document.Field) bool { return f.Name == name })
	changed.Fields = append(changed.Fields, document.Field{Name: name, Value: value})
	return &changed
}
