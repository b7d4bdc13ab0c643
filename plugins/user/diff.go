package user

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/internal/warning"
)

// Diff compares one user with its declaration.
func Diff(in guest.Input) *guest.Decision {
	u := read.User{Value: in.Facts.Get("user")}
	exists := u.Exists()
	switch {
	case absent(in.Declared) && !exists:
		return warning.Decision("account-unverified", u.Unconfirmed())
	case absent(in.Declared):
		return remove(in, u)
	}
	d := change(in, u)
	if !exists {
		d = add(in, u)
	}
	if why := in.Facts.GetText("unresolved"); why != "" {
		if d == nil {
			d = &guest.Decision{Verb: "write", Params: guest.Object().With("password", in.Declared.Get("password")), Changes: guest.Set(in.Declared, "password")}
		}
		d.Reason, d.Blocked = guest.Reason{Code: "secret-unresolved", Text: why}, why
	}
	if d == nil {
		return doubt(in, u)
	}
	return d
}

// doubt warns of an account that is as declared, but may allow more.
func doubt(in guest.Input, u read.User) *guest.Decision {
	ignored := read.Shadow{Value: in.Facts.Get("login")}.Ignored()
	if ignored == "" && in.Declared.Has("groups") {
		return warning.Retained(in.Declared.GetText("name"), u.Retained())
	}
	if u.Local() { // logins certainly do not use the declared fields
		return warning.Decision("overridden", ignored)
	}
	return warning.Decision("account-unverified", ignored)
}

// fields are the managed fields of an account, in the order in which differences are listed.
var fields = []string{"uid", "group", "groups", "home", "shell", "comment", "password", "locked", "expires"}

func add(in guest.Input, u read.User) *guest.Decision {
	d := &guest.Decision{
		Verb: "write", Params: guest.Object(), Changes: append([]guest.Change{{What: "create"}}, guest.Set(in.Declared, fields...)...),
		Needs: needs(in), Reason: guest.Reason{Code: "missing", Text: "does not exist"},
	}
	for _, field := range fields {
		if in.Declared.Has(field) {
			d.Params = d.Params.With(field, in.Declared.Get(field))
		}
	}
	if in.Declared.Get("system").True() {
		d.Params = d.Params.With("system", guest.Bool(true))
	}
	if in.Declared.Has("locked") && !in.Declared.Get("locked").True() && !in.Declared.Has("password") {
		d.Blocked = nothingToUnlock
		return d
	}
	switch name := in.Declared.GetText("name"); {
	case in.Declared.Has("group"): // a tape may be of a catalog without it
	case u.SudoRule() != "":
		d.Blocked = "its primary group would be " + name + ", which " + u.SudoRule() + " lets use sudo; declare another group, or group: " + name + " to accept that"
		return d
	case u.JoinsGroup():
		d.Note = "its primary group is the existing group " + name + ", with all rights of that group"
	}
	d.Note = guest.Join(d.Note, "; ", missingHome(in.Declared, u))
	return taken(in, u, d)
}

// missingHome returns the note about a new user who gets no home directory, or "".
func missingHome(declared guest.Value, u read.User) string {
	switch {
	case !u.Homeless() || declared.Get("system").True() || declared.Get("create_home").True():
		return ""
	case declared.Has("create_home") || u.NewHome() == "/nonexistent":
		return "it gets no home directory"
	}
	return "it gets no home directory; add create_home: true to create " + u.NewHome()
}

func change(in guest.Input, u read.User) *guest.Decision {
	d := &guest.Decision{Verb: "write", Reason: guest.Reason{Code: "account-differs"}}
	var from guest.Value
	for _, field := range fields {
		found, text := difference(in, u, field)
		if text == "" {
			continue
		}
		d.Params = d.Params.With(field, in.Declared.Get(field))
		from = from.With(field, found)
		d.Reason.Text = guest.Join(d.Reason.Text, "; ", text)
	}
	if from.IsNull() {
		return indirectGroups(in, u)
	}
	d.Params = d.Params.With("from", from)
	d.Changes = guest.Changes(from, in.Declared, fields...)
	d.Needs = needs(in)
	if from.Has("uid") {
		d.Note = "the crontab and files in the home directory get the new uid, files elsewhere keep the id " +
			number(from.Get("uid"))
	}
	name := in.Declared.GetText("name")
	switch {
	case !u.Local():
		d.Blocked = notLocal(name)
	case u.Busy() && (from.Has("uid") || from.Has("home")):
		d.Blocked = "" + name + " has running processes, and gyrum does not change uid or home of such a user; stop them first"
	case from.Has("locked") && !from.Has("password") && !in.Declared.Get("locked").True() && read.Shadow{Value: in.Facts.Get("login")}.NoPassword():
		d.Blocked = nothingToUnlock
	default:
		if from.Has("uid") {
			return taken(in, u, d)
		}
	}
	return d
}

// indirectGroups returns an error for a local user who has, or may have, undeclared groups that no local change can remove.
func indirectGroups(in guest.Input, u read.User) *guest.Decision {
	if !in.Declared.Has("groups") || !u.Local() {
		return nil
	}
	declared := append(in.Declared.Get("groups").Texts(), u.Get("joined").Texts()...)
	extra := slices.DeleteFunc(u.Get("indirect").Texts(), func(g string) bool { return slices.Contains(declared, g) })
	reason := guest.Reason{Code: "unobservable", Text: u.Unverified()}
	if len(extra) > 0 {
		reason = guest.Reason{Code: "account-differs", Text: "another source in nsswitch.conf adds the user to " + words(extra) + "; remove that there, or declare it"}
	}
	if reason.Text == "" {
		return nil
	}
	return &guest.Decision{Verb: "noop", Severity: guest.SeverityError, Reason: reason}
}

const nothingToUnlock = "an account without a password cannot be unlocked; declare password, or leave locked out"

// difference compares one field. It returns the observed value and a text about the difference, or "" when there is
// none.
func difference(in guest.Input, u read.User, field string) (found guest.Value, text string) {
	declared := in.Declared
	switch {
	case !declared.Has(field):
		return guest.Null, ""
	case field == "uid":
		if !uidDiffers(declared, u) {
			return guest.Null, ""
		}
		return u.Get("uid"), "uid is " + number(u.Get("uid")) + ", declared " + number(declared.Get("uid"))
	case field == "group":
		if hasGroup(in, u) {
			return guest.Null, ""
		}
		return u.Get("group"), "group is " + u.GetText("group") + ", declared " + declared.GetText("group")
	case field == "groups":
		want := wanted(in, u)
		// A membership that a resource of its own declares does not count here, unless this one declares it too.
		joined := u.Get("joined").Texts()
		have := slices.DeleteFunc(u.Get("groups").Texts(), func(g string) bool {
			return slices.Contains(joined, g) && !slices.Contains(want, g)
		})
		for _, g := range u.Get("indirect").Texts() {
			if slices.Contains(want, g) {
				have = append(have, g)
			}
		}
		if slices.Sort(have); slices.Equal(have, want) {
			return guest.Null, ""
		}
		return guest.Strings(have), "groups are " + words(have) + ", declared " + words(want)
	case field == "password" || field == "locked" || field == "expires":
		return loginDiffers(declared, in.Facts.Get("login"), field)
	case textDiffers(declared, u, field):
		return guest.String(u.GetText(field)), field + " is " + u.GetText(field) + ", declared " + declared.GetText(field)
	}
	return guest.Null, ""
}

// hasGroup reports whether the declared primary group is the user's.
func hasGroup(in guest.Input, u read.User) bool {
	return in.Facts.Has("gid") && in.Facts.Get("gid").Number() == u.Get("gid").Number()
}

// loginDiffers compares a field that /etc/shadow has.
func loginDiffers(declared, login guest.Value, field string) (found guest.Value, text string) {
	found = login.Get(field)
	switch {
	case login.IsNull():
		return guest.Null, ""
	case field == "password":
		if found.Text() == "match" {
			return guest.Null, ""
		}
		return guest.String("another"), "the password differs from the declared one"
	case guest.Shown(found) == guest.Shown(declared.Get(field)):
		return guest.Null, ""
	}
	return found, field + " is " + guest.Shown(found) + ", declared " + guest.Shown(declared.Get(field))
}

// wanted returns the declared supplementary groups, sorted and without the primary group, which can be declared by its number.
func wanted(in guest.Input, u read.User) []string {
	primary := in.Declared.GetText("group")
	stays := primary == "" || hasGroup(in, u)
	groups := slices.DeleteFunc(in.Declared.Get("groups").Texts(), func(g string) bool { return g == primary || stays && g == u.GetText("group") })
	slices.Sort(groups)
	return slices.Compact(groups)
}

func remove(in guest.Input, u read.User) *guest.Decision {
	name := in.Declared.GetText("name")
	d := &guest.Decision{
		Verb: "remove", Params: guest.Record("home", u.GetText("home")).With("uid", u.Get("uid")),
		Changes: []guest.Change{{What: "remove"}},
		Reason:  guest.Reason{Code: "present", Text: "exists, declared absent; its home " + u.GetText("home") + " stays"},
	}
	switch {
	case !u.Local():
		d.Blocked = notLocal(name)
	case u.Get("uid").Number() == 0:
		d.Blocked = name + " has the uid 0, and gyrum does not remove such an account"
	case u.Busy():
		d.Blocked = "" + name + " has running processes, and gyrum does not stop them; stop them first"
	}
	return d
}

// taken blocks a decision whose uid belongs to another user, unless the plan changes that user first.
func taken(in guest.Input, u read.User, d *guest.Decision) *guest.Decision {
	switch other := u.TakenBy(); {
	case other == "":
	case slices.Contains(in.Inputs, "user:"+other):
		d.Note = guest.Join(d.Note, "; ", "user:"+other+" must give up the uid first")
	default:
		d.Blocked = "the uid " + number(in.Declared.Get("uid")) + " belongs to the user " + other + "; declare another one"
	}
	return d
}

func needs(in guest.Input) []guest.Need {
	var out []guest.Need
	for _, group := range in.Facts.Get("missing").Texts() {
		out = append(out, guest.Need{Kind: guest.NeedGroup, Name: group, Text: "the group " + group +
			" does not exist; declare it before this, or the package that creates it"})
	}
	return out
}

func words(groups []string) string {
	if len(groups) == 0 {
		return "none"
	}
	return guest.Words(groups)
}

func number(v guest.Value) string { return string(guest.Encode(v)) }

func notLocal(name string) string {
	return "the user " + name + " is not in /etc/passwd but comes from another source in nsswitch.conf; change it there"
}
