package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// askingPackage writes its answers to /root/answers. Like real packages, it sorts a multiselect and erases the password.
var askingPackage = realhost.Deb{
	Name: "shop", Version: "1", Control: []string{"Depends: debconf"},
	Files: map[string]string{"/usr/share/shop/templates": "Template: shop/name\nType: string\nDefault: none\nDescription: Name\n\n" +
		"Template: shop/open\nType: boolean\nDefault: false\nDescription: Open\n\n" +
		"Template: shop/goods\nType: multiselect\nChoices: a, b, c\nDescription: Goods\n\n" +
		"Template: shop/password\nType: password\nDescription: Password\n"},
	Scripts: map[string]string{"postinst": `. /usr/share/debconf/confmodule
		db_x_loadtemplatefile /usr/share/shop/templates shop
		for question in name open goods password; do db_get shop/$question; printf '%s\n' "$RET"; done >/root/answers
		db_set shop/goods 'a, c'
		db_set shop/password ''`},
}

// Security claim: The type acl refuses a path with a symbolic link or further hard links, and a
// password for debconf enters no tape or journal.
func TestDebconfAndACLs(t *testing.T) {
	t.Parallel()
	m := bootInstalled(t, "acl")
	m.acceptDroppedAccess()
	t.Run("debconf", func(t *testing.T) { m.in(t).answersQuestions() })
	t.Run("acl", func(t *testing.T) { m.in(t).grantsByACL() })
	t.Run("adopt", func(t *testing.T) { m.in(t).adoptsAnswersAndACLs() })
	t.Run("acl refusals", func(t *testing.T) { m.in(t).refusesUnsafeACLs() })
	t.Run("cleanup", func(t *testing.T) { m.in(t).cleansUpAnswersAndACLs() })
	t.Run("debconf's own question", func(t *testing.T) { m.in(t).answersDebconfItself() })
}

func (m *managed) answersDebconfItself() {
	const priority = `perl -MDebconf::Db -MDebconf::Config -e 'Debconf::Db->load; print Debconf::Config->priority'`
	m.prints(priority, "high")
	m.resources("- {type: debconf, package: debconf, question: debconf/priority, value: critical}")
	m.converge()
	m.prints(priority, "critical")
}

func (m *managed) answersQuestions() {
	m.Repository("/srv/repository", askingPackage, realhost.Deb{Name: "mall", Version: "1", Control: []string{"Depends: shop"}})
	m.Shell("echo deb [trusted=yes] file:/srv/repository ./ >/etc/apt/sources.list.d/shop.list; apt-get update -qq")
	// The answers come last, and their package is only a dependency.
	const resources = `
		- {type: package, name: mall}
		- {type: debconf, package: shop, question: shop/name, value: 'Ann''s # shop: $1 ü \'}
		- {type: debconf, package: shop, question: shop/open, value: true}
		- {type: debconf, package: shop, question: shop/goods, value: "c, a"}
		- {type: debconf, package: shop, question: shop/password, password: {secret_ref: "file:/root/password"}}
		- {type: debconf, package: later, question: later/password, password: {secret_ref: "file:/root/password"}}
		- {type: debconf, package: later, question: later/empty, value: ""}`
	m.Shell(`umask 077; printf '%s\n' 'a\nb' >/root/password`)
	m.declines(resources, "cannot store a backslash")
	m.Shell("test ! -e /root/answers")

	const password = `needle 'a" $x \t`
	m.Write("/root/password", password+"\n")
	m.Shell("chmod 600 /root/password")
	m.applyOnePass()
	m.prints("cat /root/answers", "Ann's # shop: $1 ü \\\ntrue\nc, a\n"+password)
	m.warns(nil)
	m.Shell("gyrum check --catalog /c --record /tmp/tape")
	if r := m.Try("find /tmp/tape /var/lib/gyrum /var/cache/debconf/config.dat -type f -exec zcat -f {} + | grep -ae needle -e 6e6565646c65"); r.Code != 1 {
		m.t.Errorf("the password was recorded: %s", r)
	}

	m.Shell("echo SET shop/open false | debconf-communicate; echo SET later/password other | debconf-communicate")
	m.convergeWith("debconf:shop/open", "answer-unread") // the package may have read the other answer
	m.prints("printf 'GET shop/open\nMETAGET shop/open type\nGET later/password\n' | debconf-communicate", "0 true\n0 boolean\n0 "+password)
	m.reverts("undo", "last")
	m.prints("echo GET shop/open | debconf-communicate", "0 false")
	m.convergeWith("debconf:shop/open", "answer-unread")
	m.declines(`- {type: debconf, package: shop, question: shop/name, password: {secret_ref: "file:/root/password"}}`, "not a password question")
	m.declines(`- {type: debconf, package: shop, question: shop/goods, value: "a,b"}`, "not among the choices")

	// The warning about a new answer lasts until the package has read it.
	m.resources(`- {type: debconf, package: shop, question: shop/name, value: Bob}`)
	m.convergeWith("debconf:shop/name", "answer-unread")
	m.prints("grep -c Bob /root/answers || true; dpkg-reconfigure -f noninteractive shop; grep -c Bob /root/answers", "0\n1")
	m.warns(nil)
	m.resources(`- {type: debconf, package: shop, question: shop/nmae, value: Bob}`)
	m.convergeWith("debconf:shop/nmae", "question-unknown")
}

// The ACLs come first. The file is in a directory that others can write to, so each new content loses its ACL.
const aclResources = `
	- {type: acl, path: /srv/share, entries: ["user:ann:rwx", "group::r-x", "group:33:x"], default: ["group:33:r"]}
	- {type: acl, path: /srv/share/plan, entries: ["user:ann:r"]}
	- {type: acl, path: /var/log/old.log, entries: ["user:ann:rw", "mask::rw"]}
	- {type: user, name: ann}
	- {type: directory, path: /srv/share, mode: "0770"}
	- {type: file, path: /srv/share/plan, content: first, mode: "0640"}`

func (m *managed) grantsByACL() {
	const (
		access = `for test in '-w /srv/share' '-r /srv/share/plan' '-w /srv/share/plan' '-w /var/log/old.log'; do
			runuser -u ann -- test $test && echo yes || echo no; done | xargs; stat -c %a /srv/share /srv/share/plan | xargs`
		granted = "yes yes no yes\n770 640"
	)
	m.Shell("install -m 600 /dev/null /var/log/old.log")
	m.resources(aclResources)
	m.applyOnePass()
	m.prints(access, granted)
	m.prints("touch /srv/share/new; getfacl -cp /srv/share/new | grep www-data; rm /srv/share/new", "group:www-data:r--")
	m.warns(nil)

	m.resources(strings.Replace(aclResources, "first", "second", 1))
	m.applyOnePass()
	m.prints(access, granted)

	m.repairs("setfacl -m u:nobody:rx,d:u:nobody:rx /srv/share; setfacl -x u:ann /var/log/old.log")
	m.prints(access+"; getfacl -p /srv/share | grep -c nobody || true", granted+"\n0")
	m.reverts("undo", "last")
	m.prints("getfacl -p /srv/share | grep -c nobody; getfacl -p /var/log/old.log | grep -c ann || true", "2\n0")
	m.applyOnePass()

	// The kernel shows that each of these entries has no effect.
	m.Shell("install -d -m 700 /srv/locked; install -m 640 /dev/null /srv/locked/file")
	m.resources(`- {type: acl, path: /srv/locked/file, entries: ["user:ann:r"]}`)
	m.convergeWith("acl:/srv/locked/file", "path-unreachable")
	m.prints("runuser -u ann -- test -r /srv/locked/file || echo no; setfacl -m user:ann:--x /srv/locked; runuser -u ann -- test -r /srv/locked/file", "no")
	m.warns(nil)
	const widened = `
		- {type: directory, path: /srv/locked, group: ann, mode: "0770"}
		- {type: acl, path: /srv/locked, entries: ["user:nobody:rx"]}`
	m.Shell("setfacl -b /srv/locked; chmod 750 /srv/locked; setfacl -m u:nobody:rx /srv/locked")
	m.resources(widened)
	m.convergeWith("acl:/srv/locked", "overridden")
	m.prints("runuser -u ann -- test -w /srv/locked || echo no", "no")
	m.resources(strings.Replace(widened, `rx"]`, `rx", "group::rwx"]`, 1))
	m.converge()
	m.warns(nil)
	m.Shell("runuser -u ann -- test -w /srv/locked")

	// An entry never widens the mode, and an undo restores a mode that a declared mask has widened.
	m.Shell("install -m 600 /dev/null /srv/closed")
	m.resources(`- {type: acl, path: /srv/closed, entries: ["user:ann:r"]}`)
	m.convergeWith("acl:/srv/closed", "acl-masked")
	m.prints("stat -c %a /srv/closed; setfacl -b /srv/closed", "600")
	m.resources(`- {type: acl, path: /srv/closed, entries: ["user:ann:r", "mask::r", "group::r"]}`)
	m.converge()
	m.reverts("undo", "last")
	m.prints("ls -l /srv/closed | cut -c1-11 | xargs", "-rw-------")
}

func (m *managed) adoptsAnswersAndACLs() {
	// The new catalog has its own state, or a check would warn of all that only the first one declares.
	m.Shell(`new="--catalog /root/new --state-dir /root/state --host t"; gyrum adopt $new; gyrum check $new`)
	adopted := m.Shell("cat /root/new/host-roles/*.yaml")
	for _, want := range []string{"question: shop/open", "user:ann:rwx", "group:www-data:r--"} {
		if !strings.Contains(adopted, want) {
			m.t.Errorf("adopt did not write %s:\n%s", want, adopted)
		}
	}
	if strings.Contains(adopted, "needle") || strings.Contains(adopted, "question: later/") {
		m.t.Errorf("adopt wrote a password, or an answer for a package that is not installed:\n%s", adopted)
	}
}

func (m *managed) refusesUnsafeACLs() {
	m.Shell("mkdir /srv/real; touch /srv/real/file /srv/single; ln -s real /srv/link; ln /srv/single /srv/twin")
	m.declines(`- {type: acl, path: /srv/link/file, entries: ["user:ann:r"]}`, "declare /srv/real/file")
	m.declines(`- {type: acl, path: /srv/twin, entries: ["user:ann:r"]}`, "other hard links")
	m.declines(`- {type: acl, path: /srv/real, entries: ["user:nosuch:r"]}`, "each user and group in the entries exists")
	m.prints("getfacl -Rsp /srv/real /srv/twin", "")
}

func (m *managed) cleansUpAnswersAndACLs() {
	m.resources(`
		- {type: package, name: mall}
		- {type: user, name: ann}`)
	m.reverts("cleanup")
	m.prints("getfacl -sp /var/log/old.log; stat -c %a /var/log/old.log", "600")
	m.prints("echo GET shop/name | debconf-communicate; cat /var/cache/debconf/*.dat | grep -c later/ || true", "0 none\n0")
}
