package document

import (
	"bytes"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/manifest/schema"
)

// YAML returns a node as YAML.
func (n *Node) YAML() []byte {
	var out bytes.Buffer
	enc := yaml.NewEncoder(&out)
	enc.SetIndent(2)
	if err := enc.Encode(n.yamlNode()); err != nil {
		panic(err) // nodes have only kinds that YAML has
	}
	return out.Bytes()
}

func (n *Node) yamlNode() *yaml.Node {
	y := &yaml.Node{Kind: yaml.ScalarNode, Value: n.Text}
	switch n.Kind {
	case schema.Map:
		y.Kind = yaml.MappingNode
		for _, f := range n.Fields {
			y.Content = append(y.Content, StringNode(f.Name).yamlNode(), f.Value.yamlNode())
		}
	case schema.List:
		y.Kind = yaml.SequenceNode
		if !slices.ContainsFunc(n.Items, func(item *Node) bool { return item.Kind == schema.Map || item.Kind == schema.List }) {
			y.Style = yaml.FlowStyle
		}
		for _, item := range n.Items {
			y.Content = append(y.Content, item.yamlNode())
		}
	case schema.String:
		y.SetString(n.Text)
		// yaml.v3 writes these in styles that it does not read back unchanged.
		if n.Text == "<<" || strings.IndexAny(n.Text, " \t\n\u00a0") == 0 || strings.ContainsAny(n.Text, "\u0085\u2028\u2029") {
			y.Style = yaml.DoubleQuotedStyle
		}
	case schema.Null:
		y.Tag, y.Value = "!!null", "null"
	}
	return y
}
