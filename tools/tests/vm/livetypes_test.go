package vm

import "strings"

// liveTypes has each type that asks the kernel, a server or another program, and a script that asks
// the same source. TestTheStockMachineHasEveryLiveType in tools/tests/claims reports a missing one.
var liveTypes = []struct{ resources, script, want string }{
	{`- {type: package, name: haveged, hold: true}`, "apt-mark showhold", "haveged"},
	{`- {type: systemd_unit, name: e2scrub_all.service, masked: true}`,
		"systemctl is-enabled e2scrub_all.service || true", "masked"},
	{`- {type: group, name: crew, gid: 3000}
	  - {type: user, name: carol}
	  - {type: membership, user: admin, group: crew}`, "getent group crew; id -un carol", "crew:x:3000:admin\ncarol"},
	{`- {type: ssh_key, user: admin, name: laptop, key: ` + publicKey + `}`,
		"grep -c '" + publicKey + "' ~admin/.ssh/authorized_keys", "1"},
	{`- {type: line, path: /etc/hosts, key: stock, line: 127.0.1.1 stock}
	  - {type: hostname, name: stock}`, "hostname", "stock"},
	{`- {type: timezone, name: Asia/Tokyo}`, "date +%Z", "JST"},
	{`- {type: locale, name: en_US.ISO-8859-15}`, "locale -a | grep en_US", "en_US.iso885915"},
	{`- {type: sysctl, name: vm.swappiness, value: 7}`, "sysctl -n vm.swappiness", "7"},
	{`- {type: kernel_module, name: dummy}`, "ls -d /sys/module/dummy", "/sys/module/dummy"},
	{`- {type: swap, path: /swapfile, size: 8M}`, "swapon --show=NAME --noheadings", "/swapfile"},
	{`- {type: mount, path: /srv/scratch, device: tmpfs, fstype: tmpfs}`, "findmnt -no FSTYPE /srv/scratch", "tmpfs"},
	{`- {type: acl, path: /srv/origin, entries: ["user:nobody:r-x"]}`,
		"getfacl -p /srv/origin | grep nobody", "user:nobody:r-x"},
	{`- {type: alternative, name: pager, choice: /bin/more}`,
		"update-alternatives --query pager | grep Status", "Status: manual"},
	{`- {type: debconf, package: debconf, question: debconf/priority, value: critical}`,
		"echo get debconf/priority | debconf-communicate", "0 critical"},
	{`- {type: git, path: /srv/checkout, url: /srv/origin, commit: ` + originCommit + `}`,
		"git -C /srv/checkout rev-parse HEAD", originCommit},
	{`- {type: nftables_table, family: inet, name: edge, rules: "chain input { tcp dport 8002 drop; }"}`,
		"nft list table inet edge | grep dport", "tcp dport 8002 drop"},
	{`- {type: ufw_rule, name: ssh, port: 22, proto: tcp}
	  - {type: ufw_rule, name: default, policy: reject}`,
		"iptables -S ufw-user-input | grep -o 'dport 22'", "dport 22"},
	{`- {type: mysql_database, name: shop}
	  - {type: mysql_user, name: shop, host: localhost, socket: true, grants: ["SELECT ON shop.*"]}`,
		`mariadb -Ne "SELECT Db FROM mysql.db WHERE User = 'shop'" shop`, "shop"},
	{`- {type: postgres_role, name: report}
	  - {type: postgres_database, name: shop}
	  - {type: postgres_grant, role: report, database: shop, objects: database, privileges: [CREATE]}`,
		`cd /; runuser -u postgres -- psql -Atc "SELECT has_database_privilege('report', 'shop', 'CREATE')"`, "t"},
	{`- {type: compose, path: /srv/idle}`,
		"cat /proc/$(docker inspect -f '{{.State.Pid}}' $(docker ps -q))/attr/apparmor/current",
		"docker-default (enforce)"},
}

// publicKey has no private key any more.
const publicKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIHMS7/mWgmzHH4lnoHPkEnc34lEZEnKe8QbMWuvmqu+x"

// originCommit is the commit that sourcesScript makes.
const originCommit = "3374de96f74df4dcf7ac2129bde14087d8e59c97"

// sourcesScript creates a git repository, and a Compose project whose image needs no registry.
const sourcesScript = `git init -q /srv/origin
GIT_AUTHOR_DATE='@0 +0000' GIT_COMMITTER_DATE='@0 +0000' \
	git -C /srv/origin -c user.name=test -c user.email=test@example.org commit -q --allow-empty -m empty
tar -c -C /usr bin/busybox | docker import - idle:1
mkdir /srv/idle
cat >/srv/idle/compose.yaml <<END
services:
  idle:
    image: idle:1
    pull_policy: never
    command: [/bin/busybox, sleep, infinity]
    network_mode: none
    restart: unless-stopped
END
`

// liveResources returns the resources of liveTypes as one list.
func liveResources() string {
	var lines []string
	for _, c := range liveTypes {
		for line := range strings.Lines(c.resources) {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return strings.Join(lines, "\n")
}

// managesLiveTypes lets each type find a difference and close it. The apply begins and ends with a check.
func (g *guest) managesLiveTypes() {
	g.shell(sourcesScript)
	for _, c := range liveTypes {
		if strings.TrimSpace(g.try(c.script).Stdout) == c.want {
			g.t.Errorf("the guest has this before the apply: %s", c.resources)
		}
	}

	record := "name: " + hostName + "\nssh: admin@" + hostName + "\nroles: [test]\n" +
		"accepted_differences: {'problem:dropped-access:*': the adopted administrators stay}\n"
	must(g.t, writeFiles(g.dir, map[string]string{"catalog/hosts/" + hostName + ".yaml": record}))
	g.apply(liveResources())
	for _, c := range liveTypes {
		g.prints(c.script, c.want)
	}
}
