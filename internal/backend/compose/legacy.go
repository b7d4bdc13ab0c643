package compose

import (
	"context"
	"fmt"
	"strings"

	"gyrum.ai/internal/record/fault"
)

// firstAPIWithoutLegacy is the minor version of Docker's API that dropped a field which Compose 1 reads after it has stopped a container.
const firstAPIWithoutLegacy = 45

// IsLegacy reports whether the installed Compose is version 1, which is a Python script.
func IsLegacy(h Host) bool {
	const maxScript = 16 << 10
	program := findCompose(h)
	if len(program) != 1 {
		return false
	}

	s, _, err := h.Tree().Follow(program[0])
	if err != nil || s.Size > maxScript {
		return false
	}
	text, _ := h.ReadSettings(program[0]) // an apply reports a program that cannot run
	interpreter, _, _ := strings.Cut(string(text), "\n")
	return strings.Contains(interpreter, "python")
}

// refuseLegacyCompose returns an error if the installed Compose cannot recreate a container with this daemon.
func (c *change) refuseLegacyCompose(ctx context.Context) error {
	if c.resolved.Name != "" {
		return nil
	}
	version, err := c.compose(ctx, "version", "--short")
	if err != nil || !strings.HasPrefix(version, "1.") {
		return err
	}
	api, err := c.dockerOutput(ctx, "version", "--format", "{{.Server.APIVersion}}")
	if err != nil {
		return err
	}
	var minor int
	_, err = fmt.Sscanf(api, "1.%d", &minor)
	if err == nil && minor < firstAPIWithoutLegacy {
		return nil
	}
	return fault.New(fault.Unavailable, "Compose %s cannot recreate a container under Docker 26 or later; "+
		"install the package docker-compose-v2, or docker-compose-plugin for Docker's own packages", strings.TrimSpace(version))
}
