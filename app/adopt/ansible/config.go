package ansible

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// isNested reports whether a folder with playbooks is in a folder with the rest of their repository.
func isNested(dir string) bool {
	for _, name := range []string{".git", "roles", "ansible.cfg"} {
		if _, err := os.Stat(filepath.Join(dir, name)); err == nil {
			return false
		}
	}
	return len(filesOf(dir, "../ansible.cfg", "../roles/*/tasks/main.y*ml")) > 0
}

// filesOf returns the files in a folder that match patterns.
func filesOf(dir string, patterns ...string) (files []string) {
	for _, pattern := range patterns {
		found, _ := filepath.Glob(filepath.Join(strings.NewReplacer(`\`, `\\`, "[", `\[`, "*", `\*`, "?", `\?`).Replace(dir), pattern)) // the patterns are valid
		for _, file := range found {
			if isFile(file) {
				files = append(files, file)
			}
		}
	}
	return files
}

// config is what ansible.cfg says about the result of a playbook.
type config struct {
	// dir is the root of the repository.
	dir                    string
	inventories, rolesPath []string
	become                 bool
	// managed is the value of ansible_managed, or nil for the default.
	managed any
	// err names a setting that changes the meaning of all plays.
	err error
}

var configLine = lazy.Regexp(`^\s*(\w+)\s*[=:]\s*(.*?)(\s+;.*)?\s*$`)

// readConfig reads the configuration for the playbooks in a directory.
func readConfig(dir string) config {
	c := config{dir: dir}
	if isNested(dir) {
		c.dir = filepath.Dir(dir)
	}
	file := filepath.Join(c.dir, "ansible.cfg")
	if here, err := filepath.Abs("ansible.cfg"); err == nil && isFile(here) {
		file = here
	}
	file = cmp.Or(os.Getenv("ANSIBLE_CONFIG"), file)
	raw, err := contentOf(file)
	if !errors.Is(err, os.ErrNotExist) {
		c.err = err
	}
	for line := range strings.Lines(string(raw)) {
		m := configLine().FindStringSubmatch(line)
		if m == nil {
			continue
		}
		switch key, value := strings.ToLower(m[1]), m[2]; {
		case key == "inventory":
			c.inventories = pathList(filepath.Dir(file), value, ",")
		case key == "roles_path":
			c.rolesPath = pathList(filepath.Dir(file), value, ":")
		case key == "become":
			c.become = truth(value)
		case key == "ansible_managed" && strings.ContainsAny(value, `{%"'`):
			c.managed = atRunTime(key)
		case key == "ansible_managed":
			c.managed = value
		case key == "hash_behaviour" && value != "replace", key == "become_user" && value != "root", key == "executable" && value != "/bin/sh",
			oneOf(key, "private_role_vars jinja2_native") && truth(value), oneOf(key, "precedence playbook_vars_root vars_plugins_enabled run skip") && value != "":
			c.err = fmt.Errorf("ansible.cfg sets %s", key)
		}
	}
	if list := os.Getenv("ANSIBLE_INVENTORY"); list != "" {
		c.inventories = pathList(".", list, ",")
	}
	return c
}

func pathList(dir, list, separator string) (all []string) {
	for name := range strings.SplitSeq(list, separator) {
		all = append(all, under(dir, strings.TrimSpace(name)))
	}
	return all
}

// variableFiles returns the files that Ansible reads for a name without extension, such as group_vars/all.
func variableFiles(stem string) (files []string) {
	if isDirectory(stem) {
		list, err := os.ReadDir(stem)
		if err != nil {
			return []string{stem}
		} // reading it reports the error
		for _, entry := range list {
			name := entry.Name()
			if ext := filepath.Ext(name); name[0] != '.' && !strings.HasSuffix(name, "~") && (ext == "" || oneOf(ext, yamlExtensions)) {
				files = append(files, variableFiles(filepath.Join(stem, name))...)
			}
		}
		return files
	}
	for _, ext := range append([]string{""}, strings.Fields(yamlExtensions)...) {
		if isFile(stem + ext) {
			return []string{stem + ext}
		}
	}
	return nil
}

const yamlExtensions = ".yml .yaml .json"
