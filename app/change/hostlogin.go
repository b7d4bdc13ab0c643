package change

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"gyrum.ai/app/change/loginpath"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// hostLogin is the LoginObserver of this machine.
type hostLogin struct{}

func (hostLogin) Carrier(ctx context.Context, c loginpath.Connection) loginpath.Carrier {
	return loginpath.ObserveCarrier(ctx, c)
}

func (hostLogin) SSHDHasRead(ctx context.Context, command []string, c loginpath.Connection, since time.Time) bool {
	return loginpath.ObserveSSHD(ctx, command, "root", c).WasReadSince(since)
}

func (hostLogin) CopyFirewall(ctx context.Context, c loginpath.Connection) loginpath.KernelRules {
	return loginpath.CopyKernelRules(ctx, c)
}

func (hostLogin) RestoreFirewall(ctx context.Context, rules loginpath.KernelRules, c loginpath.Connection, before, after loginpath.Carrier) ([]string, []string, error) {
	restored, notRestored := rules.Restore(ctx, c, before)
	deleted, notDeleted := rules.DeleteOrphans(ctx, c, before, after)
	return restored, deleted, errors.Join(notRestored, notDeleted)
}

func (hostLogin) Watch(ctx context.Context, e *engine.Engine, c loginpath.Connection, plan *drift.Report) func(context.Context) LoginEffects {
	w := &loginWatch{engine: e, connection: c, plan: plan, began: time.Now()}
	w.sshd = loginpath.ObserveSSHD(ctx, e.Judge().SSHDCommand(), LoginUser(), c)
	w.admits = loginpath.ObserveAdmission(ctx, LoginUser(), w.sshd)
	w.service = loginpath.ObserveService(ctx)
	w.boot = loginpath.ObserveBoot(ctx, c, loginpath.Boot{})
	w.wasOpen = e.Judge().SSHDAfterReboot(ctx) == ""
	return w.compare
}

// loginWatch has the observations from before a change.
type loginWatch struct {
	engine     *engine.Engine
	connection loginpath.Connection
	plan       *drift.Report
	began      time.Time

	sshd    loginpath.SSHD
	admits  loginpath.Admission
	service loginpath.Service
	boot    loginpath.Boot
	wasOpen bool // sshd would have started after a reboot

	effects LoginEffects
}

func (w *loginWatch) compare(ctx context.Context) LoginEffects {
	w.effects.SSHD = w.engine.Judge().SSHDCommand()
	sshd := loginpath.ObserveSSHD(ctx, w.effects.SSHD, LoginUser(), w.connection)
	w.judgeNextStart(ctx, sshd)
	if !w.isPatch() { // a new version of sshd or sudo lists other defaults
		w.effects.Withdrawn = loginpath.ObserveAdmission(ctx, LoginUser(), sshd).Loss(w.admits)
		w.effects.OpaqueFile = w.opaqueFile()
	}
	return w.effects
}

func (w *loginWatch) isPatch() bool { return w.engine.PlannedPatch() != nil }

// opaqueFile returns a file of the plan whose effect on the login the host cannot observe, or "".
func (w *loginWatch) opaqueFile() string {
	for _, it := range w.plan.Items {
		file := canonical.Members(it.Declared).Text("path")
		if it.Severity == drift.SeverityDrift && file != "" && w.admits.CannotJudge(file) {
			return file
		}
	}
	return ""
}

// judgeNextStart reports what a login through the running sshd cannot show.
func (w *loginWatch) judgeNextStart(ctx context.Context, sshd loginpath.SSHD) {
	next := w.connection
	if w.sshd.Serves(w.connection) {
		next = w.nextConnection(sshd)
	}
	if w.wasOpen {
		w.judgeSSHD(ctx, sshd)
	}
	for _, forecast := range loginpath.ObserveBoot(ctx, next, w.boot).Judge(w.boot) {
		w.addForecast(forecast)
	}
}

// nextConnection returns the connection as it will be once sshd has read its files, and reports a port that is still to come.
func (w *loginWatch) nextConnection(sshd loginpath.SSHD) loginpath.Connection {
	next := w.connection
	ports := sshd.NextPorts(next)
	if len(ports) == 0 || slices.Contains(ports, strconv.Itoa(int(next.Server.Port()))) {
		return next
	}
	port, _ := strconv.ParseUint(ports[0], 10, 16) // it was a number
	next.Server = netip.AddrPortFrom(next.Server.Addr(), uint16(port))
	if !sshd.WasReadSince(w.began) {
		w.effects.NextPort = int(port)
	}
	return next
}

func (w *loginWatch) judgeSSHD(ctx context.Context, sshd loginpath.SSHD) {
	w.effects.Lockout = w.engine.Judge().SSHDAfterReboot(ctx)
	if !w.sshd.Serves(w.connection) {
		return
	}
	w.effects.Lockout = cmp.Or(w.effects.Lockout, sshd.Problem())
	if sshd.Differs(w.sshd) {
		w.effects.SSHDReloaded = sshd.WasReadSince(w.began)
		w.effects.Unread = !w.effects.SSHDReloaded
	}
	if warning := sshd.BootWarning(ctx, w.sshd, w.connection); warning != "" {
		w.effects.Warnings = append(w.effects.Warnings, warning)
	}

	service := loginpath.ObserveService(ctx)
	forecast, needsTrial := service.Judge(ctx, w.service, w.effects.SSHD)
	if w.isPatch() { // the settings of a new package have been tried by its restart
		forecast.Doubt = ""
	}
	w.addForecast(forecast)
	if needsTrial {
		w.effects.Sandbox = service.Sandbox()
		w.effects.Unread = true
	}
}

// addForecast turns a certain lock-out into a failure, and a possible one into a warning.
func (w *loginWatch) addForecast(f loginpath.Forecast) {
	w.effects.Lockout = cmp.Or(w.effects.Lockout, f.Lockout)
	if f.Doubt != "" {
		w.effects.Warnings = append(w.effects.Warnings, doubtWarning(f.Doubt))
	}
}

func doubtWarning(doubt string) string {
	return "warning: gyrum cannot prove that you can log in after a reboot: " + doubt
}
