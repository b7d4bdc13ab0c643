package remote

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"regexp"
	"sync/atomic"
	"time"

	"filippo.io/age"
)

// DefaultProgramDir is where hosts keep uploaded programs.
const DefaultProgramDir = "/var/lib/gyrum/ssh"

// promptPatience is how long a login may take that involves a person, such as one with a second factor.
const promptPatience = 2 * time.Minute

// Client runs commands on hosts. It is safe for concurrent use.
type Client struct {
	// Config is the file for ssh -F, if any, and Env the environment of ssh.
	Config string
	Env    []string
	// ProgramDir and StateDir are directories on the hosts. Both must pass CheckDir.
	ProgramDir, StateDir string
	// ConnectTimeout limits how long a host may be silent, and Timeout limits a whole call.
	ConnectTimeout, Timeout time.Duration
	Programs                *Programs
	// Build must equal Server.Build. If it is empty, the client uploads only its own executable.
	Build string
	// Password returns the password for sudo. It is called only after sudo has asked.
	Password func(destination string) (string, error)
	// Terminal calls a function with exclusive use of the terminal. It is nil if there is none.
	Terminal func(func())

	// held counts the open connections between calls.
	held atomic.Int32
}

// Target is a host, with what the calls have learned about it. It serves one call at a time.
type Target struct {
	Destination string
	// Progress is told what the host is doing, and "" at the end of a call.
	Progress func(string)
	// NewConnection keeps ssh from using a control master.
	NewConnection bool
	// Types are the resource types whose modules the calls need. With nil, the host gets all of them.
	Types []string
	// Uploaded is the size of the program if a call had to upload it.
	Uploaded int64
	// Earlier has the jobs of other logins whose replies had not been delivered.
	Earlier map[string]Job
	// RateLimited is set if the host is known to refuse logins that follow each other too quickly.
	RateLimited bool
	// NewPort is the port to which a change has moved sshd and that logins now use, or 0.
	NewPort int
	// Detached is set if the last job got no reply, and may have run.
	Detached bool

	// held is the connection that the last call has left open, or nil.
	held *session
	// newPorts are those to which a change may have moved sshd, and keyAlias is the name under which ssh knows the host's key.
	newPorts []int
	keyAlias string
	// proxy, unless empty, is the ProxyCommand. env, unless nil, replaces Client.Env.
	proxy string
	env   []string
	// loginCommand, unless nil, replaces the command that starts gyrum.
	loginCommand func(marker string) string
	// singleAttempt leaves it to the caller to repeat a failed login.
	singleAttempt bool
	interactive   bool
	// debug is set after a dropped connection, which may hide the refusal of a jump host. Logins then
	// use -v, the only log level that ssh passes on. The first does not, because a control master
	// that starts with -v keeps standard error open, which delays the end of the login.
	debug bool
}

// CheckDestination returns an error for a destination that ssh, or a shell in a ProxyCommand, could read as anything else.
func CheckDestination(destination string) error {
	if !regexp.MustCompile(`^(ssh://)?\w([\w.:-]|@[\w:])*$`).MatchString(destination) {
		return fmt.Errorf("%q is not an SSH destination; write an alias of ssh_config, [USER@]HOST or ssh://[USER@]HOST[:PORT]", destination)
	}
	return nil
}

// CheckDir returns an error for a path that would need quoting in some login shell.
func CheckDir(dir string) error {
	if !regexp.MustCompile(`^/[\w./+-]+$`).MatchString(dir) {
		return fmt.Errorf("%q: write an absolute path of letters, digits and . _ + -", dir)
	}
	return nil
}

// errDetached marks an error after which a job may be running.
var errDetached = errors.New("an apply that has started continues on the host, and the next contact reports its result")

// Call runs a request through the connection that the last call has left open, or else logs in once.
func (c *Client) Call(ctx context.Context, t *Target, r Request) (*Reply, error) {
	if err := errors.Join(CheckDestination(t.Destination), CheckDir(c.ProgramDir), CheckDir(c.StateDir)); err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeoutCause(ctx, c.Timeout, fmt.Errorf("no result within --timeout %s", c.Timeout))
	defer cancel()
	defer t.Progress("")
	mustKeep := t.Connected() || t.NewConnection || r.Job != ""
	r.Keep = r.Keep && (mustKeep || c.held.Load() < maxHeld)
	s, err := c.open(ctx, t)
	if err != nil {
		return nil, err
	}
	reply, err := c.answer(s, t, r)
	if err == nil && r.Keep {
		s.answeredAt = time.Now()
		t.hold(c, s)
	} else {
		s.close()
	}
	return reply, err
}

// cannotExecute is the shell's status for a program that it may not start.
const cannotExecute = "126"

var errNoexec = errors.New(`sudo's option noexec keeps gyrum from starting programs: add "Defaults:USER !noexec" ` +
	`at the end of sudoers and remove any tag NOEXEC from that user's rule, or log in as root`)

// startSession logs in and starts the program.
func (c *Client) startSession(ctx context.Context, t *Target) (*session, error) {
	go c.Programs.prepareOwn()
	l, platform, err := c.connectPastRateLimit(ctx, t)
	if err != nil {
		return nil, err
	}
	if platform == cannotExecute {
		l.close()
		return nil, errNoexec
	}
	program, err := c.Programs.find(platform)
	if err == nil && c.Build == "" && program.path != c.Programs.Self {
		err = fmt.Errorf("this gyrum was built without make, so it cannot verify that %s has the same sources; %s", program.path, howToGetPrograms)
	}
	if err == nil {
		err = c.startProgram(l, t, program)
	}
	if err != nil {
		l.close()
		return nil, err
	}
	return &session{login: l, program: program}, nil
}

// answer returns the reply to a request. On a new login, the greeting already answers a ping: it shows that gyrum runs as root.
func (c *Client) answer(s *session, t *Target, r Request) (*Reply, error) {
	isNew := s.answeredAt.IsZero()
	if !isNew || r.Kind != Ping {
		return c.exchange(s, t, r)
	}
	if _, err := s.awaitGreeting(); err != nil {
		return nil, err
	}
	return &Reply{}, nil
}

// exchange sends one request and returns its reply.
func (c *Client) exchange(s *session, t *Target, r Request) (*Reply, error) {
	key, err := c.sendOrder(s, t, r)
	if err != nil {
		return nil, err
	}
	reply, err := awaitReply(s.login, t, key, s.program, r)
	if r.Job != "" && err != nil {
		return nil, fmt.Errorf("%w; %w", err, errDetached)
	}
	if r.Job != "" {
		_, _ = s.Write([]byte("\n")) // if this receipt is lost, the next contact reports the result again
	}
	return reply, err
}

// Run is Call for a job. If the connection drops, it reconnects to fetch the reply, as Reconnect does with the given time.
func (c *Client) Run(ctx context.Context, t *Target, r Request, reconnect time.Duration) (*Reply, error) {
	reply, err := c.Call(ctx, t, r)
	if errors.Is(err, errDetached) && errors.Is(err, ErrUnreachable) {
		if fetched, failed := c.Reconnect(ctx, t, Request{Kind: Await, Host: r.Host, Job: r.Job, Keep: r.Keep}, reconnect); failed == nil {
			reply, err = fetched, nil
		}
	}
	t.Detached = errors.Is(err, errDetached)
	return reply, err
}

func (c *Client) password(t *Target) (password string, err error) {
	if c.Terminal == nil || t.interactive { // an interactive login has the terminal already
		return c.Password(t.Destination)
	}
	c.Terminal(func() { password, err = c.Password(t.Destination) })
	return password, err
}

// sendOrder answers the host's greeting, and returns the key of the login.
func (c *Client) sendOrder(s *session, t *Target, r Request) (age.Recipient, error) {
	greeting, err := s.awaitGreeting()
	if err != nil {
		return nil, err
	}
	s.greeting = nil
	p := s.program
	if greeting.Build != c.Build {
		return nil, fmt.Errorf("%s is not the same version as this gyrum; %s", p.path, howToGetPrograms)
	}
	//lint:ignore SA1019 the protocol between controller and host has X25519 keys
	key, err := age.ParseX25519Recipient(greeting.Key)
	if err != nil {
		return nil, errors.New("the host sent an invalid key")
	}
	o := order{Request: r, Digests: map[string]string{}}
	for name, content := range r.Files {
		o.Digests[name] = digestOf(content)
	}
	for name, source := range r.Sources {
		o.Digests[name] = source.SHA256
	}
	if r.Downloads {
		if o.Link, err = p.linkDigest(); err != nil {
			return nil, err
		}
	}
	if t.Earlier == nil {
		t.Earlier = map[string]Job{}
	}
	for _, job := range greeting.Jobs {
		if job.ID == r.Job {
			continue
		}
		if t.Earlier[job.ID] = job; job.Reply != nil {
			o.Reported = append(o.Reported, job.ID)
		}
	}
	raw, err := json.Marshal(o)
	if err != nil {
		return nil, err
	}
	t.Progress("running")
	return key, seal(s.login, key, raw)
}

func awaitReply(l *login, t *Target, key age.Recipient, p *program, r Request) (*Reply, error) {
	sent := map[string]bool{}
	for {
		m, err := l.receive()
		switch {
		case err != nil:
			return nil, err
		case m.Reply != nil:
			return m.Reply, nil
		case m.Progress != "":
			t.Progress(fmt.Sprintf("%.400s", m.Progress))
		case m.Tunnel != nil && r.tunnel != nil:
			m.Tunnel.handle(r.tunnel, l.stdin)
		case m.NeedLink:
			link, err := os.ReadFile(p.linkPath())
			if err == nil {
				err = seal(l, key, link)
			}
			if err != nil {
				return nil, err
			}
		}
		for _, name := range m.Need {
			content, offered := r.Files[name]
			source := r.Sources[name]
			if !offered && source == nil || sent[name] {
				return nil, fmt.Errorf("the host asked for %.80q, which was not offered to it", name)
			}
			if sent[name] = true; source != nil {
				if content, err = source.Open(); err != nil {
					return nil, err
				}
			}
			if err := seal(l, key, content); err != nil {
				return nil, err
			}
		}
	}
}
