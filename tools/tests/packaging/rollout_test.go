package packaging

//lint:file-ignore SA1019 gyrum's age keys are X25519 keys

import (
	"bytes"
	"io"
	"regexp"
	"strings"
	"testing"

	"filippo.io/age"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// rolloutLab is three hosts. web-1 is the canary, and web-3, which changes last, also runs the hub.
type rolloutLab struct {
	t     *testing.T
	hub   *realhost.Host
	hosts []*realhost.Host
	key   *age.X25519Identity
	// off has the names of the hosts that are powered off.
	off map[string]bool
}

const operatorEnv = "cd /srv/catalog; export GYRUM_HUB=$(cat /srv/hub) GYRUM_CATALOG=/srv/catalog; "

// TestRolloutsOnRealHosts judges rollouts by the files and services on the hosts. Each part begins where the one before has ended.
func TestRolloutsOnRealHosts(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	l := newRolloutLab(t)
	l.await(l.approve("0s") + "   done, 3 of 3")
	l.want("cat /etc/motd /etc/db", "Aold-password", "Aold-password", "Aold-password")
	l.planAgainst()
	l.finishedApproval()
	l.failingCanaries()
	l.unhealthyCanary()
}

func (l *rolloutLab) planAgainst() {
	l.declare("B", "")
	l.publish("3 differ")
	l.await(l.approve("0s") + "   done, 3 of 3")
	l.want("cat /etc/motd", "B", "B", "B")
	l.plan(0, "Nothing would change.")
	l.declare("A", "")
	l.plan(2, "/etc/motd", "web-1, web-2, web-3")
	l.hosts[1].Shell("printf A >/etc/motd")
	l.await("1 differs")
	l.plan(2, "web-1, web-3")
	l.planPolicy()
	l.hosts[1].Shell("printf B >/etc/motd")
	l.await("3 in sync")
	l.declare("B", "")
}

// planPolicy plans policy changes while /etc/motd differs on web-2.
func (l *rolloutLab) planPolicy() {
	l.declare("B", "")
	l.plan(0, "adds no change")
	l.hub.Write("/srv/catalog/catalog.yaml", "roles: [web]\nenforce: [web]\n")
	l.plan(2, "/etc/motd", "web-2")
	l.declare("B", "  - {type: file, path: /etc/new, content: x}\n")
	l.plan(2, "/etc/motd", "/etc/new")
	l.declare("B", "")
	l.hub.Shell("cd /srv/catalog; rm catalog.yaml; sed -i s/^alice/bob/ signers")
	l.plan(2, "/etc/gyrum/signers", "web-1, web-2, web-3")
	l.hub.Shell("sed -i s/^bob/alice/ /srv/catalog/signers")
}

func (l *rolloutLab) finishedApproval() {
	l.hosts[1].Shell("printf bad-password >/etc/db")
	l.await("1 differs")
	repair := l.approve("0s") + "   done, 1 of 1"
	l.await(repair)
	l.encrypt("new-password")
	l.plan(2, "age:secrets/db.age has changed", "web-1, web-2, web-3")
	l.publish("3 differ")

	// An approval that is still open does not cover a later ciphertext either.
	l.hosts[0].Shell("gyrum pause --for 1h --reason test")
	id := l.approve("0s")
	l.encrypt("odd-password")
	l.publish("3 differ")
	l.hosts[0].Shell("gyrum pause --end")
	l.await(id + "   stopped, 0 of 3")
	l.await(repair)
	l.want("cat /etc/db", "old-password", "old-password", "old-password")
	l.encrypt("old-password")
}

func (l *rolloutLab) failingCanaries() {
	for _, c := range []struct{ unit, service, cause string }{
		{"dies", `ExecStart=/bin/sleep 1h`, "dies.service has failed"},
		{"loops", `ExecStart=/bin/sleep 1h\nRestart=always\nRestartSec=0`, "loops.service"},
		{"missing", `ExecStart=/no/such/program`, "203"},
	} {
		l.declare("B", "  - {type: file, path: /etc/systemd/system/"+c.unit+`.service, content: "[Service]\n`+c.service+`\n"}`+"\n"+
			"  - {type: systemd_unit, name: "+c.unit+".service, state: started}\n")
		l.publish("3 differ")
		id := l.approve("20s")
		if c.unit != "missing" {
			l.await(id + "   running, 1 of 3 hosts changed, 1 soaking")
			if again := l.hub.Try(operatorEnv + "gyrum fleet approve role:web --yes"); again.Code != 3 || !strings.Contains(again.Stderr, id) {
				l.t.Errorf("a second approval is not refused during the soak: %s", again)
			}
			l.hosts[0].Shell("systemctl kill -s KILL " + c.unit)
		}
		l.await(id + "   stopped, 1 of 3")
		status := l.await(id + "   stopped, 1 of 3") // the first may have read the hosts before the stop
		_, note, _ := strings.Cut(status.Stdout, "rollout failed:")
		if note, _, _ = strings.Cut(note, "web-2"); status.Code != 1 || !strings.Contains(note, c.cause) {
			l.t.Errorf("the canary should have an error with %q: %s", c.cause, status)
		}
		if page := l.overview(); !strings.Contains(page, `class="log"`) || strings.Contains(page, `id="error-web-1"`) || strings.Contains(page, `id="degraded-web-1"`) {
			l.t.Errorf("the overview should have the canary's log, and not list it again: %s", page)
		}
		l.want("systemctl show -P LoadState "+c.unit, "loaded", "not-found", "not-found")
		if again := l.hub.Try(operatorEnv + "gyrum fleet approve role:web --yes"); again.Code != 3 || !strings.Contains(again.Stderr, "failed on web-1") {
			l.t.Errorf("approve does not refuse the change that has failed: %s", again)
		}
		l.hosts[0].Shell("systemctl stop " + c.unit + "; systemctl reset-failed")
	}
}

// overview returns the hub's first page.
func (l *rolloutLab) overview() string { return l.page("/infra") }

// page returns a page of the hub, which gyrum-link fetches with the operator's session.
func (l *rolloutLab) page(path string) string {
	return l.hub.Shell(`IFS='#' read -r url pin </srv/hub; token=$(find /var/cache/gyrum ~/.cache -name 'session-*' -exec cat {} + 2>/dev/null || true)
		: >/srv/answer
		{ printf '{"id":1,"timeout":60000000000,"http":{"address":"%s","pin":"%s","method":"GET","path":"` + path + `","limit":999999,"header":{"Authorization":"Bearer %s"}}}' "$url" "$pin" "$token"
		  until test -s /srv/answer; do sleep 0.1; done; } | /usr/lib/gyrum/gyrum-link >>/srv/answer
		sed 's/.*"body":"//; s/".*//' /srv/answer | base64 -d`)
}

func newRolloutLab(t *testing.T) *rolloutLab {
	key, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	l, network, recipe := &rolloutLab{t: t, key: key}, realhost.NewNetwork(t), realhost.WithArchive()
	for _, name := range []string{"web-1", "web-2", "web-3"} {
		h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: []realhost.Bind{{Outside: work, Inside: "/w"}}})
		h.Shell("cp -r /w/cache /var/cache/gyrum; dpkg -i " + file(newer) + " >/dev/null; mkdir -p /etc/gyrum; umask 077; echo " + key.String() + " >/etc/gyrum/age.key")
		l.hosts, l.hub = append(l.hosts, h), h
	}
	l.startHub("")
	for name, labels := range map[string]string{"web-1": "rollout: first", "web-2": "site: a", "web-3": "rollout: last"} {
		l.hub.Write("/srv/catalog/hosts/"+name+".yaml", "name: "+name+"\nroles: [web]\nlabels: {"+labels+"}\n")
	}
	l.declare("A", "")
	l.encrypt("old-password")
	l.hub.Shell(operatorEnv + "gyrum fleet publish")
	for _, h := range l.hosts {
		h.Shell(l.hub.Shell(operatorEnv + "gyrum fleet invite " + h.Name()))
	}
	l.await("3 differ")
	return l
}

// startHub installs the hub with alice as its admin and the only signer. more continues its list of people.
func (l *rolloutLab) startHub(more string) {
	l.hub.Shell("dpkg -i /w/dist/gyrum-hub_" + newer + "_" + architecture + `.deb >/dev/null; apt-get install -y -qq openssh-client >/dev/null
		mkdir -p ~/.ssh /srv/catalog; ssh-keygen -q -t ed25519 -N '' -C alice -f ~/.ssh/id_ed25519
		echo "alice $(cat ~/.ssh/id_ed25519.pub)" >/srv/catalog/signers
		address=` + l.hub.Address() + `
		cat >/etc/gyrum-hub/config.yaml <<END
listen: $address:8443
messages: $address:4222
address: $address
people:
  - {name: alice, role: admin, key: $(cat ~/.ssh/id_ed25519.pub)}
` + more + `
END
		systemctl restart gyrum-hub`)
	l.hub.Await(`journalctl -u gyrum-hub -o cat | grep -om1 "https://` + l.hub.Address() + `:8443#[^ ]*" >/srv/hub`)
}

func (l *rolloutLab) declare(motd, more string) {
	l.hub.Write("/srv/catalog/host-roles/web.yaml", "role: web\nversion: 1\nresources:\n  - {type: file, path: /etc/motd, content: "+motd+"}\n"+
		"  - {type: file, path: /etc/db, mode: \"0600\", content: {secret_ref: \"age:secrets/db.age\"}}\n"+more)
}

func (l *rolloutLab) encrypt(value string) {
	var sealed bytes.Buffer
	w, err := age.Encrypt(&sealed, l.key.Recipient())
	if err == nil {
		_, _ = io.WriteString(w, value) // Close returns the error
		err = w.Close()
	}
	if err != nil {
		l.t.Fatal(err)
	}
	l.hub.Write("/srv/catalog/secrets/db.age", sealed.String())
}

// publish publishes the catalog, and waits until the hosts have checked it and the status has a text.
func (l *rolloutLab) publish(text string) {
	l.t.Helper()
	const digests = `gyrum fleet status -o json | sed 's/"changes".*//; T; q' | grep -o 'sha256:[0-9a-f]*'`
	l.hub.Shell(operatorEnv + digests + " >/srv/before; gyrum fleet publish")
	l.hub.Await(operatorEnv + "! " + digests + " | grep -qFf /srv/before")
	l.await(text)
}

// approve approves all that differs and returns the id of the rollout.
func (l *rolloutLab) approve(soak string) string {
	l.t.Helper()
	said := l.hub.Shell(operatorEnv + "gyrum fleet approve role:web --yes --soak " + soak + " 2>&1")
	return regexp.MustCompile(`fleet\s+stop\s+(\w{26})`).FindStringSubmatch(said)[1]
}

func (l *rolloutLab) plan(code int, texts ...string) {
	l.t.Helper()
	r := l.hub.Try(operatorEnv + "gyrum fleet plan --against .")
	for _, text := range texts {
		if r.Code != code || !strings.Contains(r.Stdout, text) {
			l.t.Errorf("the plan should exit %d with %q: %s", code, text, r)
		}
	}
}

// await waits until the status has a text.
func (l *rolloutLab) await(text string) realhost.Result {
	l.t.Helper()
	return l.poll(l.hub, operatorEnv+"gyrum fleet status", text)
}

// poll waits until a script prints a text.
func (l *rolloutLab) poll(h *realhost.Host, script, text string) (r realhost.Result) {
	l.t.Helper()
	if !poll.Until(func() bool { r = h.Try(script); return strings.Contains(r.Stdout, text) }) {
		l.t.Fatalf("%s: %s never prints %q: %s\n%s", h.Name(), script, text, r, l.journals())
	}
	return r
}

// journals returns the last messages of gyrum on each host that is running.
func (l *rolloutLab) journals() string {
	var all strings.Builder
	for _, h := range l.hosts {
		if !l.off[h.Name()] {
			all.WriteString(h.Try("journalctl -o short-precise -u 'gyrum*' | tail -40").Stdout)
		}
	}
	return all.String()
}

// want compares what a script prints on each host.
func (l *rolloutLab) want(script string, outputs ...string) {
	l.t.Helper()
	for i, h := range l.hosts {
		if got := strings.TrimSpace(h.Shell(script)); got != outputs[i] {
			l.t.Errorf("%s: %s: got %q, want %q", h.Name(), script, got, outputs[i])
		}
	}
}
