package serve

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"

	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/drift"
)

// maxAptOutput limits what an error quotes of apt.
const maxAptOutput = 2048

// runInstalled runs a packaged program. An agent or a hub needs the units of its package, which an uploaded program lacks.
func (s *Session) runInstalled(ctx context.Context) error {
	argv := s.Request.Args
	if _, err := exec.LookPath(argv[0]); err != nil {
		s.Progress("installing " + argv[0])
		if err := install(argv[0]); err != nil {
			return err
		}
	}
	s.Progress("running " + argv[0] + " " + argv[1])
	cmd := exec.CommandContext(ctx, argv[0], argv[1:]...)
	cmd.Stdout, cmd.Stderr = s.Stdout, s.Stderr
	err := cmd.Run()
	if ended, is := errors.AsType[*exec.ExitError](err); is && ended.Exited() { // it has printed why
		return exit.With(drift.ExitError, nil)
	}
	return err
}

// install has no context, because a lost connection must not kill dpkg.
func install(name string) error {
	var said process.Output
	cmd := exec.Command("sh", "-c", `apt-get -qq update; exec apt-get -qq install --no-remove --no-install-recommends -o DPkg::Lock::Timeout=120 "$0"`, name)
	cmd.Env, cmd.Stderr = append(os.Environ(), "DEBIAN_FRONTEND=noninteractive"), &said
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("the package %s cannot be installed: %s\nAdd your repository of gyrum to apt on this machine, or install the package yourself", name, said.End(maxAptOutput))
	}
	return nil
}
