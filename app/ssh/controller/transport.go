package controller

import (
	"context"
	"time"

	"gyrum.ai/app/ssh/remote"
)

// Transport is how a controller reaches its hosts. remote.Client describes the methods.
type Transport interface {
	Call(context.Context, *remote.Target, remote.Request) (*remote.Reply, error)
	Run(ctx context.Context, t *remote.Target, r remote.Request, reconnect time.Duration) (*remote.Reply, error)
	Reconnect(ctx context.Context, t *remote.Target, r remote.Request, within time.Duration) (*remote.Reply, error)
	Exec(context.Context, *remote.Target, remote.Exec) (remote.Executed, error)
	Follow(context.Context, *remote.Target, *remote.Access)
	Trial(context.Context, *remote.Target) error
	Release(*remote.Target)
	// Limit sets the time that each call may take. No call may be running.
	Limit(time.Duration)
}

// sshTransport is the Transport through the user's ssh.
type sshTransport struct{ *remote.Client }

func (t sshTransport) Limit(timeout time.Duration) { t.Timeout = timeout }
