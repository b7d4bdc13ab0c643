package change

import (
	"cmp"
	"context"
	"errors"
	"net"
	"slices"
	"strconv"
	"time"

	"gyrum.ai/app/change/loginpath"
	"gyrum.ai/engine"
	"gyrum.ai/engine/undo"
	"gyrum.ai/internal/drift"
)

// LoginReport is what a change over SSH means for the next login, as far as the host can see.
type LoginReport struct {
	// Run is the run that has changed the host.
	Run string `json:"run"`
	// User is the account of the login. Withdrawn is set if the run has taken away something by which the host admits it.
	User      string `json:"user,omitempty"`
	Withdrawn bool   `json:"withdrawn,omitempty"`
	// Restored has other accounts that the run may have let in again, if it is an undo.
	Restored []string `json:"restored,omitempty"`
	// Affected names what the login depends on and the run has changed, or is "".
	Affected string `json:"affected,omitempty"`
	// OldPort is the port of this connection, and Ports are the open ports of sshd. Both are empty unless they may have changed.
	OldPort string   `json:"old_port,omitempty"`
	Ports   []string `json:"ports,omitempty"`
	// Unread is set if sshd has not read its new configuration, so that a login through it proves too little.
	Unread bool `json:"unread,omitempty"`
	// NextPort is the port to which sshd will move when it reads that configuration, or 0.
	NextPort int `json:"next_port,omitempty"`
	// Refusal is set only in the stored replies of release 0.5.0.
	Refusal string `json:"refusal,omitempty"`
	// Lockout is the reason why nobody can log in after sshd's next start or a reboot.
	Lockout string `json:"lockout,omitempty"`
}

// guard accompanies one run with what a later undo needs: the record of the unconfirmed change, the timer, and the comparison of what
// the login depends on.
type guard struct {
	*run
	engine *engine.Engine
	record unconfirmedRun
	// armed is set while the timer exists.
	armed bool
	// report is nil unless the run has begun and has a login to observe.
	report *LoginReport
	// compareLogin is set together with report.
	compareLogin func(context.Context) LoginEffects
	plan         *drift.Report
	gaps         loginpath.Gaps
}

// awaitsConfirmation reports whether a login or a person is expected to confirm the change.
func (r *run) awaitsConfirmation() bool {
	return r.ConfirmWithin > 0 || r.observesLogin()
}

// keepsReplaced reports whether the host keeps the secrets and the downloads that the change replaces, until its confirmation or its
// verdict.
func (r *run) keepsReplaced() bool { return r.awaitsConfirmation() || r.UndoesOutage() }

// releaseReplaced deletes those copies after the verdict, unless a confirmation does that. If an outage remains, they outlast even the
// confirmation, so that the undo which gyrum has recommended can restore them.
func (r *run) releaseReplaced() {
	id := r.outcome.Result.Executed.RunID
	switch outage := r.outcome.Outage; {
	case outage != nil && !outage.Undone:
		r.logError(markUnconfirmed(r.Config.StateDir, id, func(u *unconfirmedRun) { u.Outage = true }))
	case r.UndoesOutage() && !r.awaitsConfirmation():
		r.logError(forgetUnconfirmed(r.Config.StateDir, id))
	}
}

func (r *run) observesLogin() bool { return r.Confirmer.Via == ViaSSH && !r.isFinal() }

// begin is called before the first action.
func (g *guard) begin(ctx context.Context, run string, plan *drift.Report) error {
	stateDir := g.engine.StateDir()
	if g.Kind != Undo && !g.continuesCrashedRun() {
		g.logError(forgetUnconfirmed(stateDir, ""))
	}
	if !g.keepsReplaced() {
		return nil
	}
	g.plan = plan
	g.record = unconfirmedRun{Run: run, GuardLogin: g.GuardLogin}
	earlier, _ := readUnconfirmed(stateDir) // without a record, there are no copies
	if earlier.hasCopiesOf(g.Origin.Undoes) {
		g.record.Undoes = g.Origin.Undoes
	}
	if reboots(plan) { // the timer would not leave the host the time to return
		g.record.GuardLogin = 0
	} else if g.observesLogin() {
		g.observeBefore(ctx)
	}
	if err := g.record.write(stateDir); err != nil {
		return err
	}

	if g.ConfirmWithin > 0 || g.needsTimerForCrash(ctx) {
		return g.arm(ctx)
	}
	return nil
}

// continuesCrashedRun reports whether the unconfirmed change has never ended, and the undo of this one may need what it has replaced.
func (g *guard) continuesCrashedRun() bool {
	u, err := readUnconfirmed(g.Config.StateDir)
	if err != nil || u.Run == "" || !g.keepsReplaced() {
		return false
	}
	earlier, err := g.state.Run(u.Run)
	return err == nil && earlier.Summary.ExitCode == nil
}

func reboots(plan *drift.Report) bool {
	return slices.ContainsFunc(plan.Items, func(it drift.Item) bool { return it.Resource.ID == drift.RebootID })
}

// needsTimerForCrash reports whether the timer must run from the first action on. After a crash in the middle of a change, nothing is left
// to observe its effect, so the plan has to decide. A change that ends normally keeps the timer only if end finds a risk.
func (g *guard) needsTimerForCrash(ctx context.Context) bool {
	if g.record.GuardLogin == 0 {
		return false
	}
	openPorts, _ := g.engine.Judge().SSHPorts(ctx, g.plan)
	if len(openPorts) > 0 {
		return true
	}
	return g.Kind != Patch && len(g.engine.Judge().AffectsLogin(ctx, g.plan, LoginUser())) > 0
}

func (g *guard) arm(ctx context.Context) error {
	err := g.timer().Arm(ctx, g.record.Run, cmp.Or(g.ConfirmWithin, g.record.GuardLogin))
	g.armed = err == nil
	return err
}

func (g *guard) observeBefore(ctx context.Context) {
	ctx = g.gaps.Watch(ctx)
	connection := loginpath.ParseConnection(g.Connection)
	g.report = &LoginReport{Run: g.record.Run, User: LoginUser()}
	if g.Kind == Undo {
		g.report.Restored = restoredAccounts(g.outcome.Undoes, g.plan)
	}
	g.record.Connection = connection
	g.record.Carrier = g.login().Carrier(ctx, connection)
	g.record.KernelRules = g.login().CopyFirewall(ctx, connection)
	g.compareLogin = g.login().Watch(ctx, g.engine, connection, g.plan)
}

// end is called after the last action, before another apply can begin. It leaves the timer running if the request names a time, or
// if the run has changed what the login depends on.
func (g *guard) end(ctx context.Context) error {
	if g.report != nil {
		g.observeAfter(ctx)
		g.record.EndedAt = time.Now()
		g.record.Login = g.report
		g.logError(g.record.write(g.engine.StateDir()))
	}
	isAtRisk := g.report != nil && g.record.GuardLogin > 0 && g.report.Affected != ""
	switch needed := g.ConfirmWithin > 0 || isAtRisk; {
	case needed && g.armed:
		return g.timer().Rearm(ctx)
	case needed:
		if err := g.arm(ctx); err != nil { // the controller still proves the login, and can undo through its connection
			g.Observer.Note("the host cannot start its timer for an undo: %v", err)
		}
	case g.armed:
		g.armed = false
		return errors.Join(g.timer().Suspend(ctx), g.timer().Disarm(ctx))
	}
	return nil
}

func (g *guard) observeAfter(ctx context.Context) {
	ctx = g.gaps.Watch(ctx)
	effects := g.compareLogin(ctx)
	for _, warning := range effects.Warnings {
		g.Observer.Note("%s", warning)
	}
	g.record.SSHD = effects.SSHD
	g.record.SSHDReloaded = effects.SSHDReloaded
	g.record.Sandbox = effects.Sandbox
	g.report.Withdrawn = effects.Withdrawn != ""
	g.report.Unread = effects.Unread
	g.report.NextPort = effects.NextPort
	g.report.Lockout = effects.Lockout

	connection := g.record.Connection
	g.record.CarrierAfter = g.login().Carrier(ctx, connection)
	carried := g.record.CarrierAfter.Difference(g.record.Carrier)
	if carried != "" {
		g.report.OldPort = strconv.Itoa(int(connection.Server.Port()))
		g.report.Ports, _ = g.engine.Judge().SSHPorts(ctx, nil)
	}
	g.report.Affected = cmp.Or(carried, effects.OpaqueFile, effects.Withdrawn) // sudo lists no rules if PAM refuses the account
	if g.report.Lockout != "" {
		g.report.Affected = cmp.Or(g.report.Affected, "the login after a reboot")
	}
	g.heedGaps()
	if g.armed && !connection.Known() { // nothing shows that the change is harmless
		g.report.Affected = cmp.Or(g.report.Affected, "sshd or the firewall")
	}
}

// heedGaps counts the login as affected if a query before or after the change gave no answer, so that a new login has to prove it.
func (g *guard) heedGaps() {
	err := g.gaps.Err()
	if err == nil {
		return
	}
	g.report.Affected = cmp.Or(g.report.Affected, "something that gyrum could not observe")
	g.Observer.Note("%s", doubtWarning(err.Error()))
}

// conclude adds to the outcome what awaits a confirmation, and what the controller has to prove.
func (g *guard) conclude(executed *drift.Report) {
	if g.armed {
		g.outcome.Pending = executed.RunID
	}
	if g.Confirmer.Via != ViaSSH {
		return
	}
	if g.armed || g.hasChanged(executed) {
		g.outcome.Login = cmp.Or(g.report, &LoginReport{Run: executed.RunID})
	} else if g.report != nil {
		g.logError(forgetUnconfirmed(g.engine.StateDir(), executed.RunID))
	}
}

// settleTime is how long after a change a network daemon may still be acting on it.
const settleTime = 30 * time.Second

// WatchCarrier starts the timer if the carrier of the unconfirmed change's connection changes shortly after that change has ended, as it
// does when networkd or NetworkManager work in the background. It returns when there is nothing more to watch, or the context ends.
func WatchCarrier(ctx context.Context, stateDir string) {
	Runner{Config: engine.Config{StateDir: stateDir}}.WatchCarrier(ctx)
}

// WatchCarrier is the function WatchCarrier for the runner's machine.
func (r Runner) WatchCarrier(ctx context.Context) {
	stateDir := r.Config.StateDir
	for sleep(ctx, time.Second) == nil {
		u, _ := readUnconfirmed(stateDir) // without a record, there is nothing to compare with
		if u.GuardLogin == 0 || time.Since(u.EndedAt) > settleTime {
			return
		}
		if r.login().Carrier(ctx, u.Connection).Difference(u.Carrier) != "" && ctx.Err() == nil {
			_ = r.armLate(context.WithoutCancel(ctx), u) // nobody is left to tell
			return
		}
	}
}

func (r Runner) armLate(ctx context.Context, u unconfirmedRun) error {
	stateDir := r.Config.StateDir
	unlock, err := lockDecision(ctx, stateDir)
	if err != nil {
		return err
	}
	defer unlock()
	now, unread := readUnconfirmed(stateDir)
	pending, err := undo.ReadPending(stateDir)
	if now.Run != u.Run || pending != nil || err != nil {
		return errors.Join(unread, err)
	}
	return r.timer().Arm(ctx, u.Run, u.GuardLogin)
}

// StartTrial starts an sshd with the configuration that the unconfirmed change has left, for one login from where that change came.
func StartTrial(stateDir string) (net.Conn, error) {
	u, err := readUnconfirmed(stateDir)
	if err != nil {
		return nil, err
	}
	if len(u.SSHD) == 0 {
		return nil, errors.New("no change is awaiting its confirmation")
	}
	return loginpath.StartTrial(slices.Concat(u.Sandbox, u.SSHD), u.Connection)
}
