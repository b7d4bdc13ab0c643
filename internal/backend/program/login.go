package program

import (
	"iter"
	"maps"
	"strings"
)

// Login is how a client gets the password of a server that does not admit root by its user id. The
// password is in a file of the host, so checks, undos and adopt all have it without a catalog.
//
// It is no part of a type's templates, because every lock pins their digest.
type Login struct {
	// File has the password, and perhaps a line end. It need not exist.
	File string
	// Variable passes it to the client. Only root can read the environment of root's processes.
	Variable string
	// Trial is a client that only logs in.
	Trial []string
	// refusal is the code with which the client reports a wrong password.
	refusal string
}

const mariadbSocket = "/run/mysqld/mysqld.sock"

// logins has the logins by the socket of their server.
var logins = map[string]*Login{
	mariadbSocket: {
		File: "/etc/mysql/root-password", Variable: "MYSQL_PWD", refusal: "ERROR 1045 (28000)",
		Trial: []string{"/usr/bin/mariadb", "--no-defaults", "--socket=" + mariadbSocket, "--user=root", "--skip-ssl"},
	},
}

// Logins returns all logins with the sockets of their servers.
func Logins() iter.Seq2[string, *Login] { return maps.All(logins) }

// IsLoginFile reports whether a path is the file of a login.
func IsLoginFile(path string) bool {
	for _, login := range logins {
		if login.File == path {
			return true
		}
	}
	return false
}

// LoginAt returns the login of the server behind a socket, or nil.
func LoginAt(socket string) *Login { return logins[socket] }

// Login returns the login of the server that the queries of a type ask, or nil.
func (s *Set) Login() *Login {
	for _, t := range s.Queries {
		if login := LoginAt(t.Socket); login != nil {
			return login
		}
	}
	return nil
}

// Env returns the variables of the client for the content of the file.
func (l *Login) Env(content []byte) []string {
	password := strings.TrimSuffix(strings.TrimSuffix(string(content), "\n"), "\r")
	if password == "" {
		return nil
	}
	return []string{l.Variable + "=" + password}
}

// IsRefused reports whether the server has refused the password of a client.
func (l *Login) IsRefused(r Result) bool {
	return r.Exit != 0 && strings.Contains(r.Message, l.refusal)
}

// Refusal returns what to say if the server has refused the declared content of the file.
func (l *Login) Refusal() string {
	return "the server refuses the secret that is declared for " + l.File +
		"; correct the secret, or first change root's password in the server"
}

// Explain adds advice to the message of a client that has failed. isDeclared is set if its password
// was the declared one. l may be nil.
func (l *Login) Explain(r Result, isDeclared bool) Result {
	switch {
	case l == nil || r.State != Answered || r.Exit == 0:
	case !isDeclared:
		r.Message += "; if the server asks root for a password, the file " + l.File + " must have it, with mode 0600"
	case l.IsRefused(r):
		r.Message += "; " + l.Refusal()
	}
	return r
}
