package ansible

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/util/lazy"
)

// maxFile is the largest file that is read.
const maxFile = 1 << 20

// contentOf returns the content of a file, unless it is too large or encrypted.
func contentOf(name string) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxFile {
		return nil, fmt.Errorf("%s is not a regular file, or larger than 1 MiB", name)
	}
	raw, err := os.ReadFile(name)
	if bytes.HasPrefix(raw, []byte("$ANSIBLE_VAULT")) {
		return nil, fmt.Errorf("%s is encrypted with ansible-vault", name)
	}
	return raw, err
}

// maxNodes limits a document after its aliases are expanded.
const maxNodes = 400_000

// read returns the document in a YAML file, without aliases, merge keys and duplicate keys.
func read(name string) (*yaml.Node, error) {
	raw, err := contentOf(name)
	if err != nil {
		return nil, err
	}
	var document yaml.Node
	if err := yaml.Unmarshal(raw, &document); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if len(document.Content) == 0 {
		return &yaml.Node{}, nil
	}
	budget := maxNodes
	n := expand(document.Content[0], &budget, 0)
	if budget < 0 {
		return nil, fmt.Errorf("%s is nested too deeply, or its aliases expand too far", name)
	}
	return n, nil
}

// expand returns a copy of n with aliases and merge keys resolved. A negative budget afterwards means that the copy is incomplete.
func expand(n *yaml.Node, budget *int, depth int) *yaml.Node {
	if *budget--; *budget < 0 || depth > 2*maxDepth {
		*budget = -1
		return &yaml.Node{}
	}
	if n.Kind == yaml.AliasNode {
		return expand(n.Alias, budget, depth+1)
	}
	out := *n
	out.Content = nil
	for _, child := range n.Content {
		out.Content = append(out.Content, expand(child, budget, depth+1))
	}
	if n.Kind != yaml.MappingNode {
		return &out
	}
	var merged, own []*yaml.Node
	for pair := range slices.Chunk(out.Content, 2) {
		if pair[0].Tag != "!!merge" {
			own = append(own, pair...)
			continue
		}
		for _, source := range slices.Backward(entries(pair[1])) {
			if source.Kind == yaml.MappingNode {
				merged = append(merged, source.Content...)
			}
		}
	}
	out.Content = nil
	index := map[string]int{}
	for pair := range slices.Chunk(append(merged, own...), 2) {
		key := pair[0].Tag + pair[0].Value
		if at, seen := index[key]; seen {
			out.Content[at+1] = pair[1]
			continue
		}
		index[key] = len(out.Content)
		out.Content = append(out.Content, pair...)
	}
	return &out
}

// entries returns the items of a list. Any other value except null is a list of one.
func entries(n *yaml.Node) []*yaml.Node {
	switch {
	case n == nil || n.Kind == 0 || n.Tag == "!!null":
		return nil
	case n.Kind == yaml.SequenceNode:
		return n.Content
	}
	return []*yaml.Node{n}
}

// keys returns the keys of a mapping.
func keys(n *yaml.Node) (all []string) {
	for i := 0; n != nil && n.Kind == yaml.MappingNode && i < len(n.Content); i += 2 {
		all = append(all, n.Content[i].Value)
	}
	return all
}

// member returns a field of a mapping, or nil.
func member(n *yaml.Node, name string) *yaml.Node {
	if at := slices.Index(keys(n), name); at >= 0 {
		return n.Content[2*at+1]
	}
	return nil
}

// Ansible reads YAML 1.1, whose plain scalars differ from those of yaml.v3.
var (
	yamlBool  = lazy.Regexp(`^([Yy]es|YES|[Nn]o|NO|[Tt]rue|TRUE|[Ff]alse|FALSE|[Oo]n|ON|[Oo]ff|OFF)$`)
	yamlInt   = lazy.Regexp(`^[-+]?(0b[01_]+|0[0-7_]*|[1-9][\d_]*|0x[\da-fA-F_]+)$`)
	yamlFloat = lazy.Regexp(`^([-+]?\d[\d_]*\.[\d_]*|\.\d[\d_]*)([eE][-+]\d+)?$`)
	// yamlExotic matches base 60 numbers, timestamps, infinity and NaN.
	yamlExotic = lazy.Regexp(`^([-+]?[1-9][\d_]*(:[0-5]?\d)+(\.\d*)?|\d{4}-\d\d?-\d\d?[Tt ]+\d\d?:\d\d:\d\d.*|[-+]?\.(?i:inf|nan))$`)
)

// valueOf returns what Ansible reads: a string, an int64, a float64, a bool, nil, a list, a mapping, or a final or unknown value.
func valueOf(n *yaml.Node) any {
	switch {
	case n == nil || n.Kind == 0 || n.Tag == "!!null":
		return nil
	case n.Tag == "!vault":
		return unknown("a value is encrypted with ansible-vault")
	case n.Tag == "!unsafe" && n.Kind == yaml.ScalarNode:
		return final{n.Value}
	case n.Style&yaml.TaggedStyle != 0 && n.Tag != "!!str":
		return unknown("the YAML tag " + n.Tag + " is not supported")
	case n.Kind == yaml.SequenceNode:
		list := []any{}
		for _, item := range n.Content {
			list = append(list, valueOf(item))
		}
		return list
	case n.Kind == yaml.MappingNode:
		m := mapping{}
		for p := range slices.Chunk(n.Content, 2) {
			m = append(m, pair{valueOf(p[0]), valueOf(p[1])})
		}
		return m
	case n.Style != 0:
		return n.Value
	}
	return plainScalar(n.Value)
}

func plainScalar(text string) any {
	digits := strings.ReplaceAll(text, "_", "")
	switch {
	case yamlBool().MatchString(text):
		return truth(text)
	case yamlInt().MatchString(text):
		if i, err := strconv.ParseInt(digits, 0, 64); err == nil {
			return i
		}
	case yamlFloat().MatchString(text):
		if f, err := strconv.ParseFloat(digits, 64); err == nil {
			return f
		}
	case !yamlExotic().MatchString(text):
		return text
	}
	return unknown("an unquoted value is a timestamp or an unsupported kind of number")
}
