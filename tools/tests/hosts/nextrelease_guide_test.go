package hosts

import (
	"testing"
)

// TestTheNextReleaseByTheGuide upgrades a host with an adopted PostgreSQL as docs/patching.md says.
func TestTheNextReleaseByTheGuide(t *testing.T) {
	t.Parallel()
	m := bootWithDebian(t)
	const (
		gyrum = "cd ~/s && gyrum ssh "
		apt   = "DEBIAN_FRONTEND=noninteractive apt-get -qq -o Dpkg::Options::=--force-confold "
		psql  = "PGPASSWORD=by-hand psql -XAtq -h 127.0.0.1 -U shop shop -c "
	)
	m.Shell("cd /; " + apt + `install postgresql; systemctl mask -q --now systemd-timedated
		runuser -u postgres -- psql -Xq -c "CREATE ROLE shop LOGIN PASSWORD 'by-hand'" \
			-c 'CREATE DATABASE shop OWNER shop'
		sed -i 's/^max_connections = 100/max_connections = 41/' /etc/postgresql/15/main/postgresql.conf
		echo 'host shop shop 192.0.2.0/24 scram-sha-256' >>/etc/postgresql/15/main/pg_hba.conf
		systemctl restart postgresql
		` + psql + `"CREATE TABLE orders AS SELECT 'old order'"`)
	m.resources("")
	m.operator(0, "cp -r /c ~/s; "+gyrum+"adopt t && gyrum ssh apply --auto-confirm && gyrum ssh adopt t --machine")

	m.operator(0, gyrum+"pause t --for 4h --reason 'upgrade to trixie'")
	m.Shell("sed -i s/bookworm/trixie/ /etc/apt/sources.list; apt-get update -qq && " +
		apt + "upgrade --without-new-pkgs && " + apt + "full-upgrade")
	reboot := func() {
		m.Try("systemctl reboot")
		m.AwaitReboot()
		m.PowerOn()
	}
	reboot()
	m.operator(0, gyrum+"adopt t --machine && gyrum ssh pause t --end && gyrum ssh apply t --auto-confirm && "+
		"gyrum ssh doctor t && gyrum ssh cleanup t --auto-confirm")

	m.Shell("cd /; pg_upgradecluster 15 main")
	m.operator(0, `sed -i 's/\b15\b/17/g' ~/s/host-roles/postgresql.yaml; `+
		gyrum+"adopt t --drift --auto-confirm file:/etc/postgresql/17/main/postgresql.conf")
	m.operator(0, gyrum+"apply t --auto-confirm")
	m.Shell("pg_dropcluster 15 main && " + apt + "purge postgresql-15")
	m.operator(0, gyrum+"cleanup t --auto-confirm")

	reboot()
	m.await("pg_isready")
	m.prints(psql+"'TABLE orders' -c 'SHOW max_connections' -c 'SHOW cluster_name'", "old order\n41\n17/main")
	m.lacksWarnings(m.operator(0, gyrum+"check t && gyrum ssh doctor t", "1 in sync", "everything works"))
}
