package undo

import (
	"fmt"

	"gyrum.ai/internal/drift"
)

// made returns the name of the live state of a kind that the thing's resource makes, or "".
func (t *thing) made(kind drift.ThingKind) string {
	r := t.resource()
	for _, m := range r.Traits().Makes {
		if m.Kind == kind {
			return r.Text(m.Field)
		}
	}
	return ""
}

// keptDatabase returns why a database role cannot be dropped: it owns one of the things, a database that stays. It returns nil for other things.
func (t *thing) keptDatabase(things []*thing, cleanup bool) error {
	role := t.made(drift.LiveDatabaseRole)
	if role == "" {
		return nil
	}
	for _, other := range things {
		db, name := other.resource(), other.made(drift.LiveDatabase)
		// An undo gives an older database back to its earlier owner. After a failure, only the server knows whether the database exists.
		if name != "" && db.Text("owner") == role && db.Text("state") != "absent" && !other.failed && (cleanup || other.isNew()) {
			return fmt.Errorf("it owns the database %s, which stays", name)
		}
	}
	return nil
}

// formerDatabase returns a database that stays and that has belonged to a role which has lost its login, or "". A change of the owner
// leaves the tables to the earlier one.
func (t *thing) formerDatabase(things []*thing) string {
	role := t.made(drift.LiveDatabaseRole)
	if role == "" || !t.hasEnded() {
		return ""
	}
	for _, database := range things {
		name := database.made(drift.LiveDatabase)
		for record := database; name != "" && record != nil; record = record.earlier {
			if record.resource().Text("owner") == role {
				return name
			}
		}
	}
	return ""
}
