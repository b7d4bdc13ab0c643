package rehearse

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/util/lazy"
)

// This file finds the units that have failed in a rehearsal only because it runs in a
// container. Every kind of rehearsal leaves those out, and applies the rest again.

// Runner runs a program in a container or on the machine. exit is -1 if that is impossible.
type Runner func(argv ...string) (output string, exit int)

// RealMachine is the host of which a container is a copy.
type RealMachine struct {
	Run Runner
	// IsActive reports whether a unit, which may be a device, is known to be active.
	IsActive func(unit string) bool
}

// UncontainableUnit is a declared unit that a container cannot run.
type UncontainableUnit struct {
	// ID is that of its resource, and Name that of the unit. Reason names what the container lacks.
	ID, Name, Reason string
}

// report has the fields of a drift report that FindUncontainable reads.
type report struct {
	Items []struct {
		Resource struct{ ID, Type string }
		Declared struct{ Name any }
		Result   struct{ Status string }
		Action   struct {
			Verb   string
			Params struct{ Enable, Mask any }
		} `json:"action_to_apply"`
	}
}

// FindUncontainable returns such units from the two reports that an apply has printed, and whether
// nothing else has failed. If machine is not nil, a unit counts only if it could start there.
func FindUncontainable(printed []byte, container Runner, machine *RealMachine) (units []UncontainableUnit, areAllFailures bool) {
	var executed, after report
	reports := json.NewDecoder(bytes.NewReader(printed))
	if reports.Decode(&executed) != nil || reports.Decode(&after) != nil {
		return nil, false
	}

	// A unit that also could not be enabled or unmasked has a fault of its own.
	lacksOnlyStart := map[string]bool{}
	for _, it := range after.Items {
		isSetUp := it.Action.Params.Enable == nil && it.Action.Params.Mask == nil
		lacksOnlyStart[it.Resource.ID] = it.Action.Verb == "start" && isSetUp
	}

	areAllFailures = true
	for _, it := range executed.Items {
		if it.Result.Status != "failed" && it.Result.Status != "blocked" {
			continue
		}
		lacking := ""
		name, _ := it.Declared.Name.(string)
		if it.Resource.Type == "systemd_unit" && lacksOnlyStart[it.Resource.ID] {
			lacking = obstacle(name, container, machine)
		}
		if lacking == "" {
			areAllFailures = false
			continue
		}
		units = append(units, UncontainableUnit{it.Resource.ID, name, "the unit does not start in a container: " + lacking})
	}
	return units, areAllFailures && len(units) > 0
}

// ofMachine matches the needs that concern the kernel or the hardware.
var ofMachine = lazy.Regexp(`\w(Virtualization|Capability|Security|KernelCommandLine|Firmware)=`,
	`=[|!]*/(sys|proc|dev)\b`, `^(Requires|Requisite|BindsTo)=`)

// obstacle returns the needs of a unit that only the container fails to meet. It returns "" if
// there are none, or if anything else keeps the unit from starting too.
func obstacle(unit string, container Runner, machine *RealMachine) string {
	var unmet []string
	for _, n := range container.needs(unit) {
		exit := container.test(n)
		if exit == 0 {
			continue
		}
		isAnswer := exit > 0 && exit < 126 // a shell or nsenter that cannot run the test exits with more
		if !isAnswer || !ofMachine().MatchString(n.text) {
			return ""
		}
		if machine != nil && !machine.meets(unit, n) {
			return ""
		}
		unmet = append(unmet, n.text)
	}
	return strings.Join(unmet, ", ")
}

// need is a device or some conditions, without which systemd does not start a unit.
type need struct {
	text       string
	device     string
	conditions []string
}

// test returns 0 if the conditions of a need are met. A container has no devices.
func (s Runner) test(n need) (exit int) {
	if n.device != "" {
		return 1
	}
	_, exit = s(append([]string{"systemd-analyze", "condition"}, n.conditions...)...)
	return exit
}

// unitFiles returns the unit files of a system. What cannot be read counts as missing, and so excuses no unit.
func (s Runner) unitFiles() unitfile.Source {
	ask := func(argv ...string) string {
		output, exit := s(argv...)
		if exit != 0 {
			return ""
		}
		return output
	}
	return unitfile.Source{
		Names:  func(dir string) ([]string, error) { return strings.Fields(ask("ls", "-A", "--", dir)), nil },
		Target: func(file string) string { return strings.TrimSpace(ask("readlink", "--", file)) },
		Read:   func(file string) ([]byte, error) { return []byte(ask("cat", "--", file)), nil },
	}
}

// needs returns the devices that a unit requires, and its conditions and assertions.
func (s Runner) needs(unit string) (needs []need) {
	settings, _ := unitfile.NewFinder(s.unitFiles()).Find(unit).Settings() // an unreadable unit is not excused
	settings = settings.InEffect().Expand(unit)

	for _, key := range []string{"Requires", "Requisite", "BindsTo"} {
		for other := range strings.FieldsSeq(strings.Join(settings.Values("Unit", key), " ")) { // Words would unescape
			if strings.HasSuffix(other, ".device") {
				needs = append(needs, need{text: key + "=" + other, device: other})
			}
		}
	}

	var alternatives []string
	for _, setting := range settings {
		switch {
		case setting.Section != "Unit" || !setting.KeyBegins("Condition", "Assert"):
		case strings.HasPrefix(setting.Value, "|"):
			alternatives = append(alternatives, setting.String())
		default:
			needs = append(needs, conditions(setting.String()))
		}
	}
	if len(alternatives) > 0 {
		needs = append(needs, conditions(alternatives...))
	}
	return needs
}

func conditions(lines ...string) need {
	return need{text: strings.Join(lines, " "), conditions: lines}
}

// meets reports whether the machine meets a need, or did so when the running unit was started.
func (m *RealMachine) meets(unit string, n need) bool {
	hasDevice := n.device != "" && m.IsActive(n.device)
	if hasDevice || m.Run.test(n) == 0 {
		return true
	}
	return m.IsActive(unit) && slices.ContainsFunc(m.Run.needs(unit), func(own need) bool { return own.text == n.text })
}
