package changetest

import (
	"context"
	"maps"
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/host"
)

// Nginx is the unit that InstallNginx adds, and Sites the directory whose files it reads.
const (
	Nginx = "nginx.service"
	Sites = "/etc/nginx/conf.d"
)

// InstallNginx adds a running web server. Its test rejects a site that has the word Broken, and two sites with the same first line.
func (m *Machine) InstallNginx() error {
	m.FS.AddFile("/usr/sbin/nginx", "", 0o755)
	m.FS.AddFile("/etc/nginx/nginx.conf", "include "+Sites+"/*.conf;\n", 0o644)
	m.FS.AddDir(Sites, 0o755, 0, 0)
	m.FS.AddFile("/usr/lib/systemd/system/"+Nginx, "[Service]\nExecStart=/usr/sbin/nginx\n", 0o644)
	m.Units.SetEnabled(Nginx, true)
	m.hasNginx = true
	return m.Units.Set(Nginx, true)
}

// preview implements host.Preview. Every test but that of nginx passes.
func (m *Machine) preview(_ context.Context, changes []host.PathChange, commands []host.CommandSpec) ([]host.CommandOutcome, error) {
	outcomes := make([]host.CommandOutcome, len(commands))
	for i, command := range commands {
		if !strings.Contains(strings.Join(command.Argv, " "), "nginx -t") {
			continue
		}
		if why := m.NginxError(changes...); why != "" {
			outcomes[i] = host.CommandOutcome{Exit: 1, Stderr: host.CommandOutput{Head: "nginx: [emerg] " + why + "\n"}}
		}
	}
	return outcomes, nil
}

// NginxError returns why nginx would reject its sites after some changes, or "".
func (m *Machine) NginxError(changes ...host.PathChange) string {
	sites := map[string]string{}
	for file := range m.FS.Dump() {
		sites[file] = m.Content(file)
	}
	for _, c := range changes {
		sites[c.Path] = string(c.Content)
		if c.From != "" {
			sites[c.Path] = m.Content(c.From)
		}
	}
	seen := map[string]bool{}
	for _, file := range slices.Sorted(maps.Keys(sites)) {
		first, _, _ := strings.Cut(sites[file], "\n")
		switch {
		case path.Dir(file) != Sites || path.Ext(file) != ".conf" || first == "":
		case strings.Contains(sites[file], Broken):
			return "unknown directive in " + file
		case seen[first]:
			return "a duplicate default server in " + file
		default:
			seen[first] = true
		}
	}
	return ""
}
