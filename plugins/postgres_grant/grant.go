// Package postgresgrant is the resource type postgres_grant: the privileges of a PostgreSQL role on one kind of objects.
package postgresgrant

import (
	"cmp"
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
	"gyrum.ai/plugins/internal/postgres"
	"gyrum.ai/plugins/internal/warning"
)

// Observe reads the privileges of one role.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	g, err := h.PostgresGrant(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	o := guest.Observation{Facts: g.Value, Observed: postgres.Observed(g.Value, "privileges", "previous")}
	if !postgres.Absent(declared) {
		o.Inputs = append(postgres.IDs("postgres_role", append(declared.Get("creators").Texts(), declared.GetText("role"))...),
			"postgres_database:"+declared.GetText("database"))
	}
	return o
}

// Diff compares the privileges with their declaration.
func Diff(in guest.Input) *guest.Decision { return postgres.UnlessStandby(in, decide(in)) }

func decide(in guest.Input) *guest.Decision {
	g := read.PostgresGrant{Value: in.Facts}
	absent := postgres.Absent(in.Declared)
	d := &guest.Decision{Verb: "write", Params: guest.Object(), Blocked: g.Obstacle(), Changes: guest.Set(in.Declared, "privileges")}
	switch {
	case !g.Running():
		if d = postgres.Stopped(in.Declared, nil); absent {
			d.Changes[0].What = "revoke if necessary"
		} else {
			d.Changes = append([]guest.Change{{What: "grant and revoke if necessary"}}, guest.Set(in.Declared, "privileges")...)
		}
		return d
	case len(g.Changes()) > 0 || g.Obstacle() != "":
		d.Params, d.Changes = d.Params.With("changes", guest.Strings(g.Changes())), nil
		d.Reason = guest.Reason{Code: "privileges-differ", Text: "the privileges are not as declared"}
		for _, change := range g.Changes() {
			d.Changes = append(d.Changes, guest.Change{What: change})
		}
	case !absent && (g.Missing() != "" || len(g.MissingRoles()) > 0):
		d.Reason = guest.Reason{Code: "missing", Text: "its role, database or schema does not exist"}
	default:
		return warning.Decision(cmp.Or(g.WarningCode(), "privileges-indirect"), g.Warning())
	}
	if absent {
		d.Verb = "remove"
		return d
	}
	postgres.RequireRoles(d, in, g.MissingRoles())
	switch name := in.Declared.GetText(g.Missing()); {
	case g.Missing() == "database" && !slices.Contains(in.Inputs, "postgres_database:"+name):
		d.Blocked = "the database " + name + " does not exist; declare it as a postgres_database"
	case g.Missing() == "objects":
		d.Reason.Text = name + " does not exist"
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: name,
			Text: name + " does not exist; check the name, or declare before this the command that creates it"}}
	case g.Missing() == "schema":
		d.Needs = []guest.Need{{Kind: guest.NeedFile, Name: "the schema " + name,
			Text: "the schema " + name + " does not exist; check the name, or declare before this the command that creates it"}}
	}
	return d
}

// Apply performs one action.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch action.Verb {
	case "write":
		return guest.Null, h.PostgresGrantWrite(declared.GetText("id"))
	case "remove":
		return guest.Null, h.PostgresGrantRevoke(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
