// Package mysqluser is the resource type mysql_user: an account of the local MariaDB server, with its privileges.
package mysqluser

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/mariadb"
	"gyrum.ai/plugins/internal/warning"
)

// The columns of an account in the query users.
const (
	nameColumn = iota
	hostColumn
	socketColumn
	originColumn
	unmanagedColumn
	grantColumn
	columns
)

// Observe reads one account from the list of the declared ones, which the resources of a host share.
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
	o := observeAccount(all.Output(), declared)
	switch {
	case o.Observed.IsNull():
	case isAbsent(declared):
		definitions, err := h.ProgramQuery(id, "definitions")
		if o := live.Unanswered(definitions.Value, err); o != nil {
			return *o
		}
		o.Facts = o.Facts.WithText("definitions", definitions.Output())
		for _, row := range live.Rows(definitions.Output(), "\t", 2) {
			o.Inputs = append(o.Inputs, databasePrefix+row[0])
		}
	case declared.Has("password"):
		password, err := h.ProgramQuery(id, "password")
		if o := live.Unanswered(password.Value, err); o != nil {
			return *o
		}
		o.Observed = o.Observed.WithText("password", "differs")
		if password.Matches() {
			o.Observed = o.Observed.WithText("password", "match")
		}
	}
	return mariadb.WithReplication(h, declared, o, decide)
}

// aLock is how the query users reports a locked account.
const aLock = "a lock"

// databasePrefix begins the id of a database.
const databasePrefix = "mysql_database:"

func isAbsent(declared guest.Value) bool { return declared.GetText("state") == "absent" }

func declaresLogin(declared guest.Value) bool {
	return declared.Has("password") || declared.Get("socket").True()
}

// observeAccount returns what the output of the query users shows of an account.
func observeAccount(output string, declared guest.Value) guest.Observation {
	o := guest.Observation{Facts: guest.Object()}
	for _, row := range live.Rows(output, "\t", 2) {
		o.Facts = o.Facts.WithText(row[0], row[1])
	}
	rows := live.Rows(output, "\t", columns)
	own, rivals := parseLogins(output, declared)
	if !isAbsent(declared) {
		s := server{resolvesNames: o.Facts.GetText("skip_name_resolve") != "1", accounts: rows}
		why := s.obstacle(declared, own, rivals)
		o.Facts = o.Facts.WithText("overridden", why.Text).WithText("overridden_code", why.Code)
	}
	at := slices.IndexFunc(rows, own.isIn)
	if at < 0 {
		return o
	}
	usesSocket := rows[at][socketColumn] == "true"
	o.Observed = guest.Object().With("exists", guest.Bool(true)).With("socket", guest.Bool(usesSocket))
	o.Facts = o.Facts.WithText("origin", rows[at][originColumn]).WithText("unmanaged", rows[at][unmanagedColumn])
	if isAbsent(declared) || declared.Has("grants") {
		o.Observed = o.Observed.With("grants", guest.Strings(own.grantsIn(rows)))
	}
	isLocked := slices.Contains(live.Split(rows[at][unmanagedColumn], ", "), aLock)
	if declared.Has("locked") || isAbsent(declared) && isLocked {
		o.Observed = o.Observed.With("locked", guest.Bool(isLocked))
	}
	losesPassword := (isAbsent(declared) || declared.Get("socket").True()) && !usesSocket
	if losesPassword {
		o.Observed = o.Observed.WithText("password", "set")
	}
	if lost := own.methodsLostBy(declared); len(lost) > 0 && !usesSocket {
		o.Observed = o.Observed.With("other_logins", guest.Strings(lost))
	}
	return o
}

// Diff compares one account with its declaration.
func Diff(in guest.Input) *guest.Decision {
	if in.Declared.Has("password") && in.Declared.Get("socket").True() {
		return guest.ErrorDecision("attributes-differ", "password and socket: true exclude each other; remove one")
	}
	d := decide(in)
	overridden := in.Facts.GetText("overridden")
	if d != nil && in.Facts.GetText("origin") == "system" {
		d.Blocked = "the server, its package or gyrum needs this account as it is; declare another one"
		return d
	}
	if d != nil {
		warning.Add(d, overridden)
		return mariadb.UnlessReplica(in, d)
	}
	return doubt(in, guest.Reason{Code: in.Facts.GetText("overridden_code"), Text: overridden})
}

// doubt warns of an account that is as declared, but allows less or more.
func doubt(in guest.Input, obstacle guest.Reason) *guest.Decision {
	further := ""
	for _, item := range live.Split(in.Facts.GetText("unmanaged"), ", ") {
		switch {
		case item == aLock && in.Declared.Has("locked"):
		case item == aLock && declaresLogin(in.Declared):
			obstacle = overriddenBy("the account has a lock, so nobody can log in; " +
				"declare locked: false, or locked: true if that is intended")
		case item == "an expired password" && in.Declared.Has("password"):
			obstacle = overriddenBy("the account has an expired password; " +
				"set it again with ALTER USER, and add PASSWORD EXPIRE NEVER")
		case in.Declared.Has("grants"):
			further = guest.Join(further, ", ", item)
		}
	}
	if further != "" {
		further = "the account also has " + further + ", which this type does not manage"
	}

	if obstacle.Text == "" {
		return warning.Decision("option-unmanaged", further)
	}
	if in.Declared.Get("locked").True() { // nobody is meant to log in
		obstacle.Code = "overruled"
	}
	d := warning.Decision(obstacle.Code, obstacle.Text)
	warning.Add(d, further)
	return d
}

// action has the steps of a decision, and their descriptions for people.
type action struct {
	steps   []guest.Value
	changes []guest.Change
}

func (a *action) describe(what string) { a.changes = append(a.changes, guest.Change{What: what}) }

func decide(in guest.Input) *guest.Decision {
	if isAbsent(in.Declared) {
		return drop(in)
	}
	var a action
	change := a.addAuthentication(in)
	missing, surplus := grantChanges(in)
	a.addGrants("grant", missing) // first, so that an application keeps what it needs throughout
	a.addGrants("revoke", surplus)
	a.addLock(in)
	if d := live.Await(in, "/usr/bin/mariadb", "mariadb", a.steps...); d != nil {
		d.Changes = a.changes // those for a new account, which begin with its creation
		d.Changes[0].What = "create or alter if necessary"
		if in.Declared.Has("grants") {
			d.Changes = append(d.Changes, guest.Change{What: "revoke any other privileges"})
		}
		return d
	}
	if len(a.steps) == 0 {
		return nil
	}
	d := live.Decide("write", "attributes-differ", "its authentication or its privileges are not as declared", a.steps...)
	if in.Observed.IsNull() {
		d.Reason = guest.Reason{Code: "missing", Text: "does not exist"}
	}
	d.Changes = a.changes
	if change == "create" {
		d.Note = "nobody can log in to it, because neither password nor socket is declared"
	}
	sendsHash := change != "" && !in.Declared.Get("socket").True()
	if sendsHash && in.Facts.GetText("refuses_hashes") == "1" {
		d.Blocked = "gyrum sends only the hash of a password, so that no log has it, and the server refuses hashes because it has a plugin " +
			"that validates passwords; set strict_password_validation to OFF"
	}
	return d
}

// drop returns the decision for an account that is declared absent. Objects in a database that the plan drops do not keep it.
func drop(in guest.Input) *guest.Decision {
	if d := live.Await(in, "/usr/bin/mariadb", "mariadb", live.Step("drop")); d != nil {
		d.Changes = []guest.Change{{What: "drop with its privileges if it exists"}}
		return d
	}
	if in.Observed.IsNull() {
		return nil
	}
	d := live.Decide("remove", "present", "exists, declared absent", live.Step("drop"))
	d.Changes = []guest.Change{{What: "drop with its privileges"}}
	var objects []string
	for _, row := range live.Rows(in.Facts.GetText("definitions"), "\t", 2) {
		if !slices.Contains(in.Inputs, databasePrefix+row[0]) {
			objects = append(objects, row[1])
		}
	}
	if len(objects) > 0 {
		d.Blocked = "it is the definer of " + guest.Words(objects) +
			", which would fail without it; drop them, or create them again with another DEFINER"
	}
	return d
}

// addAuthentication adds the step that creates the account or corrects how it logs in. It returns the name of the change, or "".
func (a *action) addAuthentication(in guest.Input) (change string) {
	exists := in.Observed.Get("exists").True()
	socket := in.Declared.Get("socket").True()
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
		return ""
	}
	a.steps = append(a.steps, live.Step(change))
	if !exists {
		a.describe("create")
	}
	if socket {
		a.describe("set the login " + socketMethod)
	} else if in.Declared.Has("password") {
		a.describe("new password")
	}
	lost := in.Observed.Get("other_logins").Texts()
	if in.Observed.Get("socket").True() {
		lost = []string{socketMethod}
	}
	for _, method := range lost {
		a.describe("takes away the login " + method)
	}
	return change
}

// addLock adds the step that locks or unlocks the account. A new account is unlocked.
func (a *action) addLock(in guest.Input) {
	locked := in.Declared.Get("locked").True()
	if !in.Declared.Has("locked") || locked == in.Observed.Get("locked").True() {
		return
	}
	change := "unlock"
	if locked {
		change = "lock"
	}
	a.steps = append(a.steps, live.Step(change))
	a.describe(change)
}

// Apply runs the commands of the plan.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb != "write" && action.Verb != "remove" {
		return guest.Null, guest.UnknownVerb(action)
	}
	return guest.Null, h.ProgramChange(declared.GetText("id"))
}
