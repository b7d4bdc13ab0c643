package loginpath

import (
	"context"
	"strings"
	"sync"
	"time"

	"gyrum.ai/internal/util/tool"
)

// toolTimeout limits each program that an observation runs.
const toolTimeout = 30 * time.Second

// Gaps notices that observations are incomplete. Two of them with the same gap look equal, although nothing shows that they are.
// The zero value is ready to use.
type Gaps struct {
	mu    sync.Mutex
	first error
}

type gapsKey struct{}

// Watch returns the context for the observations whose gaps count.
func (g *Gaps) Watch(ctx context.Context) context.Context {
	return context.WithValue(ctx, gapsKey{}, g)
}

// Err returns the error of the first query that gave no answer, or nil.
func (g *Gaps) Err() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.first
}

// isGap reports whether an error leaves open what a program would have said. That a program is missing or refuses is a fact about
// the host: it has no ifupdown, the user has no sudo rules, or sshd rejects its files.
func isGap(err error) bool {
	failure := tool.FailureOf(err)
	return err != nil && failure != tool.Missing && failure != tool.Exited
}

// noteGap tells the Gaps of the context, if it has one, about an error that is a gap.
func noteGap(ctx context.Context, err error) {
	g, isWatched := ctx.Value(gapsKey{}).(*Gaps)
	if !isWatched || !isGap(err) {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.first == nil {
		g.first = err
	}
}

// observe returns what a program of the host prints, even if it fails. If it gives no answer, the Gaps of the context know.
func observe(ctx context.Context, argv ...string) string {
	text, _ := output(ctx, argv...) // output has noted a gap
	return text
}

// askSystemd is observe for systemctl.
func askSystemd(ctx context.Context, verb string, args ...string) string {
	text, err := tool.Systemctl(ctx, toolTimeout, verb, args...)
	noteGap(ctx, err)
	return text
}

// output returns what a program of the host prints. The error includes its message.
func output(ctx context.Context, argv ...string) (string, error) {
	return outputFor(ctx, "", argv...)
}

// outputFor is output for a program that reads its input.
func outputFor(ctx context.Context, input string, argv ...string) (string, error) {
	answer, err := tool.Query{Argv: argv, Timeout: toolTimeout, Stdin: strings.NewReader(input)}.Run(ctx)
	noteGap(ctx, err)
	if tool.FailureOf(err) == tool.Exited { // the message becomes a part of one line
		err = refusal{err, argv[0] + " failed: " + strings.Join(strings.Fields(answer.Message), " ")}
	}
	return answer.Output, err
}

// refusal is the error of a program that has exited with a message.
type refusal struct {
	cause error
	text  string
}

func (r refusal) Error() string { return r.text }
func (r refusal) Unwrap() error { return r.cause }
