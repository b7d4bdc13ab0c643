package ansible

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"
)

// The precedence of inventory variables, lowest first.
const (
	rankInlineAll = iota
	rankInlineGroup
	rankInventoryAll
	rankPlaybookAll
	rankInventoryGroup
	rankPlaybookGroup
	rankHost
)

// layer is a set of variables for one group or host.
type layer struct {
	vars        variables
	group, file string
	rank        int
	// optional is set for one of several environments.
	optional bool
}

// inventory is what the inventory files, group_vars and host_vars of a repository say.
type inventory struct {
	layers []layer
	// members maps a group to its hosts and child groups.
	members map[string][]string
	err     error
}

// inventoryVariables returns the variables of the hosts that match a pattern. A role is for all of them, so a variable that may differ
// between them is unknown. dir is the directory of the playbook.
func (c config) inventoryVariables(dir, pattern string) variables {
	in := c.readInventory(dir)
	groups := requiredGroups(pattern)
	slices.SortStableFunc(in.layers, func(a, b layer) int { return a.rank - b.rank })
	v, rank := variables{}, map[string]int{}
	for _, l := range in.layers {
		if !l.optional && l.rank != rankHost && (l.group == "all" || slices.Contains(groups, l.group)) {
			for name, value := range l.vars {
				v[name], rank[name] = value, l.rank
			}
		}
	}
	for _, l := range in.layers {
		file, _ := filepath.Rel(dir, l.file) // only for the message
		apart := slices.ContainsFunc(groups, func(group string) bool { return in.disjoint(group, l.group) })
		for name, value := range l.vars {
			if known, set := v[name]; !set || !apart && l.rank >= rank[name] && !reflect.DeepEqual(known, value) {
				v[name] = unknown(fmt.Sprintf("the variable %s is not the same on all hosts, as %s says", name, cmp.Or(file, l.file)))
			}
		}
	}
	if in.err != nil {
		return unreadable(in.err).with(v)
	}
	return v
}

// requiredGroups returns groups that every host of a pattern belongs to.
func requiredGroups(pattern string) (groups []string) {
	var union []string
	for _, part := range strings.FieldsFunc(pattern, func(r rune) bool { return strings.ContainsRune(",: ", r) }) {
		if part[0] == '&' {
			groups = append(groups, part[1:])
		} else if part[0] != '!' {
			union = append(union, part)
		}
	}
	if len(union) == 1 {
		return append(groups, union...)
	}
	return groups
}

// disjoint reports whether two groups certainly share no host.
func (in *inventory) disjoint(a, b string) bool {
	x, y := in.below(a), in.below(b)
	return a != "all" && b != "all" && len(x) > 1 && len(y) > 1 && !strings.ContainsAny(strings.Join(slices.Concat(x, y), ""), "[:") &&
		!slices.ContainsFunc(x, func(name string) bool { return slices.Contains(y, name) })
}

// below returns a group with all its descendants.
func (in *inventory) below(group string) []string {
	all, seen := []string{group}, map[string]bool{group: true}
	for i := 0; i < len(all); i++ {
		for _, name := range in.members[all[i]] {
			if !seen[name] {
				seen[name], all = true, append(all, name)
			}
		}
	}
	return all
}

// readInventory reads the configured inventories, or else those in the customary places.
func (c config) readInventory(dir string) *inventory {
	in := &inventory{members: map[string][]string{}}
	for _, source := range c.inventories {
		in.addSource(source, false)
	}
	for _, root := range slices.Compact([]string{c.dir, dir}) {
		if len(c.inventories) > 0 {
			break
		}
		in.addDirectories(root, rankInventoryAll, rankInventoryGroup, false)
		for _, pattern := range []string{"*", "inventories/*", "environments/*"} {
			names, _ := fs.Glob(os.DirFS(root), pattern) // the patterns are valid
			for _, name := range names {
				stem, source := strings.TrimSuffix(name, filepath.Ext(name)), filepath.Join(root, name)
				usual := oneOf(stem, "hosts inventory")
				if isPlaybook(source) || isIgnored(name) || name == "hosts" && isDirectory(filepath.Join(root, "host-roles")) {
					continue
				}
				if usual || pattern != "*" || oneOf(stem, "production staging") || filepath.Ext(name) == ".ini" || isYAMLInventory(source) {
					in.addSource(source, !usual)
				}
			}
		}
	}
	in.addDirectories(dir, rankPlaybookAll, rankPlaybookGroup, false)
	return in
}

func isPlaybook(file string) bool {
	n, err := read(file)
	return err == nil && n.Kind == yaml.SequenceNode && len(n.Content) > 0 && n.Content[0].Kind == yaml.MappingNode
}

func isYAMLInventory(file string) bool {
	n, _ := read(file) // an unreadable file with an unusual name is not taken for an inventory
	return slices.ContainsFunc(keys(n), func(group string) bool { return group == "all" || len(keys(member(member(n, group), "hosts"))) > 0 })
}

func isIgnored(name string) bool {
	name = filepath.Base(name)
	return name[0] == '.' || strings.HasSuffix(name, "~") || oneOf(name, "group_vars host_vars") ||
		oneOf(filepath.Ext(name), ".md .txt .rst .bak .orig .cfg .retry .j2 .example .sample")
}

// addSource adds an inventory file or directory with its group_vars and host_vars.
func (in *inventory) addSource(source string, optional bool) {
	if !isDirectory(source) {
		in.err = cmp.Or(in.err, in.addFile(layer{file: source, optional: optional}))
		in.addDirectories(filepath.Dir(source), rankInventoryAll, rankInventoryGroup, optional)
		return
	}
	in.addDirectories(source, rankInventoryAll, rankInventoryGroup, optional)
	list, err := os.ReadDir(source)
	in.err = cmp.Or(in.err, err)
	for _, entry := range list {
		if name := entry.Name(); !isIgnored(name) {
			in.addSource(filepath.Join(source, name), optional || !oneOf(strings.TrimSuffix(name, filepath.Ext(name)), "hosts inventory"))
		}
	}
}

// addDirectories adds the group_vars and host_vars in a directory.
func (in *inventory) addDirectories(dir string, rankAll, rankGroup int, optional bool) {
	names, _ := fs.Glob(os.DirFS(dir), "*_vars/[^.]*") // the pattern is valid
	for _, name := range names {
		if ext := filepath.Ext(name); oneOf(ext, yamlExtensions) {
			name = strings.TrimSuffix(name, ext)
		}
		l := layer{group: filepath.Base(name), rank: rankGroup, optional: optional}
		switch {
		case filepath.Dir(name) == "host_vars":
			l.rank = rankHost
		case filepath.Dir(name) != "group_vars" || isIgnored(name):
			continue
		case l.group == "all":
			l.rank = rankAll
		}
		for _, l.file = range variableFiles(filepath.Join(dir, name)) {
			n, err := read(l.file)
			in.err, l.vars = cmp.Or(in.err, err), l.vars.with(variablesOf(n))
		}
		in.layers = append(in.layers, l)
	}
}
