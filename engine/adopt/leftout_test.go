package adopt

import (
	"strings"
	"testing"
)

func TestLeftOutFilesAreNamed(t *testing.T) {
	h := machine(t, map[string]string{
		"/etc/fstab": "x\n", "/etc/hosts": "x\n", "/etc/environment": "", "/etc/nginx/made-by-script": "no template\n",
		"/usr/sbin/nginx": "",
	})
	h.Run = replacing(h.Run, runningNginx, disabledNginx) // or its doubtful file would be taken
	m, err := Read(t.Context(), h)
	if err != nil {
		t.Fatal(err)
	}
	notes := m.LeftOut(Declared{Paths: []string{"/etc/hosts"}})
	if got := strings.ReplaceAll(strings.Join(notes, " "), " was left out", ""); got != "/etc/fstab /etc/machine-id /etc/nginx/made-by-script /etc/ssh/ssh_host_ed25519_key" {
		t.Errorf("notes: %q", notes)
	}
	roles, err := adoptSome(t, m, []string{"package:nginx", "file:/etc/nginx/nginx.conf"}, "", Declared{Paths: []string{"/etc/nginx/sites-enabled/www"}})
	if err != nil {
		t.Fatal(err)
	}
	if text := string(roles[0].YAML()); strings.Count(text, "nginx.conf") != 1 || strings.Contains(text, "www") {
		t.Errorf("a file is declared twice:\n%s", text)
	}
	if omitted := roles[0].Omitted; len(omitted) != 1 || omitted[0].Adopt[0] != "file:/etc/nginx/made-by-script" {
		t.Errorf("omitted: %v", omitted)
	}
}
