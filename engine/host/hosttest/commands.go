package hosttest

import (
	"context"
	"fmt"
	"io"
	"strings"

	"gyrum.ai/engine/host"
)

// Commands runs no programs. A test scripts what a command does. A command without a script succeeds and does
// nothing. Each run is one effect, counted before it begins.
type Commands struct {
	Power *Power
	// Scripts has the function for each command. The key is the text after /bin/sh -c, or the list joined by spaces.
	// If the function changes the model, those changes are effects too.
	Scripts map[string]func(env []string) (host.CommandOutcome, error)
}

// Run runs the script of a command.
func (c *Commands) Run(_ context.Context, spec host.CommandSpec) (host.CommandOutcome, error) {
	key := strings.Join(spec.Argv, " ")
	if len(spec.Argv) == 3 && spec.Argv[0] == "/bin/sh" && spec.Argv[1] == "-c" {
		key = spec.Argv[2]
	}
	if err := c.Power.Effect(); err != nil {
		return host.CommandOutcome{}, err
	}
	if script := c.Scripts[key]; script != nil {
		return script(spec.Env)
	}
	return host.CommandOutcome{}, nil
}

func noNetwork(_ context.Context, url string, _ io.Writer) (string, error) {
	return "", fmt.Errorf("%s could not be fetched: the model host has no network", url)
}
