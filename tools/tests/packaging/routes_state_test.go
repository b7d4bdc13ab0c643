package packaging

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/tools/tests/realhost"
)

// listTrees prints the directories in which the examples write files. /srv also has the test's
// packages and the catalog.
const listTrees = `ls -d /etc /home /opt /srv/* /usr/lib/locale /usr/local /var/lib/app /var/www |
	grep -Evx '/srv/(repo|catalog)'`

var (
	// ofTheRoute matches the files that a host has for its route, and not for its roles.
	ofTheRoute = anyPath(
		"/etc/default/gyrum", "/etc/gyrum/(age.key|catalog|signers)", "/etc/needrestart(/conf.d(/gyrum.conf)?)?",
		`/etc/systemd/system/[\w-]+.target.wants/gyrum-(agent.service|link.socket)`,
		"/home/admin/.sudo_as_admin_successful",
	)
	// withRandomContent matches the files that have keys or times. Their modes and owners are
	// compared.
	withRandomContent = anyPath(
		"/etc/aliases.db", "/etc/docker/key.json", "/etc/ldap/slapd.d/.*", "/etc/shadow-?",
		`/etc/ssl/\w+/ssl-cert-snakeoil\.\w+`, `.*/\.git/(index|logs/.*)`,
	)
)

func anyPath(patterns ...string) *regexp.Regexp {
	return regexp.MustCompile("^(" + strings.Join(patterns, "|") + ")$")
}

// questions are scripts that ask a host's programs for the state that is not in those files.
var questions = map[string]string{
	"package":   `dpkg-query -Wf '${Package} ${Version} ${Status}\n' | grep -v '^gyrum '`,
	"automatic": "apt-mark showauto",
	"debconf":   "debconf-show postfix slapd",
	"unit file": `systemctl list-unit-files --no-legend --state=enabled,disabled,masked | awk '{ print $1, $2 }' |
		grep -Ev '^gyrum-(agent|bootstrap|check|link|metrics)\.'`,
	"password": "cut -d: -f1,2,4- /etc/shadow",
	// Logins, requests on D-Bus and the queries of an agent's check start some services for a
	// while.
	"service": `systemctl list-units --no-legend --plain --type=service --state=active,failed | awk '{ print $1, $3 }' |
		grep -Ev '^gyrum-(agent|link|postgres@|firewall@)' |
		grep -Ev '^(user@|user-runtime-dir@|systemd-(hostnamed|localed|timedated))'`,
	"PostgreSQL": `runuser -u postgres -- pg_dumpall --schema-only --no-role-passwords | grep -Ev '^\\(un)?restrict '`,
	"MariaDB": `mariadb-dump --system=users --skip-comments
		mariadb-dump --no-data --skip-comments --databases shop`,
	"container": `docker ps -a --format '{{.Names}} {{.Image}} {{.State}} {{.Ports}}'`,
	"firewall":  "nft -s list table inet edge; ufw status verbose",
	"kernel":    "hostname; sysctl net.ipv4.ip_forward net.ipv4.tcp_rmem",
	"mount":     "findmnt -rno TARGET,FSTYPE,VFS-OPTIONS | grep -E '^/(srv/data|var/www)'",
	"ACL":       "getfacl -Rps /etc /home /opt /srv/uploads",
}

// compareHosts fails the test unless the hosts of all routes are in the same state.
func (l *routeLab) compareHosts() {
	first := l.routes[0]
	want := stateOf(first.host)
	for _, other := range l.routes[1:] {
		got := stateOf(other.host)
		for _, fact := range onlyIn(want, got) {
			l.t.Errorf("by the route %s, but not %s: %s", first.name, other.name, fact)
		}
		for _, fact := range onlyIn(got, want) {
			l.t.Errorf("by the route %s, but not %s: %s", other.name, first.name, fact)
		}
	}
}

// stateOf returns a set of facts about a host, without asking gyrum.
func stateOf(h *realhost.Host) map[string]bool {
	facts := map[string]bool{}
	for path, e := range h.Snapshot(strings.Fields(h.Shell(listTrees))...) {
		if ofTheRoute.MatchString(path) {
			continue
		}
		if withRandomContent.MatchString(path) {
			e.SHA256 = ""
		}
		facts[fmt.Sprintf("%s %v %d:%d %s%s", path, e.Mode, e.UID, e.GID, e.SHA256, e.Target)] = true
	}

	for topic, script := range questions {
		for line := range strings.SplitSeq(h.Shell("cd /; "+script), "\n") {
			facts[topic+": "+line] = true
		}
	}
	return facts
}

func onlyIn(one, other map[string]bool) []string {
	var facts []string
	for _, fact := range slices.Sorted(maps.Keys(one)) {
		if !other[fact] {
			facts = append(facts, fact)
		}
	}
	return facts
}
