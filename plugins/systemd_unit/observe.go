// Package systemdunit is the resource type systemd_unit: whether a unit runs, and whether it is started at boot. The
// two are independent. The table in testdata/states.txt has the decision for every state that systemd knows.
//
// The host asks systemd and finds out whether a running unit uses old files. The plugin only decides.
package systemdunit

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
)

// Observe reads the state of one unit. It does not ask about a template, because only its instances have a state.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	name := declared.GetText("name")
	if template(name) {
		return guest.Observation{}
	}
	u, err := h.Unit(declared.GetText("id"), name)
	if err != nil {
		return guest.Unobservable(err)
	}
	o := guest.Observation{
		Observed:        record(u),
		Facts:           u.Value,
		PackageMayStart: declared.GetText("state") == "stopped" || disabled(declared),
	}
	// A unit that does not run also depends on these files, because it will start with them.
	o.Inputs = slices.Concat(u.Inputs(), u.ImpliedReloads(), u.ImpliedRestarts(), fileNames(name))
	if declared.Has("unit_file") {
		o.Inputs = append(o.Inputs, declared.GetText("unit_file"))
	}
	if service := serviceOf(name); service != "" && !running(u.ActiveState()) {
		o.Inputs = append(o.Inputs, fileNames(service)...) // systemd starts no timer without the service that it starts
	}
	return o
}

// fileNames returns the paths where manifests and packages put a unit's file. Which of them systemd uses is found out by the host.
func fileNames(unit string) []string {
	var paths []string
	for _, folder := range []string{"/etc/systemd/system/", "/usr/lib/systemd/system/", "/lib/systemd/system/"} {
		for _, file := range fragments(unit) {
			paths = append(paths, folder+file)
		}
	}
	return paths
}

// record returns the observed record. It is null when the unit has neither a file nor a process.
func record(u read.Unit) guest.Value {
	active := u.ActiveState()
	if u.LoadState() == "not-found" && !u.UnitFilePresent() && (active == "inactive" || active == "") {
		return guest.Null
	}
	r := guest.Record("active_state", active, "sub_state", u.SubState(), "unit_file_state", fileState(u)).
		With("active", guest.Bool(running(active))).
		With("enabled", guest.Bool(enableState(u) == "enabled")).
		With("unit_file_present", guest.Bool(u.UnitFilePresent()))
	switch u.Freshness() {
	case "stale", "outdated", "fresh":
		r = r.With("stale", guest.Bool(u.Freshness() != "fresh"))
	}
	return r
}
