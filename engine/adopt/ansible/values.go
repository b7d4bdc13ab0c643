package ansible

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"
)

// maxFile is the largest file that is read.
const maxFile = 1 << 20

// read returns the document in a YAML file.
func read(name string) (*yaml.Node, error) {
	raw, err := contentOf(name)
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(raw, []byte("$ANSIBLE_VAULT")) {
		return nil, fmt.Errorf("%s is encrypted with ansible-vault", name)
	}
	var document yaml.Node
	if err := yaml.Unmarshal(raw, &document); err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	if len(document.Content) == 0 {
		return &yaml.Node{}, nil
	}
	return document.Content[0], nil
}

// contentOf returns the content of a file, unless it is too large.
func contentOf(name string) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxFile {
		return nil, fmt.Errorf("%s is not a regular file, or larger than 1 MiB", name)
	}
	return os.ReadFile(name)
}

// encrypted is a value that only ansible-vault can read.
type encrypted struct{}

// words are the truth values of YAML 1.1, which Ansible reads.
var words = map[string]bool{"yes": true, "no": false, "on": true, "off": false, "true": true, "false": false}

// valueOf returns what Ansible reads: a string, an int64, a float64, a bool, nil, a list, or a map.
func valueOf(n *yaml.Node, depth int) any {
	if depth > 100 {
		return nil
	}
	switch n.Kind {
	case yaml.AliasNode:
		return valueOf(n.Alias, depth+1)
	case yaml.SequenceNode:
		list := make([]any, 0, len(n.Content))
		for _, item := range n.Content {
			list = append(list, valueOf(item, depth+1))
		}
		return list
	case yaml.MappingNode:
		m := map[string]any{}
		for i := 0; i+1 < len(n.Content); i += 2 {
			m[n.Content[i].Value] = valueOf(n.Content[i+1], depth+1)
		}
		return m
	}
	if n.Tag == "!vault" {
		return encrypted{}
	}
	if n.Style&(yaml.DoubleQuotedStyle|yaml.SingleQuotedStyle|yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		return n.Value
	}
	if b, ok := words[strings.ToLower(n.Value)]; ok {
		return b
	}
	switch n.ShortTag() {
	case "!!null":
		return nil
	case "!!int":
		if i, err := strconv.ParseInt(n.Value, 0, 64); err == nil {
			return i
		}
	case "!!float":
		if f, err := strconv.ParseFloat(n.Value, 64); err == nil {
			return f
		}
	}
	return n.Value
}

// textOf returns a value as Ansible prints it.
func textOf(value any) (string, error) {
	switch v := value.(type) {
	case string:
		return v, nil
	case bool:
		if v {
			return "True", nil
		}
		return "False", nil
	case int64:
		return strconv.FormatInt(v, 10), nil
	case float64:
		text := strconv.FormatFloat(v, 'f', -1, 64)
		if !strings.Contains(text, ".") {
			text += ".0"
		}
		return text, nil
	case encrypted:
		return "", errors.New("a value is encrypted with ansible-vault")
	case nil:
		return "", errors.New("a value is empty")
	}
	return "", errors.New("a list or a mapping is used as a string")
}

// truth returns what Ansible's filter bool makes of a value.
func truth(value any) bool {
	switch v := value.(type) {
	case bool:
		return v
	case int64:
		return v == 1
	case string:
		return v == "1" || words[strings.ToLower(v)]
	}
	return false
}

// holds returns whether a value counts as true in a condition.
func holds(value any) bool {
	switch v := value.(type) {
	case bool:
		return v
	case string:
		return v != ""
	case int64:
		return v != 0
	case float64:
		return v != 0
	case []any:
		return len(v) > 0
	case map[string]any:
		return len(v) > 0
	}
	return false
}

// lookup computes the lookups first_found, for the first of some files that exists, and file, for the content of one. The others need
// Ansible.
func (v variables) lookup(args []any) (any, error) {
	if len(args) == 2 && args[0] == "first_found" {
		return v.firstFound(args[1])
	}
	if name, ok := args[len(args)-1].(string); ok && len(args) == 2 && strings.TrimPrefix(fmt.Sprint(args[0]), "ansible.builtin.") == "file" {
		for _, folder := range []string{roleFolder, playbookFolder} {
			dir, _ := v[folder].(string)
			for _, at := range []string{filepath.Join(dir, "files", name), filepath.Join(dir, name), name} {
				if raw, err := contentOf(at); err == nil && (dir != "" && at != name || filepath.IsAbs(name)) {
					return strings.TrimRight(string(raw), " \t\r\n"), nil
				}
			}
		}
		return nil, fmt.Errorf("the file %s, whose content an expression uses, was not found", name)
	}
	return nil, errors.New("an expression looks something up")
}

// firstFound returns the path of the first file that exists in the role. A name that is not known could be any.
func (v variables) firstFound(list any) (any, error) {
	folders := []any{"vars", "files", "templates", "tasks", "."}
	if m, ok := list.(map[string]any); ok {
		if given, ok := m["paths"].([]any); ok {
			folders = given
		}
		list = m["files"]
	}
	names, ok := list.([]any)
	dir, _ := v[roleFolder].(string)
	if !ok || dir == "" {
		return nil, errors.New("the list of files that are looked for is not known")
	}
	for _, name := range names {
		for _, folder := range folders {
			file, err := textOf(name)
			in, wrong := textOf(folder)
			if err != nil || wrong != nil {
				return nil, errors.New("the name of a file that is looked for is not known")
			}
			if !filepath.IsAbs(in) {
				in = filepath.Join(dir, in)
			}
			if at := filepath.Join(in, file); isFile(at) {
				return at, nil
			}
		}
	}
	return nil, errors.New("none of the candidate files exists")
}

func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && info.Mode().IsRegular()
}
