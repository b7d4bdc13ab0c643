package manifest

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/placeholder"
)

// unitSecret finds a secret among the settings of a unit. The manager shows those to every user, whatever the mode of the file.
func (d *Declared) unitSecret() (Pitfall, bool) {
	if len(d.Secrets) == 0 || !d.present {
		return Pitfall{}, false
	}
	// Elsewhere, a file with the name of a unit may be linked into systemd's directories, or belong to another program.
	certain := readBySystemd(d.Path)
	if !certain && !unitfile.IsUnit(path.Base(d.Path)) {
		return Pitfall{}, false
	}
	p := Pitfall{Of: d, Rule: RuleUnitSecret, Hint: `write the secret into an env with mode "0600", and name that file in EnvironmentFile=`}
	if _, whole := d.Secrets["content"]; whole {
		p.Message, p.Uncertain = "the content is a secret, but every user can read the settings of a unit with systemctl show", true
		return p, certain
	}
	for _, key := range d.keysWithSecrets() {
		if key == "Environment" || certain && key != "SetCredentialEncrypted" {
			p.Message = "every user can read the secret in " + key + "= with systemctl show, and systemd expands each % in it"
			return p, true
		}
	}
	return Pitfall{}, false
}

// IsUnitFile reports whether a resource writes to a file in which systemd expands specifiers.
func (d *Declared) IsUnitFile() bool { return d.present && readBySystemd(d.Path) }

// readBySystemd reports whether a path is that of a unit file, drop-in or quadlet of the system or of a user, or of a manager's own settings.
func readBySystemd(file string) bool {
	if !strings.Contains(file, "/systemd/") {
		return false
	}
	if strings.Contains(file, "/containers/systemd/") {
		return unitfile.QuadletName(file)
	}
	name := path.Base(file)
	if of, dropIn := strings.CutSuffix(path.Base(path.Dir(file)), ".d"); dropIn && path.Ext(name) == ".conf" {
		name = of
	}
	return unitfile.IsUnit(name) || slices.Contains([]string{"service", "socket", "mount", "system.conf", "user.conf"}, name)
}

// keysWithSecrets returns the keys whose values have a placeholder, if the resource's text has systemd's syntax (systemd.syntax(7)).
func (d *Declared) keysWithSecrets() (keys []string) {
	if d.Traits().Render == drift.RenderEntry {
		return []string{d.Node.Str("key")}
	}
	_, text, _ := d.template() // placeholders has reported the error
	joined := ""
	for line := range strings.Lines(text + "\n\n") {
		line = strings.TrimSpace(line)
		if strings.HasPrefix(line, "#") || strings.HasPrefix(line, ";") {
			continue
		}
		if joined += line; strings.HasSuffix(line, `\`) {
			continue
		}
		if key, value, _ := strings.Cut(joined, "="); placeholder.Find(value) != "" {
			keys = append(keys, strings.TrimSpace(key))
		}
		joined = ""
	}
	return keys
}
