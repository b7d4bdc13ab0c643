package postgres

import (
	"context"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
)

type declaredPostgresDatabase struct {
	postgresObject
	Settings
	Extensions []string `json:"extensions"`
	Force      bool     `json:"force"`
}

// DatabaseReply is a PostgreSQL database.
type DatabaseReply struct {
	// Running reports whether the server runs. Otherwise nothing is known about the database.
	Running bool `json:"running"`
	// Standby reports whether the server is a replica, which cannot be changed.
	Standby bool `json:"standby,omitempty"`
	// Exists reports whether the server has the database.
	Exists           bool   `json:"exists"`
	Owner            string `json:"owner,omitempty"`
	AllowConnections bool   `json:"allow_connections"`
	ConnectionLimit  int    `json:"connection_limit"`
	Encoding         string `json:"encoding,omitempty"`
	Locale           string `json:"locale,omitempty"`
	// OwnerConnects reports whether the owner has the CONNECT privilege.
	OwnerConnects bool `json:"owner_connects"`
	// Invalid reports whether an interrupted DROP DATABASE left it unusable.
	Invalid bool `json:"invalid,omitempty"`
	// MissingRoles has the declared owner if that role does not exist.
	MissingRoles []string `json:"missing_roles,omitempty"`
	// MissingExtensions lists the declared extensions that were not found: all of them if the database refuses connections.
	MissingExtensions []string `json:"missing_extensions,omitempty"`
	// Unavailable lists the declared extensions whose files are not installed.
	Unavailable []string `json:"unavailable,omitempty"`
	// Warning says that the database is read-only, or names the clients of one that is declared absent.
	Warning string `json:"warning,omitempty"`
}

// DatabaseState reads a resource's database.
func DatabaseState(ctx context.Context, r Host, res *drift.Resource) (DatabaseReply, error) {
	var d declaredPostgresDatabase
	var reply DatabaseReply
	if err := livestate.Decode(res, &d); err != nil {
		return reply, err
	}
	query := Query{Port: d.Port, Database: d.Name, Settings: d.Settings, Removing: d.State == "absent"}
	if d.State != "absent" {
		query.Roles, query.Extensions, query.Enter = []string{d.Owner}, d.Extensions, true
	}
	a, err := readPostgres(ctx, r, query)
	reply.Running, reply.MissingRoles, reply.MissingExtensions, reply.Unavailable = a.Running, a.MissingRoles, a.MissingExtensions, a.Unavailable
	reply.Standby = a.Standby
	if db := a.Database; db != nil {
		reply.Exists, reply.Owner, reply.Encoding, reply.Locale, reply.Invalid = true, db.Owner, db.Encoding, db.Locale, db.Invalid()
		reply.AllowConnections, reply.ConnectionLimit, reply.OwnerConnects = db.AllowConnections, db.ConnectionLimit, db.OwnerConnects
		reply.Warning = clientsWarning(a.Clients)
		if db.ReadOnly && !a.Standby && d.State != "absent" {
			reply.Warning = "its owner cannot write, because default_transaction_read_only is on; \\drds in psql or the server's configuration shows where"
		}
	}
	return reply, err
}

// WriteDatabase creates or alters a resource's database.
func WriteDatabase(ctx context.Context, w Writer, res *drift.Resource) error {
	var d declaredPostgresDatabase
	if err := livestate.Decode(res, &d); err != nil {
		return err
	}
	return w.Record(res, "postgres_database_write", func() error {
		err := changePostgres(ctx, w, d.Port, Superuser, func(c *Conn) error { return c.PutDatabase(d.Name, d.Settings) })
		if err != nil || len(d.Extensions) == 0 {
			return err
		}
		return changePostgres(ctx, w, d.Port, d.Name, func(c *Conn) error { return c.CreateExtensions(d.Extensions) })
	})
}

// RemoveDatabase drops a resource's database.
func RemoveDatabase(ctx context.Context, w Writer, res *drift.Resource) error {
	var d declaredPostgresDatabase
	if err := livestate.Decode(res, &d); err != nil {
		return err
	}
	if !d.Force {
		return livestate.Misusef("%s does not declare force", res.ID)
	}
	return w.Record(res, "postgres_database_drop", func() error {
		return changePostgres(ctx, w, d.Port, Superuser, func(c *Conn) error { return c.DropDatabase(d.Name) })
	})
}
