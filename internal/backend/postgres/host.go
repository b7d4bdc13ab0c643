package postgres

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"syscall"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/secret"
)

// Host is what a query needs of engine/host.
type Host interface {
	// DialPostgres connects to a socket as Superuser, and Dial as the user of this process.
	DialPostgres(ctx context.Context, socket string) (net.Conn, error)
	Dial(ctx context.Context, socket string) (net.Conn, error)
	Secret(ctx context.Context, ref drift.SecretRef) (secret.Value, error)
	// RecordVerifier and CheckVerifier let a scheduled check compare a password that it lacks.
	RecordVerifier(ctx context.Context, res *drift.Resource, verifier string)
	CheckVerifier(ctx context.Context, res *drift.Resource, verifier string, unresolved error) error
	Glob(pattern string) ([]string, error)
	Resources() []*drift.Resource
}

// Writer is what an effect needs.
type Writer interface {
	Host
	Record(res *drift.Resource, effect string, perform func() error) error
}

// postgresHelper is the address of gyrum-postgres.socket, which runs the queries for a check without CAP_SETUID.
const postgresHelper = "/run/gyrum/postgres.sock"

type postgresHelperAnswer struct {
	Answer
	Error string
}

// postgresObject has the declared fields that roles and databases share.
type postgresObject struct {
	Name  string `json:"name"`
	Port  int    `json:"port"`
	State string `json:"state"`
}

func readPostgres(ctx context.Context, r Host, q Query) (Answer, error) {
	a, err := Server(r.DialPostgres).Read(ctx, q)
	if errors.Is(err, syscall.EPERM) {
		a, err = askPostgresHelper(ctx, r, q)
	}
	return a, postgresError(q.Port, err)
}

func askPostgresHelper(ctx context.Context, r Host, q Query) (Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*ReadTimeout)
	defer cancel()
	conn, err := r.Dial(ctx, postgresHelper)
	if err != nil {
		return Answer{}, fault.New(fault.PermissionDenied, "reading it needs root, with CAP_SETUID or a running gyrum-postgres.socket")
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

// Serve answers one query of a check that cannot log in to PostgreSQL itself. It must run as the user postgres.
func Serve(ctx context.Context, in io.Reader, out io.Writer) error {
	var q Query
	var a postgresHelperAnswer
	err := json.NewDecoder(io.LimitReader(in, 1<<20)).Decode(&q)
	if err == nil {
		a.Answer, err = Server(func(ctx context.Context, socket string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}).Read(ctx, q)
	}
	if err != nil {
		a.Error = err.Error()
	}
	return json.NewEncoder(out).Encode(a)
}

func changePostgres(ctx context.Context, w Writer, port int, database string, use func(*Conn) error) error {
	return postgresError(port, Server(w.DialPostgres).Change(ctx, port, database, use))
}

func postgresError(port int, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("PostgreSQL on port %d: %w", port, err)
}
