package rehearse

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/netip"
	"strings"
)

// Dir is the rehearsal's own directory in a copy or a System.
const Dir = own

// Fresh describes a system that shares no files with this machine, except those that it names.
type Fresh struct {
	// Root is a directory with a root file system. The system's changes are kept in memory.
	Root     string
	Hostname string
	// Addresses are added to the loopback interface.
	Addresses []netip.Addr
	// Shares has directories and files of this machine by their paths in the system, which are below Dir. They do not change.
	Shares map[string]string
	// Files are written before the first boot, and PrivateFiles so that only root can read them.
	Files, PrivateFiles map[string]string
	// OfMachine makes the system a copy of this machine instead, which boots only to basic.target. Of the other fields, only Addresses
	// and MemoryLimit then count.
	OfMachine bool
	// MemoryLimit, unless it is 0, is the number of bytes that the system's processes and changed files may take together.
	MemoryLimit int64
}

// System is a running fresh system. Like a copy, it has no network except for downloads, and its timers start nothing.
// It is not safe for concurrent use.
type System struct {
	ctx      context.Context
	requests io.Writer
	replies  *json.Decoder
	// end ends the system's process and returns what that printed.
	end func() string
}

// Output is how a program in a System ended. Stderr has only the end of a long text.
type Output struct {
	Exit   int
	Stdout []byte
	Stderr string
}

// request has one of Rehearse, Boot, Reboot, Watch and Argv.
type request struct {
	Rehearse *Options
	// Shown is set if the output of Rehearse's program goes to standard error.
	Shown  bool
	Boot   *Fresh
	Reboot bool
	Watch  *Options
	Argv   []string
	Input  []byte
}

type reply struct {
	Output Output
	Result *Result
	Error  string
}

// EnvironmentFile is a path for Fresh.PrivateFiles. System.Run sets its variables.
const EnvironmentFile = own + "/environment"

// Run runs a program as a service of the system. input is never written to a file.
func (s *System) Run(input []byte, argv ...string) (Output, error) {
	return s.call(request{Argv: argv, Input: input})
}

// Reboot shuts the system down and waits until it has booted again.
func (s *System) Reboot() error {
	_, err := s.call(request{Reboot: true})
	return err
}

// Watch restarts the running services among some units and returns which files they open, like Options.Watch.
func (s *System) Watch(units, resolve []string) (*Recording, error) {
	r, err := s.reply(request{Watch: &Options{Units: units, Resolve: resolve}})
	if err != nil {
		return nil, err
	}
	return r.Result.Opened, nil
}

// Close ends the system and discards its changes.
func (s *System) Close() { s.end() }

// exchange sends a request. An error means that the process has ended without a reply.
func (s *System) exchange(q request) (r reply, err error) {
	if err = json.NewEncoder(s.requests).Encode(q); err == nil {
		err = s.replies.Decode(&r)
	}
	return r, err
}

func (s *System) call(q request) (Output, error) {
	r, err := s.reply(q)
	return r.Output, err
}

func (s *System) reply(q request) (reply, error) {
	r, err := s.exchange(q)
	switch {
	case s.ctx.Err() != nil:
		return r, fmt.Errorf("the rehearsal was stopped: %w", context.Cause(s.ctx))
	case err != nil:
		return r, errors.New(strings.TrimSpace("the system of the rehearsal ended early, perhaps for lack of memory: " + s.end()))
	case r.Error != "":
		return r, errors.New(r.Error)
	}
	return r, nil
}
