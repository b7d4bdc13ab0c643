package host

import (
	"context"
	"strings"
	"time"

	"gyrum.ai/internal/backend/hostname"
	"gyrum.ai/internal/backend/locale"
	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/backend/timezone"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
)

var identityCapabilities = []Capability{
	{
		Name: "hostname_state", Side: Read, Live: true, Keys: []string{"id"}, DependsOn: []string{"name"}, Handler: ask(liveQuery(hostname.State)),
		Doc: "returns the running hostname and the one at boot",
	},
	{
		Name: "hostname_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(hostname.Change)),
		Doc: "sets the resource's hostname now and at boot",
	},
	{
		Name: "timezone_state", Side: Read, Keys: []string{"id"}, DependsOn: []string{"name"}, Handler: ask(liveQuery(timezone.State)),
		Doc: "compares /etc/localtime and /etc/timezone with the resource's time zone",
	},
	{
		Name: "timezone_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(timezone.Change)),
		Doc: "links /etc/localtime to the resource's time zone, and updates /etc/timezone if it exists",
	},
	{
		Name: "locale_state", Side: Read, Keys: []string{"id"}, DependsOn: []string{"name", "default", "successor", "state"}, Handler: ask(liveQuery(locale.State)),
		Doc: "finds out whether the resource's locale is generated, listed in /etc/locale.gen, and the default",
	},
	{
		Name: "locale_remove", Side: Write, Keys: []string{"id"}, Requires: declaredAbsent, Handler: do(liveEffect(locale.Change)),
		Doc: "deletes the resource's locale and comments it out in /etc/locale.gen",
	},
	{
		Name: "locale_write", Side: Write, Keys: []string{"id"}, Requires: declaredPresent, Handler: do(liveEffect(locale.Change)),
		Doc: "generates the resource's locale, lists it in /etc/locale.gen, and sets the declared default",
	},
}

// RunningName returns the hostname in the kernel.
func (r liveReader) RunningName(ctx context.Context) (string, error) {
	if r.cfg.Firewall == nil {
		return "", fault.New(fault.Unavailable, "this host has no running kernel to query")
	}
	return r.cfg.Firewall.List(ctx, nftables.Query{Kind: nftables.QueryHostname})
}

// RunTool runs a program of the system. The error quotes its messages.
func (w liveWriter) RunTool(ctx context.Context, argv ...string) error {
	const timeout = 10 * time.Minute
	defer w.r.CloseFolders()
	outcome, err := w.cfg.Commands.Run(ctx, CommandSpec{Argv: argv, Env: w.cfg.CommandEnv(nil), Dir: "/", Timeout: timeout})
	if failed := commandFault(outcome, timeout); err == nil && failed != nil {
		return fault.New(failed.Code, "%s: %w: %s", argv[0], failed, strings.TrimSpace(outcome.Stderr.Head))
	}
	return err
}

// WriteMarker writes a text to a file in the state directory.
func (w liveWriter) WriteMarker(file state.File, text string) error {
	return file.WriteRaw(w.own, w.r.cfg.StateDir, []byte(text))
}

// ReloadManager makes a running systemd read its configuration again.
func (w liveWriter) ReloadManager(ctx context.Context) error {
	if w.cfg.Offline != nil && w.cfg.Offline() {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	defer w.r.cfg.Units.Forget()
	return w.cfg.Units.Reload(ctx)
}
