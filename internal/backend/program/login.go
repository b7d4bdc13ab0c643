package program

import "strings"

// Login is how a client gets the password of a server that does not admit root by its user id. The
// password is in a file of the host, so checks, undos and adopt all have it without a catalog.
//
// It is no part of a type's templates, because every lock pins their digest.
type Login struct {
	// File has the password, and perhaps a line end. It need not exist.
	File string
	// Variable passes it to the client. Only root can read the environment of root's processes.
	Variable string
}

// logins has the logins by the socket of their server.
var logins = map[string]*Login{
	"/run/mysqld/mysqld.sock": {File: "/etc/mysql/root-password", Variable: "MYSQL_PWD"},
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

// Advice returns a clause for the message of a client that has failed.
func (l *Login) Advice() string {
	return "if the server asks root for a password, the file " + l.File + " must have it, with mode 0600"
}
