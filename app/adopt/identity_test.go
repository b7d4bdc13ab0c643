package adopt

import (
	"net/netip"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
)

var ownAddresses = []netip.Addr{netip.MustParseAddr("10.9.0.2"), netip.MustParseAddr("2001:db8::2")}

func TestWhatNamesThisMachine(t *testing.T) {
	const hosts = "127.0.0.1 localhost\n127.0.1.1 mail.example.org mail\n# 10.0.0.1 mail.old.org\n"
	for hostname, texts := range map[string]struct{ naming, other []string }{
		"web-1": {
			naming: []string{
				"local-address=127.0.0.1, 10.9.0.2", "listen 10.9.0.2:80;", "a\nAddress = 10.9.0.2/24\nb",
				"listen [2001:db8::2]:80;", "bind 2001:DB8:0:0:0:0:0:2", "rsync a /backup/web-1/", "name: WEB-1.example.org",
			},
			other: []string{
				"10.9.0.21", "110.9.0.2", "1.10.9.0.2", "2001:db8::21", "2001:db8::2:1", "web-10", "old-web-1", "web-1-db",
				"a\n  # 10.9.0.2\n; web-1\n// web-1", "port 80 # on web-1", "ssh-ed25519 AAAA root@web-1", "127.0.0.1",
			},
		},
		"mail": {
			naming: []string{
				"myhostname = mail", "mydestination = localhost, mail, b", "  server_name a mail;", "ServerName mail",
				"Server=mail", "url = http://mail:80/", "MAILTO=root@mail", "mail\n", "<hostname>mail</hostname>",
				"cert = /etc/letsencrypt/live/mail.example.org/cert.pem", "@ IN MX 10 mail.example.org.",
			},
			other: []string{
				"mail_location = /var/mail/%u", "group = mail", "mail.* -/var/log/mail.log", "mail {\n}", "mail.old.org",
				"relayhost = mail.provider.com", "Description=The server for mail", "df | mail root",
				"server_root = /srv/mail", "mail.example.org.uk", "host all mail 10.0.0.0/8 md5", "server { user mail; }",
			},
		},
		"db.example.org": {naming: []string{"a db.example.org", "host = db"}, other: []string{"a db", "db.example.com"}},
		"localhost":      {other: []string{"host = localhost"}},
	} {
		id := identity{addresses: ownAddresses, names: namePatterns(hostname, hosts)}
		for _, text := range slices.Concat(texts.naming, texts.other) {
			want := slices.Contains(texts.naming, text)
			if id.isIn(text) != want {
				t.Errorf("on %s, %q: want %t", hostname, text, want)
			}
		}
	}
}

func TestEachFormOfAFileCanNameThisMachine(t *testing.T) {
	path := t.TempDir() + "/encrypted"
	err := os.WriteFile(path, []byte("bind 10.9.0.2\n"), 0o600)
	if err != nil {
		t.Fatal(err)
	}
	job := discover.NewResource("cron_job", "name", "ping")
	job.Set("command", "ping 10.9.0.2")
	line := discover.NewResource("line", "path", "/etc/a")
	line.Set("key", "listen")
	line.Set("line", "listen=10.9.0.2")
	removed := line
	removed.Set("state", "absent")
	role := &discover.Role{Resources: []discover.Resource{
		discover.NewResource("file", "path", path), job, line, removed, {Comment: "10.9.0.2"},
	}}

	got := strings.Join(identity{addresses: ownAddresses}.resourcesIn(role), " ")
	if got != "file:"+path+" cron_job:ping line:/etc/a#listen" {
		t.Error(got)
	}
}
