package mysqluser

import (
	"slices"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/live"
)

const allPrivileges = "ALL PRIVILEGES"

// What ALL includes below the level of the server, as far as the server knows these privileges.
const (
	onTables    = "SELECT, INSERT, UPDATE, DELETE, CREATE, DROP, REFERENCES, INDEX, ALTER, CREATE VIEW, SHOW VIEW, TRIGGER, DELETE HISTORY"
	onDatabases = onTables + ", CREATE TEMPORARY TABLES, LOCK TABLES, EXECUTE, CREATE ROUTINE, ALTER ROUTINE, EVENT, SHOW CREATE ROUTINE"
)

// grant is one privilege on one object.
type grant struct{ privilege, database, table string }

// parseGrants reads entries such as "SELECT, INSERT ON shop.*". It uses the names that the server reports.
func parseGrants(entries []string) []grant {
	var all []grant
	for _, entry := range entries {
		privileges := live.Split(entry, " ON ")[0]
		object := entry[min(len(privileges)+len(" ON "), len(entry)):]
		dot := len(object) - 1
		for dot >= 0 && object[dot] != '.' {
			dot--
		}
		if dot < 0 {
			continue
		}
		for _, privilege := range live.Split(privileges, ",") {
			if privilege != "" && privilege[0] == ' ' {
				privilege = privilege[1:]
			}
			if privilege != "USAGE" {
				all = append(all, grant{reportedName(privilege), object[:dot], object[dot+1:]})
			}
		}
	}
	return all
}

func reportedName(privilege string) string {
	switch privilege {
	case "ALL":
		return allPrivileges
	case "REPLICATION CLIENT":
		return "BINLOG MONITOR"
	case "REPLICATION REPLICA":
		return "REPLICATION SLAVE"
	case "REPLICA MONITOR":
		return "SLAVE MONITOR"
	}
	return privilege
}

// expanded returns the single privileges that a grant stands for.
func (g grant) expanded(known []string) []grant {
	if g.privilege != allPrivileges {
		return []grant{g}
	}
	included := known
	switch {
	case g.table != "*":
		included = live.Split(onTables, ", ")
	case g.database != "*":
		included = live.Split(onDatabases, ", ")
	}
	var all []grant
	for _, privilege := range included {
		if slices.Contains(known, privilege) {
			all = append(all, grant{privilege, g.database, g.table})
		}
	}
	return all
}

func (g grant) step(verb string) guest.Value {
	switch {
	case g.table != "*":
		return live.Step(verb+"_on_table", "privilege", g.privilege, "database", g.database, "table", g.table)
	case g.database != "*":
		return live.Step(verb+"_on_database", "privilege", g.privilege, "database", g.database)
	}
	return live.Step(verb+"_on_server", "privilege", g.privilege)
}

// grantChanges returns what is missing and what is not declared.
func grantChanges(in guest.Input) (missing, surplus []grant) {
	known := live.Split(in.Facts.GetText("known"), ", ")
	var have []grant
	for _, g := range parseGrants(in.Observed.Get("grants").Texts()) {
		have = append(have, g.expanded(known)...)
	}
	isMissing := func(g grant) bool { return !slices.Contains(have, g) }
	var want []grant
	for _, g := range parseGrants(in.Declared.Get("grants").Texts()) {
		single := g.expanded(known)
		if len(single) == 0 || slices.ContainsFunc(single, isMissing) {
			missing = append(missing, g)
		}
		want = append(want, single...)
	}
	return missing, slices.DeleteFunc(have, func(g grant) bool { return slices.Contains(want, g) })
}

// addGrants adds the steps that grant or revoke privileges, and describes those on one object together, as "revoke UPDATE on shop.*".
// The object is left out for privileges such as PROCESS, which exist only for the whole server.
func (a *action) addGrants(verb string, grants []grant) {
	privileges := ""
	needsObject := false
	for i, g := range grants {
		needsObject = needsObject || !g.isOnlyForServer()
		a.steps = append(a.steps, g.step(verb))
		privileges = guest.Join(privileges, ", ", g.privilege)
		continues := i+1 < len(grants) && grants[i+1].database == g.database && grants[i+1].table == g.table
		if continues {
			continue
		}
		if needsObject {
			privileges += " on " + g.database + "." + g.table
		}
		a.describe(verb + " " + privileges)
		privileges = ""
		needsObject = false
	}
}

// isOnlyForServer reports whether a grant is for the whole server, and its privilege could not be limited to a database.
func (g grant) isOnlyForServer() bool {
	narrower := append(live.Split(onDatabases, ", "), allPrivileges, "GRANT OPTION")
	return g.database == "*" && !slices.Contains(narrower, g.privilege)
}
