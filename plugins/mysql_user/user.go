// Package mysqluser is the resource type mysql_user: an account of the local MariaDB server, with its privileges.
package mysqluser

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/mariadb"
)

// The columns of the query users.
const (
	nameColumn = iota
	hostColumn
	socketColumn
	originColumn
	unmanagedColumn
	grantColumn
	columns
)

// Observe reads one account from the list of all, which the resources of a host share.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	id := declared.GetText("id")
	all, err := h.ProgramQuery(id, "users")
	if o := live.Unanswered(all.Value, err); o != nil {
		return *o
	}
	for _, g := range parseGrants(declared.Get("grants").Texts()) {
		if o := mariadb.RefuseCapitals(g.database + "." + g.table); o != nil && mariadb.Folds(all.Output()) {
			return *o
		}
	}
	o := guest.Observation{Facts: guest.Object()}
	for _, row := range live.Rows(all.Output(), "\t", 2) {
		o.Facts = o.Facts.WithText("known", row[1])
	}
	var grants []string
	for _, row := range live.Rows(all.Output(), "\t", columns) {
		if row[nameColumn] != declared.GetText("name") || row[hostColumn] != declared.GetText("host") {
			continue
		}
		o.Observed = guest.Object().With("exists", guest.Bool(true)).With("socket", guest.Bool(row[socketColumn] == "true"))
		o.Facts = o.Facts.WithText("origin", row[originColumn]).WithText("unmanaged", row[unmanagedColumn])
		if row[grantColumn] != "" {
			grants = append(grants, row[grantColumn])
		}
	}
	if o.Observed.IsNull() {
		return o
	}
	absent := declared.GetText("state") == "absent"
	if absent || declared.Has("grants") {
		o.Observed = o.Observed.With("grants", guest.Strings(grants))
	}
	losesPassword := (absent || declared.Get("socket").True()) && !o.Observed.Get("socket").True()
	switch {
	case losesPassword:
		o.Observed = o.Observed.WithText("password", "set")
	case declared.Has("password") && !absent:
		password, err := h.ProgramQuery(id, "password")
		if o := live.Unanswered(password.Value, err); o != nil {
			return *o
		}
		o.Observed = o.Observed.WithText("password", "differs")
		if password.Matches() {
			o.Observed = o.Observed.WithText("password", "match")
		}
	}
	return o
}

// Diff compares one account with its declaration.
func Diff(in guest.Input) *guest.Decision {
	d := decide(in)
	unmanaged := relevantUnmanaged(in)
	switch {
	case in.Declared.Has("password") && in.Declared.Get("socket").True():
		return guest.ErrorDecision("attributes-differ", "password and socket: true exclude each other; remove one")
	case d != nil && in.Facts.GetText("origin") == "system":
		d.Blocked = "the server, its package or gyrum needs this account as it is; declare another one"
	case d == nil && unmanaged != "":
		text := "the account also has " + unmanaged + ", which this type does not manage"
		return &guest.Decision{Verb: "noop", Severity: guest.SeverityWarn, Reason: guest.Reason{Code: "attributes-differ", Text: text}}
	}
	return d
}

// relevantUnmanaged returns what the account has beyond its fields, as far as that defeats a field that is declared.
func relevantUnmanaged(in guest.Input) string {
	declaresLogin := in.Declared.Has("password") || in.Declared.Get("socket").True()
	relevant := ""
	for _, item := range live.Split(in.Facts.GetText("unmanaged"), ", ") {
		preventsLogin := item == "a lock" || item == "an expired password"
		if in.Declared.Has("grants") || declaresLogin && preventsLogin {
			relevant = guest.Join(relevant, ", ", item)
		}
	}
	return relevant
}

func decide(in guest.Input) *guest.Decision {
	if in.Declared.GetText("state") == "absent" {
		if d := live.Await(in, "/usr/bin/mariadb", "mariadb", live.Step("drop")); d != nil || in.Observed.IsNull() {
			return d
		}
		return live.Decide("remove", "present", "exists, declared absent", live.Step("drop"))
	}
	steps := append(authentication(in), grantSteps(in)...)
	if d := live.Await(in, "/usr/bin/mariadb", "mariadb", steps...); d != nil {
		return d
	}
	switch {
	case len(steps) == 0:
		return nil
	case !in.Observed.IsNull():
		return live.Decide("write", "attributes-differ", "its authentication or its privileges are not as declared", steps...)
	}
	d := live.Decide("write", "missing", "does not exist", steps...)
	if steps[0].GetText("change") == "create" {
		d.Note = "nobody can log in to it, because neither password nor socket is declared"
	}
	return d
}

// authentication returns the step that creates the account or corrects how it logs in, if one is needed.
func authentication(in guest.Input) []guest.Value {
	exists := in.Observed.Get("exists").True()
	socket := in.Declared.Get("socket").True()
	var change string
	switch {
	case !exists && socket:
		change = "create_with_socket"
	case !exists && in.Declared.Has("password"):
		change = "create_with_password"
	case !exists:
		change = "create"
	case socket && !in.Observed.Get("socket").True():
		change = "set_socket"
	case in.Observed.GetText("password") == "differs":
		change = "set_password"
	default:
		return nil
	}
	return []guest.Value{live.Step(change)}
}

// Apply runs the commands of the plan.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb != "write" && action.Verb != "remove" {
		return guest.Null, guest.UnknownVerb(action)
	}
	return guest.Null, h.ProgramChange(declared.GetText("id"))
}
