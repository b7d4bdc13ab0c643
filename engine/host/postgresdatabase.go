package host

import (
	"context"

	"gyrum.ai/engine/internal/postgres"
)

var postgresDatabaseCapabilities = []Capability{
	{
		Name: "postgres_database", Side: Read, Live: true, Keys: []string{"id"}, Handler: ask((*Reader).postgresDatabase),
		DependsOn: []string{"name", "port", "owner", "encoding", "locale", "extensions", "state"},
		Doc:       "reads the resource's database and its extensions from the local PostgreSQL server",
	},
	{
		Name: "postgres_database_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do((*Writer).postgresDatabaseWrite),
		Doc: "creates or alters a PostgreSQL database as the resource declares it, and creates its extensions",
	},
	{
		Name: "postgres_database_drop", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do((*Writer).postgresDatabaseDrop),
		Doc: "drops a PostgreSQL database, provided that the resource declares force",
	},
}

type declaredPostgresDatabase struct {
	postgresObject
	postgres.Settings
	Extensions []string `json:"extensions"`
	Force      bool     `json:"force"`
}

// postgresDatabaseReply is a PostgreSQL database.
type postgresDatabaseReply struct {
	// Running reports whether the server runs. Otherwise nothing is known about the database.
	Running bool `json:"running"`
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
}

func (r *Reader) postgresDatabase(ctx context.Context, q idRequest) (postgresDatabaseReply, error) {
	var d declaredPostgresDatabase
	var reply postgresDatabaseReply
	if _, err := r.declaredByID(q.ID, &d); err != nil {
		return reply, err
	}
	query := postgres.Query{Port: d.Port, Database: d.Name, Settings: d.Settings}
	if d.State != absent {
		query.Roles, query.Extensions, query.Enter = []string{d.Owner}, d.Extensions, true
	}
	a, err := r.readPostgres(ctx, query)
	reply.Running, reply.MissingRoles, reply.MissingExtensions, reply.Unavailable = a.Running, a.MissingRoles, a.MissingExtensions, a.Unavailable
	if db := a.Database; db != nil {
		reply.Exists, reply.Owner, reply.Encoding, reply.Locale, reply.Invalid = true, db.Owner, db.Encoding, db.Locale, db.Invalid()
		reply.AllowConnections, reply.ConnectionLimit, reply.OwnerConnects = db.AllowConnections, db.ConnectionLimit, db.OwnerConnects
	}
	return reply, err
}

func (w *Writer) postgresDatabaseWrite(ctx context.Context, q idRequest) (done, error) {
	var d declaredPostgresDatabase
	if _, err := w.r.declaredByID(q.ID, &d); err != nil {
		return done{}, err
	}
	return done{}, w.effect(Effect{Resource: q.ID, Name: "postgres_database_write", Target: q.ID}, func() error {
		err := w.changePostgres(ctx, d.Port, postgres.Superuser, func(c *postgres.Conn) error { return c.PutDatabase(d.Name, d.Settings) })
		if err != nil || len(d.Extensions) == 0 {
			return err
		}
		return w.changePostgres(ctx, d.Port, d.Name, func(c *postgres.Conn) error { return c.CreateExtensions(d.Extensions) })
	})
}

func (w *Writer) postgresDatabaseDrop(ctx context.Context, q idRequest) (done, error) {
	var d declaredPostgresDatabase
	if _, err := w.r.declaredByID(q.ID, &d); err != nil {
		return done{}, err
	}
	if !d.Force {
		return done{}, misusef("%s does not declare force", q.ID)
	}
	return done{}, w.effect(Effect{Resource: q.ID, Name: "postgres_database_drop", Target: q.ID}, func() error {
		return w.changePostgres(ctx, d.Port, postgres.Superuser, func(c *postgres.Conn) error { return c.DropDatabase(d.Name) })
	})
}
