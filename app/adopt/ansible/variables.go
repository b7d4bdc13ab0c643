package ansible

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/system/machine"
	"gyrum.ai/internal/util/lazy"
)

// facts are what is known of every host: gyrum manages Debian and what comes from it. The release and the
// architecture are those of this machine, because roles choose names of packages and paths by them.
func facts(release machine.Release) variables {
	plain := knownFacts{"os_family": "Debian", "distribution": "Debian", "pkg_mgr": "apt", "service_mgr": "systemd", "system": "Linux"}
	if names := map[string]string{"debian": "Debian", "ubuntu": "Ubuntu"}; names[release.ID] != "" {
		major, _, _ := strings.Cut(release.Version, ".")
		plain["distribution"], plain["distribution_release"] = names[release.ID], release.Codename
		plain["distribution_version"], plain["distribution_major_version"] = release.Version, major
	}
	if arch := map[string]string{"amd64": "x86_64", "arm64": "aarch64"}[machine.Arch()]; arch != "" {
		plain["architecture"] = arch
	}
	vars := variables{"ansible_facts": plain, "ansible_check_mode": false}
	for name, value := range plain {
		vars["ansible_"+name] = value
	}
	return vars
}

// knownFacts is the part of ansible_facts that is known without a run.
type knownFacts map[string]any

// These keys of variables cannot occur in an expression.
const (
	// searchPath holds the directories in which relative file names are looked up.
	searchPath = "<search path>"
	// anyVariable holds the reason why a variable that seems undefined may be set.
	anyVariable = "<any>"
)

// runTimeVariable matches the facts and special variables that Ansible defines itself.
var runTimeVariable = lazy.Regexp(`^((ansible|inventory|getent|facter|ohai|discovered_interpreter)_.*|hostvars|groups|group_names|play_hosts|` +
	`playbook_dir|role_(names|uuid)|vars|environment|template_(host|uid|path|fullpath|destpath|run_date|mtime))$`)

func atRunTime(name string) unknown {
	return unknown("the variable " + name + " is known only at run time")
}

// missing returns the value of a variable that no file or task is known to set.
func (v variables) missing(name string) (any, error) {
	if runTimeVariable().MatchString(name) {
		return nil, atRunTime(name)
	}
	if why := v[anyVariable]; why != nil {
		return nil, unknown(fmt.Sprintf("the variable %s is not known: %v", name, why))
	}
	return undefined{name}, nil
}

// named returns the entries of a mapping as variables.
func named(m mapping) variables {
	v := variables{}
	for _, p := range m {
		v[fmt.Sprint(p.key)] = p.value
	}
	return v
}

// variablesOf returns the variables of a mapping or a list of mappings.
func variablesOf(n *yaml.Node) variables {
	v := variables{}
	for _, entry := range entries(n) {
		m, ok := valueOf(entry).(mapping)
		if !ok {
			return unreadable(fmt.Errorf("the variables in line %d are not a mapping", entry.Line))
		}
		maps.Copy(v, named(m))
	}
	return v
}

// readVariables merges files of variables.
func readVariables(files ...string) variables {
	v := variables{}
	for _, file := range files {
		if n, err := read(file); err != nil {
			v = v.with(unreadable(err))
		} else {
			v = v.with(variablesOf(n))
		}
	}
	return v
}

// unreadable returns a layer that may set any variable.
func unreadable(err error) variables { return variables{anyVariable: unknown(err.Error())} }

// with returns a copy with layers of higher precedence. An unreadable layer hides everything below it.
func (v variables) with(layers ...variables) variables {
	merged := variables{}
	maps.Copy(merged, v)
	for _, layer := range layers {
		if layer[anyVariable] != nil {
			clear(merged)
		}
		maps.Copy(merged, layer)
	}
	return merged
}

// uncertain returns the same variables with unknown values. why continues "the variable NAME".
func (v variables) uncertain(why string) variables {
	out := v.with()
	for name := range v {
		if name != anyVariable {
			out[name] = unknown("the variable " + name + " " + why)
		}
	}
	return out
}

// vars returns the variables of the current task, in Ansible's order of precedence.
func (c *converter) vars() variables {
	p := c.play
	v := p.defaults.with(c.defaults, p.inventory, p.vars, p.roleVars, c.roleVars, c.taskVars, p.included, p.set, c.params, c.items)
	for name, value := range p.builtin {
		if _, set := v[name]; !set {
			v[name] = value
		}
	}
	dirs := slices.Clone(c.roleDirs)
	if len(dirs) > 0 {
		v["role_path"], v["role_name"] = c.dir, filepath.Base(c.dir)
	}
	v[searchPath] = append(dirs, filepath.Dir(under(c.dir, c.file)), p.dir)
	return v
}

// text returns a templated value as a string.
func (c *converter) text(value any) (string, error) {
	value, err := c.vars().resolve(value, 0)
	if err != nil {
		return "", err
	}
	return textOf(value)
}

// texts returns a templated string or list of strings.
func (c *converter) texts(n *yaml.Node) (all []string, err error) {
	for _, entry := range entries(n) {
		value, err := c.vars().resolve(valueOf(entry), 0)
		if err != nil {
			return nil, err
		}
		for _, item := range flatten([]any{value}) {
			text, err := textOf(item)
			if err != nil {
				return nil, err
			}
			all = append(all, text)
		}
	}
	return all, nil
}

// flatten removes one level of nested lists.
func flatten(list []any) (flat []any) {
	for _, item := range list {
		if inner, ok := item.([]any); ok {
			flat = append(flat, inner...)
		} else {
			flat = append(flat, item)
		}
	}
	return flat
}
