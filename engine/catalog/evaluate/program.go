package evaluate

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gyrum.ai/internal/system/own"
)

// Limits of gyrum-eval. A role takes a few milliseconds.
const (
	// Memory is the most memory that gyrum-eval may use, in bytes.
	Memory = 512 << 20
	// Patience is the most processor time that one role may take. gyrum-eval counts it itself, and ends with the exit code ExitTime.
	Patience = 4 * time.Second
	ExitTime = 3
	// silence is how long gyrum waits for an answer. On a busy machine a role can take much longer than its processor time.
	silence = time.Minute
	// exportPatience is the longest time that an export may take. It reads all definitions, and only authors of types wait for it.
	exportPatience = time.Minute
	// maxManifest is the largest size of one result, in bytes.
	maxManifest = 8 << 20
)

// KindRole is the kind of problems of a role that cannot be evaluated.
const KindRole = "cue-role"

// programName is the name of the program that contains CUE.
const programName = "gyrum-eval"

// Program evaluates roles with gyrum-eval. It is safe for concurrent use; each call starts a process.
type Program struct {
	// Path is the program's file. The default is gyrum-eval beside this program, or in ../lib/gyrum.
	Path string

	// spent has the roles that reached a limit. They are not evaluated again.
	spent sync.Map // role name to Problem
}

// find returns the path of gyrum-eval.
func (p *Program) find() (string, error) {
	if p.Path != "" {
		return p.Path, nil
	}
	return own.Program(programName)
}

// Identity implements Evaluator.
func (p *Program) Identity() string {
	name, err := p.find()
	if err != nil {
		return ""
	}
	info, err := os.Stat(name)
	if err != nil {
		return ""
	}
	return fmt.Sprint(info.Size(), info.ModTime().UnixNano())
}

// Evaluate implements Evaluator. After a role that reached a limit, a new process goes on with the other roles.
func (p *Program) Evaluate(hosts []Host) [][]Result {
	var todo []Task
	var into []*Result
	out := make([][]Result, len(hosts))
	for i, h := range hosts {
		out[i] = make([]Result, len(h.Tasks))
		for j, t := range h.Tasks {
			todo, into = append(todo, t), append(into, &out[i][j])
		}
	}
	for len(todo) > 0 {
		var tasks []Task
		var results []*Result
		for i, t := range todo {
			if problem, is := p.spent.Load(t.Source.Role); is {
				into[i].Problems = []Problem{problem.(Problem)}
				continue
			}
			t.Role = t.Source.Role
			tasks, results = append(tasks, t), append(results, into[i])
		}
		if len(tasks) == 0 {
			break
		}
		n, err := p.run(tasks, results)
		if err != nil {
			p.give(tasks[n].Role, err)
		}
		todo, into = tasks[n:], results[n:]
	}
	return out
}

// give records why a role is not evaluated again.
func (p *Program) give(role string, err error) {
	problem := Problem{Kind: KindRole, Message: fmt.Sprintf("the role %s %s", role, err), Hint: "look for a loop over a very long list, or a string that is repeated very often",
		Place: Place{File: "host-roles/" + role + ".cue", Line: 1, Column: 1}}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, errFailed) {
		problem.Hint = "install gyrum-eval next to gyrum: the package has both, and so does go install ./cmd/..."
	}
	p.spent.Store(role, problem)
}

var errFailed = errors.New("cannot be evaluated")

// run evaluates tasks in one process. It returns how many of them have a result. If that is not all, the error is the reason
// why the next one has none.
func (p *Program) run(tasks []Task, results []*Result) (done int, err error) {
	request := Request{Files: map[string]string{}, Tasks: tasks}
	for _, t := range tasks {
		maps.Copy(request.Files, t.Source.Files)
	}
	err = p.start(request, silence, func(line []byte) error {
		if done == len(tasks) {
			return errFailed
		}
		if err := json.Unmarshal(line, results[done]); err != nil {
			return err
		}
		done++
		return nil
	})
	if done == len(tasks) {
		return done, nil
	}
	return done, cmp.Or(err, errFailed)
}

// start runs gyrum-eval with a request and calls line with each line of its answer.
func (p *Program) start(request Request, patience time.Duration, line func([]byte) error) error {
	name, err := p.find()
	if err != nil {
		return fmt.Errorf("%w: %w", errFailed, err)
	}
	input, err := json.Marshal(request)
	if err != nil {
		return err
	}
	// The kernel ends the process when the thread that started it ends.
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	var said bytes.Buffer
	cmd := &exec.Cmd{Path: name, Args: []string{programName}, Env: []string{}, Dir: "/", Stdin: bytes.NewReader(input), Stderr: &limited{&said}}
	from, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return fmt.Errorf("%w: %w", errFailed, err)
	}
	var late atomic.Bool
	clock := time.AfterFunc(patience, func() {
		late.Store(true)
		_ = cmd.Process.Kill()
	})
	defer clock.Stop()
	lines := bufio.NewScanner(from)
	lines.Buffer(make([]byte, 64<<10), maxManifest)
	for err == nil && lines.Scan() {
		clock.Reset(patience)
		err = line(lines.Bytes())
	}
	if err = errors.Join(err, lines.Err()); err != nil {
		_ = cmd.Process.Kill()
	}
	ended := cmd.Wait()
	first, _, _ := strings.Cut(said.String(), "\n")
	switch {
	case cmd.ProcessState.ExitCode() == ExitTime:
		return fmt.Errorf("takes longer than %v", Patience)
	case late.Load():
		return fmt.Errorf("takes longer than %v", patience)
	case errors.Is(err, bufio.ErrTooLong):
		return fmt.Errorf("has a manifest of more than %d MiB", maxManifest>>20)
	case strings.Contains(said.String(), "out of memory"), strings.Contains(said.String(), "cannot allocate memory"),
		strings.HasPrefix(first, "SIGSEGV"): // Go's garbage collector does not check whether it got memory; a mistake in gyrum-eval begins with panic
		return fmt.Errorf("needs more than %d MiB of memory", Memory>>20)
	case err != nil || ended != nil:
		return fmt.Errorf("%w: %s %s", errFailed, errors.Join(err, ended), first)
	}
	return nil
}

// Convert returns a role in CUE that says the same as a role manifest in YAML.
func (p *Program) Convert(file string, manifest []byte) (string, error) {
	var out bytes.Buffer
	err := p.start(Request{Files: map[string]string{file: string(manifest)}, Convert: file}, silence, func(line []byte) error {
		out.Write(line)
		return out.WriteByte('\n')
	})
	return out.String(), err
}

// Export returns the files that are made of the sources of a catalog's own types, by path in the catalog. sources has plugin.cue and
// type.cue of each type, and digests has the digests of its modules.
func (p *Program) Export(sources, digests map[string]string) (map[string]string, error) {
	var answer Exported
	err := p.start(Request{Files: sources, Digests: digests}, exportPatience, func(line []byte) error { return json.Unmarshal(line, &answer) })
	switch {
	case err != nil:
		err = fmt.Errorf("%s: the export %w", programName, err)
	case answer.Problem != "":
		err = errors.New(answer.Problem)
	}
	return answer.Files, err
}

// limited keeps the first bytes that are written to it.
type limited struct{ to *bytes.Buffer }

func (l *limited) Write(text []byte) (int, error) {
	l.to.Write(text[:min(len(text), 4096-l.to.Len())])
	return len(text), nil
}
