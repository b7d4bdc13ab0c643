package adopt

import (
	"strings"
	"testing"
)

func TestLeftOutFilesAreNamed(t *testing.T) {
	m, err := Read(t.Context(), machine(t, map[string]string{"/etc/fstab": "x\n", "/etc/hosts": "x\n", "/etc/environment": "", "/var/spool/cron/crontabs/deploy": "x\n"}))
	if err != nil {
		t.Fatal(err)
	}
	notes := m.LeftOut(Declared{Paths: []string{"/etc/hosts"}})
	if len(notes) != 2 || !strings.HasPrefix(notes[0], "/etc/fstab ") || !strings.HasPrefix(notes[1], "/var/spool/cron/crontabs/deploy ") {
		t.Errorf("notes: %q", notes)
	}
	roles, err := m.Take([]string{"package:nginx", "file:/etc/nginx/nginx.conf"}, "", Declared{Paths: []string{"/etc/nginx/sites-enabled/www"}})
	if err != nil {
		t.Fatal(err)
	}
	if text := string(roles[0].YAML()); strings.Count(text, "nginx.conf") != 1 || strings.Contains(text, "www") {
		t.Errorf("a file is declared twice:\n%s", text)
	}
	if notes := roles[0].Notes; len(notes) != 1 || !strings.HasPrefix(notes[0], "/etc/nginx/made-by-script ") {
		t.Errorf("notes: %q", notes)
	}
}
