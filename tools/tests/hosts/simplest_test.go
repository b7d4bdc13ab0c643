package hosts

import (
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/tools/tests/realhost"
)

// TestTheSimplestDeclarationsTakeEffect asks the host about ACLs, homes and the cleanup of a
// locale.
func TestTheSimplestDeclarationsTakeEffect(t *testing.T) {
	t.Parallel()
	recipe := realhost.Base()
	recipe.Archive = []string{"openssh-server", "sudo", "acl", "locales"}
	recipe.Installed = []string{"acl"}
	m := bootSSH(t, "t", recipe, nil)
	m.put("catalog.yaml", "strict: true\nprune: true\n")
	m.Shell("systemctl mask --now systemd-timedated; systemctl reset-failed") // a container's clock may lack NTP

	t.Run("masks", func(t *testing.T) { m.in(t).endsMaskedEntries() })
	m.acceptDroppedAccess()
	t.Run("homes", func(t *testing.T) { m.in(t).createsRealHomes() })
	t.Run("locale", func(t *testing.T) { m.in(t).keepsThePackageOfALocale() })
}

const applyOverSSH = "gyrum ssh apply --auto-confirm -q --soak 1s"

// quotedRemedies returns the quoted parts of the advice for masked entries.
func (m *managed) quotedRemedies() []string {
	advice := ""
	for _, f := range m.doctorsFindings() {
		if f.Kind == drift.ACLMasked {
			advice += f.Next
			m.t.Log(f.What + "; " + f.Next)
		}
	}
	return regexp.MustCompile(`\{.*\}|"[^"]*"`).FindAllString(advice, -1)
}

func (m *managed) endsMaskedEntries() {
	m.Shell(`useradd ann; useradd -g games mate; install -d -g games /srv/a /srv/tree
		install -m 640 -g games /dev/null /srv/tree/f`)
	writers := func(path, want string) {
		m.t.Helper()
		m.prints("for u in ann mate; do runuser -u $u -- test -w "+path+" && echo $u; done", want)
	}
	acl := func(path string, more ...string) string {
		return "- {type: acl, path: " + path + `, entries: ["user:ann:rwx", ` + strings.Join(more, ", ") + "]}\n"
	}
	apply := func(resources, says string) {
		m.t.Helper()
		m.resources(resources)
		m.operator(0, applyOverSSH, says)
	}
	applyMasked := func(resources string) {
		m.t.Helper()
		m.resources(resources)
		m.operator(2, applyOverSSH, "t has 1 problem")
	}

	applyMasked(acl("/srv/a"))
	writers("/srv/a", "")
	apply(acl("/srv/a", m.quotedRemedies()...), "converged")
	writers("/srv/a", "ann")

	// A later chmod hides the owning group's entry too, and the remedy does not bring it back.
	apply(acl("/srv/a"), "")
	m.Shell("setfacl -m g::rwx /srv/a; chmod 700 /srv/a")
	m.exits(2, m.Try("gyrum check -q --save --catalog /c"), "as declared, 1 problem")
	m.operator(2, "gyrum ssh status", "but has 1 problem")
	writers("/srv/a", "")
	apply(acl("/srv/a", m.quotedRemedies()...), "converged")
	writers("/srv/a", "ann")

	const directory = "- {type: directory, path: /srv/b, group: games, mode: "
	applyMasked(directory + "\"0755\"}\n" + acl("/srv/b"))
	remedies := m.quotedRemedies()
	m.Shell("rmdir /srv/b") // the remedy holds for a new host too
	apply(directory+remedies[0]+"}\n"+acl("/srv/b", remedies[1:]...), "converged")
	writers("/srv/b", "ann")

	const tree = "- {type: directory, path: /srv/tree, group: games, recursive: true, file_mode: '0640'}\n"
	applyMasked(tree + acl("/srv/tree/f"))
	remedies = m.quotedRemedies()
	apply(tree+"- "+remedies[0]+"\n"+acl("/srv/tree/f", remedies[1:]...), "converged")
	writers("/srv/tree/f", "ann")
	m.operator(0, "gyrum ssh check -q && gyrum ssh doctor")

	// What an adopted server limits stays limited.
	const adopted = " --catalog /root/new --state-dir /root/state --host t"
	m.Shell("setfacl -m u:ann:rwx /srv/a; chmod 750 /srv/a; gyrum adopt" + adopted + "; grep -r user:ann:rwx /root/new")
	m.prints("gyrum check -o json"+adopted+" >/run/new && grep -c "+drift.ACLMasked+" /run/new", "0")
}

func (m *managed) createsRealHomes() {
	m.Shell("useradd -d /srv/old old; echo HOME=/srv/people >>/etc/default/useradd; mkdir /srv/people")
	key := m.Shell("ssh-keygen -q -t ed25519 -N '' -C test -f /root/jim; cat /root/jim.pub")
	role := `- {type: user, name: jim, shell: /bin/bash}
- {type: ssh_key, user: jim, name: laptop, key: "` + key + `"}
- {type: file, path: /srv/people/jim/notes, content: hello, owner: jim}
- {type: user, name: old, create_home: true}`
	m.Shell("sed -i 's|/etc/ssh/keys|.ssh/authorized_keys &|' /etc/ssh/sshd_config.d/test.conf; " + reloadSSHD)

	m.resources(role)
	plan := m.operator(1, "gyrum ssh check")
	m.t.Log(plan)
	m.mentionsAll(strings.Join(strings.Fields(plan), " "), "it gets no home directory", "jim with create_home: true")
	if strings.Contains(plan, "as a directory") {
		m.t.Error("the advice leads to a home that belongs to root")
	}

	m.resources(strings.Replace(role, "/bin/bash", "/bin/bash, create_home: true", 1))
	m.operator(0, applyOverSSH, "converged")
	m.prints("ssh -i /root/jim -o BatchMode=yes -o StrictHostKeyChecking=no jim@t 'touch own && pwd && cat notes'",
		"/srv/people/jim\nhello")
	m.prints("su old -c 'cd && touch own && pwd'; ls -d /home/jim /srv/people/old", "/srv/old")
}

func (m *managed) keepsThePackageOfALocale() {
	const locale = "- {type: locale, name: de_CH.UTF-8"
	cleanup := func(resources, says string) {
		m.t.Helper()
		m.resources(resources)
		m.operator(0, applyOverSSH)
		m.operator(0, "gyrum ssh cleanup --auto-confirm", says)
	}
	const ask = "LC_ALL=de_CH.UTF-8 date -d 2020-10-01 +%B; test -x /usr/sbin/locale-gen && echo installed"

	m.resources("- {type: package, name: locales}\n" + locale + ", default: true}")
	m.operator(0, applyOverSSH, "converged")
	for _, resources := range []string{locale + ", default: true}", "", ""} {
		cleanup(resources, "locale:de_CH.UTF-8 still needs it")
		m.prints(ask, "Oktober\ninstalled")
	}

	cleanup(locale+", state: absent}", "")
	m.prints(ask, "October")
}
