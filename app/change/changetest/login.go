package changetest

import (
	"context"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/loginpath"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
)

// login implements change.LoginObserver with the files of a machine.
type login struct{ *Machine }

func (l login) Carrier(_ context.Context, c loginpath.Connection) loginpath.Carrier {
	if !c.Known() {
		return loginpath.Carrier{}
	}
	return loginpath.Carrier{Address: l.Content(NetworkConfig), Listening: l.Runs("ssh.service")}
}

func (l login) Watch(context.Context, *engine.Engine, loginpath.Connection, *drift.Report) func(context.Context) change.LoginEffects {
	access := l.Content(AccessConfig)
	sshd := l.Content(SSHDConfig)
	wasOpen := !l.isBroken(BootFirewall)
	return func(context.Context) (effects change.LoginEffects) {
		if l.Content(AccessConfig) != access {
			effects.OpaqueFile = AccessConfig
		}
		if effects.OpaqueFile != "" && l.isBroken(AccessConfig) {
			effects.Withdrawn = "the access of " + change.LoginUser()
		}
		effects.Unread = l.Content(SSHDConfig) != sshd
		if wasOpen && l.isBroken(BootFirewall) {
			effects.Lockout = BootFirewall + " closes port 22"
		}
		return effects
	}
}

// SSHDHasRead is true because the machine's sshd reads AccessConfig at each login.
func (login) SSHDHasRead(context.Context, []string, loginpath.Connection, time.Time) bool {
	return true
}

// CopyFirewall and RestoreFirewall describe a kernel without rules.
func (login) CopyFirewall(context.Context, loginpath.Connection) loginpath.KernelRules {
	return loginpath.KernelRules{}
}

func (login) RestoreFirewall(context.Context, loginpath.KernelRules, loginpath.Connection, loginpath.Carrier, loginpath.Carrier) ([]string, []string, error) {
	return nil, nil, nil
}
