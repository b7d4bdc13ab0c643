package process

import (
	"context"
	"time"

	"gyrum.ai/internal/tool"
)

// Ask returns what a tool of the host printed, without blank space around it. It returns "" if the tool could not run, so a
// failure looks like an empty answer.
//
// Deprecated: Use [Run], which reports a failure.
func Ask(ctx context.Context, timeout time.Duration, argv ...string) string {
	out, _ := tool.Output(ctx, timeout, argv...) // the signature has no room for the error
	return out
}
