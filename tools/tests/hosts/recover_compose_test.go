package hosts

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// composeSection begins the part of docs/recover.md that is about containers.
const composeSection = "## Back up a Compose project"

// databaseLayer packs a host's PostgreSQL and MariaDB with their libraries, for the images.
const databaseLayer = `mkdir /srv/layer; cd /srv/layer; pg=$(echo /usr/lib/postgresql/*)
programs="$(echo $pg/bin/postgres $pg/bin/psql $pg/bin/*db $pg/bin/pg_dump* $pg/bin/pg_restore)
	/usr/sbin/mariadbd /usr/bin/mariadb /usr/bin/mariadb-dump /usr/bin/setpriv"
cp -RL --parents $programs $(ldd $programs | grep -o '/\S*\.so\S*' | sort -u) $pg/lib/plpgsql.so \
	$pg/lib/dict_snowball.so /usr/share/postgresql/*/ /usr/share/m*/english /etc/passwd /etc/group .
for program in .$pg/bin/*; do ln -s "${program#.}" usr/bin; done
mkdir -p usr/share/zoneinfo var/lib; install -d -m 1777 tmp run/postgresql run/mysqld; ln -s ../run var
mariadb-install-db --no-defaults --datadir=$PWD/blank --user=mysql --auth-root-authentication-method=normal \
	--skip-test-db --innodb-log-file-size=4M >/dev/null
tar -cf /c/layer.tar .`

// Like the official images, these set up an empty directory from their variables.
const (
	postgresImage = `set -e; data=/var/lib/postgresql/data
		as="/usr/bin/setpriv --reuid postgres --regid postgres --clear-groups"
		if [ ! -e $data/PG_VERSION ]; then
			chown postgres $data; echo "$POSTGRES_PASSWORD" >/tmp/password
			$as initdb -N -D $data -U "$POSTGRES_USER" --pwfile /tmp/password --auth-local trust --auth-host md5
			echo host all all all md5 >>$data/pg_hba.conf
			echo "CREATE DATABASE $POSTGRES_USER" | $as postgres --single -D $data postgres
		fi
		exec $as postgres -D $data -h '*' -c fsync=off`
	mariadbImage = `set -e; data=/var/lib/mysql; : >/tmp/init
		if [ ! -e $data/mysql ]; then
			cp -a /blank/. $data
			printf '%s;\n' 'DROP USER IF EXISTS root@laptop, root@t' 'CREATE DATABASE blog' \
				"SET PASSWORD FOR root@localhost = PASSWORD('$MARIADB_ROOT_PASSWORD')" \
				"CREATE USER blog IDENTIFIED BY '$MARIADB_PASSWORD'" 'GRANT ALL ON blog.* TO blog' >/tmp/init
		fi
		exec mariadbd --user=mysql --datadir=$data --init-file=/tmp/init --innodb-log-file-size=4M --skip-name-resolve`
)

// shopImage creates its tables, and serves their rows and its files. While /queue/busy exists, it
// adds pairs of rows that sum up to 0.
const shopImage = `trap 'exit 0' TERM; export PGHOST=db PGUSER=shop PGPASSWORD=$PASSWORD MYSQL_PWD=$PASSWORD
	blog='mariadb --skip-ssl -NB -h blog -u blog blog -e'
	until psql -c 'CREATE TABLE IF NOT EXISTS orders (n int)' && $blog 'CREATE TABLE IF NOT EXISTS posts (n int)'; do
		sleep 1
	done
	mkdir -p /cgi-bin; query='SELECT count(*), sum(n) FROM'
	printf '#!/bin/sh\necho; psql -AtF " " -c "%s orders"; %s "%s posts"' "$query" "$blog" "$query" >/cgi-bin/rows
	chmod +x /cgi-bin/rows; httpd -h /
	while sleep 0.3; do
		[ -e /queue/busy ] || continue
		psql -qc 'INSERT INTO orders VALUES (1), (-1)'; $blog 'INSERT posts VALUES (1), (-1)'
	done`

const shopWithDatabases = `services:
  app:
    image: 127.0.0.1:5000/shop:1
    environment:
      PASSWORD: ${DB_PASSWORD}
    ports: ["127.0.0.1:8080:80"]
    volumes: ["./uploads:/uploads", "./app.db:/app.db", "./html:/html:ro"]
    restart: unless-stopped
  db:
    image: 127.0.0.1:5000/postgres:1
    environment:
      POSTGRES_USER: shop
      POSTGRES_PASSWORD: ${DB_PASSWORD}
    volumes: ["./db:/var/lib/postgresql/data"]
    restart: unless-stopped
  blog:
    image: 127.0.0.1:5000/mariadb:1
    environment:
      MARIADB_ROOT_PASSWORD: ${DB_PASSWORD}
      MARIADB_PASSWORD: ${DB_PASSWORD}
    volumes: ["blog:/var/lib/mysql"]
    restart: unless-stopped
volumes:
  blog: {}
`

const (
	fromShop = "curl -fsS 127.0.0.1:8080/"
	// hasOldRows succeeds if both tables have at least two pairs of rows, and no single one.
	hasOldRows = `test "$(` + fromShop + `cgi-bin/rows | awk '$1 >= 4 && $2 == 0' | wc -l)" = 2`
)

// TestRecoverAComposeProject follows docs/recover.md for a project with two database servers.
func TestRecoverAComposeProject(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	guide, err := readRepository("docs/recover.md")
	if err != nil {
		t.Fatal(err)
	}
	network := realhost.NewNetwork(t)
	laptop := bootForBackups(t, "laptop", realhost.Options{Network: network},
		append([]string{"nginx", "postgresql", "mariadb-server", "sudo"}, backupClient...)...)
	laptop.Allow(3 * realhost.Timeout) // one apply installs Docker
	registry := realhost.NewRegistry(t)
	laptop.Shell("systemctl stop nginx mariadb 'postgresql*'")
	laptop.pushDatabaseImages(registry)
	key := laptop.Shell(`ssh-keygen -q -t ed25519 -N '' -f /root/.ssh/id_ed25519; cat /root/.ssh/id_ed25519.pub
		printf 'StrictHostKeyChecking accept-new\nLogLevel ERROR\nBatchMode yes\n' >/root/.ssh/config`)
	bootServer := func(docker realhost.Docker) *managed {
		options := realhost.DockerOptions(t, docker, network, registry)
		options.Recipe.Archive = append(options.Recipe.Archive, "restic", "sqlite3")
		server := bootWithEmptyCatalog(t, "web-1", options)
		server.Write("/root/.ssh/authorized_keys", key+"\n")
		server.Shell("systemctl mask -q --now systemd-timedated") // the test host's clock has no time source
		laptop.Write("/etc/hosts", "127.0.0.1 localhost\n"+server.Address()+" web-1\n")
		return server
	}

	server := bootServer(realhost.DebianCompose)
	server.Write("/opt/shop/compose.yaml", shopWithDatabases)
	server.Shell(`cd /opt/shop; mkdir uploads html; echo photo >uploads/a; echo one >html/index.html
		printf 'SQLite\0' >app.db; echo DB_PASSWORD=Hn52pQx8Lr3Vw7Tc >.env; chmod 600 .env; docker-compose up -d`)
	server.await(fromShop + "cgi-bin/rows")
	if server.Shell("docker ps -qf name=shop_db_1") != "" { // Compose 1
		guide = regexp.MustCompile(`shop-(\w+)-1`).ReplaceAll(guide, []byte("shop_${1}_1"))
	}
	server.Shell(`docker exec $(docker ps -qf name=app) sh -c ': >/queue/busy'
		docker exec $(docker ps -qf name=db) psql -U shop -c 'CREATE ROLE report' -c 'GRANT SELECT ON orders TO report'`)
	laptop.Shell("cd /c; gyrum ssh adopt root@web-1")

	ofServer, ofProject, _ := strings.Cut(string(guide), composeSection)
	steps, project := newRecoveryPage(laptop, ofServer), newRecoveryPage(laptop, ofProject)
	// The guide's last block comes first, because this project has an anonymous volume.
	naming := recoveryPage{laptop: laptop, blocks: project.blocks[4:]}
	steps.addsRestic()
	naming.namesTheQueue()

	laptop.exits(1, steps.try(), "restic-backup.service")
	server.mentionsAll(server.Shell("journalctl -o cat -u restic-backup"), "The snapshot lacks the databases of: shop",
		strings.TrimPrefix(composeSection, "## "))
	server.await(hasOldRows)
	project.addsDumps()
	server.prints("/usr/local/sbin/restic-backup restic ls latest | grep -c -e /opt/shop/db/ -e shop_blog/", "0")

	server.PowerCut()
	server = bootServer(realhost.NoDocker)
	laptop.Shell("cd /c; printf Rotated7Zq4Wm9Xb | gyrum secret set secrets/web-1/shop-db-password.age")
	steps.blocks = steps.blocks[2:] // the scan and the drill
	steps.run()
	server.await(fromShop + "cgi-bin/rows")
	server.Shell("ln -s /usr/local/sbin/restic-backup /usr/bin") // the tests' PATH lacks that directory
	laptop.exits(1, steps.try(), `"shop" (container-`, `"blog" (container-`, "--replace-databases")
	t.Log(project.run())

	server.Shell("rm /var/lib/docker/volumes/shop_queue/_data/busy")
	steps.run()
	server.await(hasOldRows)
	server.prints(fromShop+"uploads/a; "+fromShop+"app.db | head -c 6", "photo\nSQLite")
	server.Shell("docker exec $(docker ps -qf name=db) psql -U shop -c 'SET ROLE report; TABLE orders'")

	server.Shell("cd /opt/shop; cp -a html new; echo two >new/later; mv html html.old; mv new html")
	laptop.inCatalog(0, "ssh apply --auto-confirm web-1", "restarted app")
	server.answers(fromShop+"html/later", "two")
}

func (m *managed) pushDatabaseImages(registry *realhost.Registry) {
	m.t.Helper()
	m.Shell(databaseLayer)
	layer, err := os.ReadFile(filepath.Join(m.catalog, "layer.tar"))
	if err != nil {
		m.t.Fatal(err)
	}
	m.Shell("rm -r /c/layer.tar /srv/layer")

	registry.Push("postgres:1", realhost.Image{Layer: layer, Script: postgresImage})
	registry.Push("mariadb:1", realhost.Image{Layer: layer, Script: mariadbImage})
	registry.Push("shop:1", realhost.Image{Layer: layer, Script: shopImage, Volumes: []string{"/queue"}})
}

// namesTheQueue acts on what doctor finds, apart from the databases. The next apply completes that.
func (p *recoveryPage) namesTheQueue() {
	laptop := p.laptop
	laptop.t.Helper()
	found := laptop.inCatalog(1, "ssh doctor --backups web-1", "/opt/shop/app.db", "/opt/shop/uploads",
		"give it a name", "a database counts only through a dump")
	p.run("OLD", regexp.MustCompile(`[0-9a-f]{64}`).FindString(found))

	const file = "host-roles/shop/files/compose.yaml"
	laptop.replace(file, `"./uploads:/uploads"`, `"./uploads:/uploads", "queue:/queue"`)
	laptop.replace(file, "  blog: {}", "  blog: {}\n  queue: {}")
	laptop.replace("hosts/web-1.yaml", "[/home, /srv/www]", "[/opt/shop, /var/lib/docker/volumes/shop_queue/_data]")
}

// addsDumps follows the guide's section on containers up to the backup.
func (p *recoveryPage) addsDumps() {
	laptop := p.laptop
	laptop.t.Helper()
	p.run()

	laptop.replace("hosts/web-1.yaml", "values:\n", p.next())
	laptop.put("hosts/web-1.yaml", laptop.Shell("cat /c/hosts/web-1.yaml")+`
accepted_differences: {"data:/srv/repo": the packages of the test host, "data:/c": its empty catalog}
`)
	laptop.Shell("ssh root@web-1 docker volume prune --force")

	// The backup without dumps has failed, which is a problem until the next line of the guide.
	output := p.run("gyrum ssh apply web-1", "gyrum ssh apply --auto-confirm web-1 || test $? = 2")
	laptop.mentionsAll(output, "problem:backup-failed", "web-1 has 1 problem")
	laptop.lacksWarnings(laptop.inCatalog(0, "ssh check web-1"))
}
