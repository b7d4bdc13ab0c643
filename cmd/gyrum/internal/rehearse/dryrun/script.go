package dryrun

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"gyrum.ai/cmd/gyrum/internal/adopt/hostscan"
	"gyrum.ai/engine/plugin"
)

// script is the job of a copy that runs any command.
type script struct {
	Argv  []string
	Dir   string
	Input []byte
	// Services is set if the copy has started some, which may still be opening their ports.
	Services bool
	// Types has the custom types that list their instances.
	Types []*plugin.Manifest
}

func (c *script) name() string { return filepath.Base(c.Argv[0]) }

// run runs the command with the environment that systemd gave this process.
func (c *script) run(exit *int) error {
	cmd := exec.Command(c.Argv[0], c.Argv[1:]...)
	cmd.Env = append(strings.FieldsFunc(hostscan.ReadText("/proc/self/environ"), func(r rune) bool { return r == 0 }), "PWD="+c.Dir)
	cmd.Dir, cmd.Stdin, cmd.Stdout, cmd.Stderr = c.Dir, bytes.NewReader(c.Input), frames(stdoutFrame), frames(stderrFrame)
	cmd.WaitDelay = time.Second // a daemon may keep the output open
	cmd.SysProcAttr = &syscall.SysProcAttr{Setsid: true}
	if err := cmd.Run(); cmd.ProcessState == nil {
		return fmt.Errorf("the command did not start in the copy: %w", err)
	}
	status := cmd.ProcessState.Sys().(syscall.WaitStatus)
	if *exit = status.ExitStatus(); status.Signaled() {
		*exit = 128 + int(status.Signal())
	}
	return nil
}

// text returns the command line with its input and the scripts that it names. A number in it may be the id of an account.
func (c *script) text() string {
	text := strings.Join(c.Argv, " ") + " " + string(c.Input)
	for _, word := range c.Argv {
		if !filepath.IsAbs(word) {
			word = filepath.Join(c.Dir, word)
		}
		if info, err := os.Stat(word); err == nil && info.Mode().IsRegular() && info.Size() < 64<<10 {
			text += " " + hostscan.ReadText(word)
		}
	}
	return strings.NewReplacer("=", " ", ";", " ").Replace(text)
}
