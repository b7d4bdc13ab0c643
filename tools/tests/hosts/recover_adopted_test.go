package hosts

import (
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// handBuilt has the data of a server that has never seen gyrum.
const handBuilt = `set -e; cd /
useradd -m ann
runuser -u ann -- sh -ec 'cd; echo one >a; ln a b; ln -s a c; mkdir private; echo old >private/note'
mkdir -p /srv/www/app
sqlite3 /srv/www/app/app.db 'PRAGMA journal_mode=wal' "CREATE TABLE notes AS SELECT 'old note' AS n"
runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 <<'END'
CREATE ROLE shop LOGIN PASSWORD 'by-hand';
CREATE DATABASE shop OWNER shop;
CREATE DATABASE search;
\c search
CREATE EXTENSION unaccent;
CREATE FUNCTION plain(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT public.unaccent($1)';
CREATE TABLE words AS SELECT 'old word' AS w;
CREATE INDEX a_plain ON words (plain(w));
-- This needs a search path, which pg_restore lacks, and since PostgreSQL 17 also CREATE INDEX.
CREATE OR REPLACE FUNCTION plain(text) RETURNS text LANGUAGE sql IMMUTABLE AS 'SELECT unaccent($1)';
GRANT SELECT ON words TO shop;
\c shop
SET ROLE shop;
CREATE TABLE orders AS SELECT 'old order' AS o;
END
mariadb <<'END'
CREATE DATABASE blog;
CREATE USER blog@localhost IDENTIFIED BY 'by-hand';
GRANT ALL ON blog.* TO blog@localhost;
CREATE TABLE blog.posts AS SELECT 'old post' AS p;
CREATE DATABASE stock;
CREATE TABLE stock.amounts (n int CHECK (n > 0));
CREATE TABLE stock.later AS SELECT 3;
GRANT SELECT ON stock.later TO blog@localhost;
SET check_constraint_checks = 0;
INSERT stock.amounts VALUES (1), (-1), (2);
END`

// madeAfterAdopt is a database that a new host cannot create until it has the tablespace's
// directory.
const madeAfterAdopt = makeTablespaceDirectory + `; cd /
runuser -u postgres -- psql -Xq -v ON_ERROR_STOP=1 -c "CREATE TABLESPACE fast LOCATION '/srv/fast'" \
	-c 'CREATE DATABASE geo TABLESPACE fast' -c '\c geo' -c "CREATE TABLE places AS SELECT 'old place' AS p" \
	-c 'GRANT SELECT ON places TO shop'`

const makeTablespaceDirectory = "install -d -o postgres -m 700 /srv/fast"

// freshApplication leaves what an application writes at its first start, with an open log.
const freshApplication = `mkdir -p /srv/www/app; cd /srv/www/app
sqlite3 app.db '.dbconfig no_ckpt_on_close on' 'PRAGMA journal_mode=wal' "CREATE TABLE notes AS SELECT 'blank' AS n"
test -s app.db-wal`

// TestRecoverAnAdoptedServer follows docs/recover.md for a server whose databases no library role
// has set up.
func TestRecoverAnAdoptedServer(t *testing.T) {
	t.Parallel()
	guide, err := readRepository("docs/recover.md")
	if err != nil {
		t.Fatal(err)
	}

	applications := []string{"postgresql", "mariadb-server", "sqlite3", "restic", "jq"}
	network := realhost.NewNetwork(t)
	boot := func(name string, installed ...string) *managed {
		recipe := realhost.Base()
		recipe.Archive = append([]string{"openssh-server", "ca-certificates"}, applications...)
		recipe.Installed = append([]string{"openssh-server"}, installed...)
		return bootWithEmptyCatalog(t, name, realhost.Options{Recipe: &recipe, Network: network})
	}
	laptop := boot("laptop")
	laptop.Allow(3 * realhost.Timeout) // one apply installs two servers
	key := laptop.Shell(`ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519; cat /root/.ssh/id_ed25519.pub
		printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\nBatchMode yes\n' >/root/.ssh/config`)
	bootServer := func(installed ...string) *managed {
		server := boot("web-1", installed...)
		server.Write("/root/.ssh/authorized_keys", key+"\n")
		server.Shell("systemctl mask -q --now systemd-timedated") // the test host's clock has no time source
		laptop.Write("/etc/hosts", "127.0.0.1 localhost\n"+server.Address()+" web-1\n")
		return server
	}

	page := newRecoveryPage(laptop, string(guide))
	server := bootServer(applications...)
	server.Shell(handBuilt)
	laptop.Shell("cd /c; gyrum ssh adopt root@web-1")
	server.Shell(madeAfterAdopt)
	page.backsUpAdopted(server, laptop.printedCommand(strings.ReplaceAll(string(guide), "`", "\n"),
		"gyrum role add mariadb_dumps"))

	server.PowerCut()
	if seed.Full() {
		server = bootServer()
	} else {
		server = bootServer(applications...)
	}
	laptop.exits(1, page.try(), "stock.later") // the guide says to go on without the table of a grant
	server.Shell(freshApplication)
	server.Shell("ln -s /usr/local/sbin/restic-backup /usr/bin") // the tests' PATH lacks that directory
	page.restoresInSteps(server)
	page.run()

	server.restoresOverExistingFiles()
}

// backsUpAdopted sets up the backup, at first without the guide's step for adopted databases.
func (p *recoveryPage) backsUpAdopted(server *managed, addDumps string) {
	laptop := p.laptop
	laptop.t.Helper()
	p.addsRestic()

	applyAndBackUp := p.blocks[0]
	laptop.exits(2, p.try(), "no backup has a dump of the database in /var/lib/mysql")
	server.Shell("! systemctl start restic-backup")
	laptop.exits(1, laptop.Try("cd /c; gyrum ssh doctor web-1"), "restic-backup.service has failed", addDumps)
	laptop.prints("ls /srv/restic/web-1/snapshots | wc -l", "1")

	laptop.Shell("cd /c; " + addDumps)
	laptop.exits(2, laptop.Try("cd /c; gyrum ssh apply --auto-confirm web-1"), "systemctl start restic-backup.service")
	server.Shell("systemctl start restic-backup")
	p.blocks = append([]string{applyAndBackUp}, p.blocks...)
	laptop.lacksWarnings(p.run())

	uncovered := p.try().Stdout
	if regexp.MustCompile(`PostgreSQL|MariaDB|/var/lib/(postgresql|mysql)|-dumps`).MatchString(uncovered) {
		laptop.t.Errorf("doctor lists databases that are dumped:\n%s", uncovered)
	}
	p.run() // the drill
}

// addsRestic runs the guide's first two blocks. The laptop stores the repository.
func (p *recoveryPage) addsRestic() {
	laptop := p.laptop
	laptop.t.Helper()
	p.run()
	laptop.Shell(`useradd -m nas; install -D -o nas /root/backup-key.pub ~nas/.ssh/authorized_keys
		install -d -o nas /srv/restic`)
	laptop.makeCheapRepository("/srv/restic/web-1") // in TestRecoverALostServer, the apply creates it
	laptop.Shell("chown -R nas /srv/restic; cd /c; printf open-sesame | gyrum secret set restic")
	hostKey := laptop.Shell("cut -d' ' -f2 /etc/ssh/ssh_host_ed25519_key.pub")
	values := strings.NewReplacer("nas.example.org", laptop.Address(), "AAAA…", hostKey).Replace(p.next())
	laptop.put("hosts/web-1.yaml", laptop.Shell("cat /c/hosts/web-1.yaml")+"\n"+values)
}

// try runs the next block like run, but lets it fail.
func (p *recoveryPage) try() realhost.Result {
	p.laptop.t.Helper()
	script := strings.ReplaceAll(p.next(), "gyrum ssh apply", "gyrum ssh apply --auto-confirm")
	r := p.laptop.Try("exec 2>&1; set -e; cd /c\n" + script)
	p.laptop.t.Log(r.Stdout)
	return r
}

// restoresInSteps runs a restore that fails for three databases, uses the others, and follows the
// advice.
func (p *recoveryPage) restoresInSteps(server *managed) {
	laptop := p.laptop
	laptop.t.Helper()
	const (
		psql   = "PGPASSWORD=by-hand psql -XAtq -h 127.0.0.1 -U shop "
		blog   = "MYSQL_PWD=by-hand mariadb -NB -u blog blog -e "
		sqlite = "sqlite3 /srv/www/app/app.db "
		dumps  = "/var/backups/postgresql-dumps"
	)
	server.Shell("cd /; runuser -u postgres -- createdb geo")
	failed := p.try()
	server.Shell(`cd /; runuser -u postgres -- psql -X geo -c ''`) // what cannot be created is not dropped
	laptop.exits(1, failed, "app.db-wal is saved and removed", "CREATE INDEX a_plain", "ERROR 4025",
		"not loaded: geo.dump")
	saved := regexp.MustCompile(`saved in the snapshot (\w+)`).FindStringSubmatch(failed.Stdout)[1]
	server.Shell("restic-backup restic dump " + saved + " /srv/www/app/app.db-wal | grep -qa blank")

	server.Shell(psql + `shop -c "INSERT INTO orders VALUES ('new order')"`)
	server.Shell(blog + `"INSERT posts VALUES ('new post')"`)
	server.Shell(sqlite + `"INSERT INTO notes VALUES ('new note')"`)
	server.Shell("mariadb -e 'INSERT stock.amounts VALUES (4)'")
	server.Shell("touch -d '20 days ago' " + dumps + "/*; systemctl start postgresql-backup")
	keeps := []probe{
		server.probe(psql+"shop -c 'TABLE orders'", "old order\nnew order"),
		server.probe(psql+"search -c 'TABLE words'", "old word"),
		server.probe(blog+"'SELECT * FROM posts'", "old post\nnew post"),
		server.probe(blog+"'SELECT * FROM stock.later'", "3"),
		server.probe("mariadb -NB stock -e 'SELECT * FROM amounts'", "1\n2\n4"),
		server.probe(sqlite+"'SELECT * FROM notes'", "old note\nnew note"),
	}
	server.Shell("ls " + dumps + "/*.geo.dump; " + makeTablespaceDirectory)

	server.follow(laptop.Try("cd /c; gyrum ssh doctor web-1").Stdout, advice{
		command: "restic-backup restore", code: 1, repeatCode: 1, keeps: keeps,
		repairs: []probe{server.probe(psql+"geo -c 'TABLE places'", "old place")},
		says:    []string{"search.dump (postgresql) was loaded with errors", "stock.sql.gz (mariadb) was loaded"},
	})

	server.Shell(`cd /; runuser -u postgres -- psql -Xq search -c 'ALTER FUNCTION plain SET search_path = public' \
		-c 'CREATE INDEX a_plain ON words (plain(w))'`)
	server.follow(laptop.Try("cd /c; gyrum ssh doctor web-1").Stdout, advice{
		command: "restic-backup resume", keeps: keeps,
		repairs: []probe{server.probe("systemctl start restic-backup && echo works", "works")},
	})
}

func (m *managed) restoresOverExistingFiles() {
	m.t.Helper()
	const restore = "restic-backup restore latest --include "
	m.exits(0, m.Try("cd /home/ann; echo two >a; touch unsaved; "+restore+"/home"),
		"The dumps of this snapshot are /var/backups/mariadb-dumps/2")
	m.prints("cd /home/ann; test a -ef b && test -e unsaved && stat -c %U b && readlink c && cat c", "ann\na\none")

	m.Shell("cd /home/ann; chown nobody private; chmod 700 private; rm private/note; " + restore + "$PWD/private/note")
	m.prints("cd /home/ann; stat -c '%U %a' private; stat -c %U private/note; cat private/note", "nobody 700\nann\nold")
}

// A restore leaves the old ACME account beside the one that the new host has registered.
func TestCertbotWithTwoAccounts(t *testing.T) {
	t.Parallel()
	m := bootForLibrary(t, "t", realhost.Options{}, "curl", "ca-certificates", "nginx", "certbot", "pebble")
	m.Shell("echo 127.0.0.1 localhost >>/etc/hosts")
	m.startPebble()
	m.Shell("gyrum role add nginx certbot --catalog /c --host t")
	m.put("hosts/t.yaml", `name: t
roles: [nginx, certbot]
values:
  nginx: {sites: {acme.example.org: {}}}
  certbot: {agree_to_terms: true, server: "https://localhost:14000/dir", certificates: {acme.example.org: {}}}
`)

	const register = "certbot register -n --agree-tos -m ann@example.org --server https://localhost:14000/dir"
	m.Shell(register + "; mv /etc/letsencrypt/accounts /root; " + register + "; cp -a /root/accounts /etc/letsencrypt")
	m.prints("ls /etc/letsencrypt/accounts/*/dir | wc -l", "2")

	m.converge()
	m.servesCertificate("acme.example.org", "/etc/letsencrypt/live/acme.example.org/cert.pem")
	m.prints("sed -n 's/^account = //p' /etc/letsencrypt/renewal/*.conf", m.Shell("ls /root/accounts/*/dir"))
}
