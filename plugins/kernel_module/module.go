// Package kernelmodule is the resource type kernel_module: a module that is loaded or blocked, now and at boot.
package kernelmodule

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/answer"
)

// Observe reads the module's state in the kernel, the configuration of modprobe, and the lists of modules to load at boot. The state is
// present if the resource's own files exist.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	id := declared.GetText("id")
	facts := guest.Object()
	for _, query := range []string{"config", "state"} {
		reply, err := h.ProgramQuery(id, query)
		if o := live.Unanswered(reply.Value, err); o != nil {
			return *o
		}
		facts = facts.WithText(query, reply.Output())
	}
	// modinfo fails if the running kernel has no such module.
	info, err := h.ProgramQuery(id, "info")
	if err != nil {
		return guest.Unobservable(err)
	}
	facts = facts.WithText("info", info.Output())

	m := moduleOf(declared, facts)
	observed := guest.Record("state", "absent").With("loaded", guest.Bool(m.state.Has("load")))
	if m.state.Has("own_config") || m.state.Has("own_list") {
		observed = observed.WithText("state", "present")
	}
	if m.isBlockedByOwnFile() {
		observed = observed.With("blocked", guest.Bool(true))
	}
	if options := m.savedOptions(); len(options) > 0 {
		observed = observed.With("options", guest.Strings(options))
	}
	if m.isBuiltIn() {
		facts = facts.With("built_in", guest.Bool(true))
	}
	return guest.Observation{Observed: observed, Facts: facts}
}

// module is a kernel module with its declaration.
type module struct {
	name    string
	options []string
	// blocked, atBoot and now are declared: whether it cannot be loaded, is loaded at boot, and is loaded now.
	blocked, atBoot, now bool
	// These are the answers to the queries of the same names.
	config, state, info answer.Lines
}

func moduleOf(declared, facts guest.Value) module {
	m := module{
		name:   declared.GetText("module"),
		config: answer.Lines(facts.GetText("config")),
		state:  answer.Lines(facts.GetText("state")),
		info:   answer.Lines(facts.GetText("info")),
	}
	if declared.GetText("state") != "absent" {
		m.blocked = declared.Get("blocked").True()
		m.atBoot = !m.blocked
		m.options = declared.Get("options").Texts()
	}
	m.now = m.atBoot
	if declared.Has("loaded") {
		m.now = declared.Get("loaded").True()
	}
	return m
}

// Diff compares one module with its declaration.
func Diff(in guest.Input) *guest.Decision {
	if d := answer.Await(in, "/sbin/modprobe", "blocked", "options"); d != nil {
		d.Needs[0].Text = "modprobe is not installed; declare the package kmod before this"
		return d
	}
	m := moduleOf(in.Declared, in.Facts)
	if why := m.obstacle(); why != "" {
		return guest.ErrorDecision("attributes-differ", why)
	}
	kernelSteps := m.kernelSteps()
	// A module that fails to load is not listed, because that would fail the next boot's systemd-modules-load.service.
	steps := slices.Concat(m.configSteps(), kernelSteps, m.listSteps())
	switch {
	case len(steps) == 0:
		return m.remainder()
	case in.Declared.GetText("state") == "absent":
		return m.decide("remove", "present", "is loaded or configured, declared absent", steps)
	case len(kernelSteps) == 0:
		return m.decide("write", "boot-differs", "its configuration for the next boot is not as declared", steps)
	}
	d := m.decide("write", "kernel-differs", "the running kernel does not have it as declared", steps)
	if m.now && !m.state.Has("load") && m.infoField("name") == "" {
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: "/lib/modules/" + m.name,
			Text: "the running kernel has no module " + m.name + "; check the name, declare its package before this, or reboot after a kernel update"}}
	}
	return d
}

// obstacle returns why no action can bring about the declaration, or "".
func (m module) obstacle() string {
	actual := m.infoField("name")
	switch {
	case m.blocked && len(m.options) > 0:
		return "a blocked module has no options; remove one of the two fields"
	case actual != "" && actual != m.name:
		return m.name + " is an alias; declare the module " + actual
	case m.isBuiltIn() && (m.blocked || len(m.options) > 0):
		return m.name + " is built into the kernel, so only the kernel command line can block or configure it"
	case m.atBoot && !m.isBuiltIn() && m.isBlockedByOthers():
		return "another file in /etc/modprobe.d, a package or the kernel command line blocks " + m.name + "; modprobe --showconfig prints the line"
	}
	for _, option := range m.options {
		parameter, _ := answer.Cut(option, "=")
		if actual != "" && !slices.Contains(m.parameters(), parameter) {
			return m.name + " has no parameter " + parameter + "; modinfo -p " + m.name + " lists them"
		}
	}
	return ""
}

func (m module) blockingLines() []string {
	return []string{"blacklist " + m.name, "install " + m.name + " /bin/false"}
}

func (m module) isBlockedByOwnFile() bool {
	return slices.Contains(m.state.All("own_config"), m.blockingLines()[0])
}

func (m module) isBlockedByOthers() bool {
	count := 0
	for _, name := range m.config.All("blacklist") {
		if name == m.name {
			count++
		}
	}
	for _, command := range m.config.All("install " + m.name) {
		elements := live.Split(command, "/")
		if program := elements[len(elements)-1]; program == "false" || program == "true" {
			count++
		}
	}
	for _, line := range m.blockingLines() {
		if slices.Contains(m.state.All("own_config"), line) {
			count--
		}
	}
	return count > 0
}

// configSteps returns the step for the module's file in /etc/modprobe.d, if it needs one.
func (m module) configSteps() []guest.Value {
	var lines []string
	step := live.Step("unconfigure")
	switch {
	case m.blocked:
		lines = m.blockingLines()
		step = live.Step("block")
	case len(m.options) > 0:
		options := m.options
		if m.hasSavedOptions() { // their order does not matter
			options = m.savedOptions()
		}
		settings := answer.Join(options, " ")
		lines = []string{"options " + m.name + " " + settings}
		step = live.Step("configure", "settings", settings)
	}
	if slices.Equal(m.state.All("own_config"), lines) {
		return nil
	}
	return []guest.Value{step}
}

// listSteps returns the step for the module's file in /etc/modules-load.d, if it needs one.
func (m module) listSteps() []guest.Value {
	own := m.state.All("own_list")
	needsOwn := m.atBoot && !m.isBuiltIn() && (len(own) > 0 || !m.state.Has("other_list"))
	switch {
	case needsOwn && !slices.Equal(own, []string{m.name}):
		return []guest.Value{live.Step("enable")}
	case !m.atBoot && len(own) > 0:
		return []guest.Value{live.Step("disable")}
	}
	return nil
}

func (m module) kernelSteps() []guest.Value {
	loaded := m.state.Has("load")
	switch {
	case m.state.Has("container") || m.isBuiltIn():
		return nil
	case m.now && loaded:
		return m.optionSteps()
	case m.now && !m.blocked: // an undo does not load what stays blocked
		return []guest.Value{live.Step("load")}
	case !m.now && loaded && !m.state.Has("user"):
		return []guest.Value{live.Step("unload")}
	}
	return nil
}

// remainder returns what is left to report when no step would help, or nil.
func (m module) remainder() *guest.Decision {
	switch {
	case m.state.Has("container"):
		return warning("kernel-shared",
			"a container shares its kernel, so only the files for the next boot are managed")
	case !m.now && m.state.Has("load") && m.blocked:
		return guest.ErrorDecision("kernel-differs", m.stillUsed())
	case !m.now && m.state.Has("load"):
		return warning("kernel-outdated", m.stillUsed()+", and declare blocked: true if it is loaded again")
	case !m.atBoot && !m.now && !m.blocked && m.state.Has("other_list"):
		return warning("overridden",
			m.state.Get("other_list")+" loads it at boot; remove its line there, or declare blocked: true")
	case m.blocked && m.config.Get("install "+m.name) != "/bin/false" && !m.isBlockedByOthers():
		return warning("overridden",
			"another install line for it takes precedence; remove the one that modprobe --showconfig prints first")
	}
	return m.optionWarning()
}

func (m module) stillUsed() string {
	return "it stays loaded, because " + m.state.Get("user") + " uses it; end that use, or reboot"
}

func warning(code, text string) *guest.Decision {
	return &guest.Decision{Verb: "noop", Severity: guest.SeverityWarn, Reason: guest.Reason{Code: code, Text: text}}
}

func (m module) isBuiltIn() bool { return m.infoField("filename") == "(builtin)" }

// infoFields returns the values of a field of modinfo, which aligns them with spaces.
func (m module) infoFields(name string) []string {
	values := m.info.All(name + ":")
	for i := range values {
		for values[i] != "" && values[i][0] == ' ' {
			values[i] = values[i][1:]
		}
	}
	return values
}

func (m module) infoField(name string) string { return append(m.infoFields(name), "")[0] }

// Apply runs the commands of the plan.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb != "write" && action.Verb != "remove" {
		return guest.Null, guest.UnknownVerb(action)
	}
	return guest.Null, h.ProgramChange(declared.GetText("id"))
}
