package change

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strconv"

	"gyrum.ai/cmd/gyrum/internal/loginpath"
)

// judgeNextStart reports what a login through the running sshd cannot show.
func (g *guard) judgeNextStart(ctx context.Context, sshd loginpath.SSHD) {
	connection := g.record.Connection
	next := connection
	if g.sshd.Serves(connection) {
		next = g.nextConnection(sshd)
	}
	if g.wasOpen {
		g.judgeSSHD(ctx, sshd)
	}
	for _, forecast := range loginpath.ObserveBoot(ctx, next).Judge(g.boot) {
		g.heed(forecast)
	}
}

// nextConnection returns the connection as it will be once sshd has read its files, and reports a port that is still to come.
func (g *guard) nextConnection(sshd loginpath.SSHD) loginpath.Connection {
	next := g.record.Connection
	ports := sshd.NextPorts(next)
	if len(ports) == 0 || slices.Contains(ports, strconv.Itoa(int(next.Server.Port()))) {
		return next
	}
	port, _ := strconv.ParseUint(ports[0], 10, 16) // it was a number
	next.Server = netip.AddrPortFrom(next.Server.Addr(), uint16(port))
	if !sshd.WasReadSince(g.began) {
		g.report.NextPort = int(port)
	}
	return next
}

func (g *guard) judgeSSHD(ctx context.Context, sshd loginpath.SSHD) {
	connection := g.record.Connection
	if why := g.engine.LoginAfterReboot(ctx, LoginUser(), g.plan); why != "" {
		g.report.Lockout = g.engine.LoginAfterReboot(ctx, "", g.plan)
		if why != g.report.Lockout {
			g.report.Refusal = why
		}
	}
	if !g.sshd.Serves(connection) {
		return
	}
	g.report.Lockout = cmp.Or(g.report.Lockout, sshd.Problem())
	if sshd.Differs(g.sshd) {
		g.record.SSHDReloaded = sshd.WasReadSince(g.began)
		g.report.Unread = !g.record.SSHDReloaded
	}
	if warning := sshd.BootWarning(ctx, g.sshd, connection); warning != "" {
		g.Observer.Note("%s", warning)
	}

	service := loginpath.ObserveService(ctx)
	forecast, needsTrial := service.Judge(ctx, g.service, g.record.SSHD)
	if g.Kind == Patch { // the settings of a new package have been tried by its restart
		forecast.Doubt = ""
	}
	g.heed(forecast)
	if needsTrial {
		g.record.Sandbox = service.Sandbox()
		g.report.Unread = true
	}
}

// heed turns a certain lock-out into a failure, and a possible one into a warning.
func (g *guard) heed(f loginpath.Forecast) {
	g.report.Lockout = cmp.Or(g.report.Lockout, f.Lockout)
	if f.Doubt != "" {
		g.Observer.Note("warning: gyrum cannot prove that you can log in after a reboot: %s", f.Doubt)
	}
}
