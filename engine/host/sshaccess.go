package host

import (
	"context"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/sshd"
	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/passwd"
)

// JudgeSSH predicts the effect of actions, which are verbs by resource id. Without actions, it describes the host as it is. What
// cannot be read leads to no lock-out: the resources concerned report that themselves.
func (r *Reader) JudgeSSH(ctx context.Context, actions map[string]drift.Verb) sshd.Access {
	return r.sshd.Judge(ctx, actions)
}

// AffectsLogin returns a test for the resources of one plan. See sshd.Server.AffectsLogin.
func (r *Reader) AffectsLogin(ctx context.Context, user string) func(*drift.Resource) bool {
	return r.sshd.AffectsLogin(ctx, user)
}

// LoginAfterReboot returns why nobody could log in by SSH after a reboot, or "" if no reason is
// known.
func (r *Reader) LoginAfterReboot(ctx context.Context) string {
	return r.sshd.LoginAfterReboot(ctx)
}

// SSHDCommand returns the command line with which ssh.service starts sshd. Options that cannot be read are left out.
func (r *Reader) SSHDCommand() []string {
	argv, _ := r.sshd.Command()
	return argv
}

// SSHDOptions returns the options in that command line.
func (r *Reader) SSHDOptions() (string, error) { return r.sshd.Options() }

// HasOtherSSHD reports whether an sshd runs with other options.
func (r *Reader) HasOtherSSHD() bool { return r.sshd.HasOtherListener() }

func (r liveReader) SSHPorts(ctx context.Context) []string { return r.sshd.PossiblePorts(ctx) }

func (r liveReader) DeclaredSSHPorts(ctx context.Context) ([]string, error) {
	return r.sshd.DeclaredPorts(ctx)
}

// sshdHost implements sshd.Host.
type sshdHost struct{ liveReader }

func newSSHD(r *Reader) *sshd.Server {
	running, _ := r.cfg.Units.(sshd.Running)
	return sshd.New(sshdHost{liveReader{r}}, running)
}

func (r liveReader) Content(ctx context.Context, res *drift.Resource) ([]byte, error) {
	return r.content(ctx, res)
}
func (r liveReader) Part(ctx context.Context, res *drift.Resource) (format.Entry, error) {
	return r.renderedPart(ctx, res)
}
func (r liveReader) Shadow(name string) (passwd.Shadow, error) { return r.shadow(name) }

// Shadow returns the entry of a user with the expiry date that the apply will give it.
func (r sshdHost) Shadow(name string) (passwd.Shadow, error) {
	entry, err := r.shadow(name)
	user := r.DeclaredUser(name)
	if user != nil && user.Text("expires") != "" {
		day, unlimited := time.Parse(time.DateOnly, user.Text("expires"))
		entry.Expires = passwd.Days{N: passwd.Day(day), Set: unlimited == nil}
	}
	return entry, err
}

func (r sshdHost) CreatesFile(res *drift.Resource) bool  { return newFile(res) != nil }
func (r sshdHost) HomeOfNew(name string) (string, error) { return r.homeOfNew(name) }
func (r sshdHost) GroupName(gid uint32) (string, error)  { return r.cfg.Accounts.GroupName(gid) }

func (r sshdHost) DeclaredUser(name string) *drift.Resource { return r.resources[typeUser+":"+name] }

func (r sshdHost) WrongLabel(p, kind string) (have, want string, err error) {
	return r.wrongLabel(p, kind)
}

func (r sshdHost) User(name string) (sshd.User, error) {
	e, err := r.cfg.Accounts.UserEntry(name)
	groups := func() ([]string, error) { return r.loginGroups(name, e) }
	return sshd.User{Name: name, Exists: e.Exists, UID: e.UID, GID: e.GID, Home: e.Home, Shell: e.Shell, Groups: groups}, err
}

func (r liveReader) UnitState(ctx context.Context, name string) (active, enabled bool, err error) {
	q := UnitQuery{Name: name, Inspect: r.InspectInput, Declared: r.declaredLike}
	if res := r.UnitOwner(name); res != nil { // an apply records the unit's freshness from the last query, so it needs the inputs
		q, err = r.unitQuery(res)
		if err != nil {
			return false, false, err
		}
		q.Health = nil
	}
	s, err := r.cfg.Units.Unit(ctx, q)
	if err != nil {
		return false, false, err
	}
	return s.ActiveState == "active" || s.ActiveState == "reloading", s.UnitFileState == "enabled", nil
}
