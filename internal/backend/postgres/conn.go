// Package postgres reads and changes the roles and databases of a local PostgreSQL server, version 13 or later. It speaks the part of
// the wire protocol that this needs: a login as the superuser, and statements with text parameters.
package postgres

import (
	"bufio"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"
)

// Superuser is the name of the system user, the role and the maintenance database that gyrum uses.
const Superuser = "postgres"

const (
	protocolVersion = 3 << 16
	maxMessage      = 4 << 20
)

// Socket returns the path of a server's socket.
func Socket(port int) string { return fmt.Sprintf("/run/postgresql/.s.PGSQL.%d", port) }

// sessionSettings take precedence over those that a database's owner can store with ALTER DATABASE SET.
var sessionSettings = []string{
	"application_name", "gyrum", "client_encoding", "UTF8", "search_path", "pg_catalog,pg_temp", "role", "none",
	"standard_conforming_strings", "on", "TimeZone", "UTC", "local_preload_libraries", "", "jit", "off",
	"default_transaction_isolation", "read committed", "default_tablespace", "", "client_min_messages", "error",
	"statement_timeout", "10min", "lock_timeout", "30s", "idle_in_transaction_session_timeout", "1min",
}

// laterSettings are the sessionSettings that a server rejects before a major version.
var laterSettings = []struct {
	since       int
	name, value string
}{{14, "idle_session_timeout", "0"}, {17, "transaction_timeout", "0"}}

// ErrAuthentication means that the server wants more than the identity of the connecting process.
var ErrAuthentication = errors.New(`the server asks for a password; put "local all postgres peer" first in pg_hba.conf, ` +
	`or use scram-sha-256 and save the password in /var/lib/postgresql/.pgpass with mode 0600`)

var errProtocol = errors.New("the server sent a malformed message")

// Error is an error that the server reported.
type Error struct {
	// State is the SQLSTATE code.
	State, Message, Detail, Hint string
}

func (e *Error) Error() string {
	more := strings.TrimSpace(e.Detail + " " + e.Hint)
	if more == "" {
		return e.Message
	}
	return e.Message + " (" + strings.ReplaceAll(more, "\n", "; ") + ")"
}

// NotReady reports whether the server refused a login because it is starting or stopping.
func NotReady(err error) bool {
	var e *Error
	return errors.As(err, &e) && e.State == "57P03"
}

// Conn is a session of the superuser.
type Conn struct {
	socket io.ReadWriteCloser
	in     *bufio.Reader
	// version is the server's major version.
	version int
	login   scramLogin
}

// Login starts a session on a connected socket, which it closes after an error. Unless writable is set, all transactions are read-only.
// version is the server's major version, or 0 if it is not known yet. password, which may be nil, is called if the server asks for one.
func Login(socket io.ReadWriteCloser, database string, writable bool, version int, password func() string) (*Conn, error) {
	c := &Conn{socket: socket, in: bufio.NewReader(socket), login: scramLogin{password: password}}
	pairs := append([]string{"user", Superuser, "database", database, "default_transaction_read_only", fmt.Sprint(!writable)}, sessionSettings...)
	for _, s := range laterSettings {
		if version >= s.since {
			pairs = append(pairs, s.name, s.value)
		}
	}
	body := append(binary.BigEndian.AppendUint32(nil, protocolVersion), strings.Join(pairs, "\x00")+"\x00\x00"...)
	if _, err := c.exchange(appendMessage(nil, "", body)); err != nil {
		socket.Close()
		return nil, err
	}
	return c, nil
}

// Close ends the session, which rolls back an open transaction.
func (c *Conn) Close() {
	_, _ = c.socket.Write(appendMessage(nil, "X", nil))
	c.socket.Close()
}

func appendMessage(to []byte, kind string, body []byte) []byte {
	return append(binary.BigEndian.AppendUint32(append(to, kind...), uint32(len(body)+4)), body...)
}

// query runs one statement that returns at most one JSON value, and decodes it. Without a row, into stays as it is. The extended
// protocol rejects a text with several statements.
func (c *Conn) query(into any, statement string, params ...string) error {
	bind := binary.BigEndian.AppendUint16(make([]byte, 4), uint16(len(params))) // unnamed portal and statement, text format
	for _, p := range params {
		bind = append(binary.BigEndian.AppendUint32(bind, uint32(len(p))), p...)
	}
	request := appendMessage(nil, "P", []byte("\x00"+statement+"\x00\x00\x00"))
	request = appendMessage(request, "B", append(bind, 0, 0))
	request = appendMessage(request, "E", make([]byte, 5))
	value, err := c.exchange(appendMessage(request, "S", nil))
	if err != nil || len(value) == 0 {
		return err
	}
	return json.Unmarshal(value, into)
}

// exec runs statements that return no rows, up to the first error.
func (c *Conn) exec(statements ...string) error {
	for _, s := range statements {
		if err := c.query(nil, s); err != nil {
			return err
		}
	}
	return nil
}

// exchange sends a request and reads until the server is ready again. It returns the only column of the last row.
func (c *Conn) exchange(request []byte) (value []byte, failure error) {
	if _, err := c.socket.Write(request); err != nil {
		return nil, err
	}
	for {
		kind, body, err := c.receive()
		switch {
		case err != nil && failure != nil: // the server disconnects after a fatal error
			return nil, failure
		case err != nil:
			return nil, err
		case kind == 'R':
			if err := c.authenticate(body); err != nil {
				return nil, err
			}
		case kind == 'S':
			_, _ = fmt.Sscanf(string(body), "server_version\x00%d", &c.version) // other parameters do not match
		case kind == 'E':
			failure = parseError(body)
		case kind == 'D':
			if len(body) < 6 || binary.BigEndian.Uint16(body) != 1 {
				return nil, errProtocol
			}
			value = body[6:]
		case kind == 'Z':
			return value, failure
		}
	}
}

func (c *Conn) authenticate(request []byte) error {
	reply, err := c.login.answer(request)
	if err != nil || reply == nil {
		return err
	}
	_, err = c.socket.Write(reply)
	return err
}

func (c *Conn) receive() (kind byte, body []byte, err error) {
	var head [5]byte
	if _, err := io.ReadFull(c.in, head[:]); err != nil {
		return 0, nil, fmt.Errorf("no reply: %w", err)
	}
	size := binary.BigEndian.Uint32(head[1:])
	if size < 4 || size > maxMessage {
		return 0, nil, errProtocol
	}
	body = make([]byte, size-4)
	_, err = io.ReadFull(c.in, body)
	return head[0], body, err
}

func parseError(body []byte) *Error {
	fields := map[byte]string{}
	for field := range strings.SplitSeq(string(body), "\x00") {
		if field != "" {
			fields[field[0]] = strings.ToValidUTF8(field[1:], "?")
		}
	}
	return &Error{State: fields['C'], Message: fields['M'], Detail: fields['D'], Hint: fields['H']}
}

// identifier and literal quote a value for the statements that take no parameters.
func identifier(name string) string { return `"` + strings.ReplaceAll(name, `"`, `""`) + `"` }
func literal(text string) string    { return `'` + strings.ReplaceAll(text, `'`, `''`) + `'` }
