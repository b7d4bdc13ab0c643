package hosts

import (
	"os"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// Security claim: The password of MariaDB's root is in no output, journal or log.
func TestAMariaDBWhoseRootHasAPassword(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m := bootForMariaDB(t, "mariadb-server")
	const (
		gyrum    = "cd ~/s && gyrum ssh "
		apply    = gyrum + "apply --auto-confirm"
		file     = "/etc/mysql/root-password"
		password = `needle-root "a\b #$x ü`
		login    = `
	- {type: file, path: ` + file + `, mode: "0600", content: {secret_ref: "age:secrets/root.age"}}`
		shop = `
	- {type: mysql_database, name: shop}
	- {type: mysql_user, name: app, host: localhost, password: {secret_ref: "age:secrets/app.age"}, grants: ["ALL ON shop.*"]}`
	)
	var said strings.Builder
	run := func(code int, script string, parts ...string) {
		t.Helper()
		said.WriteString(m.operator(code, script, parts...))
	}
	declare := func(resources string) {
		m.resources(resources)
		m.operator(0, "cp -r host-roles ~/s")
	}
	const asRoot = `MYSQL_PWD=$(cat /var/tmp/password) mariadb -NBe `
	const asApp = "MYSQL_PWD=app-password mariadb -NB --user=app -e 'SELECT DATABASE()' shop"

	m.await("mariadb-admin ping")
	m.mariadb(`ALTER USER root@localhost IDENTIFIED BY 'needle-root "a\\b #$x ü'`)
	m.prints("mariadb -e 'SELECT 1' 2>&1 | grep -o 'Access denied'", "Access denied")
	m.Write("/var/tmp/password", password+"\n")
	m.put("catalog.yaml", "check_schedule: weekly\nfail_on_problems: false\n")
	m.operator(0, `mkdir ~/s; cp -r catalog.yaml hosts host-roles ~/s; cd ~/s
		gyrum secret set root </var/tmp/password && echo app-password | gyrum secret set app`)
	server := m.Shell("systemctl show -P InvocationID mariadb")

	declare(shop)
	run(1, gyrum+"check", "Access denied", file)

	// The plan that writes the file already sees the server, and so does the undo that removes it.
	declare(login + shop)
	run(2, gyrum+"check -v", "shop")
	run(0, apply)
	m.prints(asApp, "shop")
	run(0, gyrum+"undo --auto-confirm")
	m.prints(asRoot+`"SELECT COUNT(*) FROM mysql.user WHERE User = 'app'"; ls `+file, "0")
	run(0, apply)

	// A wrong secret leaves the file alone, and so does a cleanup while the server's resources
	// remain.
	declare(strings.Replace(login, "root.age", "app.age", 1) + shop)
	run(1, apply, "the server refuses the secret")
	declare(shop)
	run(0, gyrum+"cleanup --auto-confirm", "gyrum needs its password")
	m.Shell(`MYSQL_PWD=$(cat ` + file + `) mariadb -e 'SELECT 1'`)
	declare(login + shop)

	// The library's backup uses the same file.
	dump, err := os.ReadFile("../../../app/author/starter/library/host-roles/mariadb/files/mariadb-dump-all")
	if err != nil {
		t.Fatal(err)
	}
	m.Write("/root/dump-all", string(dump))
	m.Shell("mkdir /root/dumps; bash /root/dump-all /root/dumps 1; zgrep 'CREATE DATABASE' /root/dumps/*shop*; rm -r /root/dump*")

	// The host cannot decrypt the secret.
	m.scheduledCheck()
	run(0, gyrum+"status", "in sync")
	m.Shell(asRoot + "'REVOKE DROP ON shop.* FROM app@localhost'")
	m.scheduledCheck()
	run(2, gyrum+"status", "app")
	run(0, apply)
	m.prints(asRoot+"'SHOW GRANTS FOR app@localhost' | grep -c 'ALL PRIVILEGES ON .shop'", "1")

	m.prints("journalctl --sync; journalctl | grep needle-root; grep -rlsF -D skip needle-root /var/lib/gyrum /var/log", "")
	m.prints("systemctl show -P InvocationID mariadb", server)

	// Adopt says where the password belongs, and then keeps it as a secret.
	declare(shop)
	m.Shell(asRoot + "'CREATE DATABASE blog'; rm " + file)
	run(1, gyrum+"adopt t mysql_database:blog", file)
	m.Shell("install -m 600 /var/tmp/password " + file)
	run(0, gyrum+"adopt t")
	run(0, "cd ~/s; grep -rw blog host-roles && grep -rF "+file+" host-roles && ! grep -r needle-root .")
	if strings.Contains(said.String(), "needle-root") {
		t.Errorf("gyrum has printed the password: %s", &said)
	}
}
