package undo

import "fmt"

// keptDatabase returns why a PostgreSQL role cannot be dropped: it owns one of the things, a database that stays. It returns nil for other things.
func (t *thing) keptDatabase(things []*thing, cleanup bool) error {
	if t.resource().Type != "postgres_role" {
		return nil
	}
	for _, other := range things {
		db := other.resource()
		if db.Type != "postgres_database" || t.id != "postgres_role:"+db.Text("owner") || db.Text("state") == "absent" {
			continue
		}
		// An undo gives an older database back to its earlier owner. After a failure, only the server knows whether the database exists.
		if !other.failed && (cleanup || other.isNew()) {
			return fmt.Errorf("it owns the database %s, which stays", db.Text("name"))
		}
	}
	return nil
}
