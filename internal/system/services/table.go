package services

import (
	"slices"
	"sync"

	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/util/lazy"
)

// The names of the rows that other packages know more about.
const (
	SSHD     = "sshd"
	Fstab    = "fstab"
	AppArmor = "AppArmor"
	Sysctl   = "systemd-sysctl"
)

// loadsProfiles matches the commands that load or unload a profile of AppArmor.
var loadsProfiles = lazy.Regexp(`\baa-(enforce|complain|disable)\b|` +
	`\bapparmor_parser\b[^;&|\n]*\s(-[A-Za-z]*[arR][A-Za-z]*|--add|--replace|--reload|--remove)\b`)

var loadsNetworks = lazy.Regexp(`\bnetworkctl\b[^;&|\n]*\sreload\b`)

// All returns the rows of the table. The caller must not modify them.
func All() []Service { return table() }

var table = sync.OnceValue(func() []Service {
	return slices.Concat(systemRows(), webRows(), dataRows(), inspectedRows())
})

func systemRows() []Service {
	networks := []string{"/etc/systemd/network/*.network", "/etc/systemd/network/*.network.d/*.conf",
		"/etc/systemd/network/*.netdev", "/etc/systemd/network/*.netdev.d/*.conf"}

	return []Service{{
		Name: SSHD, Package: "openssh-server", Program: "/usr/sbin/sshd",
		Unit: "ssh.service", Aliases: []string{"sshd.service"}, Load: Reload, RestartPaths: []string{"/etc/default/ssh"},
		Paths:     []string{"/etc/ssh/sshd_config", "/etc/ssh/sshd_config.d", "/etc/ssh/ssh_host_*_key", "/etc/default/ssh"},
		Unloaded:  []string{"/etc/ssh/ssh_host_*_key"},
		Main:      []string{"/etc/ssh/sshd_config", "/etc/default/ssh"},
		Directory: "/etc/ssh", Includes: []string{"include"},
		Test:  "sshd -t $SSHD_OPTS",
		Stamp: "/run/sshd.pid",
	}, {
		Name: "sudo", Package: "sudo", Program: "/usr/sbin/visudo",
		WhyNoUnit: "sudo reads its files at each use",
		Paths:     []string{"/etc/sudoers", "/etc/sudoers.d"},
		Main:      []string{"/etc/sudoers"},
		Directory: "/etc", Includes: []string{"@include", "@includedir", "#include", "#includedir"},
		// Without -f, visudo insists on the mode 0440, although sudo accepts others.
		Test: "visudo -c -f /etc/sudoers", Trial: sudoTrial, TrialGetsPaths: true,
	}, {
		Name: AppArmor, Package: "apparmor", Program: "/sbin/apparmor_parser",
		Unit: "apparmor.service", Load: Reload, LoadCommands: loadsProfiles,
		Paths: []string{"/etc/apparmor.d"},
		// A reload unloads no profile, so it does not apply a link in disable.
		Unloaded:  []string{"/etc/apparmor.d/disable"},
		Main:      []string{"/etc/apparmor.d/*", "/etc/apparmor.d/force-complain/*"},
		Directory: "/etc/apparmor.d", Includes: []string{"include", "#include"}, OnlyIncludes: true,
		// --names would be faster, but misses a malformed pattern and an unknown variable. Without
		// a list of features, the parser asks for a kernel patch, because a copy has no securityfs.
		Test: "apparmor_parser --skip-kernel-load --skip-cache --quiet --kernel-features /dev/null /etc/apparmor.d",
	}, {
		Name: "rsyslog", Package: "rsyslog", Program: "/usr/sbin/rsyslogd",
		Unit: "rsyslog.service", Aliases: []string{"syslog.service"}, Load: Restart,
		Paths:    []string{"/etc/rsyslog.conf", "/etc/rsyslog.d"},
		Main:     []string{"/etc/rsyslog.conf"},
		Includes: []string{"$includeconfig", "include"}, Loads: []string{"netstreamdriver"},
		Test: "rsyslogd -N1",
	}, {
		Name: "chrony", Package: "chrony", Program: "/usr/sbin/chronyd",
		Unit: "chrony.service", Aliases: []string{"chronyd.service"}, Load: Restart,
		Paths:    []string{"/etc/chrony", "/etc/default/chrony"},
		Main:     []string{"/etc/chrony/chrony.conf", "/etc/default/chrony"},
		Includes: []string{"include", "confdir", "sourcedir"}, Loads: []string{"keyfile", "ntsserver"}, IncludedNames: []string{"*.conf", "*.sources"},
		Test: "chronyd -p >/dev/null",
	}, {
		Name: "fail2ban", Package: "fail2ban", Program: "/usr/bin/fail2ban-client",
		Unit: "fail2ban.service", Load: Restart,
		Paths: []string{"/etc/fail2ban"},
		Main:  []string{"/etc/fail2ban/*.conf", "/etc/fail2ban/*.local", "/etc/fail2ban/*.d/*.conf", "/etc/fail2ban/*.d/*.local"},
		Test:  "fail2ban-client -t",
	}, {
		Name: "logrotate", Package: "logrotate", Program: "/usr/sbin/logrotate",
		WhyNoUnit: "logrotate reads its files at each run",
		Paths:     []string{"/etc/logrotate.conf", "/etc/logrotate.d"},
		Trial:     logrotateTrial,
		Includes:  []string{"include"},
	}, {
		Name: "netfilter-persistent", Package: "netfilter-persistent", Program: "/usr/sbin/netfilter-persistent",
		Unit: "netfilter-persistent.service", Aliases: []string{"iptables.service", "ip6tables.service"},
		Load: Restart, IsVital: true,
		Paths: []string{"/etc/iptables/rules.v[46]"},
		Main:  []string{"/etc/iptables/rules.v[46]"},
		Test: "{ test ! -e /etc/iptables/rules.v4 || iptables-restore --test /etc/iptables/rules.v4; } && " +
			"{ test ! -e /etc/iptables/rules.v6 || ip6tables-restore --test /etc/iptables/rules.v6; }",
	}, {
		// udev reads the .link files of that directory.
		Name: "systemd-networkd's networks", Program: "/lib/systemd/systemd-networkd",
		Unit: "systemd-networkd.service", Load: Reload, LoadCommands: loadsNetworks, IsVital: true,
		Paths: networks,
		Main:  networks, OnlyIncludes: true,
	}, {
		// No program can test this file. The engine mounts each new entry where nothing else sees it.
		Name: Fstab, Package: "mount", Program: "/bin/mount",
		WhyNoUnit: "the file describes the next boot",
		Paths:     []string{mounttab.Fstab},
	}}
}

func webRows() []Service {
	return []Service{{
		Name: "nginx", Package: "nginx", Program: "/usr/sbin/nginx",
		Unit: "nginx.service", Load: Reload,
		Paths:     []string{"/etc/nginx"},
		Unloaded:  []string{"/etc/nginx/*htpasswd*", "/etc/nginx/*/*htpasswd*"},
		Main:      []string{"/etc/nginx/nginx.conf"},
		Directory: "/etc/nginx", Includes: []string{"include"}, Loads: []string{"ssl_"},
		Serves: []string{"root", "alias"}, Becomes: "user",
		Test:   "nginx -t",
		Worker: "nginx",
	}, {
		Name: "Apache", Package: "apache2", Program: "/usr/sbin/apache2ctl",
		Unit: "apache2.service", Load: Reload, RestartPaths: []string{"/etc/apache2/mods-enabled/mpm_*.load", "/etc/apache2/envvars"},
		Paths:     []string{"/etc/apache2"},
		Unloaded:  []string{"/etc/apache2/*htpasswd*", "/etc/apache2/*/*htpasswd*"},
		Main:      []string{"/etc/apache2/apache2.conf", "/etc/apache2/envvars"},
		Directory: "/etc/apache2", Includes: []string{"include", "includeoptional"}, Loads: []string{"ssl"},
		Serves: []string{"documentroot", "alias"}, Becomes: "apache_run_user",
		Test:  "apache2ctl configtest",
		Stamp: "/run/apache2/apache2.pid", ErrorLog: "/var/log/apache2/error.log",
	}, {
		Name: "PHP {1} in Apache", Package: "libapache2-mod-php{1}", Program: "/usr/lib/apache2/modules/libphp{1}.so", Instances: "/etc/php/*",
		Unit: "apache2.service", Load: Reload,
		Paths: []string{"/etc/php/{1}/apache2", "/etc/php/{1}/mods-available"},
		Main:  []string{"/etc/php/{1}/apache2/php.ini", "/etc/php/{1}/apache2/conf.d/*.ini"},
		Trial: phpTrial("apache2"),
		Stamp: "/run/apache2/apache2.pid",
	}, {
		Name: "PHP-FPM {1}", Package: "php{1}-fpm", Program: "/usr/sbin/php-fpm{1}", Instances: "/etc/php/*",
		Unit: "php{1}-fpm.service", Load: Reload,
		Paths:    []string{"/etc/php/{1}/fpm", "/etc/php/{1}/mods-available"},
		Main:     []string{"/etc/php/{1}/fpm/php-fpm.conf", "/etc/php/{1}/fpm/php.ini", "/etc/php/{1}/fpm/conf.d/*.ini"},
		Includes: []string{"include"},
		Test:     "php-fpm{1} -t", Trial: phpTrial("fpm") + " && " + fpmSocketsTrial,
		Stamp: "/run/php/php{1}-fpm.pid",
	}, {
		Name: "PHP {1}", Package: "php{1}-cli", Program: "/usr/bin/php{1}", Instances: "/etc/php/*",
		WhyNoUnit: "the command reads its files at each run",
		Paths:     []string{"/etc/php/{1}/cli", "/etc/php/{1}/mods-available"},
		Trial:     phpTrial("cli"),
	}, {
		Name: "Caddy", Package: "caddy", Program: "/usr/bin/caddy",
		Unit: "caddy.service", Load: Reload,
		Paths:     []string{"/etc/caddy"},
		Main:      []string{"/etc/caddy/Caddyfile"},
		Directory: "/etc/caddy", Includes: []string{"import"}, Loads: []string{"tls"}, Serves: []string{"root"},
		Test: "caddy validate --config /etc/caddy/Caddyfile", AsUnitUser: true,
		Stamp: "/var/lib/caddy/.config/caddy/autosave.json",
	}, {
		Name: "HAProxy", Package: "haproxy", Program: "/usr/sbin/haproxy",
		Unit: "haproxy.service", Load: Reload, RestartPaths: []string{"/etc/default/haproxy"},
		Paths:  []string{"/etc/haproxy", "/etc/default/haproxy"},
		Main:   []string{"/etc/haproxy/haproxy.cfg", "/etc/default/haproxy"},
		Loads:  []string{"crt", "ca-file", "crl-file", "errorfile", "map", "acl", "lua-load", "config", "extraopts"},
		Test:   `haproxy -Ws -c -f "${CONFIG:-/etc/haproxy/haproxy.cfg}" $EXTRAOPTS`,
		Worker: "haproxy", LoadsDirectories: []string{"crt", "ca-file", "CONFIG", "-f"},
	}}
}

func dataRows() []Service {
	return []Service{{
		// On Debian 12, postfix.service only stands for the instance postfix@-.service.
		Name: "Postfix", Package: "postfix", Program: "/usr/sbin/postfix",
		Unit: "postfix.service", Aliases: []string{"postfix@-.service"}, Load: Reload, RestartPaths: []string{"/etc/postfix/main.cf"},
		Paths:     []string{"/etc/postfix", "/etc/aliases", "/etc/mailname"},
		Unloaded:  []string{"/etc/aliases", "/etc/postfix/*.db", "/etc/postfix/*/*.db"},
		Main:      []string{"/etc/postfix/main.cf", "/etc/postfix/master.cf"},
		Directory: "/etc/postfix", Loads: []string{"tls", "myorigin", "regexp:", "pcre:", "cidr:", "texthash:", "sql:", "ldap:"},
		// Without a terminal, postfix check reports a wrong value only to syslog. postmap prints it.
		Test: "postmap -q test static:ok >/dev/null && postfix check", Trial: postfixTrial,
		StartSettings: `printf 'inet_interfaces\ninet_protocols\n'`,
		Worker:        "qmgr", HasTables: true,
	}, {
		Name: "Dovecot", Package: "dovecot-core", Program: "/usr/sbin/dovecot",
		Unit: "dovecot.service", Load: Restart,
		Paths:    []string{"/etc/dovecot"},
		Unloaded: []string{"/etc/dovecot/users", "/etc/dovecot/passwd"},
		Main:     []string{"/etc/dovecot/dovecot.conf"},
		Includes: []string{"!include", "!include_try"}, Loads: []string{"ssl_", ".conf.ext"},
		TLSPorts: []uint16{993, 995},
		Test:     "doveconf -x >/dev/null", Trial: dovecotTrial,
		Worker: "config",
	}, {
		Name: "MariaDB", Package: "mariadb-server", Program: "/usr/sbin/mariadbd",
		Unit: "mariadb.service", Aliases: []string{"mysql.service", "mysqld.service"}, Load: Restart, IsVital: true,
		Paths: []string{"/etc/mysql"},
		Unloaded: []string{"/etc/mysql/debian*", "/etc/mysql/*/*client*.cnf", "/etc/mysql/conf.d/mysql.cnf",
			"/etc/mysql/conf.d/mysqldump.cnf", "/etc/mysql/root-password"},
		Main:     []string{"/etc/mysql/my.cnf"},
		Includes: []string{"!include", "!includedir"}, Loads: []string{"ssl"}, IncludedNames: []string{"*.cnf"},
		Test: `mariadbd --help --verbose --datadir="$(mktemp -d)" >/dev/null`, Trial: mariadbTrial, AsUnitUser: true,
		ClientSections: []string{"client", "client-mariadb", "mysql", "mariadb-client", "mysqldump", "mariadb-dump", "mysqladmin", "mariadb-admin",
			"mysqlcheck", "mariadb-check", "mysqlimport", "mariadb-import", "mysqlbinlog", "mariadb-binlog", "mariabackup", "mariadb-backup", "xtrabackup"},
	}, {
		Name: "PostgreSQL {1}/{2}", Package: "postgresql-{1}", Program: "/usr/lib/postgresql/{1}/bin/postgres", Instances: "/etc/postgresql/*/*",
		Unit: "postgresql@{1}-{2}.service", Aliases: []string{"postgresql.service"}, Load: Reload, IsVital: true,
		RestartPaths: []string{"/etc/postgresql/{1}/{2}/postgresql.conf", "/etc/postgresql/{1}/{2}/conf.d"},
		Paths:        []string{"/etc/postgresql/{1}/{2}"},
		Unloaded:     []string{"/etc/postgresql/{1}/{2}/start.conf", "/etc/postgresql/{1}/{2}/pg_ctl.conf"},
		Main:         []string{"/etc/postgresql/{1}/{2}/postgresql.conf", "/etc/postgresql/{1}/{2}/pg_hba.conf", "/etc/postgresql/{1}/{2}/pg_ident.conf"},
		Includes:     []string{"include", "include_dir", "include_if_exists"}, Loads: []string{"ssl_", "hba_file", "ident_file"}, IncludedNames: []string{"*.conf"},
		Test:          asPostgres + "/usr/lib/postgresql/{1}/bin/postgres -D /etc/postgresql/{1}/{2} -C data_directory",
		Trial:         postgresTrial,
		StartSettings: "/usr/lib/postgresql/{1}/bin/postgres --describe-config | awk '$2 == \"postmaster\"'",
	}, {
		Name: "Redis", Package: "redis-server", Program: "/usr/bin/redis-server",
		Unit: "redis-server.service", Aliases: []string{"redis.service"}, Load: Restart, IsVital: true,
		Paths:    []string{"/etc/redis"},
		Unloaded: []string{"/etc/redis/sentinel.conf"},
		Main:     []string{"/etc/redis/redis.conf"},
		Includes: []string{"include"}, Loads: []string{"tls-", "aclfile"},
		Trial: redisTrial, AsUnitUser: true,
	}, {
		Name: "BIND", Package: "bind9", Program: "/usr/sbin/named",
		Unit: "named.service", Aliases: []string{"bind9.service"}, Load: Reload, RestartPaths: []string{"/etc/default/named"},
		Paths:     []string{"/etc/bind", "/etc/default/named"},
		Main:      []string{"/etc/bind/named.conf", "/etc/default/named"},
		Directory: "/var/cache/bind", Includes: []string{"include"}, Loads: []string{"file"},
		Test: "named-checkconf -z", Trial: bindTrial,
		SkippedByReload: bindDynamicZone,
	}, {
		Name: "Unbound", Package: "unbound", Program: "/usr/sbin/unbound",
		Unit: "unbound.service", Load: Restart,
		Paths:     []string{"/etc/unbound"},
		Main:      []string{"/etc/unbound/unbound.conf"},
		Directory: "/etc/unbound", Includes: []string{"include:", "include-toplevel:"}, Loads: []string{"tls-", "root-hints", "zonefile"},
		Test: "unbound-checkconf", Trial: unboundTrial,
	}, {
		Name: "Samba", Package: "samba", Program: "/usr/sbin/smbd",
		Unit: "smbd.service", Aliases: []string{"smb.service"}, Load: Reload,
		Paths:    []string{"/etc/samba"},
		Main:     []string{"/etc/samba/smb.conf"},
		Includes: []string{"include"}, Loads: []string{"tls "},
		Test: "testparm -s >/dev/null",
	}}
}
