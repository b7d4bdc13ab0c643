package discover

import (
	"strings"
	"testing"
)

func TestADeletedDefaultPageStaysAway(t *testing.T) {
	for _, isDeleted := range []bool{true, false} {
		files := map[string]string{
			"/etc/nginx/sites-enabled/www":             "server {\n  root /var/www/html;\n}\n",
			"/var/lib/dpkg/info/nginx-common.postinst": "cp /usr/share/nginx/index.html /var/www/html/index.html\n",
			"/var/www/html/index.php":                  "<?php\n$user = 'shop';\n$password = 'secret';\n",
		}
		if !isDeleted {
			files["/var/www/html/index.html"] = "hello\n"
		}
		text, roles := proposed(t, machine(t, files), Declared{})

		if strings.Contains(text, "path: /var/www/html/index.html, state: absent") != isDeleted {
			t.Errorf("deleted: %v, proposed:\n%s", isDeleted, text)
		}
		for _, r := range roles {
			if notes := strings.Join(r.Notes, "\n"); strings.Contains(notes, "it also stands in") {
				t.Errorf("the placeholder counts as the password: %s", notes)
			}
		}
	}
}
