package passwords

import (
	"cmp"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
)

// separated returns the template of a text and its passwords, or the obstacle that keeps it from having one.
func separated(t *testing.T, f File, known ...string) (template string, values []string) {
	t.Helper()
	text := Read(f)
	text.Mark(known)
	text.MarkDoubtful()
	if obstacle := text.Obstacle(); obstacle != "" {
		return string(obstacle), nil
	}
	for _, p := range text.Places() {
		values = append(values, p.Value)
	}
	template, err := text.Template(func(value string) string { return string(rune('a' + slices.Index(values, value))) })
	if err != nil {
		t.Errorf("%q: %v", f.Content, err)
	}
	return template, values
}

func TestPasswordsBecomePlaceholders(t *testing.T) {
	for _, c := range []struct{ path, content, want, value string }{
		{"a.ini", "[db]\r\npassword = correct horse; battery # old\r\n", "[db]\r\npassword = ${secret:a} # old\r\n", "correct horse; battery"},
		{"a.ini", "user = shop\npassword = shop\npath = /srv/shop", "user = shop\npassword = ${secret:a}\npath = /srv/shop", "shop"},
		{"a.ini", "password=$x9!Qz7#k\n", "password=${secret:a}\n", "$x9!Qz7#k"},
		{"a.ini", "password=/k3Jd8s+Qm2Lx\n", "password=${secret:a}\n", "/k3Jd8s+Qm2Lx"},
		{"a.ini", "a = ${secret:x} $${secret:y}\npassword=one1", "a = $${secret:x} $$$${secret:y}\npassword=${secret:a}", "one1"},
		{"a.cnf", `password="a#b\"c"`, `password="${secret:a|json}"`, `a#b"c`},
		{"a.yml", "db:\n  password: 'it''s'\n", "db:\n  password: '${secret:a|standard_sql}'\n", "it's"},
		{"a.yml", "db: {user: a, password: one1, port: 1}", "db: {user: a, password: ${secret:a}, port: 1}", "one1"},
		{"a.conf", "Passwort: geheim", "Passwort: ${secret:a}", "geheim"},
		{"a.json", `{"user": "a", "dbPassword": "a\\b", "port": 1}`, `{"user": "a", "dbPassword": "${secret:a|json}", "port": 1}`, `a\b`},
		{"a.php", `define('DB_PASSWORD', 'it\'s$');`, `define('DB_PASSWORD', '${secret:a|single_quoted}');`, "it's$"},
		{"a.php", `$c['db']['pass'] = "a\$b";`, `$c['db']['pass'] = "${secret:a|double_quoted}";`, "a$b"},
		{"a.php", `new PDO("mysql:host=a;dbname=b", $user, 'one1');`, `new PDO("mysql:host=a;dbname=b", $user, '${secret:a|single_quoted}');`, "one1"},
		{"a.py", `os.environ.get("DB_PASSWORD", "one1")`, `os.environ.get("DB_PASSWORD", "${secret:a|json}")`, "one1"},
		{"a.py", `connect("host=a password=one1 user=b")`, `connect("host=a password=${secret:a|json} user=b")`, "one1"},
		{".env", "URL=mysql+pymysql://a:p%40ss%2F1@db:3306/a\n", "URL=mysql+pymysql://a:${secret:a|url}@db:3306/a\n", "p@ss/1"},
		{".env", "URL=redis://:p@ss!1@db/0\n", "URL=redis://:${secret:a}@db/0\n", "p@ss!1"},
		{".env", "DB_PASSWORD=a(b;c&d=e\n", "DB_PASSWORD=${secret:a}\n", "a(b;c&d=e"},
		{"a.sh", `PGPASSWORD='it'\''s' psql`, `PGPASSWORD=${secret:a|shell} psql`, "it's"},
		{"a.sh", `PASS='$ecret'`, `PASS=${secret:a|shell}`, "$ecret"},
		{"a.sh", `mysqldump -u a -pone1 a|gzip`, `mysqldump -u a -p${secret:a} a|gzip`, "one1"},
		{"a.sh", `: ${DB_PASSWORD:-one1}`, `: ${DB_PASSWORD:-${secret:a}}`, "one1"},
		{"a.sh", `mysql -e "CREATE USER a IDENTIFIED BY 'one1'"`, `mysql -e "CREATE USER a IDENTIFIED BY ${secret:a|shell}"`, "one1"},
		{"cron.d/a", `0 2 * * * root redis-cli -a 'a\%b' save`, `0 2 * * * root redis-cli -a '${secret:a|cron}' save`, "a%b"},
		{"cron.d/a", "MYSQL_PWD=a%b\n", "MYSQL_PWD=${secret:a}\n", "a%b"},
		{"systemd/system/a.service", "Environment=A=b DB_PASSWORD=a%%b C=d", "Environment=A=b DB_PASSWORD=${secret:a|systemd} C=d", "a%b"},
		{"systemd/system/a.service", `Environment="DB_PASSWORD=a b"`, `Environment="DB_PASSWORD=${secret:a}"`, "a b"},
		{"redis.conf", "# requirepass foobared\nrequirepass one1\n", "# requirepass foobared\nrequirepass ${secret:a}\n", "one1"},
		{"redis.conf", "# requirepass k3Jd8sQm2L\n", "# requirepass ${secret:a}\n", "k3Jd8sQm2L"},
		{"redis.conf", "user a on >one1 ~* +@all\n", "user a on >${secret:a} ~* +@all\n", "one1"},
		{"haproxy.cfg", "  stats auth admin:one1\n", "  stats auth admin:${secret:a}\n", "one1"},
		{"site.conf", "fastcgi_param DB_PASSWORD one1;\n", "fastcgi_param DB_PASSWORD ${secret:a};\n", "one1"},
		{".pgpass", "db:5432:*:a:one two\n", "db:5432:*:a:${secret:a|pgpass}\n", "one two"},
		{"pgpass", `db:5432:*:a:b\:c\\d`, "db:5432:*:a:${secret:a|pgpass}", `b:c\d`},
		{"a.sh", `openssl enc -pass pass:one1 -in a`, `openssl enc -pass pass:${secret:a} -in a`, "one1"},
		{"a.sh", `openssl req -passout "pass:one 1"`, `openssl req -passout "pass:${secret:a|double_quoted}"`, "one 1"},
		{"a.sh", `lftp -u shop,one1 backup`, `lftp -u shop,${secret:a} backup`, "one1"},
		{"a.sh", `swaks -au shop -ap one1`, `swaks -au shop -ap ${secret:a}`, "one1"},
		{"a.sh", `ldapsearch -x -w one1`, `ldapsearch -x -w ${secret:a}`, "one1"},
		{"a.sh", `smbclient //a/b -U shop%one1`, `smbclient //a/b -U shop%${secret:a}`, "one1"},
		{"a.json", `{"smtp":{"user":"a","pw":"one1"}}`, `{"smtp":{"user":"a","pw":"${secret:a|json}"}}`, "one1"},
		{"a.php", `define('AUTH_SALT', 'Ph7Pk3Ey9Zx4');`, `define('AUTH_SALT', '${secret:a|single_quoted}');`, "Ph7Pk3Ey9Zx4"},
		{"db-password", "sunshine\n", "${secret:a}\n", "sunshine"},
		{"rsyncd.secrets", "# users\ncopier:papertray\n", "# users\ncopier:${secret:a}\n", "papertray"},
		{"users", "alerts:{PLAIN}tall green ladder\n", "alerts:{PLAIN}${secret:a}\n", "tall green ladder"},
		{"users", "scanner:{PLAIN}copyroom:1000:1000::/home/a\n", "scanner:{PLAIN}${secret:a}:1000:1000::/home/a\n", "copyroom"},
		{"users", "carol:{PLAIN}hunter2secret:5001:5001::/home/carol\n", "carol:{PLAIN}${secret:a}:5001:5001::/home/carol\n", "hunter2secret"},
		{"passwd", "bert:B3rtPlainPw:5000:5000::/srv/bert\n", "bert:${secret:a}:5000:5000::/srv/bert\n", "B3rtPlainPw"},
		{"a.json", `{"db":"Server=db;Uid=sa;Pwd=C0nnStr1ngPw;"}`, `{"db":"Server=db;Uid=sa;Pwd=${secret:a|json};"}`, "C0nnStr1ngPw"},
		{"a.yml", "- name: DB_PASSWORD\n  value: sunshine\n", "- name: DB_PASSWORD\n  value: ${secret:a}\n", "sunshine"},
		{"a.sh", "htpasswd -b /tmp/x al Htp4sswdB", "htpasswd -b /tmp/x al ${secret:a}", "Htp4sswdB"},
		{"a.sh", "pack -pS3venZipPw a", "pack -p${secret:a} a", "S3venZipPw"},
		{"a.conf", "url smtp://anna%40example.org:Slash9Pass@mx", "url smtp://anna%40example.org:${secret:a|url}@mx", "Slash9Pass"},
		{"users", "mmueller:{SHA512-CRYPT}$6$Xk7pQ2vL$m9Rt4wZq81mW0x/Lp4::::\n", "mmueller:{SHA512-CRYPT}${secret:a}::::\n", "$6$Xk7pQ2vL$m9Rt4wZq81mW0x/Lp4"},
		{"passwd", "sensor:$7$101$Xk7pQ2vL$m9Rt4wZq81+W0x==\n", "sensor:${secret:a}\n", "$7$101$Xk7pQ2vL$m9Rt4wZq81+W0x=="},
		{"a.yml", `command: ["server", "--password", "two words", "-v"]`, `command: ["server", "--password", "${secret:a|json}", "-v"]`, "two words"},
		{"a.yml", `test: [CMD, mysqladmin, ping, -psunshine]`, `test: [CMD, mysqladmin, ping, -p${secret:a}]`, "sunshine"},
		{"a.yml", "command:\n  - --requirepass\n  - sunshine\n", "command:\n  - --requirepass\n  - ${secret:a}\n", "sunshine"},
		{"wg0.conf", "[Peer]\nPublicKey = xTIBA5rboUvnH4htodjb6e697QjLERt1NAB4mZqp8Dg=\n", "[Peer]\nPublicKey = ${secret:a}\n", "xTIBA5rboUvnH4htodjb6e697QjLERt1NAB4mZqp8Dg="},
		{".env", "NOTIFY=gotify://push.example.org/Ax7Hq2Lw9Zx4Tb8N?priority=1\n", "NOTIFY=gotify://push.example.org/${secret:a}?priority=1\n", "Ax7Hq2Lw9Zx4Tb8N"},
		{"a.conf", "# the old one was 4f9c2a7be01d4c55, until May\n", "# the old one was ${secret:a}, until May\n", "4f9c2a7be01d4c55"},
		{"a.conf", "mail = abcd efgh jkwq mnzp qrsx\n", "mail = ${secret:a}\n", "abcd efgh jkwq mnzp qrsx"},
		{"a.conf", "office\nharmonica7\n", "office\n${secret:a}\n", "harmonica7"},
		{"a.py", `call("shop","k3Jd8sQm2L", 1)`, `call("shop","${secret:a|json}", 1)`, "k3Jd8sQm2L"},
	} {
		got, values := separated(t, File{Path: "/etc/" + c.path, Content: c.content, IsPrivate: true})
		if got != c.want || !slices.Equal(values, []string{c.value}) {
			t.Errorf("%s: %q becomes %q with %q", c.path, c.content, got, values)
		}
	}
}

func TestALookupIsNoPassword(t *testing.T) {
	for _, content := range []string{
		`db = connect(user=os.environ["DB_USER"], password=os.environ["DB_PASSWORD"])`,
		`    password=os.environ.get("DB_PASSWORD"),`, `password = config.get("db", "password")`, `password = cfg["db"]["password"]`,
		`    password=settings.DB_PASSWORD,`, `connect(host, password=db_password)`, `    password=password,`,
		`self.token = read_token()`, `const password = process.env.DB_PASSWORD;`, `  password: process.env.DB_PASSWORD,`,
		`'password' => getenv('DB_PASSWORD'),`, `$password = $_ENV['DB_PASSWORD'];`, `my $pass = $ENV{DB_PASSWORD};`, `password: <%= ENV["DB_PASSWORD"] %>`,
		`url = f"mysql://{user}:{password}@db/a"`, `dsn = "password=" + word + " host=a"`, `run("SELECT 1 WHERE password = %s", word)`,
		`if password == "":`, `print("Enter the password: ")`, `PASSWORD="$(cat /etc/word)"`, `password = ${secret:db}`,
	} {
		for _, path := range []string{"", "/srv/a.py"} {
			if Read(File{Path: path, Content: content}).HasSecret() {
				t.Errorf("%q: %s has a secret", path, content)
			}
		}
	}
}

func TestAKnownPasswordIsReplacedInAnySpelling(t *testing.T) {
	const content = "#!/bin/sh\nbackup 'p@ss w0rd' \"p@ss w0rd\" http://a/?p=p%40ss%20w0rd $p@ss w0rd\n"
	const want = "#!/bin/sh\nbackup ${secret:a|shell} \"${secret:a|double_quoted}\" http://a/?p=${secret:a|url} $$${secret:a}\n"
	if got, _ := separated(t, File{Path: "/a", Content: content}, "p@ss w0rd"); got != want {
		t.Errorf("got %q", got)
	}
}

func TestAnOrdinaryPasswordIsReplacedOnlyAsAnArgument(t *testing.T) {
	const rest = "theme = 'sunshine' # sunshine\nimages = {'a': 1, 'sunshine': all['sunshine']}\n"
	text := Read(File{Path: "/a.py", Content: "connect('db', 'sunshine')\n" + rest})
	text.MarkArguments([]string{"sunshine"})
	got, err := text.Template(func(string) string { return "a" })
	if got != "connect('db', '${secret:a|single_quoted}')\n"+rest || !text.Mentions("sunshine") {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestOrdinaryConfigurationIsPlain(t *testing.T) {
	for _, line := range []string{
		"bind 127.0.0.1 -::1 fe80::1ff:fe23:4567:890a", "maxmemory 256mb", "innodb_buffer_pool_size = 17179869184", "character-set-server = utf8mb4",
		"ssl-default-bind-ciphers ECDHE-ECDSA-AES128-GCM-SHA256:ECDHE-RSA-CHACHA20-POLY1305", "ssl_protocols TLSv1.2 TLSv1.3;",
		`mysqldump --defaults-extra-file=/etc/mysql/backup.cnf shop | gzip -9 >"/var/backups/shop-$(date +%Y%m%d-%H%M).sql.gz"`,
		"set -euo pipefail", `find /var/backups -name '*.gz' -mtime +7 -exec rm -f {} \;`, "tar -czvf /tmp/a.tar.gz /srv/app 2>&1",
		"ExecStart=/usr/bin/gunicorn -w 4 -b 127.0.0.1:8000 app:app", "from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer",
		`for k, v in d.items(): print(f"{k}={v}\n")`, "http-request set-header X-Forwarded-Proto https if { ssl_fc }",
		"SMTP_HOST=email-smtp.eu-west-1.amazonaws.com", "MAILTO=ops@example.org", "# Changed by Ann on 2026-03-01, see ticket OPS-1234",
		`JAVA_OPTS="-Xms256m -Xmx1g -XX:+UseG1GC -XX:MaxMetaspaceSize=256m -Dfile.encoding=UTF-8 -Djava.awt.headless=true"`,
		"%admins ALL=(ALL:ALL) NOPASSWD: /usr/bin/systemctl", "host all all 10.0.0.0/8 scram-sha-256", "cur.execute(\"SELECT COUNT(*) FROM orders\")",
	} {
		if !Vocabulary(nil).IsPlain(line) {
			t.Errorf("%s is not plain", line)
		}
	}
}

func drawn(r *rand.Rand, alphabet string, length int) string {
	token := make([]byte, length)
	for i := range token {
		token[i] = alphabet[r.IntN(len(alphabet))]
	}
	return string(token)
}

const (
	lower   = "abcdefghijklmnopqrstuvwxyz"
	upper   = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	digits  = "0123456789"
	symbols = "!#$%&*+-./:=?@^_~"
)

// tokens returns one token of each usual kind. Each has at least 90 random bits, so that it does not form words by chance.
func tokens(r *rand.Rand) []string {
	raw := make([]byte, 24)
	for i := range raw {
		raw[i] = byte(r.Uint32())
	}
	return []string{
		hex.EncodeToString(raw[:16]), base64.StdEncoding.EncodeToString(raw), "/" + base64.URLEncoding.EncodeToString(raw),
		fmt.Sprintf("%x-%x-%x-%x-%x", raw[:4], raw[4:6], raw[6:8], raw[8:10], raw[10:16]),
		drawn(r, lower, 24), drawn(r, upper, 24), drawn(r, digits, 28), drawn(r, lower+upper, 24), drawn(r, lower+digits, 20),
		"live_" + drawn(r, lower+upper+digits, 20), drawn(r, lower+upper+digits+symbols, 32),
	}
}

func TestAMissedTokenNeverBecomesText(t *testing.T) {
	r := seed.Rand(t)
	for range 8 {
		for _, token := range tokens(r) {
			for _, format := range []string{
				"licence = %s", "# the old one was %s", "port = 1 ; %s", "ping = https://monitor.example.org/%s/start", "spool = /var/spool/%s",
				`call("a", "%s")`, "%s", "%s = yes", "peer = %s.example.org", "// %s",
			} {
				line := fmt.Sprintf(format, token)
				for _, f := range []File{{Content: "user = a\n" + line, IsPrivate: true}, {Content: "password = one1\n" + line}} {
					f.Path = "/etc/app.conf"
					if got, _ := separated(t, f); strings.Contains(got, token[len(token)-8:]) {
						t.Fatalf("%q becomes %q", f.Content, got)
					}
				}
			}
		}
	}
}

func TestOnlyARandomValueIsAToken(t *testing.T) {
	for line, want := range map[string]bool{
		"proxy_set_header X-Shop Ht6Gf9Ds2Aq5Zx8Cv;": true, "curl https://ping.example/c4e1a7b2-93df-4c58-8a16-5e7d20f9b3ac": true,
		"env[MAILER] = Fc9Gi4Pa7Ra2Mx": true, "client = 7f3a9c1e5b8d4026af71c3e9d5b20486": true,
		"UUID=c4e1a7b2-93df-4c58-8a16-5e7d20f9b3ac / ext4 defaults 0 1": false, "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGWTYC22udmB4COvk ann": false,
		"KexAlgorithms sntrup761x25519-sha512@openssh.com": false, "SSLProxyCheckPeerCN off": false, "iface enx00e04c68a1b3 inet dhcp": false,
		"curl https://ping.example/c4e1a7b2-93df-4c58-8a16-5e7d20f9b3ac >/dev/null": true, "HMAC_SHA256=7f3a9c1e5b8d4026af71c3e9": true,
		"url https://push.example/qzkvjxwpfhgmbtyrdl": true, "# Benachrichtigungseinstellungen": false, "kernel.shmmax = 18446744073692774399": false,
		"mail._domainkey TXT ( \"v=DKIM1; \"\n  \"p=MIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8A\"\n  \"Ht6Gf9Ds2Aq5Zx8Cv\" )": false,
		"return 301 $scheme://$host$1$is_args$args$request_uri;":                                                   false,
		`<script src="/app.3f2a1b9c0d1e.js">`:                                                                      false, "@ IN SOA ns hostmaster 2026122901": false, `rewrite ^/([a-z0-9]{8})/(.*)$ /x?a=$1&b=$2;`: false,
	} {
		if got := len(Read(File{Content: line}).DoubtsAsItIs()) > 0; got != want {
			t.Errorf("%s has a token: %v", line, got)
		}
	}
}

func TestWhatKeepsAFileFromBeingText(t *testing.T) {
	const token = "id = 4f9c2a7be01d4c55"
	const certificate = "-----BEGIN CERTIFICATE-----\nMIIBIjANBgkqhkiG9w0BAQEFAAOCAQ8A\n-----END CERTIFICATE-----\n"
	for _, c := range []struct {
		file File
		want Obstacle
	}{
		{File{Content: token + "\n", IsPrivate: true, IsPublic: func(line string) bool { return line == token }}, ""},
		{File{Content: "just words\n", IsPrivate: true}, ""},
		{File{Content: "\x7fELF\x00xq"}, ""},
		{File{Content: "caf\xe9\n"}, ""},
		{File{Path: "/etc/keycloak.crt", Content: certificate, IsPrivate: true}, ""},
		{File{Content: "\x7fELF\x00xq", IsPrivate: true}, Binary},
		{File{Content: strings.ReplaceAll(certificate, "CERTIFICATE", "EC PRIVATE KEY")}, Key},
		{File{Path: "/etc/site.der", Content: "0.\x02\x01\x000\x05"}, Key},
		{File{Path: "/etc/site.p12", Content: "0\x82\x00"}, Key},
		{File{Content: "\xff\xfea\x00"}, Unsearchable},
		{File{Content: "p\x00a\x00s\x00s\x00=\x00x\x00"}, Unsearchable},
		{File{Content: "password = caf\xe9\n"}, Unsearchable},
		{File{Content: "a: b\npassword: |\n  plain words\n"}, Inseparable},
		{File{Path: "/etc/htpasswd", Content: "ann:realm:words\n"}, Inseparable},
		{File{Path: "/etc/ppp/chap-secrets", Content: "ann * plain *\nbob * Xk7pQ2vLm9 *\n", IsPrivate: true}, Credentials},
		{File{Path: "/etc/office.auth", Content: "office\nharmonica\n", IsPrivate: true}, Credentials},
	} {
		got, _ := separated(t, c.file)
		if want := cmp.Or(string(c.want), c.file.Content); got != want {
			t.Errorf("%q becomes %q, want %q", c.file.Content, got, want)
		}
	}
}

func TestAHashWithoutItsMethodIsKnownByItsLine(t *testing.T) {
	const digits = "4f9c2a7be01d4c554f9c2a7be01d4c55"
	for content, want := range map[string]bool{
		"ann:$apr1$abcdefgh$abcdefghijklmnopqrstuv\ndan:Xk7pQ2vLm9Rt4\n": true, "dig:realm:" + digits: true, `"pool" "md5` + digits + `"`: true,
		"user alice on #" + digits: true, "root_password_sha2 = " + digits: true, "token = " + digits: false,
	} {
		text := Read(File{Path: "/etc/a", Content: content, IsPrivate: true})
		text.MarkDoubtful()
		places := text.Places()
		if len(places) == 0 || places[len(places)-1].IsHash != want {
			t.Errorf("%q has the places %+v", content, places)
		}
	}
}

func TestCommentsAndPublicKeysLeaveAFileReadable(t *testing.T) {
	for _, line := range []string{
		"# Allowed in the password: `A-Za-z0-9`, nothing else", "# KEY=-----BEGIN RSA PRIVATE KEY-----...", "# password: |", "# url = mysql://user:pass@host/db",
		"# Generate it with: tr -dc 'A-Za-z0-9!#%' </dev/urandom | head -c32", "SSH=ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIGWTYC22udmB4COvk ann",
	} {
		for _, isPrivate := range []bool{false, true} {
			got, _ := separated(t, File{Path: "/opt/a/.env", Content: "VERSION=1\n" + line + "\nDB_PASSWORD=MadeUp77MadeUp77\n", IsPrivate: isPrivate})
			if !strings.HasPrefix(got, "VERSION=1\n") || strings.Contains(got, "MadeUp") {
				t.Errorf("with %q, the file becomes %q", line, got)
			}
		}
	}
}

func TestAnInterpreterIsNoBareToken(t *testing.T) {
	for line, isSecret := range map[string]bool{
		"#!/home/deploy/shop/venv/bin/python3": false,
		"#!/usr/bin/python3.11":                false,
		"#!/usr/bin/php8.2":                    false,
		"#!summer2026":                         true,
		"#!/kQ7zX9vB2mW4pL8rT5yH":              true,
	} {
		got, values := separated(t, File{Path: "/home/deploy/run", Content: line + "\nimport sys\n", IsPrivate: true})
		if (len(values) > 0) != isSecret {
			t.Errorf("%s becomes %q", line, got)
		}
	}
}

func FuzzTemplate(f *testing.F) {
	f.Add(uint8(0), "password = 'a''b' $${secret:x}\r\n", "a''b x")
	f.Add(uint8(0), "${PASS:-a\rb}", "")
	f.Add(uint8(1), `PASS='a'\''b' mysql -p"c\$" x://a:b@c`, `a'b c$`)
	paths := []string{"/a.ini", "/a.sh", "/a.php", "/.env", "/etc/cron.d/a", "/etc/systemd/system/a.service", "/a"}
	f.Fuzz(func(t *testing.T, kind uint8, content, known string) {
		text := Read(File{Path: paths[int(kind)%len(paths)], Content: content})
		if !IsOrdinary(known) {
			text.Mark([]string{known})
		}
		text.MarkArguments([]string{known})
		text.MarkEncoded([]string{known})
		text.Guesses()
		text.DoubtsAsItIs()
		text.MarkDoubtful()
		if text.Obstacle() != "" || len(text.Places()) == 0 {
			return
		}
		_, err := text.Template(func(value string) string { return "s" + hex.EncodeToString([]byte(value)) })
		if err != nil && !strings.Contains(content, "\\\n") { // systemd joins such lines, and then escapes differently
			t.Error(err)
		}
	})
}
