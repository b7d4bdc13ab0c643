package env

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/place"
)

// Diff compares one environment file with its declaration.
func Diff(in guest.Input) *guest.Decision {
	p := place.FromInput(in)
	if place.Absent(in.Declared) {
		if !p.Stat.Exists() {
			return nil
		}
		return p.Remove()
	}
	d := present(in, p)
	if d != nil && d.Verb == "write" && d.Blocked == "" {
		d.Blocked = p.Stat.Refused()
	}
	if text := in.Facts.GetText("unresolved"); text != "" {
		// Without the secrets the file never counts as equal, so present always returned a decision to write.
		d.Reason = guest.Reason{Code: "secret-unresolved", Text: text}
		d.Blocked = text
	}
	return d
}

func present(in guest.Input, p place.Place) *guest.Decision {
	changed := compare(in.Declared.Get("vars"), read.EnvFile(p.Stat))
	if !p.Stat.Exists() {
		return p.Missing(changed.params(p), changed.shown...)
	}
	switch p.Stat.Kind() {
	case place.File:
		return file(p, changed)
	case place.Symlink:
		return p.ReplaceLink(changed.params(p), changed.shown...)
	}
	return p.InTheWay("write", changed.params(p), place.File)
}

// file compares the file as systemd reads it. When all variables are as declared, the file is in sync, even if its
// bytes differ from what gyrum would write.
func file(p place.Place, changed changes) *guest.Decision {
	e := read.EnvFile(p.Stat)
	if len(changed.shown) == 0 {
		changed.shown = []guest.Change{{What: "rewrite"}}
	}
	switch {
	case e.Damage() != "":
		reason := guest.Reason{Code: "damaged", Text: "systemd would not read it as it is: " + e.Damage()}
		return p.Rewrite(changed.params(p), guest.Object(), reason, changed.shown...)
	case !e.Same():
		return p.Rewrite(changed.params(p), guest.Object(), guest.Reason{Code: "content-differs", Text: changed.text()}, changed.shown...)
	}
	return p.OrACL(p.Metadata())
}

// changes has the names of the variables that differ, and the same differences as text for people.
type changes struct {
	set, unset []string
	others     string // variables that are not declared and whose names are not shown
	shown      []guest.Change
}

func compare(declared guest.Value, file read.EnvFile) changes {
	c := changes{others: others(file)}
	found := file.Vars()
	for _, f := range declared.Fields() {
		want, have := f.Value, found.Get(f.Name)
		same := want.Kind() == guest.KindString && have.Kind() == guest.KindString && want.Text() == have.Text()
		if file.Private() || want.Kind() == guest.KindObject {
			same = have.Text() == "match"
		}
		if !same {
			c.set = append(c.set, f.Name)
			c.shown = append(c.shown, set(f.Name, want, have))
		}
	}
	for _, f := range found.Fields() {
		if !declared.Has(f.Name) {
			c.unset = append(c.unset, f.Name)
			c.shown = append(c.shown, guest.Change{What: "-" + f.Name})
		}
	}
	if c.others != "" {
		c.shown = append(c.shown, guest.Change{What: "-" + c.others})
	}
	return c
}

// set returns the change of a variable that is new or has another value. For a secret the host returns only a word
// such as "differs", never the value.
func set(name string, want, have guest.Value) guest.Change {
	secret := want.Kind() == guest.KindObject
	switch {
	case have.IsNull() || secret && have.Text() == "absent":
		return guest.Change{What: "+" + name, To: guest.Shown(want)}
	case secret:
		return guest.Change{What: "~" + name + " differs from secret", To: want.GetText("secret_ref")}
	}
	return guest.Change{What: "~" + name, From: guest.Shown(have), To: guest.Shown(want)}
}

// others counts variables whose names the host keeps to itself. It returns "" if there are none.
func others(file read.EnvFile) string {
	n := guest.Shown(guest.Int(file.Unnamed()))
	switch {
	case file.Unnamed() == 0:
		return ""
	case file.Private():
		return n + " without a value"
	}
	return n + " more"
}

func (c changes) params(p place.Place) guest.Value {
	params := p.Params()
	if len(c.set) > 0 {
		params = params.With("set", guest.Strings(c.set))
	}
	if len(c.unset) > 0 {
		params = params.With("unset", guest.Strings(c.unset))
	}
	return params
}

// longText is the length of a reason, in bytes, at which it names no more variables. The changes name them all.
const longText = 4 << 10

func (c changes) text() string {
	var text string
	for i, name := range c.set {
		if len(text) > longText {
			text = guest.Join(text, ", ", guest.Shown(guest.Int(int64(len(c.set)-i)))+" more are not as declared")
			break
		}
		text = guest.Join(text, ", ", name+" is not as declared")
	}
	var unset []string
	for _, name := range c.unset {
		unset = append(unset, name+" is not declared")
	}
	text = guest.Join(text, ", ", guest.Words(unset))
	if c.others != "" {
		text = guest.Join(text, ", ", c.others+" are not declared")
	}
	if text == "" {
		return "the variables are as declared, but the file has others that systemd ignores because of their names"
	}
	return text
}
