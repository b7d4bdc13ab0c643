package dryrun

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/util/tool"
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
	env := strings.FieldsFunc(hostscan.ReadText("/proc/self/environ"), func(r rune) bool { return r == 0 })
	end, err := tool.Run(context.Background(), tool.Spec{
		Argv: c.Argv, Env: append(env, "PWD="+c.Dir), Dir: c.Dir,
		Stdin: bytes.NewReader(c.Input), Stdout: frames(stdoutFrame), Stderr: frames(stderrFrame),
	})
	if err != nil {
		return fmt.Errorf("the command did not run in the copy: %w", err)
	}
	*exit = end.Exit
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
