package discover

import (
	"path/filepath"
	"strings"
)

// createVolatile adds the command that creates what a file in tmpfiles.d puts into /run. Otherwise, a service on another host would lack
// that until the next boot.
func (r *Role) createVolatile(m *Machine, f *file) {
	if filepath.Dir(f.path) != "/etc/tmpfiles.d" || filepath.Ext(f.path) != ".conf" {
		return
	}
	creates := ""
	for line := range strings.Lines(string(f.raw)) {
		words := strings.Fields(line) // TYPE PATH MODE USER GROUP
		if len(words) < 2 || !strings.Contains(" d D f f+ F L L+ p p+ ", " "+words[0]+" ") {
			continue
		}
		r.runsAs = append(r.runsAs, words[min(3, len(words)):min(5, len(words))]...)
		if _, err := m.stat(words[1]); err == nil && creates == "" && volatile().MatchString(words[1]) {
			creates = filepath.Clean(words[1])
		}
	}
	if creates != "" {
		x := NewResource("command", "id", "command:tmpfiles-"+RoleName(strings.TrimSuffix(filepath.Base(f.path), ".conf")))
		x.Set("run", []string{"systemd-tmpfiles", "--create", f.path})
		x.Set("creates", creates)
		x.Set("run_on", r.idsOf(f.path))
		r.Resources = append(r.Resources, x)
		r.upToDate = append(r.upToDate, x.ID())
	}
}
