package term

import (
	"context"
	"fmt"
	"os"

	"golang.org/x/term"

	"gyrum.ai/app/ui/exit"
)

// ReadHidden reads a line from the controlling terminal without echo.
func ReadHidden(ctx context.Context, prompt string) ([]byte, error) {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	defer tty.Close()
	fd := int(tty.Fd())
	state, err := term.GetState(fd)
	if err != nil {
		return nil, err
	}
	fmt.Fprint(tty, prompt)
	defer fmt.Fprintln(tty)
	line, err := exit.UntilStopped(ctx, func() ([]byte, error) { return term.ReadPassword(fd) })
	if err != nil && ctx.Err() != nil {
		_ = term.Restore(fd, state) // the program is about to end
		return nil, context.Cause(ctx)
	}
	return line, err
}
