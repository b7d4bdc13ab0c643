package plugin

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"sync/atomic"
)

// processName is the first argument of a process that runs a module. The command ps shows this name.
const processName = "gyrum-plugin"

// served is true after the program called ServeModule. Only then can the engine start the program again to run a
// module.
var served atomic.Bool

// process is a child process that runs one module. It runs the same program as the engine.
type process struct {
	to      io.WriteCloser
	from    *os.File
	command *exec.Cmd
	// ended is closed when the process has ended. After that, why is the result of waiting for it.
	ended chan struct{}
	why   error
	said  excerpt
}

// startProcess starts a process for the module with the given file name.
func startProcess(name string) (*process, error) {
	if !served.Load() {
		return nil, errors.New("this program cannot start a process for a third-party module: its main function must call plugin.ServeModule first")
	}
	program, err := ownProgram()
	if err != nil {
		return nil, err
	}
	from, out, err := os.Pipe()
	if err != nil {
		return nil, err
	}
	defer out.Close()
	p := &process{from: from, ended: make(chan struct{})}
	p.command = &exec.Cmd{Path: program, Args: []string{processName, name}, Env: []string{}, Dir: "/", Stdout: out, Stderr: &p.said}
	if p.to, err = p.command.StdinPipe(); err != nil {
		from.Close()
		return nil, err
	}
	started := make(chan error)
	go func() {
		// The kernel kills the process when the thread that started it ends. So this goroutine keeps its thread until
		// the process has ended.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		err := p.command.Start()
		started <- err
		if err == nil {
			p.why = p.command.Wait()
			close(p.ended)
		}
	}()
	if err := <-started; err != nil { // Start has closed the other pipe
		from.Close()
		return nil, err
	}
	return p, nil
}

// kill kills the process. It may be called at any time and more than once.
func (p *process) kill() { _ = p.command.Process.Kill() }

// close kills the process and waits until it has ended.
func (p *process) close() {
	p.kill()
	<-p.ended
	p.to.Close()
	p.from.Close()
}

// gone reports whether the process has ended.
func (p *process) gone() bool {
	select {
	case <-p.ended:
		return true
	default:
		return false
	}
}

// cause ends the process and returns the reason why it failed. This is err if the process sent an invalid message, and
// otherwise how the process ended.
func (p *process) cause(err error) error {
	p.close()
	if errors.Is(err, errMessage) {
		return err
	}
	line, _, _ := strings.Cut(string(p.said), "\n")
	return fmt.Errorf("its process exited, possibly at a memory or CPU time limit: %v %s", p.why, line)
}

// excerpt keeps the first bytes that a process prints to its standard error. Go's runtime prints there why it stopped
// the process.
type excerpt []byte

func (b *excerpt) Write(text []byte) (int, error) {
	*b = append(*b, text[:min(len(text), 200-len(*b))]...)
	return len(text), nil
}

// message is one message between the engine and a process that runs a module.
type message struct {
	kind byte
	// word is a short text: the name of a capability, an error, or settings as JSON.
	word string
	body []byte
}

// The kinds of messages. Each side accepts only the kinds that the other side may send.
const (
	// The engine sends the module first. Then it sends calls, and replies or refusals to the module's capability calls.
	kindModule  = 'm'
	kindCall    = 'c'
	kindReply   = 'r'
	kindRefusal = 'x'
	// The process reports that the module is loaded, makes a capability call, returns an answer with status 0 or 1, or
	// reports that the module failed.
	kindLoaded = 'l'
	kindAsk    = 'a'
	kindAnswer = '0'
	kindError  = '1'
	kindBroken = 'b'
)

const maxWord = 1 << 20

// errMessage is wrapped by all errors about invalid messages.
var errMessage = errors.New("its process sent what is not a message")

func (m message) write(w io.Writer) error {
	b := make([]byte, 0, 9+len(m.word)+len(m.body))
	b = append(b, m.kind)
	b = binary.BigEndian.AppendUint32(b, uint32(len(m.word)))
	b = binary.BigEndian.AppendUint32(b, uint32(len(m.body)))
	_, err := w.Write(append(append(b, m.word...), m.body...))
	return err
}

// readMessage reads one message. most is the largest size of its body in bytes.
func readMessage(r io.Reader, most int64) (message, error) {
	var head [9]byte
	if _, err := io.ReadFull(r, head[:]); err != nil {
		return message{}, err
	}
	word, body := binary.BigEndian.Uint32(head[1:]), binary.BigEndian.Uint32(head[5:])
	if word > maxWord || int64(body) > most {
		return message{}, fmt.Errorf("%w: one of %d and %d bytes", errMessage, word, body)
	}
	all := make([]byte, int(word)+int(body))
	if _, err := io.ReadFull(r, all); err != nil {
		return message{}, err
	}
	return message{head[0], string(all[:word]), all[word:]}, nil
}
