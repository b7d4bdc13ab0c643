// Package git is the resource type git: a checkout of one commit. Local changes are drift, and only force discards them.
package git

import (
	"cmp"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/place"
	"gyrum.ai/plugins/internal/warning"
)

// Observe reads the state of one checkout.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	stat, err := h.FileStat(declared.GetText("path"))
	if err != nil {
		return guest.Unobservable(err)
	}
	p := place.Place{Declared: declared, Stat: stat}
	if p.Accounts, err = place.Accounts(h, declared); err != nil {
		return guest.Unobservable(err)
	}
	c, err := h.GitState(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	o := guest.Observation{Facts: p.Facts().With("checkout", c.Value)}
	if c.Found() == "empty" && !place.Absent(declared) {
		return o
	}
	o.Observed = place.Record(stat)
	for _, field := range []string{"commit", "url", "local", "unmanaged", "shared", "unusable"} {
		if c.Has(field) {
			o.Observed = o.Observed.With(field, c.Get(field))
		}
	}
	return o
}

// Diff compares one checkout with its declaration.
func Diff(in guest.Input) *guest.Decision {
	p, c := place.FromInput(in), read.Checkout{Value: in.Facts.Get("checkout")}
	if place.Absent(in.Declared) {
		return remove(p, c)
	}
	params := guest.Record("commit", in.Declared.GetText("commit"))
	var d *guest.Decision
	switch {
	case p.Stat.Exists() && p.Stat.Kind() != "directory":
		return p.InTheWay("write", params, "directory")
	case c.Unsupported() != "":
		return unsupported(p, c, params)
	case c.Commit() == "" && c.Unusable() == "":
		d = clone(p, c, params)
	default:
		if d = update(p, c, params); d == nil || d.Verb == "noop" {
			return d
		}
	}
	if d.Note = guest.Join(d.Note, "; ", c.Redirected()); d.Blocked == "" {
		d.Blocked = c.Refused()
	}
	if !c.Installed() {
		d.Needs = append(d.Needs, guest.Need{Kind: guest.NeedFile, Name: "/usr/bin/git", Text: "git is not installed; declare the package git before this"})
	}
	return d
}

func forced(p place.Place) bool { return p.Declared.Get("force").True() }

func short(commit string) string { return commit[:min(len(commit), 12)] }

// unsupported returns the decision for a repository that no apply may change.
func unsupported(p place.Place, c read.Checkout, params guest.Value) *guest.Decision {
	reason := guest.Reason{Code: "checkout-unsupported", Text: c.Unsupported()}
	if c.Commit() != "" && c.Unusable() == "" {
		if d := update(p, c, params); d == nil || d.Severity == guest.SeverityWarn {
			d = warning.Decision("checkout-frozen", c.Unsupported())
			d.Note = guest.Join("the files are those of the commit, but an update will be blocked", "; ", incomplete(c))
			return cmp.Or(missing(c), d)
		}
	}
	return &guest.Decision{Verb: "write", Params: params, Reason: reason, Blocked: c.Unsupported(),
		Changes: []guest.Change{{What: "commit", To: short(params.GetText("commit"))}}}
}

func clone(p place.Place, c read.Checkout, params guest.Value) *guest.Decision {
	d := p.Missing(params)
	d.Changes = []guest.Change{{What: "clone", To: p.Declared.GetText("url")}, {What: "commit", To: short(params.GetText("commit"))}}
	d.Changes = append(d.Changes, guest.Set(p.Declared, "owner", "group", "mode")...)
	if p.Stat.Exists() {
		d.Reason.Text = "the directory has no commit checked out"
	}
	if c.Found() == "foreign" && !forced(p) {
		d.Blocked = "the directory is not empty and has no .git directory; move it away, or add force: true if its files are those of the commit"
	}
	return d
}

func update(p place.Place, c read.Checkout, params guest.Value) *guest.Decision {
	d := &guest.Decision{Verb: "write", Params: params, Needs: p.Owners()}
	add := func(code, text string, change guest.Change) {
		if d.Reason.Code == "" {
			d.Reason.Code = code
		}
		d.Reason.Text, d.Changes = guest.Join(d.Reason.Text, "; ", text), append(d.Changes, change)
	}
	differs := func(code, field, have, want string) {
		have = guest.Shown(guest.String(have))
		add(code, field+" is "+have+", declared "+want, guest.Change{What: field, From: have, To: want})
	}
	if want := params.GetText("commit"); c.Commit() != want {
		differs("checkout-differs", "commit", short(c.Commit()), short(want))
	}
	if c.URLDiffers() {
		differs("checkout-differs", "url", c.URL(), p.Declared.GetText("url"))
	}
	from, text := p.Ownership()
	for _, f := range from.Fields() {
		differs("owner-differs", f.Name, from.GetText(f.Name), p.Declared.GetText(f.Name))
	}
	if paths := guest.Words(c.Repairs()); paths != "" && text == "" {
		add("checkout-differs", "wrong metadata: "+paths, guest.Change{What: "repair", To: paths})
	}
	if want := p.Declared.GetText("mode"); p.Stat.Mode() != want {
		differs("mode-differs", "mode", p.Stat.Mode(), want)
	}
	switch local := guest.Words(c.Local()); {
	case c.Unusable() != "":
		add("checkout-differs", c.Unusable(), guest.Change{What: "clone again and discard", To: guest.Join(everything, ": ", local)})
		d.Params, d.Blocked = discarding(params, c), unlessForced(p, c.Unusable()+"; repair that, or add force: true to clone again, which discards "+everything)
	case local == "" && len(d.Changes) == 0:
		return unchanged(c)
	case len(d.Changes) == 0 && !forced(p):
		return &guest.Decision{Verb: "noop", Reason: guest.Reason{Code: "local-changes", Text: local}, Note: guest.Join(keepUntracked(c), "; ",
			"revert changes and restart the services that have loaded them, or add force: true to discard them")}
	case local != "":
		add("local-changes", local, guest.Change{What: "discard", To: local})
		d.Params, d.Blocked, d.Note = discarding(params, c), unlessForced(p, wouldLose(local)), keepUntracked(c)
	}
	if kept := guest.Words(c.Kept()); kept != "" {
		d.Note = guest.Join(d.Note, "; ", "kept, although the commit does not ignore it: "+kept)
	}
	d.Note = guest.Join(d.Note, "; ", incomplete(c))
	return d
}

// everything is what goes with an unusable .git.
const everything = "all branches, stashes and local changes"

// discarding adds to an action's parameters what it would lose. An apply discards nothing else, even in a later pass.
func discarding(params guest.Value, c read.Checkout) guest.Value {
	lost := c.Local()
	if c.Unusable() != "" {
		lost = append(lost, everything)
	}
	return params.With("discard", guest.Strings(lost))
}

// unchanged returns what there is to say about a checkout that needs no action, or nil.
func unchanged(c read.Checkout) *guest.Decision {
	if kept := guest.Words(c.Kept()); kept != "" {
		return &guest.Decision{Verb: "noop", Reason: guest.Reason{Code: "local-changes", Text: "untracked, but ignored by an earlier commit: " + kept},
			Note: "force does not discard this; list it in unmanaged, or remove it"}
	}
	if d := missing(c); d != nil {
		return d
	}
	if text := incomplete(c); text != "" {
		return &guest.Decision{Verb: "noop", Severity: guest.SeverityWarn, Reason: guest.Reason{Code: "checkout-incomplete", Text: text},
			Note: "declare a submodule as a git resource; provide other paths in another way, and list them in unmanaged"}
	}
	return warning.Decision("effect-uncertain", c.Redirected()) // the files are verified all the same
}

// missing returns the problem of a checkout that lacks a part of its commit, or nil.
func missing(c read.Checkout) *guest.Decision {
	if len(c.Missing()) == 0 {
		return nil
	}
	return warning.Decision("checkout-missing",
		"a submodule is empty, or a file is only its Git LFS pointer: "+guest.Words(c.Missing())+
			"; declare each submodule as a git resource, run git lfs pull there, or list those paths in unmanaged")
}

func incomplete(c read.Checkout) string {
	if len(c.Incomplete()) == 0 {
		return ""
	}
	return "neither applied nor checked: " + guest.Words(c.Incomplete())
}

func keepUntracked(c read.Checkout) string {
	if len(c.Untracked()) == 0 {
		return ""
	}
	return "to keep " + guest.Words(c.Untracked()) + ", list it in unmanaged or in the repository's .gitignore"
}

func unlessForced(p place.Place, why string) string {
	if forced(p) {
		return ""
	}
	return why
}

func wouldLose(local string) string {
	return "local changes would be lost (" + local + "); push or remove them, or declare the checkout with force: true"
}

func remove(p place.Place, c read.Checkout) *guest.Decision {
	d := &guest.Decision{
		Verb: "remove", Params: guest.Object(), Changes: []guest.Change{{What: "remove"}},
		Reason: guest.Reason{Code: "present", Text: "exists, declared absent"},
	}
	switch local := guest.Words(c.Local()); {
	case !p.Stat.Exists():
		return nil
	case p.Stat.Kind() != "directory":
		return p.InTheWay("remove", d.Params, "directory")
	case c.Found() == "foreign":
		d.Blocked = "the directory is not a checkout; declare it as a directory with state: absent"
	case c.Unusable() != "":
		d.Params, d.Changes = discarding(d.Params, c), append(d.Changes, guest.Change{What: "discard", To: everything})
		d.Blocked = unlessForced(p, "local changes cannot be ruled out ("+c.Unusable()+"); force: true discards "+everything)
	case local != "":
		d.Params = discarding(d.Params, c)
		d.Changes, d.Blocked = append(d.Changes, guest.Change{What: "discard", To: local}), unlessForced(p, wouldLose(local))
	}
	return d
}

// Apply performs one action on a checkout.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch action.Verb {
	case "write":
		return guest.Null, h.GitCheckout(declared.GetText("id"))
	case "remove":
		return guest.Null, h.GitRemove(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
