package catalog

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"

	"gopkg.in/yaml.v3"
)

// Manifest is the manifest of a role as one host gets it. It is valid as a manifest itself.
type Manifest struct {
	Role string
	// File is the file in which the role is written.
	File string
	YAML []byte
	JSON json.RawMessage
}

// Manifests returns the manifests of the host's roles in the order of apply. A role in CUE has the values of the host.
func (p *HostPlan) Manifests() []Manifest {
	var out []Manifest
	for _, u := range p.Roles {
		ro := p.roles[u.Name]
		n := ro.asNode()
		out = append(out, Manifest{Role: ro.name, File: ro.file, YAML: n.yaml(), JSON: n.json()})
	}
	return out
}

// asNode returns the manifest as a node, with its fields in the order of the definitions.
func (ro *role) asNode() *node {
	n := &node{kind: kindMap}
	n.add("role", stringNode(ro.name))
	n.add("version", &node{kind: kindInt, text: strconv.FormatInt(ro.version, 10)})
	if ro.description != "" {
		n.add("description", stringNode(ro.description))
	}
	n.addList("requires", ro.requires)
	n.addList("mutually_exclusive", ro.excludes)
	resources := &node{kind: kindList}
	for i := range ro.resources {
		d := &ro.resources[i]
		item := &node{kind: kindMap}
		for _, f := range d.typ.Def.Fields {
			item.add(f.Name, d.node.get(f.Name))
		}
		resources.items = append(resources.items, item)
	}
	return n.add("resources", resources)
}

// yaml returns a node as YAML.
func (n *node) yaml() []byte {
	var out bytes.Buffer
	enc := yaml.NewEncoder(&out)
	enc.SetIndent(2)
	if err := enc.Encode(n.yamlNode()); err != nil {
		panic(err) // nodes have only kinds that YAML has
	}
	return out.Bytes()
}

func (n *node) yamlNode() *yaml.Node {
	y := &yaml.Node{Kind: yaml.ScalarNode, Value: n.text}
	switch n.kind {
	case kindMap:
		y.Kind = yaml.MappingNode
		for _, f := range n.fields {
			key := &yaml.Node{}
			key.SetString(f.name)
			y.Content = append(y.Content, key, f.value.yamlNode())
		}
	case kindList:
		y.Kind = yaml.SequenceNode
		if !slices.ContainsFunc(n.items, func(item *node) bool { return item.kind == kindMap || item.kind == kindList }) {
			y.Style = yaml.FlowStyle
		}
		for _, item := range n.items {
			y.Content = append(y.Content, item.yamlNode())
		}
	case kindString:
		y.SetString(n.text)
	case kindNull:
		y.Tag, y.Value = "!!null", "null"
	}
	return y
}
