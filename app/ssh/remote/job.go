package remote

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/record/state"
)

// A job's file is locked while the job runs, and then holds its Reply. The job inherits it as jobDescriptor.
const (
	jobPrefix     = "job-"
	jobDescriptor = 3
)

var errJobDied = errors.New("the apply ended without a result, for example because of a reboot; a check shows what is left to do")

func (s *Server) jobFile(id string) string {
	return filepath.Join(s.dataDir(), jobPrefix+filepath.Base(id))
}

// runJob runs a request in a session and a systemd scope of its own, so that neither a logout nor a restart of sshd ends it.
func (s *Server) runJob(r *Request) (*Reply, error) {
	input, err := json.Marshal(r)
	if err != nil {
		return nil, err
	}
	file, err := os.CreateTemp(s.dataDir(), partPrefix)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if err := errors.Join(state.LockFile(file, state.Exclusive), os.Rename(file.Name(), s.jobFile(r.Job)), file.Sync()); err != nil {
		return nil, err
	}
	argv := []string{s.Self, JobArgument}
	if _, err := os.Stat("/run/systemd/system"); err == nil {
		scope := []string{"systemd-run", "--scope", "--quiet", "--collect", "--unit=gyrum-ssh-" + r.Job, "--property=TimeoutStopSec=30min", "--"}
		reply, started := s.startJob(append(scope, argv...), input, file)
		if started || !r.Change.Reject { // the change to reject may have broken systemd-run
			return reply, nil
		}
	}
	reply, _ := s.startJob(argv, input, file)
	return reply, nil
}

// startJob runs a command that ends in ServeJob, and reports whether it got that far.
func (s *Server) startJob(argv []string, input []byte, file *os.File) (reply *Reply, started bool) {
	var said process.Output
	cmd := exec.Command(argv[0], argv[1:]...)
	cmd.Stdin, cmd.Stderr = bytes.NewReader(input), &said
	cmd.ExtraFiles = append([]*os.File{file}, s.held...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	progress, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return Failure(err), false
	}
	for lines := bufio.NewScanner(progress); lines.Scan(); {
		started = true
		s.report(lines.Text())
	}
	err = cmd.Wait()
	if reply := storedReply(file); reply != nil {
		return reply, true
	}
	return Failure(fmt.Errorf("%w (%v) %s", errJobDied, err, said.End(maxStderr))), started
}

// ServeJob is the process that Server starts for a job.
func ServeJob(ctx context.Context, handle Handler) error {
	var r Request
	if err := json.NewDecoder(os.Stdin).Decode(&r); err != nil {
		return err
	}
	fmt.Println() // for startJob
	reply := handle(ctx, &r, func(text string) { fmt.Printf("%.400s\n", text) })
	file := os.NewFile(jobDescriptor, "the result of the apply")
	return errors.Join(json.NewEncoder(file).Encode(reply), file.Sync())
}

func storedReply(file *os.File) *Reply {
	reply := &Reply{}
	if json.NewDecoder(io.NewSectionReader(file, 0, math.MaxInt64)).Decode(reply) != nil {
		return nil
	}
	return reply
}

// jobReply returns nil while the job runs.
func jobReply(file *os.File) *Reply {
	ended := state.LockFile(file, state.Shared|state.NoWait) == nil
	if reply := storedReply(file); reply != nil || !ended {
		return reply
	}
	return Failure(errJobDied)
}

func (s *Server) awaitJob(ctx context.Context, id string) (*Reply, error) {
	file, err := os.Open(s.jobFile(id))
	if err != nil {
		return Failure(errors.New("the connection dropped, and the apply either did not start or has reported to another login; run a check")), nil
	}
	defer file.Close()
	for {
		if reply := jobReply(file); reply != nil {
			return reply, nil
		}
		if err := Sleep(ctx, heartbeat); err != nil {
			return nil, err
		}
	}
}

// jobs returns the undelivered jobs. It shortens their replies, because one that is too large would fail every later login.
func (s *Server) jobs() (all []Job) {
	end := func(text string) string { return text[max(0, len(text)-(64<<10)):] }
	for _, e := range entries(s.dataDir(), jobPrefix) {
		file, err := os.Open(e.path)
		if err != nil {
			continue // just delivered
		}
		job := Job{ID: strings.TrimPrefix(filepath.Base(e.path), jobPrefix), At: e.modified}
		if r := jobReply(file); r != nil {
			job.Reply = &Reply{Exit: r.Exit, Pending: r.Pending, Applied: r.Applied, Proved: r.Proved, Stdout: end(r.Stdout), Stderr: end(r.Stderr)}
			job.Reply.Undone = r.Pending != "" && ledger.Journal(s.StateDir).WasUndone(r.Pending)
		}
		file.Close()
		all = append(all, job)
	}
	return all
}
