package discover

import (
	"strings"
	"testing"
)

func TestLeftOutFilesAreNamed(t *testing.T) {
	h := machine(t, map[string]string{
		"/etc/fstab": "x\n", "/etc/hosts": "x\n", "/etc/nginx/made-by-script": "no template\n", "/usr/sbin/nginx": "",
	})
	h.Run = replacing(h.Run, runningNginx, disabledNginx) // or its doubtful file would be taken
	m := readMachine(t, h)

	s := adoptAll(t, m, Declared{Paths: []string{"/etc/hosts"}})
	for path, want := range map[string]bool{
		"/etc/hosts": true, "/etc/fstab": false, "/etc/machine-id": false, "/etc/nginx/made-by-script": false,
		"/etc/ssh/ssh_host_ed25519_key": false,
	} {
		if s.Covers(path) != want {
			t.Errorf("%s is covered: %t", path, !want)
		}
	}

	known := Declared{Paths: []string{"/etc/nginx/sites-enabled/www"}}
	roles, err := adoptSome(t, m, []string{"package:nginx", "file:/etc/nginx/nginx.conf"}, "", known)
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
