package loginpath

import (
	"context"
	"slices"
	"strings"

	"gyrum.ai/internal/format/unitfile"
)

// Service is ssh.service as systemd will start it the next time.
type Service struct {
	unit unitfile.Settings
	// unread is the reason why its settings are unknown, or nil.
	unread error
	// unmet is a condition that keeps systemd from starting it, or "".
	unmet string
}

// ObserveService reads ssh.service and tests its conditions.
func ObserveService(ctx context.Context) Service {
	unit, err := readUnit("ssh.service")
	if err != nil {
		return Service{unread: err}
	}
	s := Service{unit: unit}
	var conditions []string
	for _, setting := range s.unit {
		isCondition := setting.Section == "Unit" && setting.KeyBegins("Condition", "Assert")
		if isCondition {
			conditions = append(conditions, setting.String())
		}
	}
	if len(conditions) == 0 {
		return s
	}
	if _, err := output(ctx, append([]string{"systemd-analyze", "condition"}, conditions...)...); err != nil {
		s.unmet = strings.Join(conditions, ", ")
	}
	return s
}

// Sandbox returns the command that runs a program with the settings of the service, except those that only control its start and end.
func (s Service) Sandbox() []string {
	command := []string{"systemd-run", "--quiet", "--pipe", "--wait", "--collect"}
	for _, setting := range s.unit {
		controlsLife := setting.KeyBegins("Exec", "Type", "Restart", "RuntimeDirectory", "Kill", "Notify", "PIDFile", "Timeout",
			"Watchdog", "Standard", "StartLimit", "Sockets")
		if setting.Section == "Service" && !controlsLife {
			command = append(command, "--property="+setting.String())
		}
	}
	return append(command, "--")
}

// Judge returns what the change of the service means for the next start of sshd, whose command line is given. needsTrial is set if
// only a login to an sshd in the new Sandbox can show the rest.
func (s Service) Judge(ctx context.Context, before Service, sshd []string) (f Forecast, needsTrial bool) {
	if s.unread != nil {
		return Forecast{Doubt: s.unread.Error()}, false
	}
	if s.unmet != "" && before.unmet == "" {
		return Forecast{Lockout: "ssh.service would not start, because it requires " + s.unmet}, false
	}
	for _, setting := range s.unit {
		// A trial gets its connection from gyrum, and starts no other program.
		escapesTrial := setting.KeyBegins("PrivateNetwork", "NetworkNamespace", "IPAddressDeny", "RestrictAddress", "RestrictNetwork",
			"SocketBindDeny", "ExecStartP", "ExecCondition", "Requi", "BindsTo", "Type")
		isOtherProgram := setting.Key == "ExecStart" && !strings.Contains(setting.Value, sshd[0])
		isNew := !slices.Contains(before.unit.Values(setting.Section, setting.Key), setting.Value)
		if (escapesTrial || isOtherProgram) && isNew {
			f.Doubt = "ssh.service has " + setting.String() + ", whose effect shows only when it restarts"
		}
	}
	if slices.Equal(s.Sandbox(), before.Sandbox()) {
		return f, false
	}
	if _, err := output(ctx, slices.Concat(s.Sandbox(), sshd, []string{"-t"})...); err != nil {
		return Forecast{Doubt: "sshd did not run with the new settings of ssh.service: " + err.Error()}, false
	}
	return f, true
}
