package packaging

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// accessRole gives the key KEY to the users deploy and eve.
const accessRole = `  - {type: ssh_key, user: deploy, name: dave, key: KEY}
  - {type: user, name: eve, shell: /bin/sh, home: /home/eve, create_home: true}
  - {type: ssh_key, user: eve, name: dave, key: KEY}
  - {type: file, path: /etc/sudoers.d/deploy, mode: "0440", content: "deploy ALL=(ALL) NOPASSWD: ALL\n"}
`

// accessLab is one host that runs the hub and its agent.
type accessLab struct{ *rolloutLab }

// The host is degraded from the start, because another finding must not hide dropped access.
func TestDroppedAccessReachesTheHub(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	l := newAccessLab(t)
	h := l.hub
	l.await(l.approve("0s") + "   done, 1 of 1")
	h.Shell("systemd-run -q -u session ssh -i /srv/dave eve@localhost 'touch here; exec sleep infinity'")
	h.Await("test -e /home/eve/here")

	l.declareAccess("")
	l.publish("1 differs")
	l.awaitWords("is no longer in the catalog, but still works")
	h.Shell("ssh -i /srv/dave deploy@localhost sudo true")
	l.poll(h, operatorEnv+"gyrum fleet status -o json", "(1 of 4 problems)")

	h.Shell("cp /etc/sudoers.d/deploy /srv/rule; gyrum cleanup --auto-confirm")
	l.follow("user:eve is deleted, but still has an open session", "loginctl terminate-user eve")
	h.Await("! systemctl is-active -q session")

	h.Shell("cp /srv/rule /etc/sudoers.d/deploy; runuser -u deploy -- sudo -n true")
	l.follow("file:/etc/sudoers.d/deploy was removed, but has returned", "rm /etc/sudoers.d/deploy")

	h.Shell("cat /srv/dave.pub >>/root/.ssh/authorized_keys; ssh -i /srv/dave root@localhost true")
	l.follow("still opens the account root", "sed -i '$d' /root/.ssh/authorized_keys")
}

func newAccessLab(t *testing.T) accessLab {
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"openssh-server", "sudo"}
	h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "web-1", Network: realhost.NewNetwork(t),
		Binds: []realhost.Bind{{Outside: work, Inside: "/w"}}})
	h.Shell("cp -r /w/cache /var/cache/gyrum; dpkg -i " + file(newer))
	l := accessLab{&rolloutLab{t: t, hub: h, hosts: []*realhost.Host{h}}}
	l.startHub("")

	h.Write("/root/.ssh/config", "StrictHostKeyChecking accept-new\nLogLevel ERROR\nKexAlgorithms curve25519-sha256\n")
	h.Shell(`useradd -m -p '*' deploy; ssh-keygen -q -t ed25519 -N '' -f /srv/dave
		cp ~/.ssh/id_ed25519.pub ~/.ssh/authorized_keys; echo 127.0.0.1 localhost web-1 >/etc/hosts
		systemd-run -q -u broken false`)
	h.Write("/srv/catalog/hosts/web-1.yaml", "name: web-1\nroles: [web]\n")
	l.declareAccess(strings.ReplaceAll(accessRole, "KEY", strings.TrimSpace(h.Shell("cat /srv/dave.pub"))))
	h.Shell(operatorEnv + "gyrum fleet publish")
	h.Shell(h.Shell(operatorEnv + "gyrum fleet invite web-1"))
	l.await("1 differs; 1 degraded")
	return l
}

func (l accessLab) declareAccess(resources string) {
	l.hub.Write("/srv/catalog/host-roles/web.yaml",
		"role: web\nversion: 1\nresources:\n  - {type: file, path: /etc/motd, content: A}\n"+resources)
}

const statusInOneLine = operatorEnv + `gyrum fleet status | tr -s ' \n' ' '`

func (l accessLab) awaitWords(text string) {
	l.t.Helper()
	l.poll(l.hub, statusInOneLine, text)
}

// follow asserts that gyrum-check.service and the agent each find a problem from their sandboxes,
// and that a script ends it.
func (l accessLab) follow(text, remedy string) {
	l.t.Helper()
	const forget = "systemctl stop gyrum-agent; rm /var/lib/gyrum/status.json; "
	l.hub.Shell(forget + "systemctl start gyrum-check")
	l.poll(l.hub, `gyrum status | tr -s ' \n' ' '`, text)

	l.hub.Shell(forget + "systemctl reset-failed 'gyrum*'; systemctl start gyrum-agent")
	l.poll(l.hub, `gyrum status | tr -s ' \n' ' '`, text)
	l.awaitWords(text)

	l.hub.Shell(remedy)
	l.hub.Await("systemctl reload gyrum-agent; " + statusInOneLine + " | grep 'in sync' | grep -vF '" + text + "'")
}
