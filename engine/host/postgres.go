package host

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/internal/postgres"
)

// Sockets connects to local servers that authenticate a client by its user id.
type Sockets interface {
	// DialAs connects to a Unix socket as a user. The error wraps EPERM if the process cannot become that user.
	DialAs(ctx context.Context, path string, uid uint32) (net.Conn, error)
}

// postgresHelper is the address of gyrum-postgres.socket, which runs the queries for a check without CAP_SETUID.
const postgresHelper = "/run/gyrum/postgres.sock"

type postgresHelperAnswer struct {
	postgres.Answer
	Error string
}

// postgresObject has the declared fields that roles and databases share.
type postgresObject struct {
	Name  string `json:"name"`
	Port  int    `json:"port"`
	State string `json:"state"`
}

// declaredByID returns a resource and decodes its declared record.
func (r *Reader) declaredByID(id string, into any) (*drift.Resource, error) {
	res, err := r.resource(id)
	if err != nil {
		return nil, err
	}
	return res, declaredOf(res, into)
}

func (r *Reader) dialPostgres(ctx context.Context, socket string) (net.Conn, error) {
	uid, exists, err := r.cfg.Accounts.User(postgres.Superuser)
	if err != nil {
		return nil, err
	}
	if !exists || r.cfg.Sockets == nil {
		return nil, postgres.ErrStopped
	}
	return r.cfg.Sockets.DialAs(ctx, socket, uid)
}

func (r *Reader) readPostgres(ctx context.Context, q postgres.Query) (postgres.Answer, error) {
	a, err := postgres.Server(r.dialPostgres).Read(ctx, q)
	if errors.Is(err, syscall.EPERM) && r.cfg.Sockets != nil {
		a, err = r.askPostgresHelper(ctx, q)
	}
	return a, postgresError(q.Port, err)
}

func (r *Reader) askPostgresHelper(ctx context.Context, q postgres.Query) (postgres.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*postgres.ReadTimeout)
	defer cancel()
	conn, err := r.cfg.Sockets.DialAs(ctx, postgresHelper, r.cfg.Self)
	if err != nil {
		return postgres.Answer{}, fault.New(fault.PermissionDenied, "reading it needs root, with CAP_SETUID or a running gyrum-postgres.socket")
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	var a postgresHelperAnswer
	if err := errors.Join(json.NewEncoder(conn).Encode(q), json.NewDecoder(io.LimitReader(conn, 16<<20)).Decode(&a)); err != nil {
		return a.Answer, fault.New(fault.Unavailable, "gyrum-postgres.socket did not answer: %w", err)
	}
	if a.Error != "" {
		return a.Answer, errors.New(a.Error)
	}
	return a.Answer, nil
}

// ServePostgres answers one query of a check that cannot log in to PostgreSQL itself. It must run as the user postgres.
func ServePostgres(ctx context.Context, in io.Reader, out io.Writer) error {
	var q postgres.Query
	var a postgresHelperAnswer
	err := json.NewDecoder(io.LimitReader(in, 1<<20)).Decode(&q)
	if err == nil {
		a.Answer, err = postgres.Server(func(ctx context.Context, socket string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}).Read(ctx, q)
	}
	if err != nil {
		a.Error = err.Error()
	}
	return json.NewEncoder(out).Encode(a)
}

func (w *Writer) changePostgres(ctx context.Context, port int, database string, use func(*postgres.Conn) error) error {
	return postgresError(port, postgres.Server(w.r.dialPostgres).Change(ctx, port, database, use))
}

func postgresError(port int, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("PostgreSQL on port %d: %w", port, err)
}
