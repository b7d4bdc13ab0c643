package loginpath

import (
	"context"
	"slices"
	"strings"
)

// Service is ssh.service as systemd will start it the next time.
type Service struct {
	unit settings
	// unmet is a condition that keeps systemd from starting it, or "".
	unmet string
}

// ObserveService reads ssh.service and tests its conditions.
func ObserveService(ctx context.Context) Service {
	s := Service{unit: readUnit(ctx, "ssh.service")}
	var conditions []string
	for _, setting := range s.unit {
		isCondition := setting.section == "Unit" && hasPrefixIn(setting.key, "Condition", "Assert")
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
		controlsLife := hasPrefixIn(setting.key, "Exec", "Type", "Restart", "RuntimeDirectory", "Kill", "Notify", "PIDFile", "Timeout",
			"Watchdog", "Standard", "StartLimit", "Sockets")
		if setting.section == "Service" && !controlsLife {
			command = append(command, "--property="+setting.String())
		}
	}
	return append(command, "--")
}

// Judge returns what the change of the service means for the next start of sshd, whose command line is given. needsTrial is set if
// only a login to an sshd in the new Sandbox can show the rest.
func (s Service) Judge(ctx context.Context, before Service, sshd []string) (f Forecast, needsTrial bool) {
	if s.unmet != "" && before.unmet == "" {
		return Forecast{Lockout: "ssh.service would not start, because it requires " + s.unmet}, false
	}
	for _, setting := range s.unit {
		// A trial gets its connection from gyrum, and starts no other program.
		escapesTrial := hasPrefixIn(setting.key, "PrivateNetwork", "NetworkNamespace", "IPAddressDeny", "RestrictAddress", "RestrictNetwork",
			"SocketBindDeny", "ExecStartP", "ExecCondition", "Requi", "BindsTo", "Type")
		isOtherProgram := setting.key == "ExecStart" && !strings.Contains(setting.value, sshd[0])
		if (escapesTrial || isOtherProgram) && !slices.Contains(before.unit, setting) {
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
