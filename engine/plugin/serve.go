package plugin

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"os/signal"
	"runtime/debug"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/plugin/internal/codecache"
	"gyrum.ai/internal/util/canonical"
)

// settings describe the module to the process that runs it.
type settings struct {
	Manifest *Manifest
	Phase    Phase
	Limits   Limits
}

// callSettings describe one call to the process that runs the module.
type callSettings struct {
	Export string
	Limit  time.Duration
	// Alone requests a new instance that serves only this call.
	Alone bool
	// Fresh removes the idle instances from earlier calls first.
	Fresh bool
	// Asks is set if the module may call capabilities.
	Asks   bool
	Budget *budget
}

// ServeModule runs a module if the engine started this process for that purpose. In that case it does not return. In
// every other process it returns at once.
//
// A program must call it first in main if it uses resource types that are not part of the program. Tests of such a
// program must call it in TestMain. If the program drops capabilities, it must do so before it uses such a type:
// without CAP_KILL it cannot kill a process of another user.
//
//	func main() {
//		plugin.ServeModule()
//		...
//	}
func ServeModule() {
	if len(os.Args) == 0 || os.Args[0] != processName {
		served.Store(true)
		return
	}
	if serve(bufio.NewReader(os.Stdin), os.Stdout) != nil {
		os.Exit(1)
	}
	os.Exit(0)
}

// serve loads one module and answers calls until the engine closes the pipe.
func serve(in io.Reader, out io.Writer) error {
	// Terminals and service managers send these signals to all processes of a program. Only the engine decides whether
	// to end a running call.
	signal.Ignore(syscall.SIGINT, syscall.SIGTERM, syscall.SIGHUP)
	if err := isolate(); err != nil {
		return errors.Join(err, message{kind: kindBroken, word: "its process cannot be isolated: " + err.Error()}.write(out))
	}
	m, err := readMessage(in, 1<<32-1)
	if err != nil {
		return err
	}
	var s settings
	if err := json.Unmarshal([]byte(m.word), &s); err != nil {
		return err
	}
	if err := limitProcess(s.Limits); err != nil {
		return errors.Join(err, message{kind: kindBroken, word: "its process cannot be limited: " + err.Error()}.write(out))
	}
	store := &Store{limits: s.Limits, cache: new(codecache.Cache)}
	box := store.plugin(s.Manifest, nil, true).module(s.Phase)
	box.hash.Do(func() { box.digest = canonical.Digest(m.body) })
	box.load.Do(func() { box.failed = box.compile(m.body, "") })
	if box.failed != nil {
		return message{kind: kindBroken, word: box.failed.Error()}.write(out)
	}
	m = message{kind: kindLoaded}
	for {
		if err := m.write(out); err != nil {
			return err
		}
		if m, err = readMessage(in, 1<<32-1); err != nil {
			return err
		}
		if m, err = box.serve(m, in, out); err != nil {
			return err
		}
	}
}

// serve calls the module once and returns the message with the result.
func (s *sandbox) serve(m message, in io.Reader, out io.Writer) (message, error) {
	var how callSettings
	if err := json.Unmarshal([]byte(m.word), &how); err != nil {
		return message{}, err
	}
	if how.Fresh {
		s.dropIdle(context.Background())
	}
	var talk *dialogue
	if how.Asks {
		talk = &dialogue{relay: func(capability string, request []byte) ([]byte, error) {
			if err := (message{kindAsk, capability, request}).write(out); err != nil {
				return nil, err
			}
			reply, err := readMessage(in, int64(how.Budget.Message))
			if err == nil && reply.kind == kindRefusal {
				err = errors.New(reply.word)
			}
			return reply.body, err
		}}
	}
	var status uint32
	var answer []byte
	_, err := s.run(context.Background(), request{export: how.Export, body: m.body, talk: talk, budget: how.Budget, limit: how.Limit, alone: how.Alone,
		raw: func(code uint32, text []byte) { status, answer = code, text }})
	if broken, ok := errors.AsType[*Broken](err); ok {
		return message{kindBroken, broken.Cause, []byte(broken.Log)}, nil
	}
	return message{kind: kindAnswer + byte(status), body: answer}, err
}

// limitProcess sets kernel limits for the memory and the processor time of this process. It also limits the number of
// open files and prevents the process from writing to files.
func limitProcess(l Limits) error {
	// Compiling a module that was built with Go takes 105 MiB. Go may need the memory of an instance twice while it
	// grows.
	memory := 256<<20 + 4*uint64(l.Pages)<<16
	debug.SetMemoryLimit(int64(memory / 2))
	for _, r := range []struct {
		resource int
		most     uint64
	}{
		{unix.RLIMIT_DATA, memory},
		// This is far more than a run needs. It ends a process whose engine is stopped and cannot kill it.
		{unix.RLIMIT_CPU, uint64((l.Load + 20*l.Time) / time.Second)},
		{unix.RLIMIT_NOFILE, 16},
		{unix.RLIMIT_FSIZE, 0},
		{unix.RLIMIT_CORE, 0},
	} {
		if err := unix.Setrlimit(r.resource, &unix.Rlimit{Cur: r.most, Max: r.most}); err != nil {
			return err
		}
	}
	return nil
}
