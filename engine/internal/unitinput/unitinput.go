// Package unitinput adds an input to a unit in the text of a YAML manifest, and keeps everything else as it is written.
package unitinput

import (
	"slices"
	"strconv"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/catalog"
)

// Input is a resource that a unit reads.
type Input struct {
	// Unit and ID are the ids of the two resources. Field is restart_on or reload_on.
	Unit, Field, ID string
}

// Add returns a manifest whose unit reacts to a file. It is unchanged if the unit does, or is not written in a simple way.
func Add(raw []byte, in Input) []byte {
	unit, listed := findUnit(raw, in)
	if unit == nil || listed {
		return raw
	}
	id := strconv.Quote(in.ID)
	at, text := unit.Content[len(unit.Content)-2], in.Field+": ["+id+"]" // before the last field
	flow, prefix := unit.Style&yaml.FlowStyle != 0, ""
	for i := 0; i < len(unit.Content); i += 2 {
		if list := unit.Content[i+1]; unit.Content[i].Value == in.Field && len(list.Content) > 0 {
			at, text, flow, prefix = list.Content[0], id, list.Style&yaml.FlowStyle != 0, "- "
		}
	}
	lines := strings.SplitAfter(string(raw), "\n")
	if at.Line > len(lines) || at.Column > len([]rune(lines[at.Line-1])) || at.Column <= len(prefix) && !flow {
		return raw
	}
	if flow {
		text += ", "
	} else {
		text += "\n" + strings.Repeat(" ", at.Column-1-len(prefix)) + prefix
	}
	line := []rune(lines[at.Line-1])
	lines[at.Line-1] = string(line[:at.Column-1]) + text + string(line[at.Column-1:])
	changed := []byte(strings.Join(lines, ""))
	if _, listed := findUnit(changed, in); !listed {
		return raw
	}
	return changed
}

// Listed reports whether the unit in a manifest reacts to the input.
func Listed(raw []byte, in Input) bool {
	_, listed := findUnit(raw, in)
	return listed
}

// findUnit returns the item of a manifest that declares the unit of an input, and whether one of its lists matches the file.
func findUnit(raw []byte, in Input) (unit *yaml.Node, listed bool) {
	var manifest struct{ Resources []yaml.Node }
	_ = yaml.Unmarshal(raw, &manifest) // an invalid one has no unit
	for _, item := range manifest.Resources {
		var fields struct {
			Type, Name string
			Restart    []string `yaml:"restart_on"`
			Reload     []string `yaml:"reload_on"`
		}
		if item.Kind == yaml.MappingNode && item.Decode(&fields) == nil && fields.Type+":"+fields.Name == in.Unit {
			return &item, slices.ContainsFunc(append(fields.Restart, fields.Reload...), func(id string) bool { return catalog.Meets(catalog.Pattern(id), in.ID) })
		}
	}
	return nil, false
}
