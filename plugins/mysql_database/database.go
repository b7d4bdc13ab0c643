// Package mysqldatabase is the resource type mysql_database: a database of the local MariaDB server, without its contents.
package mysqldatabase

import (
	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/mariadb"
)

// Observe reads one database from the list of the declared ones, which the resources of a host share.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	all, err := h.ProgramQuery(declared.GetText("id"), "databases")
	if o := live.Unanswered(all.Value, err); o != nil {
		return *o
	}
	if o := mariadb.RefuseCapitals(declared.GetText("name")); o != nil && mariadb.Folds(all.Output()) {
		return *o
	}
	o := guest.Observation{Facts: guest.Object()}
	for _, row := range live.Rows(all.Output(), "\t", 4) {
		if row[0] == declared.GetText("name") {
			o.Observed = guest.Record("character_set", row[1], "collation", row[2]).With("exists", guest.Bool(true))
			o.Facts = guest.Record("origin", row[3])
		}
	}
	return mariadb.WithReplication(h, declared, o, decide)
}

// Diff compares one database with its declaration.
func Diff(in guest.Input) *guest.Decision { return mariadb.UnlessReplica(in, decide(in)) }

func decide(in guest.Input) *guest.Decision {
	if in.Declared.GetText("state") == "absent" {
		return drop(in)
	}
	defaults := declaredDefaults(in.Declared)
	creation := live.Step("create")
	if defaults != "" { // in one statement, so that no database is left behind if the server refuses them
		creation = live.Step("create_with_" + defaults)
	}
	if d := live.Await(in, "/usr/bin/mariadb", "mariadb", creation); d != nil {
		d.Changes = append([]guest.Change{{What: "create or alter if necessary"}}, guest.Set(in.Declared, "character_set", "collation")...)
		return d
	}
	if in.Observed.IsNull() {
		d := live.Decide("write", "missing", "does not exist", creation)
		d.Changes = append(d.Changes, guest.Set(in.Declared, "character_set", "collation")...)
		return d
	}
	d := live.Decide("write", "attributes-differ", "its defaults are not as declared", live.Step("set_"+defaults))
	d.Changes = nil
	for _, field := range []string{"character_set", "collation"} {
		have := in.Observed.GetText(field)
		if want := in.Declared.GetText(field); want != "" && want != have {
			d.Changes = append(d.Changes, guest.Change{What: field, From: have, To: want})
		}
	}
	if len(d.Changes) == 0 {
		return nil
	}
	d.Note = "existing tables keep their character set and collation"
	return d
}

// declaredDefaults returns the end of the name of the change that sets the declared defaults, or "" if there are none.
func declaredDefaults(declared guest.Value) string {
	switch {
	case declared.Has("character_set") && declared.Has("collation"):
		return "both"
	case declared.Has("character_set"):
		return "character_set"
	case declared.Has("collation"):
		return "collation"
	}
	return ""
}

func drop(in guest.Input) *guest.Decision {
	if in.Observed.IsNull() {
		return nil
	}
	d := live.Await(in, "/usr/bin/mariadb", "mariadb", live.Step("drop"))
	if d == nil {
		d = live.Decide("remove", "present", "exists, declared absent", live.Step("drop"))
	}
	d.Changes = []guest.Change{{What: "drop with all its data"}}
	switch {
	case in.Facts.GetText("origin") == "system":
		d.Blocked = "the server needs this database"
	case d.Needs == nil && !in.Declared.Get("force").True():
		d.Blocked = "dropping a database deletes its data and cannot be undone; add force: true"
	}
	return d
}

// Apply runs the commands of the plan.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	if action.Verb != "write" && action.Verb != "remove" {
		return guest.Null, guest.UnknownVerb(action)
	}
	return guest.Null, h.ProgramChange(declared.GetText("id"))
}
