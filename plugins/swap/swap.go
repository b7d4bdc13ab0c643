// Package swap is the resource type swap: a swap file or partition, now and at boot.
package swap

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/answer"
)

const (
	file   = "file"
	device = "device"
)

// Observe reads the file or device, the kernel's list of swap areas, and /etc/fstab. A device that is neither active nor in /etc/fstab
// counts as absent, and so does a file with other data.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	reply, err := h.ProgramQuery(declared.GetText("id"), "state")
	if o := live.Unanswered(reply.Value, err); o != nil {
		return *o
	}
	state := answer.Lines(reply.Output())
	o := guest.Observation{Facts: guest.Record("state", reply.Output())}
	entries := entriesOf(state)
	isSwapFile := state.Get("kind") == file && !state.Has("foreign")
	if !isSwapFile && !state.Has("active") && len(entries) == 0 {
		return o
	}
	o.Observed = guest.Object().With("active", guest.Bool(state.Has("active"))).With("boot", guest.Bool(startsAtBoot(entries)))
	if isSwapFile && state.Get("size") != "" {
		o.Observed = o.Observed.WithText("size", state.Get("size"))
	}
	priority := runningPriority(state)
	if len(entries) > 0 {
		priority = entries[0].priority
	}
	if priority != "" {
		o.Observed = o.Observed.With("priority", guest.Int(leadingNumber(priority)))
	}
	return o
}

// Diff compares one swap area with its declaration.
func Diff(in guest.Input) *guest.Decision {
	if d := answer.Await(in, "/usr/bin/perl", "size", "priority"); d != nil {
		return d
	}
	a := area{declared: in.Declared, path: in.Declared.GetText("path"), state: answer.Lines(in.Facts.GetText("state"))}
	a.entries = entriesOf(a.state)
	if in.Declared.GetText("state") == "absent" {
		return a.remove()
	}
	return a.provide()
}

// area is a swap area with its declaration.
type area struct {
	declared guest.Value
	path     string
	state    answer.Lines
	entries  []entry
}

func (a area) remove() *guest.Decision {
	var steps []guest.Value
	inUse := a.state.Has("active") && !a.state.Has("container")
	if inUse {
		steps = append(steps, live.Step("deactivate"))
	}
	steps = append(steps, a.replaceEntries(nil)...)
	deletes := a.state.Get("kind") == file && !a.state.Has("foreign")
	if deletes {
		steps = append(steps, live.Step("delete"))
	}
	if len(steps) == 0 {
		return nil
	}
	d := a.decide("remove", "present", "exists, declared absent", steps)
	if deletes {
		d.Blocked = a.unsafeDirectory()
	}
	return d
}

func (a area) provide() *guest.Decision {
	wanted := a.wantedEntry()
	var bootSteps []guest.Value
	switch {
	case !a.declared.Get("boot").True() && startsAtBoot(a.entries):
		bootSteps = a.replaceEntries(nil)
	case a.declared.Get("boot").True() && (len(a.entries) != 1 || a.entries[0] != wanted):
		bootSteps = a.replaceEntries(&wanted)
	}
	if why := a.obstacle(); why != "" {
		return guest.ErrorDecision("kind-differs", why)
	}
	if a.state.Has("container") {
		return a.inContainer(bootSteps)
	}

	steps, reason := a.prepare(wanted)
	if len(steps) == 0 {
		reason = guest.Reason{Code: "boot-differs", Text: "its entry in /etc/fstab is not as declared"}
	}
	// An area that the kernel refuses never reaches /etc/fstab.
	steps = append(steps, bootSteps...)
	if len(steps) == 0 {
		return nil
	}
	d := a.decide("write", reason.Code, reason.Text, steps)
	d.Blocked = a.unsafeDirectory()
	d.Needs = a.needs()
	return d
}

// inContainer returns the decision for a host that shares its kernel, such as the copy in a rehearsal.
func (a area) inContainer(bootSteps []guest.Value) *guest.Decision {
	if len(bootSteps) > 0 {
		return a.decide("write", "boot-differs", "its entry in /etc/fstab is not as declared", bootSteps)
	}
	reason := guest.Reason{Code: "kernel-shared",
		Text: "a container shares its kernel, so only the entry in /etc/fstab is managed"}
	return &guest.Decision{Verb: "noop", Severity: guest.SeverityWarn, Reason: reason}
}

// prepare returns the steps that bring the area into its declared state now, and the reason for them.
func (a area) prepare(wanted entry) (steps []guest.Value, reason guest.Reason) {
	active := a.state.Has("active")
	wantActive := a.declared.Get("active").True()
	size := a.declared.GetText("size")
	reason = guest.Reason{Code: "kernel-differs", Text: "it is not active as declared"}
	switch kind := a.state.Get("kind"); {
	case kind == "" && size != "":
		steps = append(steps, live.Step("create"))
		reason = guest.Reason{Code: "missing", Text: "does not exist"}
	case kind == file && size != "" && kibibytes(size) != kibibytes(a.state.Get("size")):
		steps = append(steps, live.Step("resize"))
		reason = guest.Reason{Code: "attributes-differ", Text: "its size is not " + size}
		active = false
	case a.state.Has("exposed"):
		steps = append(steps, live.Step("own"), live.Step("protect"))
		reason = guest.Reason{Code: "mode-differs", Text: "users other than root have access to it"}
	case kind == "":
		steps = append(steps, live.Step("format"))
		reason = guest.Reason{Code: "missing", Text: "does not exist"}
	case kind == device && !active && wantActive:
		// The agent cannot read devices, and its plan must equal that of an apply. So the step itself looks for a signature.
		steps = append(steps, live.Step("format"))
	}
	hasPriority := runningPriority(a.state) == wanted.priority
	if active && (!wantActive || !hasPriority) {
		steps = append(steps, live.Step("deactivate"))
		active = false
	}
	if wantActive && !active {
		steps = append(steps, live.Step("activate", "options", wanted.optionText()))
	}
	return steps, reason
}

// obstacle returns why the path cannot be used for swap, or "".
func (a area) obstacle() string {
	switch kind := a.state.Get("kind"); {
	case kind == "other":
		return a.path + " is neither a regular file nor a block device"
	case a.state.Has("foreign"):
		return a.path + " has data that is not swap space; choose another path, or run mkswap yourself if nobody needs the data"
	case a.isDevice() && a.declared.Has("size"):
		return "a device has a fixed size; remove size"
	}
	return ""
}

func (a area) isDevice() bool {
	return a.state.Get("kind") == device || live.Split(a.path, "/")[1] == "dev"
}

func (a area) unsafeDirectory() string {
	if a.isDevice() || !a.state.Has("shared") {
		return ""
	}
	return a.state.Get("shared") + " is not a directory that only root can change; choose a path such as /swapfile"
}

func (a area) needs() []guest.Need {
	switch {
	case a.state.Has("kind"):
		return nil
	case a.isDevice():
		return []guest.Need{{Kind: guest.NeedFile, Name: a.path, Text: "there is no device " + a.path}}
	case !a.declared.Has("size"):
		return []guest.Need{{Kind: guest.NeedFile, Name: a.path, Text: a.path + " does not exist; declare its size"}}
	case a.state.Has("missing"):
		directory := a.state.Get("missing")
		return []guest.Need{{Kind: guest.NeedPath, Name: directory, Text: directory + " does not exist; declare the directory before this"}}
	}
	return nil
}

// runningPriority returns the priority with which the area is active, or "" if the kernel chose it.
func runningPriority(state answer.Lines) string {
	priority := state.Get("active")
	if priority == "" || priority[0] == '-' {
		return ""
	}
	return priority
}

// kibibytes converts a size such as 2G. It returns 0 for "".
func kibibytes(size string) int64 {
	n := leadingNumber(size)
	switch {
	case size == "":
		return 0
	case size[len(size)-1] == 'G':
		return n << 20
	case size[len(size)-1] == 'M':
		return n << 10
	}
	return n
}

func leadingNumber(text string) int64 {
	var n int64
	for i := 0; i < len(text) && text[i] >= '0' && text[i] <= '9'; i++ {
		n = n*10 + int64(text[i]-'0')
	}
	return n
}

// Apply runs the commands of the plan.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb != "write" && action.Verb != "remove" {
		return guest.Null, guest.UnknownVerb(action)
	}
	return guest.Null, h.ProgramChange(declared.GetText("id"))
}
