package postgres

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"strings"
	"syscall"
	"time"
)

const (
	// ReadTimeout bounds Server.Read.
	ReadTimeout  = 20 * time.Second
	writeTimeout = 15 * time.Minute
	// startWait is how long a login is retried while the server is starting.
	startWait = 10 * time.Second
)

// Programs is a pattern for the servers of Debian's packages.
const Programs = "/usr/lib/postgresql/*/bin/postgres"

// ErrStopped means that nothing listens on the server's socket.
var ErrStopped = errors.New("the server is not running")

// Server connects to a Unix socket as the system user Superuser.
type Server func(ctx context.Context, socket string) (net.Conn, error)

// Query has the parameters of the fixed queries. It names a role or a database.
type Query struct {
	Port           int
	Role, Database string
	Settings       Settings
	// Roles and Extensions are looked up too.
	Roles, Extensions []string
	// Enter asks for a login to the database, which also proves that it can be opened.
	Enter bool
	// Removing asks for the sessions that use the role or the database.
	Removing bool
	// Scope asks for privileges instead. The answer has none if its database does not exist.
	Scope *Scope
}

// Answer is the result of a Query. Role and Database are nil if they do not exist.
type Answer struct {
	Running                                      bool
	Role                                         *Role
	Database                                     *Database
	Privileges                                   *Privileges
	MissingRoles, MissingExtensions, Unavailable []string
	// Standby is set for a server that is in recovery.
	Standby bool
	// Clients describes the sessions of the role or in the database, if Query.Removing is set.
	Clients []string
}

// Read answers a query in read-only transactions.
func (s Server) Read(ctx context.Context, q Query) (Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, ReadTimeout)
	defer cancel()
	if q.Scope != nil {
		q.Database = q.Scope.Database
	}
	a := Answer{Running: true, MissingExtensions: q.Extensions}
	version, err := s.firstSession(ctx, q.Port, Superuser, func(c *Conn) (err error) {
		if q.Role != "" {
			a.Role, err = c.Role(q.Role)
		} else {
			a.Database, err = c.Database(q.Database, q.Settings)
		}
		if err == nil {
			err = c.query(&a.Standby, `SELECT to_json(pg_is_in_recovery())`)
		}
		if err == nil && q.Removing {
			a.Clients, err = c.clients(q.Role, q.Database)
		}
		if err == nil {
			a.MissingRoles, err = c.MissingRoles(q.Roles...)
		}
		if err == nil {
			a.Unavailable, err = c.UnavailableExtensions(q.Extensions)
		}
		return err
	})
	switch db := a.Database; {
	case err != nil || db == nil:
	case q.Scope != nil:
		err = s.session(ctx, q.Port, q.Scope.session(), false, version, func(c *Conn) (err error) {
			a.Privileges, err = c.privileges(*q.Scope)
			return err
		})
	case q.Enter && db.AllowConnections && !db.Invalid():
		err = s.session(ctx, q.Port, q.Database, false, version, func(c *Conn) (err error) {
			a.MissingExtensions, err = c.MissingExtensions(q.Extensions)
			return err
		})
	}
	if errors.Is(err, ErrStopped) {
		return Answer{}, nil
	}
	return a, err
}

// Change calls use with a session that can write.
func (s Server) Change(ctx context.Context, port int, database string, use func(*Conn) error) error {
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	version, err := s.firstSession(ctx, port, Superuser, func(*Conn) error { return nil })
	if err != nil {
		return err
	}
	return s.session(ctx, port, database, true, version, use)
}

// firstSession calls use with a read-only session, and returns the server's major version. It may call use twice.
func (s Server) firstSession(ctx context.Context, port int, database string, use func(*Conn) error) (version int, err error) {
	err = s.session(ctx, port, database, false, 0, func(c *Conn) error { version = c.version; return use(c) })
	if err != nil && version > 0 && ctx.Err() == nil { // one of the laterSettings may have ended the session
		err = s.session(ctx, port, database, false, version, use)
	}
	return version, err
}

func (s Server) session(ctx context.Context, port int, database string, writable bool, version int, use func(*Conn) error) error {
	if strings.ContainsRune(database, 0) { // it would add settings to the startup message
		return errors.New("the name of the database contains a NUL byte")
	}
	for begin := time.Now(); ; time.Sleep(250 * time.Millisecond) {
		socket, err := s(ctx, Socket(port))
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
			return ErrStopped
		}
		if err != nil {
			return err
		}
		context.AfterFunc(ctx, func() { _ = socket.SetDeadline(time.Now()) })
		conn, err := Login(socket, database, writable, version, func() string { return savedPassword(port, database) })
		if err == nil {
			defer conn.Close()
			return use(conn)
		}
		if !NotReady(err) || time.Since(begin) > startWait {
			return err
		}
	}
}
