package discover

import (
	"bytes"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/util/tool"
)

// lingerDir has a file for each user whose services run without a login.
const lingerDir = "/var/lib/systemd/linger"

// lingering makes a role for each such user. It is not the role for people, because a user's services may need those of other roles.
func (p *proposal) lingering() {
	entries, _ := os.ReadDir(p.m.host.path(lingerDir)) // it exists only after loginctl enable-linger
	for _, e := range entries {
		f := p.m.look(lingerDir + "/" + e.Name())
		_, exists := p.m.userCalled(e.Name())
		if f == nil || !exists || p.isPlaced(f.path) {
			continue
		}
		r := p.role(e.Name()+"-services", "The services that "+e.Name()+" runs without a login.")
		commands := p.addLinger(r, f)
		r.Resources = append(r.Resources, commands...)
	}
}

// takeLinger declares the file of one user after that user.
func (p *proposal) takeLinger(f *file) (*Role, []Resource, error) {
	role := roleUsers
	for _, known := range p.known.Resources {
		if known.ID == "user:"+filepath.Base(f.path) && known.Role != catalog.BaseRole {
			role = known.Role
		}
	}
	r := p.role(role, usersText)
	return r, p.addLinger(r, f), nil
}

// addLinger adds a file in lingerDir and its user's units to a role, and returns the commands with which they take effect. logind reads
// the directory only when it starts.
func (p *proposal) addLinger(r *Role, f *file) []Resource {
	name := filepath.Base(f.path)
	r.addFile(p.m, f)
	r.runsAs = append(r.runsAs, name)
	r.needs = append(r.needs, "libpam-systemd")
	enable := NewResource("command", "id", "command:enable-linger-"+RoleName(name))
	enable.Set("run", []string{"loginctl", "enable-linger", name})
	enable.Set("run_on", []string{"file:" + f.path})
	commands := []Resource{enable}
	if u, exists := p.m.userCalled(name); exists {
		commands = append(commands, p.addUserUnits(r, u)...)
	}
	for _, x := range commands {
		r.upToDate = append(r.upToDate, x.ID())
	}
	return commands
}

// addUserUnits adds the units in a user's home directory and the files that they name. It returns the command that loads them, if
// there are any.
func (p *proposal) addUserUnits(r *Role, u user) []Resource {
	var inputs, enabled []string
	before := len(r.added)
	_ = filepath.WalkDir(p.m.host.path(u.home+"/.config/systemd/user"), func(name string, _ fs.DirEntry, _ error) error { // look skips what cannot be read
		f := p.m.look(p.m.host.name(name))
		if f == nil || f.tooLarge || p.isPlaced(f.path) {
			return nil
		}
		r.addFile(p.m, f)
		p.follow(r, &file{path: f.path, raw: bytes.ReplaceAll(f.raw, []byte("%h"), []byte(u.home))})
		if f.target != "" && strings.HasSuffix(filepath.Dir(f.path), ".target.wants") {
			enabled = append(enabled, tool.ShellQuote(filepath.Base(f.path)))
		}
		return nil
	})
	p.followAll()
	for _, f := range r.added[before:] {
		inputs = append(inputs, r.idsOf(f.path)...)
	}
	if len(inputs) == 0 {
		return nil
	}
	const manager = `runuser -u "$user" -- env XDG_RUNTIME_DIR="/run/user/$uid" systemctl --user `
	lines := []string{"set -e", "user=" + tool.ShellQuote(u.name), `uid=$(id -u "$user")`, `systemctl start "user@$uid.service"`, manager + "daemon-reload"}
	if len(enabled) > 0 {
		lines = append(lines, manager+"restart -- "+strings.Join(enabled, " "))
	}
	x := NewResource("command", "id", "command:load-units-of-"+RoleName(u.name))
	x.Comment = "A check compares the files of these units, but does not see whether they run."
	x.Set("run", strings.Join(lines, "\n"))
	x.Set("run_on", inputs)
	return []Resource{x}
}

// idsOf returns the ids of the role's resources that manage a path.
func (r *Role) idsOf(path string) (ids []string) {
	for _, x := range r.Resources {
		if x.path() == path {
			ids = append(ids, x.ID())
		}
	}
	return ids
}

func (m *Machine) userCalled(name string) (user, bool) {
	at := slices.IndexFunc(m.accounts.users, func(u user) bool { return u.name == name })
	if at < 0 {
		return user{}, false
	}
	return m.accounts.users[at], true
}
