package ansible

import (
	"bytes"
	"fmt"
	"path/filepath"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/util/lazy"
)

// yamlStart matches a line that occurs in YAML inventories but not in INI ones.
var yamlStart = lazy.Regexp(`(?m)^(---|[\w-]+:(\s|$))`)

// addFile adds the inventory in l.file.
func (in *inventory) addFile(l layer) error {
	raw, err := contentOf(l.file)
	if err != nil {
		return err
	}
	unsupported := fmt.Errorf("%s is not a static inventory in INI or YAML", l.file)
	ext := filepath.Ext(l.file)
	switch {
	case bytes.HasPrefix(raw, []byte("#!")) || ext == ".toml":
		return unsupported
	case ext == ".ini" || !oneOf(ext, yamlExtensions) && !yamlStart().Match(raw):
		return in.addINI(l, string(raw))
	}
	n, err := read(l.file)
	if err == nil && !in.addGroups(l, n) {
		return unsupported
	}
	return err
}

// addInline adds variables that an inventory file gives a group.
func (in *inventory) addInline(l layer, group string, vars variables) {
	l.group, l.vars, l.rank = group, vars, rankInlineGroup
	if group == "all" {
		l.rank = rankInlineAll
	}
	in.layers = append(in.layers, l)
}

// addMember adds a host with its variables, or a child group.
func (in *inventory) addMember(l layer, group, name string, vars variables) {
	in.members[group] = append(in.members[group], name)
	if len(vars) > 0 {
		l.group, l.vars, l.rank = group, vars, rankHost
		in.layers = append(in.layers, l)
	}
}

// addGroups adds the groups of a YAML inventory, and reports whether they are well-formed.
func (in *inventory) addGroups(l layer, groups *yaml.Node) bool {
	isMapping := func(n *yaml.Node) bool { return len(entries(n)) == 0 || n.Kind == yaml.MappingNode }
	for _, name := range keys(groups) {
		group := member(groups, name)
		hosts, children := member(group, "hosts"), member(group, "children")
		if !isMapping(group) || !isMapping(hosts) || !in.addGroups(l, children) {
			return false
		}
		in.addInline(l, name, variablesOf(member(group, "vars")))
		for _, host := range append(keys(hosts), keys(children)...) {
			in.addMember(l, name, host, variablesOf(member(hosts, host)))
		}
	}
	return isMapping(groups)
}

var iniSection = lazy.Regexp(`^\[([^:\]]+)(?::([^\]]+))?\]\s*(#.*)?$`)

func (in *inventory) addINI(l layer, text string) error {
	group, kind := "ungrouped", ""
	for i, line := range strings.Split(text, "\n") {
		line = strings.TrimSpace(line)
		name, value, assigns := strings.Cut(line, "=")
		switch section := iniSection().FindStringSubmatch(line); {
		case line == "" || line[0] == '#' || line[0] == ';':
		case section != nil:
			group, kind = section[1], section[2]
		case kind == "vars" && !assigns, line[0] == '[' && !strings.Contains(line, "]"):
			return fmt.Errorf("%s:%d: expected [section] or key=value", l.file, i+1)
		case kind == "vars":
			in.addInline(l, group, variables{strings.TrimSpace(name): iniValue(strings.TrimSpace(value))})
		default:
			vars, _ := shortArgs("", strings.Join(strings.Fields(line), " ")) // only the names matter
			delete(vars, freeForm)
			in.addMember(l, group, strings.Fields(line)[0], vars.uncertain("is set for one host"))
		}
	}
	return nil
}

var (
	// iniLiteral matches the simple Python literals. Only after a literal does # start a comment.
	iniLiteral = lazy.Regexp(`^(?:(-?(?:0|[1-9]\d*)(?:\.\d+)?|True|False)|"([^"\\]*)"|'([^'\\]*)')\s*(#.*)?$`)
	// iniComplex matches what may be another Python literal.
	iniComplex = lazy.Regexp(`^([\[(]|\{[^{%]|[bruBRU]{0,2}["']|(None|True|False|[-+]?(0[xobXOB]\w+|[\d_]*\.?[\d_]+\.?([eE][-+]?\d+)?j?))\s*($|[,#]))`)
	// iniPadded matches numbers such as 0644, which Python rejects, so that they stay strings.
	iniPadded = lazy.Regexp(`^0+[1-9]\d*$`)
)

// iniValue returns a value of a vars section: a Python literal if it is one, and otherwise the whole string.
func iniValue(text string) any {
	switch m := iniLiteral().FindStringSubmatch(text); {
	case m != nil && m[1] != "":
		return plainScalar(m[1])
	case m != nil:
		return m[2] + m[3]
	case iniComplex().MatchString(text) && !iniPadded().MatchString(text):
		return unknown("an inventory value is an unsupported Python literal")
	}
	return text
}
