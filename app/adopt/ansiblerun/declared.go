package ansiblerun

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/tool"
)

// A saved command must fit into the host's catalog. Two roles cannot declare one resource in different ways, so the new role leaves
// such a resource to the role that has it.

// refreshVerb has the systemctl verb for each state that a notification can ask for. Neither starts a stopped unit.
var refreshVerb = map[string]string{"restarted": "try-restart", "reloaded": "try-reload-or-restart"}

// connectToDeclared converts a notification of a unit that another role declares, and reports whether the unit is such a one. A command
// takes the place of restart_on or reload_on, and the new role requires the unit's role.
func (d *deriver) connectToDeclared(s *step, t *task, inputs []*item) bool {
	unit := cmp.Or(d.UnitNames[t.unit()], t.unit())
	role, declared := d.declared["systemd_unit:"+unit]
	verb := refreshVerb[t.arg("state")]
	if !declared || verb == "" {
		return false
	}
	if len(inputs) == 0 {
		return true
	}
	action := strings.TrimSuffix(t.arg("state"), "ed")
	d.declareRun(s, action+" "+unit+" for "+d.roleName, "systemctl "+verb+" "+tool.ShellQuote(unit)).trigger("run_on", inputs)
	if role != catalog.BaseRole && !slices.Contains(d.required, role) {
		d.required = append(d.required, role)
	}
	return true
}

// conflict returns why an item cannot be declared beside the host's roles, or "". Only a command that has changed a declared resource
// leads to one, so the two declarations would differ.
func (d *deriver) conflict(it *item) string {
	role, declared := d.declared[it.ID()]
	isPath := oneOf(it.Type, "file symlink directory")
	changedExisting := it.Type == "systemd_unit" || (isPath && d.machine(it.Name()).Kind != hostscan.Absent)
	if !declared || !changedExisting {
		return ""
	}
	return "the role " + role + " declares it, and an apply would revert the command's change; make the change in that role"
}
