package services

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

func TestReadersOfAPath(t *testing.T) {
	for file, want := range map[string]string{
		"/etc/nginx/conf.d/a.conf":                 "nginx.service reload",
		"/etc/nginx/.htpasswd":                     "nginx.service ",
		"/etc/nginx-other/a.conf":                  "",
		"/etc/ssh/ssh_config":                      "",
		"/etc/php/8.2/apache2/php.ini":             "apache2.service reload",
		"/etc/php/8.4/mods-available/a.ini":        "apache2.service reload,php8.4-fpm.service reload, ",
		"/etc/php/$(reboot)/fpm/php.ini":           "",
		"/etc/postgresql/15/main/pg_hba.conf":      "postgresql@15-main.service reload",
		"/etc/postgresql/15/main/conf.d/a.conf":    "postgresql@15-main.service restart",
		"/etc/apache2/mods-enabled/mpm_event.load": "apache2.service restart",
	} {
		var got []string
		for _, s := range Readers(file) {
			got = append(got, s.Unit+" "+string(s.LoadOf(file)))
		}
		if strings.Join(got, ",") != want {
			t.Errorf("%s: got %q, want %q", file, got, want)
		}
	}
}

func hostWith(t testing.TB, contents map[string]string) Files {
	root, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for file, content := range contents {
		if err := os.MkdirAll(filepath.Dir(root+file), 0o755); err != nil {
			t.Fatal(err)
		}
		if target, isLink := strings.CutPrefix(content, "-> "); isLink {
			err = os.Symlink(target, root+file)
		} else {
			err = os.WriteFile(root+file, []byte(content), 0o644)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	return Disk(root)
}

func TestAConfigurationIsFollowed(t *testing.T) {
	files := hostWith(t, map[string]string{
		"/usr/sbin/nginx":                 "",
		"/etc/nginx/nginx.conf":           "http { include sites-enabled/*; include nginx.conf;\n# include /etc/old.conf;\n}",
		"/etc/nginx/sites-enabled/shop":   "-> ../sites-available/shop",
		"/etc/nginx/sites-available/shop": "server { root /srv/www; ssl_certificate \"/srv/tls/a.pem\"; auth_basic_user_file /srv/users; }",
		"/etc/nginx/sites-available/off":  "ssl_certificate /srv/tls/off.pem;",
	})
	installed := Installed(files)
	if len(installed) != 1 {
		t.Fatalf("installed: %v", installed)
	}
	c := installed[0].Configuration(files)
	for file, want := range map[string][2]bool{
		"/etc/nginx/sites-available/shop": {true, true},
		"/etc/nginx/sites-enabled/new":    {true, true},
		"/srv/tls/a.pem":                  {true, true},
		"/srv/users":                      {false, true},
		"/srv/www/index.html":             {},
		"/etc/old.conf":                   {},
		"/etc/nginx/sites-available/off":  {},
		"/srv/tls/off.pem":                {},
	} {
		if got := [2]bool{c.Loads(file), c.Mentions(file)}; got != want {
			t.Errorf("%s: loaded and mentioned are %v, want %v", file, got, want)
		}
	}
}

func TestTheTablesOfPostfix(t *testing.T) {
	got := postfixTables(hostWith(t, map[string]string{"/etc/postfix/main.cf": `local_recipient_maps = hash:/etc/aliases
transport_maps = hash:/etc/postfix/replaced
transport_maps = regexp:/etc/postfix/plain,
# a comment
  proxy:lmdb:$config_directory/transport
smtp_tls_session_cache_database = btree:/var/lib/postfix/cache
`}))
	want := []Table{
		{"/etc/aliases", "/etc/aliases.db", []string{"newaliases"}},
		{"/etc/postfix/transport", "/etc/postfix/transport.lmdb", []string{"postmap", "lmdb:/etc/postfix/transport"}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// oneText is a host on which every file has the same content, and no pattern matches more than itself.
type oneText string

func (o oneText) Read(string) []byte         { return []byte(o) }
func (o oneText) Resolve(file string) string { return file }
func (o oneText) Glob(pattern string) []string {
	if len(pattern) > 40 {
		return nil
	}
	return []string{pattern}
}

func FuzzConfiguration(f *testing.F) {
	f.Add("include a/*;\nssl_certificate /a;\n x = hash:/b\n")
	f.Fuzz(func(t *testing.T, text string) {
		for _, s := range Readers("/etc/postfix/main.cf") {
			c := s.Configuration(oneText(text))
			for _, file := range append(c.Loaded, c.Named...) {
				if !strings.HasPrefix(file, "/") {
					t.Errorf("%q is not absolute", file)
				}
			}
		}
	})
}

func TestWhatAServiceLoadsFromADirectory(t *testing.T) {
	files := hostWith(t, map[string]string{
		"/etc/haproxy/haproxy.cfg":  "ca-base /etc/ssl/certs\ncrt-base /etc/ssl/private\nbind :443 ssl crt site.pem crt /etc/haproxy/certs/\n",
		"/etc/ssl/private/site.pem": "",
		"/etc/dovecot/dovecot.conf": "ssl_client_ca_dir = /etc/ssl/certs\n",
		"/etc/postfix/main.cf":      "smtp_tls_CApath=/etc/ssl/certs\n",
		"/etc/mysql/my.cnf":         "!includedir /etc/mysql/conf.d/\n",
		"/etc/nginx/nginx.conf":     "include conf.d/*.conf; include conf.d/own; include sites-enabled/*;",
	})
	for _, c := range []struct {
		main, file string
		loads      bool
		missed     string
	}{
		{"/etc/haproxy", "/etc/ssl/private/other.key", false, ""},
		{"/etc/haproxy", "/etc/ssl/certs/other.pem", false, ""},
		{"/etc/haproxy", "/etc/ssl/private/site.pem", true, ""},
		{"/etc/haproxy", "/etc/haproxy/certs/new.pem", true, ""},
		{"/etc/dovecot", "/etc/ssl/certs/other.pem", false, ""},
		{"/etc/postfix", "/etc/ssl/certs/other.pem", false, ""},
		{"/etc/mysql", "/etc/mysql/conf.d/a.cnf", true, ""},
		{"/etc/mysql", "/etc/mysql/conf.d/a.conf", false, "*.cnf"},
		{"/etc/nginx", "/etc/nginx/conf.d/shop", false, "*.conf"},
		{"/etc/nginx", "/etc/nginx/conf.d/own", true, ""},
		{"/etc/nginx", "/etc/nginx/sites-enabled/shop", true, ""},
		{"/etc/nginx", "/etc/nginx/sites-available/shop", false, ""},
	} {
		config := Readers(c.main)[0].Configuration(files)
		if loads, missed := config.Loads(c.file), strings.Join(config.Missed(c.file), ","); loads != c.loads || missed != c.missed {
			t.Errorf("%+v: loaded is %v, and missed is %q", c, loads, missed)
		}
	}
}

func TestTheFixedPrefixExcludesNoMatch(t *testing.T) {
	for pattern, file := range map[string]string{
		"/etc/nginx": "/etc/nginx/conf.d/a.conf", "/etc/php/*/fpm": "/etc/php/8.2/fpm/php.ini", "/etc/rc?.d": "/etc/rc2.d/a",
		"/etc/[ab].conf": "/etc/b.conf", `/etc/a\ b`: "/etc/a b", "/etc/motd": "/etc/motd",
	} {
		if !matches(pattern, file) || matches(pattern, "/etc") || matches(pattern, "/srv"+file) {
			t.Errorf("%s must match %s, and nothing above or beside it", pattern, file)
		}
	}
}
