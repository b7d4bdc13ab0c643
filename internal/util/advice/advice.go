// Package advice words the commands about a host that messages recommend, so that they work where the user is: on the host, or on
// the controller of gyrum ssh. It also shortens the lists in messages.
package advice

import (
	"slices"
	"strings"
	"sync/atomic"
)

// Remote is a host as the user of a controller names it.
type Remote struct {
	Host string
	// Flags are the user's flags without which a command would not reach the host, quoted for a shell.
	Flags []string
}

// served is nil unless this process serves a controller. A process serves at most one request.
var served atomic.Pointer[Remote]

// Serve makes Command and OnHost address the user of a controller.
func Serve(r Remote) { served.Store(&r) }

// Command returns the command line for a command about this host. args are those of the local command, quoted for a shell.
func Command(name string, args ...string) string {
	if r := served.Load(); r != nil {
		return r.Command(name, args...)
	}
	return strings.Join(append([]string{"gyrum", name}, args...), " ")
}

// OnHost is for a command line that gyrum ssh cannot run.
func OnHost(command string) string {
	if r := served.Load(); r != nil {
		return command + " (on " + r.Host + ")"
	}
	return command
}

// Command returns the gyrum ssh form of a local command. Its arguments select hosts, so a run or a subcommand becomes a flag.
func (r Remote) Command(name string, args ...string) string {
	switch {
	case len(args) == 0 || strings.HasPrefix(args[0], "-"):
	case name == "undo" || name == "show":
		args = append([]string{"--run"}, args...)
	case name == "history":
		args = append([]string{"--" + args[0]}, args[1:]...)
	}
	return strings.Join(slices.Concat([]string{"gyrum", "ssh", name}, strings.Fields(r.Host), args, r.Flags), " ")
}
