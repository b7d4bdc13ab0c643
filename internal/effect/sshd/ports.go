package sshd

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/nftables"
	"gyrum.ai/internal/backend/ufw"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/util/lazy"
)

// Access is what some actions do to the ports on which the host can be reached by SSH.
type Access struct {
	// Resources are those that change sshd or a firewall.
	Resources []string
	// Before and After are the ports on which sshd listens and that no firewall closes by accident.
	Before, After []string
	// Lockout is the reason why the actions would close the last such port, now or after a reboot.
	Lockout string
}

var restartsSSHD = lazy.Regexp(`(restart|reload|HUP).*\bsshd?\b|\bsshd?\b.*(restart|reload)`)

// portPlan has the ports of sshd while the host runs, and after its next boot.
type portPlan struct {
	running, boot []string
	// configured are those of the files, whether sshd runs or not. bySocket is set if ssh.socket has them.
	configured []string
	bySocket   bool
	// owner is the unit that listens.
	owner unitPlan
}

// Judge predicts the effect of actions, which are verbs by resource id. Without actions, it describes the host as it is. What
// cannot be read leads to no lock-out: the resources concerned report that themselves.
func (srv *Server) Judge(ctx context.Context, actions map[string]drift.Verb) (a Access) {
	var acting []*drift.Resource
	for _, res := range srv.host.Resources() {
		if actions[res.ID] == "" {
			continue
		}
		acting = append(acting, res)
		if _, _, isTable := nftables.Declared(res); isTable || ufw.Declares(res) || srv.ConfiguredBy(ctx, res) {
			a.Resources = append(a.Resources, res.ID)
		}
	}
	if len(actions) > 0 && len(a.Resources) == 0 {
		return a
	}
	before, after := srv.ports(ctx, nil, nil), srv.ports(ctx, acting, actions)
	if len(before.running)+len(before.boot) == 0 {
		return a
	}
	closedBefore, closedAfter := srv.closingFirewall(ctx, nil), srv.closingFirewall(ctx, acting)
	open := func(ports []string, closed func(string) string) []string {
		return slices.DeleteFunc(slices.Clone(ports), func(port string) bool { return closed(port) != "" })
	}
	a.Before, a.After = open(before.running, closedBefore), open(after.running, closedAfter)
	const lockout = "this plan would lock out SSH: "
	switch {
	case len(a.Before) > 0 && len(a.After) == 0 && len(after.running) > 0:
		port := after.running[0]
		a.Lockout = lockout + "sshd would listen on port " + port + ", which " + closedAfter(port)
		unit := sshService
		if after.bySocket {
			unit = sshSocket
		}
		if !slices.Contains(after.configured, port) {
			a.Lockout += "; to move sshd, declare " + unit + " with restart_on"
		} else if after.bySocket {
			a.Lockout += "; " + sshSocket + " sets that port"
		}
	case len(open(before.boot, closedBefore)) > 0 && len(open(after.boot, closedAfter)) == 0 && len(after.boot) > 0:
		a.Lockout = lockout + "after its next start, sshd would listen on port " + after.boot[0] + ", which " + closedAfter(after.boot[0])
	}
	return a
}

// ConfiguredBy reports whether a resource is one of sshd's units or configuration files.
func (srv *Server) ConfiguredBy(ctx context.Context, res *drift.Resource) bool {
	units := []string{sshService, sshSocket, "sshd.service"}
	if kind, name := res.Owned(); kind == drift.Unit {
		return slices.Contains(units, name)
	}
	p := declares.Path(res)
	if !mayConfigure(p) {
		return false
	}
	if d, ok := unitfile.DefinitionAt(p); ok {
		return slices.Contains(units, d.Name)
	}
	_, read := srv.declaredConfig(ctx).texts[srv.host.RealPath(p)]
	return read || p == sshdDefaults
}

// ports returns the ports that some resources leave. There are none if sshd is not installed, or its files cannot be read.
func (srv *Server) ports(ctx context.Context, acting []*drift.Resource, actions map[string]drift.Verb) portPlan {
	p := srv.portsInFiles(ctx, acting, actions)
	restarts := func(res *drift.Resource) bool { return restartsSSHD().MatchString(declares.Script(res)) }

	switch {
	case !p.owner.active:
	case p.owner.starts || slices.ContainsFunc(acting, restarts):
		p.running = p.configured
	case len(acting) > 0:
		p.running = srv.ports(ctx, nil, nil).running
	default:
		if srv.running != nil {
			p.running = srv.running.SSHPorts()
		}
		if len(p.running) == 0 {
			p.running = p.configured
		}
	}
	return p
}

// portsInFiles is ports without the running ones, for which the kernel has to list all its sockets.
func (srv *Server) portsInFiles(ctx context.Context, acting []*drift.Resource, actions map[string]drift.Verb) portPlan {
	var p portPlan
	source := srv.plannedFiles(ctx, acting, func(string, string, []byte) {})
	options, err := srv.optionsIn(source)
	source.Groups = func() ([]string, error) { return nil, nil } // no Match block sets a port
	config, unread := sshdconfig.Load(source, options, "root")
	listens, unlisted := srv.socketPorts(source)
	if cmp.Or(err, unread, unlisted) != nil || !config.Found {
		return p
	}
	if listens == nil {
		listens = config.Ports()
	}
	service, socket := srv.unitAfter(ctx, sshService, acting, actions), srv.unitAfter(ctx, sshSocket, acting, actions)
	if socket.enabled {
		p.boot = listens
	} else if service.enabled {
		p.boot = config.Ports()
	}
	p.owner = service
	p.configured, p.bySocket = config.Ports(), socket.active
	if p.bySocket {
		p.configured = listens
		p.owner = socket
	}
	return p
}

// unitPlan is the state in which actions leave a unit. starts includes a restart and a reload.
type unitPlan struct{ active, enabled, starts bool }

func (srv *Server) unitAfter(ctx context.Context, name string, acting []*drift.Resource, actions map[string]drift.Verb) (u unitPlan) {
	if active, enabled, err := srv.host.UnitState(ctx, name); err == nil { // otherwise only what the actions declare is known
		u.active, u.enabled = active, enabled
	}
	for _, res := range acting {
		if kind, owned := res.Owned(); kind != drift.Unit || strings.Replace(owned, "sshd.", "ssh.", 1) != name {
			continue
		}
		if state := res.Text("state"); state != "" {
			u.active = state == "started"
		}
		if enabled, isDeclared := declares.Enabled(res); isDeclared {
			u.enabled = enabled
		}
		u.starts = actions[res.ID] == drift.Start
	}
	return u
}

// socketPorts returns the TCP ports of ssh.socket. They are nil if a generator copies them from sshd_config, as on Ubuntu.
func (srv *Server) socketPorts(source sshdconfig.Source) (ports []string, err error) {
	settings, err := srv.unitSettingsIn(source, sshSocket)
	if err != nil {
		return nil, err
	}
	for _, address := range settings.Values("Socket", "ListenStream") {
		if port := address[strings.LastIndexByte(address, ':')+1:]; strings.Trim(port, "0123456789") == "" && !slices.Contains(ports, port) {
			ports = append(ports, port)
		}
	}
	hasGenerator, _, err := srv.host.Tree().Exists("/lib/systemd/system-generators/sshd-socket-generator")
	isGenerated := err == nil && hasGenerator && slices.Equal(ports, []string{"22"}) // an error must not hide the unit's own ports
	if isGenerated {
		return nil, nil
	}
	return ports, nil
}

// PossiblePorts returns the ports on which sshd listens, or will once all resources are applied. Judge knows which of them a plan leaves.
func (srv *Server) PossiblePorts(ctx context.Context) []string {
	now := srv.ports(ctx, nil, nil)
	return slices.Concat(srv.portsInFiles(ctx, srv.host.Resources(), nil).configured, now.running, now.configured)
}

// DeclaredPorts returns the ports that sshd's files and an enabled ssh.socket have once all resources are applied. They are the same
// before, during and after an apply, even one that installs sshd.
func (srv *Server) DeclaredPorts(ctx context.Context) ([]string, error) {
	all := srv.host.Resources()
	source := srv.plannedFiles(ctx, all, func(string, string, []byte) {})
	source.Groups = func() ([]string, error) { return nil, nil } // no Match block sets a port
	read := source.Read
	source.Read = func(p string) ([]byte, error) {
		text, err := read(p)
		if text == nil && err == nil && p == sshdconfig.Main {
			return []byte(packagedInclude), nil
		}
		return text, err
	}
	options, err := srv.optionsIn(source)
	config, unread := sshdconfig.Load(source, options, "root")
	listens, unlisted := srv.socketPorts(source)
	err = cmp.Or(err, unread, unlisted)
	if err != nil {
		return nil, fmt.Errorf("the ports of sshd are unknown: %w", err)
	}
	ports := slices.Clone(config.Ports())
	if srv.socketStaysEnabled(ctx) {
		ports = append(ports, listens...)
	}
	slices.Sort(ports)
	return slices.Compact(ports), nil
}

func (srv *Server) socketStaysEnabled(ctx context.Context) bool {
	for _, res := range srv.host.Resources() {
		if kind, name := res.Owned(); kind != drift.Unit || name != sshSocket {
			continue
		}
		if enabled, isDeclared := declares.Enabled(res); isDeclared {
			return enabled
		}
	}
	return srv.unitAfter(ctx, sshSocket, nil, nil).enabled
}

// packagedInclude is the only line of the package's sshd_config that concerns the ports.
const packagedInclude = "Include /etc/ssh/sshd_config.d/*.conf\n"
