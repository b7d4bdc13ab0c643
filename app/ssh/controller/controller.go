// Package controller is the administrator's end of gyrum ssh: it selects hosts, calls them, joins their plans and rolls changes out.
package controller

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"gyrum.ai/app/author/secrets"
	"gyrum.ai/app/change"
	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/app/ssh/rollback"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/app/ui/term"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/plugins"
)

// The defaults of Options.Timeout.
const (
	readTimeout   = 5 * time.Minute
	changeTimeout = 2 * time.Hour
)

// Options are the settings of all commands.
type Options struct {
	SSHConfig, Identity, PasswordFile, ProgramDir string
	Forks                                         int
	ConnectTimeout, Timeout                       time.Duration
	// Host, unless empty, selects one host. StateDir and NoCache are for the hosts.
	Catalog, Host, StateDir string
	NoCache                 bool
	// Release, unless empty, is the codename for which the catalog is rendered.
	Release string
	// Flags are those of advice.Remote.
	Flags []string
	// Repeated has the user's other flags that a repeat of the command keeps, quoted for a shell.
	Repeated []string
	// NoAutomaticUndo is set if the user has given --confirm-within. With the time 0, a lock-out is not undone.
	NoAutomaticUndo bool
	// Build identifies this program, and Modules has its plugins.
	Build   string
	Modules *plugin.Store
	// Env is the user's environment, from which Getenv reads. A ProxyCommand may need any of it.
	Env    []string
	Getenv func(string) string
	// Transport, unless nil, replaces ssh.
	Transport Transport
}

// Console is where a controller writes and asks.
type Console struct {
	In                   *os.File
	Out, Err             io.Writer
	Style                text.Style
	Bar                  *term.Progress
	JSON, Quiet, Verbose bool
	Detail               filediff.Detail
	Say                  func(format string, args ...any)
	PrintJSON            func(any)
	// Rows returns the height of the terminal, or 0.
	Rows func() int
	// Ask is nil if nobody can be asked.
	Ask func(ctx context.Context, question string) (bool, error)
	// AskOrKeep, unless nil, is Ask with a second answer, for which it returns change.ErrKeepEdits.
	AskOrKeep func(ctx context.Context, question string) (bool, error)
}

// Controller is one run of a command.
type Controller struct {
	Options
	Console
	ctx     context.Context
	key     *secrets.Identity
	catalog *engine.Catalog
	commit  func() *catalog.Commit
	// checkout is the history of that catalog.
	checkout *rollback.Checkout
	hosts    []*host
	// onlyLists is set if no host is contacted. Pools, and records that share a destination, can
	// then be selected.
	onlyLists bool
	// words are the filters that selected the hosts without a check, as arguments of a command that changes hosts.
	words string
	// allWords also has those that need a check.
	allWords string
	// reconnectTime replaces ConnectTimeout as the time in which a job's host may come back.
	reconnectTime time.Duration
	// reading guards the catalog and the key, and writing the console.
	reading, writing sync.Mutex
	tally            tally
	announceUpload   sync.Once
	// confirmedBy is how the user has confirmed the plan, or "" for its hash.
	confirmedBy string
	// claim returns who the user says they are.
	claim func() string
	// origin identifies the rollout once it is confirmed.
	origin journal.Origin
	// failures are the failed rollouts that this machine and the contacted hosts know. recording guards them.
	failures  ledger.Failures
	recording sync.Mutex
	// stored are the failures that this machine knew when the command began.
	stored ledger.Failures
	// awaited are the failures whose resources the plan changes on further hosts.
	awaited ledger.Failures
	// undone has the flag that names what this rollout undoes, with its value.
	undone []string
	// unfinished is the advice after an earlier rollout has failed in this command.
	unfinished nextStep
	// printed has the results of the hosts so far.
	printed []printedResult
	// proving has for the destination of each new login after a change what precedes its question for a password.
	proving sync.Map
	// failsForProblems is set for a check and an apply, whose exit code counts the problems
	// of the hosts.
	failsForProblems bool
	// halted stops a rollout whatever Rollout.MaxFailures allows.
	halted atomic.Bool
}

// Run opens the catalog and calls do. It contacts no host.
func Run(ctx context.Context, o Options, console Console, do func(*Controller) error) (err error) {
	c := &Controller{Options: o, Console: console, ctx: ctx}
	c.claim = sync.OnceValue(func() string { return change.Claim(c.Catalog, c.Getenv) })
	if c.key, err = c.readKey(); err != nil {
		return exit.Usage("--identity: %w", err)
	}
	if c.Transport == nil {
		c.Transport, err = c.newTransport()
	}
	if err != nil {
		return err
	}
	if err := c.loadCatalog(); err != nil {
		return err
	}
	defer func() { c.catalog.Close() }()
	c.checkout = rollback.Open(c.Catalog, c.Modules.Cache())
	defer c.checkout.Close()
	defer c.disconnect()
	return do(c)
}

// disconnect closes the connections that are still open.
func (c *Controller) disconnect() {
	remote.Each(c.hosts, max(c.Forks, 1), func(h *host) { c.Transport.Release(&h.target) })
}

// loadCatalog opens the catalog, or opens it again after a change.
func (c *Controller) loadCatalog() error {
	opened, err := engine.OpenCatalog(c.Catalog, c.Modules)
	if err != nil {
		return err
	}
	if c.catalog != nil {
		c.catalog.Close()
	}
	opened.LeavePatternsToHosts()
	c.catalog, c.commit = opened, sync.OnceValue(opened.Commit)
	return opened.AssumeRelease(c.Release)
}

// readKey returns the key that gyrum secret would use. It is nil if the default one is missing or cannot decrypt, as a security key.
func (c *Controller) readKey() (*secrets.Identity, error) {
	home, _ := os.UserHomeDir()
	file := cmp.Or(c.Identity, c.Getenv("GYRUM_KEY"), filepath.Join(home, ".ssh/id_ed25519"))
	key, err := secrets.ReadIdentity(strings.TrimSuffix(file, ".pub"), sync.OnceValues(func() (passphrase []byte, err error) {
		c.atConsole(func() {
			passphrase, err = term.ReadHidden(c.ctx, "Passphrase of "+text.Clean(file)+", to decrypt secrets: ")
		})
		return passphrase, err
	}))
	if c.Identity == "" {
		return key, nil
	}
	return key, err
}

func (c *Controller) newTransport() (Transport, error) {
	self, err := os.Executable()
	if err == nil {
		self, err = filepath.EvalSymlinks(self)
	}
	if err != nil {
		return nil, err
	}
	client := &remote.Client{Config: c.SSHConfig, ProgramDir: c.ProgramDir, StateDir: c.StateDir, ConnectTimeout: c.ConnectTimeout,
		Build: c.Build, Programs: &remote.Programs{Self: self, Cache: c.Modules.Cache(), Modules: plugins.Modules()}}
	if c.Getenv("SUDO_UID") == "" { // under sudo, it would be another user's
		client.Env = c.Env
	}
	if tty, err := os.Open("/dev/tty"); err == nil {
		tty.Close()
		client.Terminal = c.atConsole
	}
	client.Password, err = c.sudoPassword()
	return sshTransport{client}, err
}

// sudoPassword returns the function for remote.Client.Password. It asks once for all hosts.
func (c *Controller) sudoPassword() (func(string) (string, error), error) {
	var once sync.Once
	var password []byte
	var err error
	if c.PasswordFile != "" {
		once.Do(func() { password, err = exit.UntilStopped(c.ctx, c.readPasswordFile) })
		if err != nil {
			return nil, exit.Usage("--sudo-password-file: %w", err)
		}
	}
	return func(destination string) (string, error) {
		once.Do(func() { password, err = c.askPassword(destination) })
		return strings.TrimRight(string(password), "\r\n"), err
	}, nil
}

func (c *Controller) readPasswordFile() (line []byte, err error) {
	in := c.In
	if c.PasswordFile != "-" {
		if in, err = os.Open(c.PasswordFile); err != nil {
			return nil, err
		}
		defer in.Close()
	}
	if line, _, err = bufio.NewReader(in).ReadLine(); len(line) == 0 {
		return nil, fmt.Errorf("%s has no password on its first line", c.PasswordFile)
	}
	return line, err
}

var errNoPassword = errors.New("sudo needs a password: run this at a terminal, or use --sudo-password-file")

func (c *Controller) askPassword(destination string) ([]byte, error) {
	why, _ := c.proving.Load(destination)
	prompt, _ := why.(string)
	password, err := term.ReadHidden(c.ctx, prompt+"sudo password for "+destination+" (and for other hosts that ask): ")
	if err != nil && c.ctx.Err() == nil {
		return nil, errNoPassword
	}
	return password, err
}
