package schedule

import (
	"context"
	"fmt"
	"strings"
	"time"

	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/system/own"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// Programs are the declared programs that the service runs after a check. Each may be "".
type Programs struct {
	// Notify gets the summaries. Heartbeat runs after each check that could have reported a problem.
	Notify, Heartbeat string
}

// The programs are in the service's unit, so that a plan shows them, and a host finds them without a usable catalog. systemd ignores these keys.
const (
	notifyKey    = "X-Notify="
	heartbeatKey = "X-Heartbeat="
)

// unitLines returns nothing without programs, so that the unit stays that of 0.5.0.
func (p Programs) unitLines() string {
	lines := ""
	if p.Notify != "" {
		lines += notifyKey + p.Notify + "\n"
	}
	if p.Heartbeat != "" {
		lines += heartbeatKey + p.Heartbeat + "\n"
	}
	return lines
}

// InstalledPrograms returns the programs of the installed service.
func (h Host) InstalledPrograms() Programs {
	unit := h.readUnit(serviceFile())
	return Programs{Notify: valueIn(unit, notifyKey), Heartbeat: valueIn(unit, heartbeatKey)}
}

// These are variables for tests.
var (
	// deliveryLimit ends a program that hangs.
	deliveryLimit = 2 * time.Minute
	// retryDelays bridge a short outage of the receiver. After a longer one, the next check tries again.
	retryDelays = []time.Duration{2 * time.Second, 10 * time.Second}
)

// deliver runs a program with a text on its standard input until it succeeds or the attempts are used up.
func deliver(ctx context.Context, program, text string) error {
	err := runTrusted(ctx, program, text)
	for _, delay := range retryDelays {
		if tool.FailureOf(err) != tool.Exited {
			break
		}
		select {
		case <-ctx.Done():
			return err
		case <-time.After(delay):
		}
		err = runTrusted(ctx, program, text)
	}
	return err
}

// anyURL matches what may be the secret address of a webhook.
var anyURL = lazy.Regexp(`\w+://\S+`)

// runTrusted runs a program, unless another user could have changed or replaced it.
func runTrusted(ctx context.Context, program, input string) error {
	file, err := own.Gyrum().OpenFile(program)
	if err == nil {
		err = file.Close()
	}
	if err != nil {
		return fmt.Errorf("%s was not run: %w", program, err)
	}
	var said process.Output
	query := tool.Query{Argv: []string{program}, Stdin: strings.NewReader(input), Timeout: deliveryLimit, Merged: true, Messages: &said}
	_, err = query.Run(ctx)
	message := strings.TrimSpace(said.End(2000))
	if err == nil || message == "" {
		return err
	}
	lastLine := message[strings.LastIndex(message, "\n")+1:]
	return fmt.Errorf("%w: %s", err, oneLine(anyURL().ReplaceAllString(lastLine, "[URL]")))
}
