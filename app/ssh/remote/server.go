package remote

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"filippo.io/age"

	"gyrum.ai/app/change"
	"gyrum.ai/internal/util/advice"
)

// The first arguments with which the program must call Server.Serve and ServeJob. The state directory and SSH_CONNECTION
// follow LoginArgument.
const (
	LoginArgument = "serve-ssh-login"
	JobArgument   = "serve-ssh-job"
)

const heartbeat = 500 * time.Millisecond

// NoticePrefix marks a text of progress that is no step, but a line for the user.
const NoticePrefix = "notice: "

// Handler runs the local command of a request.
type Handler func(ctx context.Context, r *Request, progress func(string)) *Reply

// Server answers one request on a host.
type Server struct {
	// Build identifies the version of the program and its plugins.
	Build string
	// Self is the path of the uploaded program.
	Self     string
	StateDir string
	// Connection is the SSH_CONNECTION of the login.
	Connection string
	// CacheDir is deleted together with the programs, unless it is empty.
	CacheDir string
	Handle   Handler

	in      *bufio.Reader
	key     *age.X25519Identity
	sending sync.Mutex
	out     *json.Encoder
	// step and notice are the texts that the next heartbeats take along.
	step, notice atomic.Value
	// held are the locks that keep the program and the catalog from being pruned.
	held []*os.File
}

// dataDir returns the directory of catalogs and jobs.
func (s *Server) dataDir() string { return filepath.Join(s.StateDir, "ssh") }

// Serve talks to a Client. It returns ErrAgain if that keeps the connection.
func (s *Server) Serve(ctx context.Context, in io.Reader, out io.Writer) (err error) {
	s.in, s.out = bufio.NewReader(in), json.NewEncoder(out)
	defer s.release()
	//lint:ignore SA1019 the protocol between controller and host has X25519 keys
	if s.key, err = age.GenerateX25519Identity(); err != nil {
		return err
	}
	if err := s.openStore(); err != nil {
		return err
	}
	if err := s.send(message{Hello: &hello{Build: s.Build, Key: s.key.Recipient().String(), Jobs: s.jobs()}}); err != nil {
		return err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		defer cancel()
		s.sendHeartbeats(ctx)
	}()
	if !s.awaitOrder(ctx) {
		return nil
	}
	var raw bytes.Buffer
	if err := unseal(&raw, s.in, s.key); err != nil {
		return err
	}
	var o order
	if err := json.Unmarshal(raw.Bytes(), &o); err != nil {
		return err
	}
	for _, id := range o.Reported {
		_ = os.Remove(s.jobFile(id)) // another login may have been faster
	}
	reply, err := s.execute(ctx, &o)
	if err != nil {
		return err
	}
	if err := s.send(message{Reply: reply}); err != nil {
		return err
	}
	if o.Job != "" {
		if _, err := s.in.ReadByte(); err != nil {
			return err
		}
		err = os.RemoveAll(s.jobFile(o.Job))
	}
	if err == nil && o.Keep {
		return ErrAgain
	}
	return err
}

// awaitOrder reports whether an order arrives before the connection ends. Meanwhile it watches what carries an unconfirmed change.
func (s *Server) awaitOrder(ctx context.Context) bool {
	watching, stop := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() { change.WatchCarrier(watching, s.StateDir) })
	_, err := s.in.Peek(1)
	stop()
	watcher.Wait()
	return err == nil
}

func (s *Server) execute(ctx context.Context, o *order) (*Reply, error) {
	o.StateDir, o.Program = s.StateDir, s.Self
	switch o.Kind {
	case Ping:
		return &Reply{GoingDown: isGoingDown()}, nil
	case Trial:
		return s.serveTrial()
	case Await:
		return s.awaitJob(ctx, o.Job)
	case Remove:
		return s.remove(ctx, advice.Remote{Host: o.Host, Flags: o.Flags}, o.ScheduledHost())
	}
	return s.delegate(ctx, o)
}

// delegate receives the files that an order needs, and passes it to the handler.
func (s *Server) delegate(ctx context.Context, o *order) (reply *Reply, err error) {
	if o.Kind == Change {
		o.Change.Connection = s.Connection
	}
	if len(o.Digests) > 0 {
		if o.Catalog, err = s.receiveCatalog(o.Host, o.Digests); err != nil {
			return nil, err
		}
	}
	if err := s.receiveLink(o.Link); err != nil {
		return nil, err
	}
	_ = o.ScheduledHost().UpdateProgram(s.Self) // the timer keeps its program, and the status shows if that fails
	s.prunePrograms()
	if o.Job == "" {
		return s.Handle(ctx, &o.Request, s.report), nil
	}
	return s.runJob(&o.Request)
}

func (s *Server) send(m message) error {
	s.sending.Lock()
	defer s.sending.Unlock()
	return s.out.Encode(m)
}

// report keeps a text for the next heartbeat. A step replaces the previous one, but not a notice.
func (s *Server) report(text string) {
	if strings.HasPrefix(text, NoticePrefix) {
		s.notice.Store(text)
	} else {
		s.step.Store(text)
	}
}

// sendHeartbeats returns when the controller has gone. Progress travels with the heartbeats, so a stalled connection never blocks
// a command.
func (s *Server) sendHeartbeats(ctx context.Context) {
	for Sleep(ctx, heartbeat) == nil {
		text, _ := s.notice.Swap("").(string)
		if text == "" {
			text, _ = s.step.Swap("").(string)
		}
		if s.send(message{Progress: text}) != nil {
			return
		}
	}
}
