package remote

import (
	"cmp"
	"context"
	"os/exec"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/loginpath"
	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
)

// Access describes a change that is likely to lock the controller out.
type Access struct {
	// Resources change something that the login needs, in a way that no undo can reverse.
	Resources []string `json:"resources"`
	// Before and After are the open ports of sshd, if the change concerns sshd or a firewall.
	Before []string `json:"before,omitempty"`
	After  []string `json:"after,omitempty"`
}

// AccessOf returns the risks of a plan for the login that this process serves, or nil if it sees none.
func AccessOf(ctx context.Context, e *engine.Engine, plan *drift.Report) *Access {
	a := &Access{}
	a.Before, a.After = e.Judge().SSHPorts(ctx, plan)
	for _, it := range plan.Items {
		if it.Severity != drift.SeverityDrift || !isNeededByLogin(it) {
			continue
		}
		if lost := e.Lost(ctx, &drift.Report{Items: []drift.Item{it}}); len(lost) > 0 {
			a.Resources = append(a.Resources, it.Resource.ID)
		}
	}
	if len(a.Closed()) == 0 && len(a.Resources) == 0 {
		return nil
	}
	return a
}

// isNeededByLogin reports whether an item is about the login's account, or about a directory with its keys or settings.
func isNeededByLogin(it drift.Item) bool {
	if it.Resource.ID == string(drift.User)+":"+change.LoginUser() {
		return true
	}
	dir := canonical.Members(it.Declared).Text("path")
	return dir != "" && loginpath.Holds(dir, change.LoginUser())
}

// Closed returns the ports that the change closes.
func (a *Access) Closed() []string {
	return slices.DeleteFunc(slices.Clone(a.Before), func(port string) bool { return slices.Contains(a.After, port) })
}

// maxNewPorts limits the ports that are tried. The host names them.
const maxNewPorts = 4

// Follow makes Reconnect try the ports to which a change moves sshd, and accept only the host key that is known for the old one. It does
// nothing if ssh connects to another port than sshd listens on, as through NAT: the new one could then be another machine's. a may be nil.
func (c *Client) Follow(ctx context.Context, t *Target, a *Access) {
	t.newPorts = nil
	if a == nil || len(a.After) == 0 || len(a.Closed()) == 0 || CheckDestination(t.Destination) != nil {
		return
	}
	args := []string{"ssh", "-G"}
	if c.Config != "" {
		args = append(args, "-F", c.Config)
	}
	ctx, cancel := context.WithTimeout(ctx, c.ConnectTimeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, "/usr/bin/env", append(args, "--", t.Destination)...)
	cmd.Env = c.Env
	out, _ := cmd.Output() // without the settings, the login stays at its port
	settings := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), " ")
		settings[name] = value
	}
	old, known := settings["port"], settings["hostname"]
	if !slices.Contains(a.Closed(), old) {
		return
	}
	if old != "22" {
		known = "[" + known + "]:" + old
	}
	t.keyAlias = cmp.Or(settings["hostkeyalias"], known)
	for _, text := range a.After {
		port, err := strconv.ParseUint(text, 10, 16)
		if err == nil && !slices.Contains(t.newPorts, int(port)) && len(t.newPorts) < maxNewPorts {
			t.newPorts = append(t.newPorts, int(port))
		}
	}
}

const uriScheme = "ssh://"

// WithUser returns a destination with another user.
func WithUser(destination, user string) string {
	rest, isURI := strings.CutPrefix(destination, uriScheme)
	rest = user + "@" + rest[strings.LastIndex(rest, "@")+1:]
	if isURI {
		return uriScheme + rest
	}
	return rest
}

// WithPort returns a destination with another port, unless that is 0. It returns "" for an IPv6 address, whose port only ssh_config can set.
func WithPort(destination string, port int) string {
	if port == 0 {
		return destination
	}
	rest, isURI := strings.CutPrefix(destination, uriScheme)
	if isURI {
		rest, _, _ = strings.Cut(rest, ":")
	} else if strings.Contains(rest, ":") {
		return ""
	}
	return uriScheme + rest + ":" + strconv.Itoa(port)
}
