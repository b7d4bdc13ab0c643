package remote

import (
	"context"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// connect returns a login that has become root, and the output of uname -sm. Parallel logins must not ask questions at the same
// terminal, so those that need an answer are repeated one at a time.
func (c *Client) connect(ctx context.Context, t *Target) (l *login, platform string, err error) {
	if c.Terminal == nil && hasAskpass(c.Env) {
		return c.logIn(ctx, t, c.ConnectTimeout, nil)
	}
	if !t.interactive {
		env, asked, cleanUp := forbidPrompts(c.Env, c.Programs.Self)
		t.env = env
		l, platform, err = c.logIn(ctx, t, c.ConnectTimeout, asked, "-o", "BatchMode=yes")
		t.env = nil
		promptMayHelp := FailureOf(err) == Denied || FailureOf(err) == KeyUnverified
		t.interactive = c.Terminal != nil && promptMayHelp
		cleanUp()
	}
	if t.interactive {
		c.Terminal(func() { l, platform, err = c.logIn(ctx, t, max(promptPatience, c.ConnectTimeout), nil) })
	}
	return l, platform, err
}

// hasAskpass reports whether ssh can ask for a password without a terminal. Otherwise it would send empty ones, which count as failures.
func hasAskpass(env []string) bool {
	if env == nil {
		env = os.Environ()
	}
	value := func(name string) (last string) {
		for _, entry := range env {
			if text, found := strings.CutPrefix(entry, name+"="); found {
				last = text
			}
		}
		return last
	}
	required := value("SSH_ASKPASS_REQUIRE")
	hasDisplay := value("DISPLAY")+value("WAYLAND_DISPLAY") != ""
	_, noDefault := os.Stat("/usr/bin/ssh-askpass")
	hasProgram := value("SSH_ASKPASS") != "" || noDefault == nil
	return hasProgram && (required == "force" || hasDisplay && required != "never")
}

// maxDrops is how often a dropped connection is tried again.
const maxDrops = 7

// logIn tries again while sshd drops the connection, as it does at random beyond MaxStartups.
// asked, unless nil, reports whether the ssh of a jump host was ended because it had a question.
func (c *Client) logIn(ctx context.Context, t *Target, patience time.Duration, asked func() bool,
	options ...string) (*login, string, error) {
	if t.NewConnection {
		options = append(options, "-S", "none")
	}
	if t.proxy != "" {
		options = append(options, "-o", "ProxyCommand="+t.proxy)
	}
	if t.NewPort != 0 {
		options = append(options, "-p", strconv.Itoa(t.NewPort), "-o", "HostKeyAlias="+t.keyAlias)
	}
	deadline := time.Now().Add(c.ConnectTimeout)
	for drops := 0; ; drops++ {
		l, err := c.startLogin(ctx, t, patience, options...)
		if err != nil {
			return nil, "", err
		}
		platform, err := l.marked()
		if err == nil {
			l.patience = c.ConnectTimeout
			return l, platform, nil
		}
		l.close()

		if asked != nil && asked() {
			err = &SSHError{Denied, "ssh needs a terminal to ask a question, such as the password of a jump host"}
		}
		isDropped := FailureOf(err) == Dropped
		t.debug = t.debug || isDropped
		pause := min(250*time.Millisecond<<drops, 4*time.Second)
		pause = pause/2 + rand.N(pause) // the dropped logins must not return together
		isLast := t.singleAttempt || drops == maxDrops || time.Until(deadline) < pause
		if !isDropped || isLast || Sleep(ctx, pause) != nil {
			return nil, "", err
		}
	}
}

// askpassName is the name of a link through which ssh runs this program to ask a question. A script
// could not run from a temporary directory that is mounted noexec.
const askpassName = "gyrum-askpass"

// ServeAskpass returns unless the program runs as askpassName. It ends the ssh that asks. If it only
// failed, ssh would send empty passwords, which can lock the account.
func ServeAskpass() {
	if filepath.Base(os.Args[0]) != askpassName {
		return
	}
	if os.Getenv("SSH_ASKPASS_PROMPT") != "none" { // none is a notice, such as to touch a key
		_ = os.WriteFile(os.Args[0]+".asked", nil, 0o600)
		_ = syscall.Kill(os.Getppid(), syscall.SIGTERM)
	}
	os.Exit(0)
}

// forbidPrompts keeps the ssh of a jump host, which does not inherit BatchMode, from asking. It returns the environment for that,
// and asked, which reports whether one has tried.
func forbidPrompts(env []string, self string) (silent []string, asked func() bool, cleanUp func()) {
	dir, err := os.MkdirTemp("", "gyrum-ssh-")
	if err != nil {
		return env, func() bool { return false }, func() {} // only jump hosts with a password need it
	}
	askpass := filepath.Join(dir, askpassName)
	if os.Symlink(self, askpass) == nil {
		if env == nil {
			env = os.Environ()
		}
		env = append(slices.Clip(env), "SSH_ASKPASS="+askpass, "SSH_ASKPASS_REQUIRE=force")
	}
	return env, func() bool {
		_, err := os.Stat(askpass + ".asked")
		return err == nil
	}, func() { _ = os.RemoveAll(dir) }
}
