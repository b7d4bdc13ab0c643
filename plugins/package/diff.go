package pkg

import (
	"cmp"
	"slices"
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/warning"
)

// state is one package, as it is declared and as it was observed.
type state struct {
	declared guest.Value
	found    read.Package
	// order compares the installed version with the declared one by dpkg's rules. It is positive when the installed
	// one is newer.
	order int64
}

func (s state) absent() bool { return s.declared.GetText("state") == "absent" }

// asDeclared reports whether the package itself is as declared. A half-installed one never is.
func (s state) asDeclared() bool {
	switch {
	case s.found.Half():
		return false
	case s.absent():
		return !s.found.Installed() && !s.leftovers()
	case s.found.Satisfied():
		return true
	}
	return s.found.Installed() && s.order == 0 && !s.found.Reinstall() && (s.deb() == "" || s.deb() == s.found.DebDigest())
}

// inSync reports whether nothing has to change. A package does not work if dpkg left half way what it needs.
// Completing that would install a package that another one satisfies.
func (s state) inSync() bool { return s.asDeclared() && (s.unfinished() == "" || s.found.Satisfied()) }

// leftovers reports whether configuration files of a removed package are there that the manifest wants purged.
func (s state) leftovers() bool {
	return s.declared.Get("purge").True() && s.found.Known() && !s.found.Installed() && !s.found.Half() &&
		strings.HasSuffix(s.found.Status(), " config-files")
}

// marks returns what is to be recorded about an installed package besides its version, and why.
func (s state) marks() (params guest.Value, changes []guest.Change, why string) {
	if s.absent() || s.found.Satisfied() {
		return params, nil, ""
	}
	if s.found.Automatic() {
		params, changes = params.With("manual", guest.Bool(true)), append(changes, guest.Change{What: "mark as wanted"})
		why = "it is marked as automatically installed, and autoremove may remove it"
	}
	if hold := s.declared.Get("hold"); s.declared.Has("hold") && hold.True() != s.found.Held() {
		params = params.With("hold", hold)
		if hold.True() {
			return params, append(changes, guest.Change{What: "hold"}), guest.Join(why, "; ", "it is not on hold")
		}
		return params, append(changes, guest.Change{What: "release the hold"}), guest.Join(why, "; ", "it is on hold")
	}
	return params, changes, why
}

// unfinished describes what an interrupted run of dpkg left behind besides the package itself.
func (s state) unfinished() string {
	switch needs := s.found.HalfNeeds(); {
	case len(needs) > 0 && !s.absent():
		return "dpkg left its dependencies unfinished: " + guest.Words(needs)
	case s.found.Interrupted():
		return "an earlier run of dpkg was interrupted and has to be completed"
	}
	return ""
}

// virtual reports whether the name belongs to no package itself and is only provided by others. Then there is nothing
// to install.
func (s state) virtual() bool { return s.found.Virtual() && !s.found.Installed() && s.deb() == "" }

// Diff compares one package with its declaration.
func Diff(in guest.Input) *guest.Decision {
	s := state{in.Declared, read.Package{Value: in.Facts.Get("package")}, in.Facts.Get("order").Number()}
	marks, changes, why := s.marks()
	if s.inSync() {
		if s.found.URLChanged() {
			return s.fetchAgain(marks, changes)
		}
		if why == "" {
			return cmp.Or(warning.Decision("snap-unmanaged", s.found.SnapWarning()), s.provided())
		}
		return &guest.Decision{Verb: "install", Params: with(s.wanted(), marks), Changes: changes, Reason: guest.Reason{Code: "mark-differs", Text: why}}
	}
	if s.asDeclared() {
		return s.complete()
	}
	d := s.change()
	d.Changes = s.shown(d)
	s.fromDeb(d)
	d.Params, d.Changes = with(d.Params, marks), append(d.Changes, changes...)
	switch {
	case s.leftovers():
	case s.found.Held() && !s.declared.Has("hold"):
		d.Blocked = "the package is on hold (" + s.found.Status() + "); apt-mark unhold " + s.name() + " if it is to change"
		d.Reason = guest.Reason{Code: "held", Text: d.Reason.Text + "; the package is on hold"}
	case s.virtual():
		d.Reason = guest.Reason{Code: "virtual-package",
			Text: "no package has this name; it is provided by " + guest.Words(s.found.Providers())}
		d.Blocked = s.name() + " is a virtual package; declare one of " + guest.Words(s.found.Providers())
	default:
		s.addSimulation(d, in)
	}
	if s.found.Unattended() {
		d.Note = guest.Join(d.Note, "; ", "unattended-upgrades may replace this version; add hold: true to keep it")
	}
	return d
}

// provided warns of an absent package whose name an undeclared one provides.
func (s state) provided() *guest.Decision {
	if others := s.found.Substitutes(); len(others) > 0 && !s.found.Satisfied() {
		return warning.Decision("still-provided", "is not installed, but is provided by "+guest.Words(others)+"; declare that absent too, or present if it is intended")
	}
	return nil
}

// with adds the fields of more to an object.
func with(params, more guest.Value) guest.Value {
	for _, f := range more.Fields() {
		params = params.With(f.Name, f.Value)
	}
	return params
}

func (s state) name() string { return s.declared.GetText("name") }

// change returns the action, without regard to what may block it.
func (s state) change() *guest.Decision {
	version := s.found.Version()
	switch {
	case s.absent() && s.found.Half():
		return &guest.Decision{Verb: "remove", Params: guest.Record("from", version), Reason: half(s.found)}
	case s.leftovers():
		return &guest.Decision{Verb: "remove", Params: guest.Object().With("purge", guest.Bool(true)),
			Reason: guest.Reason{Code: "configuration-left", Text: "its configuration files are there, declared purged"}}
	case s.absent() && s.declared.Get("purge").True():
		return &guest.Decision{Verb: "remove", Params: guest.Record("from", version).With("purge", guest.Bool(true)),
			Reason: guest.Reason{Code: "installed", Text: "version " + version + " is installed, declared absent"}}
	case s.absent():
		return &guest.Decision{Verb: "remove", Params: guest.Record("from", version),
			Reason: guest.Reason{Code: "installed", Text: "version " + version + " is installed, declared absent"}}
	case s.found.Half():
		params := s.wanted().WithText("from", version).With("downgrade", guest.Bool(s.order > 0))
		return &guest.Decision{Verb: "install", Params: params, Reason: half(s.found)}
	case !s.found.Installed():
		return &guest.Decision{Verb: "install", Params: s.wanted(), Reason: guest.Reason{Code: "not-installed", Text: "is not installed"}}
	}
	return &guest.Decision{
		Verb:   "upgrade",
		Params: guest.Record("from", version, "to", exact(s.declared)).With("downgrade", guest.Bool(s.order > 0)),
		Reason: guest.Reason{Code: "version-differs", Text: "version " + version + " is installed, declared " + exact(s.declared)},
	}
}

// complete returns the action for a package that is as declared, but that dpkg has not finished with. Every change of a
// package begins with what dpkg left unfinished.
func (s state) complete() *guest.Decision {
	d := &guest.Decision{Verb: "install", Params: s.wanted(), Reason: guest.Reason{Code: "dpkg-interrupted", Text: s.unfinished()},
		Changes: []guest.Change{{What: "complete an interrupted run of dpkg"}}}
	if s.absent() {
		d.Verb, d.Params = "remove", guest.Object()
	}
	return d
}

// shown lists the changes of a decision for people.
func (s state) shown(d *guest.Decision) []guest.Change {
	change := guest.Change{What: d.Verb}
	switch {
	case s.leftovers():
		return []guest.Change{{What: "purge", To: "configuration files"}}
	case d.Verb == "remove":
		change.To = s.found.Version()
	case d.Verb == "install":
		change.To = exact(s.declared)
	default:
		change = guest.Change{What: "version", From: s.found.Version(), To: exact(s.declared)}
		if s.order > 0 {
			change.What = "downgrade"
		}
	}
	if d.Params.Get("purge").True() {
		return []guest.Change{change, {What: "purge", To: "configuration files"}}
	}
	if !s.found.Half() {
		return []guest.Change{change}
	}
	return []guest.Change{change, {What: "dpkg says", To: s.found.Status()}}
}

// wanted returns the parameters of every installation.
func (s state) wanted() guest.Value { return guest.Record("version", s.declared.GetText("version")) }

func half(p read.Package) guest.Reason {
	return guest.Reason{Code: "half-installed", Text: "dpkg left it unfinished: " + p.Status()}
}

// addSimulation adds the result of apt's simulation to a decision: other packages that change, and why apt would
// refuse.
func (s state) addSimulation(d *guest.Decision, in guest.Input) {
	if why := in.Facts.GetText("not_simulated"); why != "" {
		d.Note = "apt could not simulate this change: " + why
	}
	if in.Facts.Get("simulation").IsNull() {
		return
	}
	sim := read.Simulation{Value: in.Facts.Get("simulation")}
	if removes := s.others(sim.Removes()); len(removes) > 0 {
		s.blockRemovals(d, removes, in.Inputs)
		return
	}
	switch why := sim.Reason(); {
	case sim.OK() || why.Code() == "lists-missing":
		d.Note = s.sideEffects(sim)
		if why.Code() == "lists-missing" {
			d.Note = "apt's package lists are missing or old; apply fetches them first"
		}
	case why.Code() == "not-available":
		d.Note = why.Text() + "; apply fetches the package lists and retries"
	default:
		d.Reason = guest.Reason{Code: why.Code(), Text: d.Reason.Text + "; " + why.Text()}
		d.Blocked = why.Text()
	}
}

// blockRemovals blocks a change that would remove other packages, unless this plan changes all of those by itself.
func (s state) blockRemovals(d *guest.Decision, removes, changing []string) {
	for _, other := range removes {
		if slices.Contains(changing, "package:"+other) {
			continue
		}
		d.Reason = guest.Reason{Code: "would-remove", Text: d.Reason.Text + "; this would also remove " + guest.Words(removes)}
		d.Blocked = "this would also remove " + guest.Words(removes) + "; declare those absent as well, or keep this one"
		return
	}
	d.Note = "other items of this plan change what would be removed with it: " + guest.Words(removes)
}

// sideEffects names the other packages that change with this one.
func (s state) sideEffects(sim read.Simulation) string {
	var note string
	for _, group := range []struct {
		word  string
		names []string
	}{
		{"also installs ", sim.Installs()},
		{"also upgrades ", sim.Upgrades()},
		{"also downgrades ", sim.Downgrades()},
	} {
		if names := s.others(group.names); len(names) > 0 {
			note = guest.Join(note, "; ", group.word+guest.Words(names))
		}
	}
	return note
}
