package remote

import (
	"errors"
	"regexp"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

// ErrUnreachable marks an error of the connection, as opposed to one of a command.
var ErrUnreachable = errors.New("unreachable")

// SSHFailure is the kind of an error of the connection. Every decision about another attempt
// depends on it, and never on the error's text.
type SSHFailure int

const (
	// NoAnswer is every failure without a kind of its own, such as a timeout or a lost connection.
	NoAnswer SSHFailure = iota + 1
	// PortClosed is a rejected connection, as while sshd restarts or beyond a firewall's rate limit.
	PortClosed
	// Dropped is a connection that sshd has closed before its greeting, as beyond MaxStartups.
	Dropped
	// KeyUnverified is a host key that ssh does not know, or that has changed.
	KeyUnverified
	// Denied means that sshd has accepted none of the credentials.
	Denied
	// TooManyKeys means that sshd has ended the login at MaxAuthTries.
	TooManyKeys
	// AccountRefused is a connection that sshd has closed during the login, as PAM makes it do for
	// an expired account or while /run/nologin exists.
	AccountRefused
)

// SSHError is an ErrUnreachable with its kind.
type SSHError struct {
	Kind   SSHFailure
	Reason string
}

func (e *SSHError) Error() string { return ErrUnreachable.Error() + ": " + e.Reason }
func (e *SSHError) Unwrap() error { return ErrUnreachable }

// FailureOf returns the kind of an error of the connection, and 0 for any other error and for nil.
func FailureOf(err error) SSHFailure {
	if failed, ok := errors.AsType[*SSHError](err); ok {
		return failed.Kind
	}
	return 0
}

// Unanswered reports whether an error is that of a connection which failed or ended without a
// refusal of the user or the host.
func Unanswered(err error) bool {
	kind := FailureOf(err)
	return kind == NoAnswer || kind == PortClosed || kind == Dropped
}

// RefusedUser reports whether an error is that of a host which has accepted none of the user's
// credentials.
func RefusedUser(err error) bool { return FailureOf(err) == Denied || FailureOf(err) == TooManyKeys }

// sshMessages are the messages with which ssh reports a failed login. The first match counts.
var sshMessages = []struct {
	kind    SSHFailure
	pattern func() *regexp.Regexp
}{
	{Denied, lazy.Regexp(`: Permission denied \(\S*\)\.$`)},
	{TooManyKeys, lazy.Regexp(`Received disconnect from .*authentication failures`)},
	{KeyUnverified, lazy.Regexp(`Host key verification failed\.$`)},
	{PortClosed, lazy.Regexp(`: Connection refused$`)},
	{NoAnswer, lazy.Regexp(`ssh: connect to host `, `Could not resolve `, `open failed: `, `forwarding failed`,
		`Bad configuration`)},
	{Dropped, lazy.Regexp(`_exchange_identification: |banner exchange: .*Broken pipe|Connection reset by \S+ port`)},
	{AccountRefused, lazy.Regexp(`Connection closed by \S+ port \d+$`)},
}

// classify returns the kind of a failed login from ssh's standard error at the level VERBOSE.
// The first message decides, because ssh reports any failure of a jump host as a drop afterwards.
//
// Below that level, OpenSSH 10 prints the same for a drop as for PAM's refusal. So unless the ssh
// of a jump host is known to be verbose too, such a message counts only as the last one.
func classify(stderr string, jumpsAreVerbose bool) SSHFailure {
	kind := NoAnswer
	for line := range strings.Lines(stderr) {
		line, isOfSSH := strings.CutSuffix(line, "\r\n") // a banner's lines end without \r
		for _, m := range sshMessages {
			if !isOfSSH || !m.pattern().MatchString(line) {
				continue
			}
			if m.kind != AccountRefused || jumpsAreVerbose {
				return m.kind
			}
			kind = m.kind
		}
	}
	return kind
}

var (
	// debugLines matches the messages of ssh at the levels DEBUG1 to DEBUG3, with their lists of channels.
	debugLines = lazy.Regexp(`debug[123]: .*\r\n(  #\d.*\r\n|\r\n)*`)
	// chatter matches the other messages that report no failure. What precedes a successful
	// authentication, such as a banner, explains no later failure either.
	chatter = lazy.Regexp(`((?s:^.*)Authenticated to |Authenticated using |OpenSSH_\d|Transferred: sent |` +
		`Bytes per second: |Killed by signal ).*\r\n`)
)
