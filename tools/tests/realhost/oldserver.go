package realhost

import (
	"fmt"
	"slices"
	"strings"
)

// The facts of an old server that tests refer to.
const (
	// OldLog is nginx's access log. It and OldSyslog have OldLogSize bytes of text each, without holes.
	OldLog     = "/var/log/nginx/access.log"
	OldSyslog  = "/var/log/syslog"
	OldLogSize = 280 << 20
	// OldInterface has OldAddresses.
	OldInterface = "old0"
	// OldIPSet is an ipset that contains OldBlockedNetwork. No firewall rule uses it.
	OldIPSet          = "blocked"
	OldBlockedNetwork = "203.0.113.128/25"
	// OldLDAPUsers is the number of users in LDAP. They are called staff1, staff2 and so on, and belong to OldLDAPGroup.
	OldLDAPUsers = 200
	OldLDAPGroup = "domain users"
	// OldFailedUnit fails at every boot.
	OldFailedUnit = "tape-backup.service"
	// OldDatabaseAccounts is the number of accounts in MariaDB, and in PostgreSQL. They are called customer1, customer2 and so on, and
	// have OldDatabasePassword. Those of MariaDB are for localhost.
	OldDatabaseAccounts = 500
	OldDatabasePassword = "old-secret"
)

// OldAddresses returns the addresses of OldInterface with their prefix lengths. They do not overlap with those of a Network.
func OldAddresses() []string {
	return []string{"198.51.100.10/24", "198.51.100.11/24", "203.0.113.10/26", "2001:db8:100::10/64", "2001:db8:100::11/64", "2001:db8:200::10/64"}
}

// OldServer returns the recipe of a server that has run for years. It has large logs, several IPv4 and IPv6 addresses, an ipset, accounts
// from LDAP, a failed unit, and hundreds of accounts in MariaDB and PostgreSQL. All of that is there after every boot. nginx listens on
// port 80.
//
// The arguments are further packages of Debian to install. To offer one without installing it, append it to Archive. openssh-server and
// sudo are offered.
func OldServer(installed ...string) Recipe {
	needed := []string{"nginx", "mariadb-server", "postgresql", "slapd", "nslcd", "libnss-ldapd", "iproute2", "ipset"}
	history := oldHistory(needed)
	r := Base()
	r.Packages = append(r.Packages, history)
	r.Archive = slices.Concat(needed, []string{"openssh-server", "sudo"}, installed)
	r.Installed = append([]string{history.Name}, installed...)
	return r
}

// oldHistory returns the package that ages a server. Its postinst runs once for all hosts of a recipe, while no service runs.
func oldHistory(depends []string) Deb {
	return Deb{
		Name: "old-server", Version: "1.0",
		Control: []string{"Depends: " + strings.Join(depends, ", ")},
		Files: map[string]string{
			"/usr/sbin/old-network":                         oldNetwork(),
			"/etc/systemd/system/old-network.service":       oldNetworkUnit,
			"/etc/systemd/system/" + OldFailedUnit:          oldFailedUnit,
			"/etc/systemd/system/nslcd.service.d/ldap.conf": "[Unit]\nAfter=slapd.service\n",
			"/etc/ldap/directory.conf":                      oldSlapdConf,
			"/usr/share/old-server/directory.ldif":          oldDirectory(),
			"/usr/share/old-server/mariadb.sql":             oldMariaDBAccounts(),
			"/usr/share/old-server/postgresql.sql":          oldPostgreSQLAccounts(),
		},
		Scripts: map[string]string{"postinst": oldLogs() + oldDatabases + oldLDAP + "systemctl enable old-network.service " + OldFailedUnit},
	}
}

// oldLogs writes every byte, because overlayfs and cp skip the holes of a sparse file. A host copies a log only when it opens it for
// writing.
func oldLogs() string {
	return fmt.Sprintf(`yes '203.0.113.200 - - [01/Jan/2020:00:00:00 +0000] "GET / HTTP/1.1" 200 615 "-" "Mozilla/5.0 (X11; Linux x86_64; rv:71.0) Firefox/71"' | head -c %[3]d >%[1]s
yes '2020-01-01T00:00:00.000000+00:00 old CRON[1000]: (root) CMD (/usr/local/bin/poll)' | head -c %[3]d >%[2]s
chown root:adm %[2]s
chmod 640 %[2]s
`, OldLog, OldSyslog, OldLogSize)
}

// oldNetwork uses a veth pair, because some kernels have no dummy interfaces. The network namespace of a host in a Network outlasts a
// reboot, so each command accepts what exists already.
func oldNetwork() string {
	return fmt.Sprintf(`#!/bin/sh -e
test -e /sys/class/net/%[1]s || ip link add %[1]s type veth peer name %[1]s-switch
ip link set %[1]s-switch up
ip link set %[1]s up
for address in %[2]s; do
	case $address in
	*:*) ip address replace $address dev %[1]s nodad ;;
	*) ip address replace $address dev %[1]s ;;
	esac
done
ipset -exist create %[3]s hash:net
ipset -exist add %[3]s %[4]s
`, OldInterface, strings.Join(OldAddresses(), " "), OldIPSet, OldBlockedNetwork)
}

// oldNetworkUnit runs before the firewall and the services, whose configuration may name the ipset and the addresses.
const oldNetworkUnit = `[Unit]
DefaultDependencies=no
Before=sysinit.target netfilter-persistent.service ufw.service nftables.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/old-network
[Install]
WantedBy=sysinit.target
`

const oldFailedUnit = `[Unit]
Description=backup to a tape drive that was removed
[Service]
Type=oneshot
ExecStart=/usr/bin/test -c /dev/nst0
[Install]
WantedBy=multi-user.target
`

const oldSlapdConf = `include /etc/ldap/schema/core.schema
include /etc/ldap/schema/cosine.schema
include /etc/ldap/schema/nis.schema
pidfile /run/slapd/slapd.pid
modulepath /usr/lib/ldap
moduleload back_mdb
database mdb
suffix o=old
directory /var/lib/ldap
index objectClass,uid,cn,uidNumber,gidNumber,memberUid eq
`

const oldLDAP = `rm -f /var/lib/ldap/*
slapadd -q -f /etc/ldap/directory.conf -l /usr/share/old-server/directory.ldif
chown -R openldap: /var/lib/ldap
echo SLAPD_CONF=/etc/ldap/directory.conf >>/etc/default/slapd
printf 'uid nslcd\ngid nslcd\nuri ldap://127.0.0.1/\nbase o=old\n' >/etc/nslcd.conf
sed -i -E '/ldap/!s/^(passwd|group):.*/& ldap/' /etc/nsswitch.conf
`

func oldDirectory() string {
	const firstID = 20000
	var ldif strings.Builder
	fmt.Fprintf(&ldif, "dn: o=old\nobjectClass: organization\n\ndn: cn=%s,o=old\nobjectClass: posixGroup\ngidNumber: %d\n", OldLDAPGroup, firstID)
	for n := 1; n <= OldLDAPUsers; n++ {
		fmt.Fprintf(&ldif, "\ndn: uid=staff%[1]d,o=old\nobjectClass: account\nobjectClass: posixAccount\ncn: staff%[1]d\n"+
			"uidNumber: %[2]d\ngidNumber: %[3]d\nhomeDirectory: /home/staff%[1]d\nloginShell: /bin/bash\n", n, firstID+n, firstID)
	}
	return ldif.String()
}

// oldDatabases runs the servers in their modes for a single user, which read one statement from each line.
const oldDatabases = `mariadbd --bootstrap --user=mysql </usr/share/old-server/mariadb.sql
version=$(ls /etc/postgresql)
runuser -u postgres -- /usr/lib/postgresql/$version/bin/postgres --single -F -D /etc/postgresql/$version/main -c exit_on_error=on postgres \
	</usr/share/old-server/postgresql.sql >/dev/null
`

func oldMariaDBAccounts() string {
	var sql strings.Builder
	sql.WriteString("FLUSH PRIVILEGES;\n") // --bootstrap does not load the grant tables
	for n := 1; n <= OldDatabaseAccounts; n++ {
		fmt.Fprintf(&sql, "GRANT ALL ON customer%[1]d.* TO customer%[1]d@localhost IDENTIFIED BY '%[2]s';\n", n, OldDatabasePassword)
	}
	return sql.String()
}

func oldPostgreSQLAccounts() string {
	var sql strings.Builder
	sql.WriteString("CREATE ROLE customers\n")
	for n := 1; n <= OldDatabaseAccounts; n++ {
		fmt.Fprintf(&sql, "CREATE ROLE customer%d LOGIN PASSWORD '%s' IN ROLE customers\n", n, OldDatabasePassword)
	}
	return sql.String()
}
