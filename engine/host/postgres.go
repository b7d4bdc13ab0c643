package host

import (
	"context"
	"errors"
	"io"
	"net"

	"gyrum.ai/internal/backend/postgres"
	"gyrum.ai/internal/system/confine"
)

var postgresCapabilities = []Capability{
	{
		Name: "postgres_role", Side: Read, Live: true, privilege: confine.SetUser, Keys: []string{"id"}, DependsOn: []string{"name", "port", "password", "member_of", "state"},
		Handler: ask(liveQuery(postgres.RoleState)),
		Doc:     "reads the resource's role from the local PostgreSQL server, and compares its password",
	},
	{
		Name: "postgres_role_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(postgres.WriteRole)),
		Doc: "creates or alters a PostgreSQL role as the resource declares it",
	},
	{
		Name: "postgres_role_drop", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do(liveEffect(postgres.RemoveRole)),
		Doc: "drops a PostgreSQL role that owns nothing",
	},
	{
		Name: "postgres_database", Side: Read, Live: true, privilege: confine.SetUser, Keys: []string{"id"}, Handler: ask(liveQuery(postgres.DatabaseState)),
		DependsOn: []string{"name", "port", "owner", "encoding", "locale", "extensions", "state"},
		Doc:       "reads the resource's database and its extensions from the local PostgreSQL server",
	},
	{
		Name: "postgres_database_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(postgres.WriteDatabase)),
		Doc: "creates or alters a PostgreSQL database as the resource declares it, and creates its extensions",
	},
	{
		Name: "postgres_database_drop", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do(liveEffect(postgres.RemoveDatabase)),
		Doc: "drops a PostgreSQL database, provided that the resource declares force",
	},
}

// Sockets connects to local servers that authenticate a client by its user id.
type Sockets interface {
	// DialAs connects to a Unix socket as a user. The error wraps EPERM if the process cannot become that user.
	DialAs(ctx context.Context, path string, uid uint32) (net.Conn, error)
}

func (r liveReader) DialPostgres(ctx context.Context, socket string) (net.Conn, error) {
	uid, exists, err := r.cfg.Accounts.User(postgres.Superuser)
	if err != nil {
		return nil, err
	}
	if !exists || r.cfg.Sockets == nil {
		return nil, postgres.ErrStopped
	}
	return r.cfg.Sockets.DialAs(ctx, socket, uid)
}

// ServePostgres answers one query of a check that cannot log in to PostgreSQL itself. It must run as the user postgres.
func ServePostgres(ctx context.Context, in io.Reader, out io.Writer) error {
	return postgres.Serve(ctx, in, out)
}

func (r liveReader) Dial(ctx context.Context, socket string) (net.Conn, error) {
	if r.cfg.Sockets == nil {
		return nil, errors.ErrUnsupported
	}
	return r.cfg.Sockets.DialAs(ctx, socket, r.cfg.Self)
}
