package kernelmodule

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/internal/answer"
)

// parameters returns the names of the parameters that the module accepts.
func (m module) parameters() []string {
	names := []string{"async_probe", "dyndbg"} // the kernel handles these for every module
	for _, description := range m.infoFields("parm") {
		name, _ := answer.Cut(description, ":")
		names = append(names, name)
	}
	return names
}

// savedOptions returns the options in the module's own file.
func (m module) savedOptions() []string {
	return wordsOf(m.state.All("own_config options " + m.name))
}

func wordsOf(lines []string) []string {
	words := live.Split(answer.Join(lines, " "), " ")
	return slices.DeleteFunc(words, func(word string) bool { return word == "" })
}

// hasSavedOptions reports whether the module's own file has exactly the declared options.
func (m module) hasSavedOptions() bool {
	saved := m.savedOptions()
	isUnsaved := func(option string) bool { return !slices.Contains(saved, option) }
	return len(saved) == len(m.options) && !slices.ContainsFunc(m.options, isUnsaved)
}

// valueOf returns the last value of a parameter among options, or "".
func valueOf(parameter string, options []string) (value string) {
	for _, option := range options {
		if name, given := answer.Cut(option, "="); name == parameter {
			value = given
		}
	}
	return value
}

// valueAtBoot returns the value with which modprobe loads a parameter, from any file.
func (m module) valueAtBoot(parameter string) string {
	return valueOf(parameter, wordsOf(m.config.All("options "+m.name)))
}

// optionSteps returns the steps that change the parameters of a loaded module. They never reload it, because that would destroy its
// network interfaces or devices. If the kernel will not show whether the module has the new options, a mark remembers that it has not.
func (m module) optionSteps() []guest.Value {
	var steps []guest.Value
	unverifiable := false
	for _, option := range m.options {
		parameter, value := answer.Cut(option, "=")
		switch {
		case !m.state.Has("running " + parameter):
			isKnown := slices.Contains(m.savedOptions(), option) || m.valueAtBoot(parameter) == value
			unverifiable = unverifiable || !isKnown
		case !sameValue(m.state.Get("running "+parameter), value) && m.state.Has("writable "+parameter):
			steps = append(steps, live.Step("set", "parameter", parameter, "value", value))
		}
	}
	for _, option := range m.savedOptions() {
		parameter, _ := answer.Cut(option, "=")
		unverifiable = unverifiable || valueOf(parameter, m.options) == ""
	}
	if unverifiable && m.atBoot {
		steps = append(steps, live.Step("mark_outdated", "load", m.state.Get("load")))
	}
	return steps
}

// optionWarning returns a warning if a declared option is not in effect now, or will not be after a boot.
func (m module) optionWarning() *guest.Decision {
	const remedy = "; reboot, or unload it with rmmod and apply again"
	for _, option := range m.options {
		parameter, value := answer.Cut(option, "=")
		running := m.state.Get("running " + parameter)
		atBoot := m.valueAtBoot(parameter)
		switch {
		case !sameValue(atBoot, value):
			return warning("overridden",
				"another file in /etc/modprobe.d or the kernel command line sets "+parameter+" to "+atBoot+
					"; remove that option there, or declare its value")
		case running != "" && !sameValue(running, value):
			return warning("kernel-outdated", "it is loaded with "+parameter+"="+running+remedy+
				"; if the value stays, run update-initramfs -u first, or declare that value")
		}
	}
	if m.atBoot && m.state.Has("outdated") {
		return warning("kernel-outdated", "it was loaded before its options changed"+remedy)
	}
	return nil
}

func sameValue(a, b string) bool { return canonical(a) == canonical(b) }

// canonical returns one spelling for a value. The kernel prints booleans as Y and N, and most numbers in decimal.
func canonical(value string) string {
	switch value {
	case "Y", "y", "on":
		return "1"
	case "N", "n", "off":
		return "0"
	}
	if len(value) < 2 || value[0] != '0' {
		return value
	}
	base, digits := int64(8), value[1:]
	if digits[0] == 'x' {
		base, digits = 16, digits[1:]
	}
	var n int64
	for _, c := range []byte(digits) {
		const lowerCase = 0x20
		digit := int64(slices.Index([]byte("0123456789abcdef"), c|lowerCase))
		if digit < 0 || digit >= base {
			return value
		}
		n = n*base + digit
	}
	return string(guest.Encode(guest.Int(n)))
}
