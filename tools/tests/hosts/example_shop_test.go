package hosts

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// One YAML role sets up a web stack on two hosts with different values. The services confirm them.
func TestExampleShop(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	lines := 0
	for _, name := range []string{"host-roles/shop.yaml", "host-roles/shop/files/site.tmpl", "hosts/shop-1.yaml", "hosts/shop-2.yaml"} {
		text, err := readRepository("examples/" + name)
		if err != nil {
			t.Fatal(err)
		}
		lines += len(strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }))
	}
	if lines > 75 {
		t.Errorf("the role, its template and both hosts have %d lines", lines)
	}
	const password = `it's a "p@ss" \ ${value:port}`
	for _, host := range []struct{ name, port, site, bytes, calendar, enabled string }{
		{"shop-1", "8080", "shop.example", "67108864", "00:00:00", "default shop.example static.example"},
		{"shop-2", "8443", "blog.example", "134217728", "03:30:00", "blog.example default"},
	} {
		t.Run(host.name, func(t *testing.T) {
			t.Parallel()
			m := &managed{t: t, catalog: t.TempDir()}
			if err := errors.Join(os.Chmod(m.catalog, 0o755), os.CopyFS(m.catalog, os.DirFS(filepath.Join(repository(), "examples")))); err != nil {
				t.Fatal(err)
			}
			recipe := realhost.WithArchive()
			recipe.Archive = []string{"nginx", "php8.2-fpm", "redis-server", "openssh-server"}
			recipe.Installed = recipe.Archive
			m.Host = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: host.name, Binds: []realhost.Bind{
				{Outside: m.catalog, Inside: "/c"}, ownCache(t), {Outside: program, Inside: "/opt/gyrum"},
			}})
			private, public := sshKey(t)
			m.replace("hosts/"+host.name+".yaml", "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIJfkNV4OS33ImTXvorZr72q4v5XhVEQKfvqsxOEJ/XaR ann", public)
			m.Write("/root/key", private)
			m.Shell("chmod 600 /root/key; install -d -m 700 /etc/gyrum /etc/gyrum/secrets")
			m.secret("redis", password+"\n")

			if o := m.apply("--host", host.name); o.code != 0 {
				t.Fatalf("apply: %s", o)
			}
			if o := m.check("--host", host.name); o.code != 0 || o.drifted() != "" {
				t.Fatalf("check after apply: %s", o)
			}
			// The harness shares these files between hosts. tar fails if another host's preparation links one while it is read.
			m.Shell("mount -t tmpfs tmpfs /srv/repo")

			get := func(site string) string {
				return `echo '<?php echo 6 * 7;' | ssh -i /root/key -o BatchMode=yes -o StrictHostKeyChecking=accept-new deploy@127.0.0.1 "cat >/srv/` + site + `/a.php"
					exec 3<>/dev/tcp/127.0.0.1/` + host.port + `; printf 'GET /a.php HTTP/1.0\r\nHost: ` + site + `\r\n\r\n' >&3; tail -1 <&3`
			}
			answers := map[string]string{
				get(host.site): "42",
				"redis-cli config get maxmemory | tail -1":                                            host.bytes,
				"env -u REDISCLI_AUTH redis-cli ping":                                                 "NOAUTH Authentication required.",
				"systemctl show -P TimersCalendar backup.timer | grep -o '[0-9:]\\{8\\} ;' | head -1": host.calendar + " ;",
				"systemctl is-active backup.timer":                                                    "active",
				"echo $(ls /etc/nginx/sites-enabled)":                                                 host.enabled,
				"systemctl start backup.service && tar -tf /var/backups/" + host.name + ".tar.gz | grep -x srv/" + host.site + "/": "srv/" + host.site + "/",
			}
			if host.name == "shop-1" {
				answers[get("static.example")] = "<?php echo 6 * 7;"
			}
			for ask, want := range answers {
				if r := m.RunWith([]string{"REDISCLI_AUTH=" + password}, "", "bash", "-c", ask); strings.TrimSpace(r.Stdout) != want {
					t.Errorf("%s\nwant %q, got %s", ask, want, r)
				}
			}
		})
	}
}
