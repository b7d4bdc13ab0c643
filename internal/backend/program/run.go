package program

import "context"

// Source has the templates of all types.
type Source interface {
	// Of returns the templates of a type, or nil.
	Of(typ string) *Set
}

// Runner runs commands on a host.
type Runner interface {
	// Query runs a command that the kernel keeps from writing. It may connect to socket, unless that is empty. An error means that there
	// is no answer.
	Query(ctx context.Context, c Command, socket string) (Result, error)
}

// Changer runs the commands of an action.
type Changer interface {
	// Change runs a command without confinement. What it printed is the result, or a part of the
	// error if it fails. hide removes the secrets from that text.
	Change(ctx context.Context, c Command, hide func(string) string) (string, error)
}

// The states of a Result.
const (
	// Answered means that the program ran.
	Answered = "answered"
	// Missing means that the program is not installed.
	Missing = "missing"
	// Stopped means that nothing listens on the socket.
	Stopped = "stopped"
)

// Result is how a query ended.
type Result struct {
	State           string
	Exit            int
	Output, Message string
}
