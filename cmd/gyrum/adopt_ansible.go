package main

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/adopt/ansible"
	"gyrum.ai/app/discover"
	"gyrum.ai/app/discover/role"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/words"
)

// adoptAnsible writes the manifests for a playbook or a role, and validates them.
func (p *program) adoptAnsible(path string) error {
	roles, err := ansible.Convert(path)
	if err != nil {
		return err
	}
	if len(roles) == 0 {
		return fmt.Errorf("%s has no task or role that applies to a Debian host", path)
	}
	root, err := p.openOrCreateCatalog()
	if err != nil {
		return err
	}
	defer root.Close()
	var names []string
	var exists error
	for _, r := range roles {
		if err := discover.Write(root, r); errors.Is(err, role.ErrExists) { // perhaps another playbook uses the role, too
			exists = err
			p.say("%v and stays as it is", err)
			continue
		} else if err != nil {
			return err
		}
		names = append(names, r.Name)
		file := "host-roles/" + r.Name + ".yaml"
		open := strings.Count(string(r.YAML()), "# Not converted")
		fmt.Fprintf(p.out, "wrote %s: %s converted, %s left as comments\n", file, words.Count(r.Declared(), "resource"), words.Count(open, "task"))
	}
	if len(names) == 0 {
		return fmt.Errorf("nothing was written: %w", exists)
	}
	if err := role.AddRoles(root, "", names); err != nil {
		return err
	}
	c, err := p.openCatalog()
	if err != nil {
		return err
	}
	defer c.Close()
	wrong := slices.DeleteFunc(c.Validate(), func(f catalog.Finding) bool {
		return !slices.ContainsFunc(names, func(name string) bool { return f.Pos.File == "host-roles/"+name+".yaml" })
	})
	if n := p.printFindings(wrong); n > 0 {
		return fmt.Errorf("the new manifests have %s; correct them before you use the roles", words.Count(n, "error"))
	}
	fmt.Fprintln(p.out, "next: add the roles, in this order, to the record of a host that Ansible has set up; gyrum ssh check then shows what differs")
	return nil
}
