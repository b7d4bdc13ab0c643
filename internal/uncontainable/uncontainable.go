// Package uncontainable finds the units that have failed in a rehearsal only because it runs in a
// container. Every kind of rehearsal leaves those out, and applies the rest again.
package uncontainable

import (
	"bytes"
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/internal/lazy"
	"gyrum.ai/internal/unitfile"
)

// System runs a program in a container or on the machine. exit is -1 if that is impossible.
type System func(argv ...string) (output string, exit int)

// Unit is a declared unit that a container cannot run.
type Unit struct {
	// ID is that of its resource, and Name that of the unit. Reason names what the container lacks.
	ID, Name, Reason string
}

// report has the fields of a drift report that Find reads.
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

// Find returns such units from the two reports that an apply has printed, and whether nothing else
// has failed. If machine is not nil, a unit counts only if it could start there.
func Find(printed []byte, container, machine System) (units []Unit, areAllFailures bool) {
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
		units = append(units, Unit{it.Resource.ID, name, "the unit does not start in a container: " + lacking})
	}
	return units, areAllFailures && len(units) > 0
}

// ofMachine matches the needs that concern the kernel or the hardware.
var ofMachine = lazy.Regexp(`\w(Virtualization|Capability|Security|KernelCommandLine|Firmware)=`,
	`=[|!]*/(sys|proc|dev)\b`, `^(Requires|Requisite|BindsTo)=`)

// obstacle returns the needs of a unit that only the container fails to meet. It returns "" if
// there are none, or if anything else keeps the unit from starting too.
func obstacle(unit string, container, machine System) string {
	var unmet []string
	for _, n := range container.needs(unit) {
		_, exit := container(n.test...)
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

// need is something without which systemd does not start a unit. test succeeds if it is met.
type need struct {
	text string
	test []string
}

// needs returns the devices that a unit requires, and its conditions and assertions.
func (s System) needs(unit string) (needs []need) {
	files, _ := s("systemctl", "cat", "--", unit) // an unreadable unit needs nothing, and so is not excused
	settings := unitfile.Parse(unit, []byte(files)).InEffect().Expand(unit)

	for _, key := range []string{"Requires", "Requisite", "BindsTo"} {
		for other := range strings.FieldsSeq(strings.Join(settings.Values("Unit", key), " ")) { // Words would unescape
			if strings.HasSuffix(other, ".device") {
				needs = append(needs, need{key + "=" + other, []string{"systemctl", "is-active", "--", other}})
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
	return need{strings.Join(lines, " "), append([]string{"systemd-analyze", "condition"}, lines...)}
}

// meets reports whether a system meets a need, or did so when the running unit was started.
func (s System) meets(unit string, n need) bool {
	if _, exit := s(n.test...); exit == 0 {
		return true
	}

	_, exit := s("systemctl", "is-active", "--", unit)
	return exit == 0 && slices.ContainsFunc(s.needs(unit), func(own need) bool { return own.text == n.text })
}
