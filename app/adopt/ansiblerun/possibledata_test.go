package ansiblerun

import (
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/rehearse/hostscan"
)

func TestASavedRoleOmitsPossibleData(t *testing.T) {
	const command = "cd /srv/app; echo x >/srv/app/named; cp /tmp/new 'relative'\ntar -C /opt/shop/ -xf /tmp/shop.tar"
	started := time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)
	for file, c := range map[string]struct {
		content   string
		isOmitted bool
	}{
		"/srv/app/db":           {"new", true},
		"/var/lib/shop/shop.db": {"new", true},
		"/opt/shop/state.json":  {"new", true},
		"/srv/app/named":        {"new", false},
		"/srv/app/relative":     {"new", false},
		"/opt/shop/lib/main.py": {"new", false},
		"/srv/app/same":         {"old", false},
		"/etc/app.conf":         {"new", false},
	} {
		entry := aFile
		entry.Modified = started.UnixNano()
		if strings.HasPrefix(file, "/opt/shop/lib") { // from the archive
			entry.Modified = started.Add(-time.Hour).UnixNano()
		}
		files := map[string]hostscan.Entry{file: entry, "/etc/other": aFile}
		d := mustDerive(t, &recording{
			Steps:    []*step{{task: task{Name: "sh", Module: scriptModule}, Files: files}},
			State:    hostscan.State{Files: files},
			Contents: map[string][]byte{file: []byte(c.content), "/etc/other": nil},
			Script:   &scriptOutcome{earlier: map[string]string{file: "old"}, text: command, started: started},
		})

		role := string(d.roles[0].YAML())
		isDeclared := strings.Contains(role, "path: "+file)
		isListed := len(d.notConverted) == 1 && d.notConverted[0].Subject == file
		if isDeclared == c.isOmitted || isListed != c.isOmitted {
			t.Errorf("%s: not converted are %+v, and the role is\n%s", file, d.notConverted, role)
		}
	}
}
