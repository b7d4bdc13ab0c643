// Package git runs the git command in a folder of a checkout. Nothing that it runs changes a branch or what is staged.
package git

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/util/lazy"
)

// Checkout is a folder in a git checkout. Paths that git takes and returns are relative to that folder.
type Checkout struct {
	Dir string
	// Foreign also accepts a repository that belongs to another user, which git refuses by default, because the
	// repository's configuration can name programs to run. Set it only for commands that read objects by name: they
	// run no filter, and fetching, which could run a program, is switched off. git then gets no more than PATH of the
	// environment.
	Foreign bool
}

// patience is how long a command in a repository of another user may take. Its configuration can include a named pipe, which git would
// read for ever.
var patience = 30 * time.Second

// hardened keeps git from running hooks, a pager or a file system monitor.
var hardened = []string{"--no-pager", "-c", "core.hooksPath=/dev/null", "-c", "core.fsmonitor=false", "-c", "core.quotePath=false"}

// refusedRepository matches git's refusal of a repository that belongs to another user. Its group is the top of the work tree.
var refusedRepository = lazy.Regexp(`^fatal: detected dubious ownership in repository at '(.*)'\n`)

// Run runs a git command and returns what it printed, also when it failed. It removes the caller's GIT_* variables:
// inside a hook they hold paths that are relative to another directory.
func (c Checkout) Run(in io.Reader, args ...string) ([]byte, error) { return c.run(nil, in, args...) }

// run is Run with additional environment variables.
func (c Checkout) run(extra []string, in io.Reader, args ...string) ([]byte, error) {
	ctx, options := context.Background(), slices.Clone(hardened)
	env := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "GIT_") })
	if c.Foreign {
		options = append(options, "-c", "safe.directory=*")
		// git before 2.45 knows only GIT_ALLOW_PROTOCOL.
		env = []string{"PATH=" + os.Getenv("PATH"), "GIT_NO_LAZY_FETCH=1", "GIT_ALLOW_PROTOCOL=none"}
		limited, stop := context.WithTimeout(ctx, patience)
		defer stop()
		ctx = limited
	}
	cmd := exec.CommandContext(ctx, "git", append(options, args...)...)
	cmd.Dir, cmd.Stdin, cmd.Env = c.Dir, in, append(append(env, extra...), "GIT_OPTIONAL_LOCKS=0", "LC_ALL=C")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	refused := refusedRepository().FindStringSubmatch(stderr.String())
	if c.Foreign && refused != nil && extra == nil { // git before 2.38 ignores safe.directory as an option, but trusts a named repository
		return c.run([]string{"GIT_DIR=" + refused[1] + "/.git", "GIT_WORK_TREE=" + refused[1]}, in, args...)
	}
	if err != nil {
		if text := strings.Join(strings.Fields(stderr.String()), " "); text != "" {
			return out, fmt.Errorf("git %s: %s", args[0], text)
		}
		return out, fmt.Errorf("git %s: %w", args[0], err)
	}
	return out, nil
}

// Line runs a git command and returns its output without the line feed.
func (c Checkout) Line(args ...string) (string, error) {
	out, err := c.Run(nil, args...)
	return strings.TrimSpace(string(out)), err
}

// Commit returns the id of the commit that a revision names, or "" if there is none.
func (c Checkout) Commit(revision string) (string, error) {
	id, err := c.Line("rev-parse", "--verify", "--quiet", "--end-of-options", revision+"^{commit}")
	if exited, is := errors.AsType[*exec.ExitError](err); is && exited.ExitCode() == 1 { // git says more about anything else
		return "", nil
	}
	return id, err
}
