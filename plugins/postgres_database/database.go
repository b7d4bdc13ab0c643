// Package postgresdatabase is the resource type postgres_database: a database of a local PostgreSQL server, without its contents.
package postgresdatabase

import (
	"slices"
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/postgres"
	"gyrum.ai/plugins/internal/warning"
)

// Observe reads the state of one database.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	db, err := h.PostgresDatabase(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	o := guest.Observation{Facts: db.Value, Observed: postgres.Observed(db.Value, "owner", "allow_connections", "connection_limit", "encoding", "locale")}
	if postgres.Absent(declared) {
		return o
	}
	o.Inputs = postgres.IDs("postgres_role", declared.GetText("owner"))
	if db.Exists() && declared.Has("extensions") && db.Get("allow_connections").True() {
		found := slices.DeleteFunc(declared.Get("extensions").Texts(), func(name string) bool { return slices.Contains(db.MissingExtensions(), name) })
		o.Observed = o.Observed.With("extensions", guest.Strings(found))
	}
	return o
}

// Diff compares one database with its declaration.
func Diff(in guest.Input) *guest.Decision { return postgres.UnlessStandby(in, decide(in)) }

func decide(in guest.Input) *guest.Decision {
	db := read.PostgresDatabase{Value: in.Facts}
	summary := guest.Set(in.Declared, "owner", "encoding", "locale", "extensions")
	var d *guest.Decision
	switch {
	case !db.Running():
		return postgres.Stopped(in.Declared, summary)
	case postgres.Absent(in.Declared):
		return drop(in, db)
	case !db.Exists():
		d = postgres.Create(summary)
	default:
		if d = alter(in, db); d == nil {
			return warning.Decision("option-unmanaged", db.Warning())
		}
	}
	postgres.RequireRoles(d, in, db.MissingRoles())
	for _, name := range db.Unavailable() {
		d.Needs = append(d.Needs, guest.Need{Kind: guest.NeedPackage, Name: "for the extension " + name,
			Text: "the server has no extension " + name + "; check the name, or declare its package before this"})
	}
	return d
}

func alter(in guest.Input, db read.PostgresDatabase) *guest.Decision {
	fixed := postgres.Differences(in, "encoding", "locale")
	changes := append(postgres.Differences(in, "owner", "allow_connections", "connection_limit"), fixed...)
	if !db.OwnerConnects() {
		changes = append(changes, guest.Change{What: "owner_connect", From: "revoked", To: "granted"})
	}
	for _, name := range in.Declared.Get("extensions").Texts() {
		if slices.Contains(db.MissingExtensions(), name) || slices.Contains(db.Unavailable(), name) {
			changes = append(changes, guest.Change{What: "extension " + name, To: "installed"})
		}
	}
	d := postgres.Alter(changes)
	switch {
	case d != nil && db.Invalid():
		d.Blocked = "an interrupted DROP DATABASE left it invalid; drop it and restore it from a backup"
	case len(fixed) > 0 && strings.ContainsAny(fixed[0].From, " /"): // another provider, or two locales
		d.Blocked = "the locale of a database cannot be changed, and " + fixed[0].From + " cannot be declared; leave locale out, or dump and restore it"
	case len(fixed) > 0:
		d.Blocked = "the " + fixed[0].What + " of a database cannot be changed; declare " + fixed[0].From + ", or dump and restore it"
	}
	return d
}

func drop(in guest.Input, db read.PostgresDatabase) *guest.Decision {
	if !db.Exists() {
		return nil
	}
	d := postgres.Drop("drop with all its data")
	warning.Add(d, db.Warning())
	switch {
	case slices.Contains([]string{"postgres", "template0", "template1"}, in.Declared.GetText("name")):
		d.Blocked = "the server and its tools need this database"
	case !in.Declared.Get("force").True():
		d.Blocked = "dropping a database deletes its data and cannot be undone; add force: true"
	}
	return d
}

// Apply performs one action on a database.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch action.Verb {
	case "write":
		return guest.Null, h.PostgresDatabaseWrite(declared.GetText("id"))
	case "remove":
		return guest.Null, h.PostgresDatabaseDrop(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
