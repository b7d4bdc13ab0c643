package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/ui/exit"
)

// confirmAt asks a question at the controlling terminal. Only the full word yes confirms.
func (p *program) confirmAt(ctx context.Context, question string) (bool, error) {
	answer, err := answerTo(ctx, p.err.wrapped(question+" Type yes to confirm:")+" ")
	return answer == "yes", err
}

// confirmOrKeep is confirmAt with a second answer, for which it returns change.ErrKeepEdits.
func (p *program) confirmOrKeep(ctx context.Context, question string) (bool, error) {
	question = p.err.wrapped(question)
	answer, err := answerTo(ctx, question+"\nType yes to confirm, or keep for a plan that keeps the edits: ")
	if answer == "keep" {
		return false, change.ErrKeepEdits
	}
	return answer == "yes", err
}

// answerTo reads a line at the controlling terminal, even if the standard streams are redirected.
// After Ctrl-C, the answer is empty.
func answerTo(ctx context.Context, prompt string) (string, error) {
	tty, err := os.OpenFile("/dev/tty", os.O_RDWR, 0)
	if err != nil {
		return "", err
	}
	defer tty.Close()

	fmt.Fprint(tty, "\n"+prompt)
	line, err := exit.UntilStopped(ctx, func() (string, error) { return bufio.NewReader(tty).ReadString('\n') })
	if ctx.Err() != nil {
		fmt.Fprintln(tty)
		return "", nil
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return "", fmt.Errorf("the answer could not be read: %w", err)
	}
	if err != nil {
		fmt.Fprintln(tty)
	}
	return strings.TrimSpace(line), nil
}
