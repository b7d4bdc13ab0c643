package packaging

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

// TestGuideToAHub boots a hub and three hosts, and runs the eight steps of docs/hub/README.md up to the first rollout. It then changes one host
// and silences one. The operator works on the hub's machine. make fleet runs it, too.
func TestGuideToAHub(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	page, err := os.ReadFile(filepath.Join(repository, "docs/hub/README.md"))
	if err != nil {
		t.Fatal(err)
	}
	blocks := regexp.MustCompile("(?ms)^```sh\n(.*?)\n```$").FindAllStringSubmatch(string(page), -1)
	if len(blocks) != 2 {
		t.Fatalf("the page should have one block with the steps and one that inspects the fleet: %q", blocks)
	}
	steps := strings.Split(blocks[0][1], "\n")
	if len(steps) != 8 || strings.Contains(blocks[0][1], "&&") {
		t.Fatalf("the first rollout takes %d steps, not 8: %q", len(steps), steps)
	}
	network, recipe := realhost.NewNetwork(t), realhost.WithArchive()
	recipe.Installed = []string{"openssh-server"}
	binds := []realhost.Bind{{Outside: work, Inside: "/w"}, newDist(t).withIndex().bind()}
	hosts, names := map[string]*realhost.Host{}, ""
	for _, name := range []string{"hub", "web-1", "web-2", "web-3"} {
		hosts[name] = realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: binds})
		names += hosts[name].Address() + " " + strings.Replace(name, "hub", "hub.example.org", 1) + "\n"
	}
	hub := hosts["hub"]
	key := hub.Shell("mkdir -p ~/.ssh; ssh-keygen -q -t ed25519 -N '' -C alice -f ~/.ssh/id_ed25519; cat ~/.ssh/id_ed25519.pub")
	hub.Write("/root/.ssh/config", "StrictHostKeyChecking accept-new\nLogLevel ERROR\nKexAlgorithms curve25519-sha256\n")
	for _, h := range hosts {
		h.Write("/root/.ssh/authorized_keys", key)
		h.Write("/etc/apt/sources.list.d/gyrum.list", "deb [trusted=yes] file:/w/dist ./\n")
		h.Shell("printf '" + names + "' >>/etc/hosts; cp -r /w/cache /var/cache/gyrum; systemctl enable -q --now ssh")
	}
	hub.Shell("dpkg -i " + file(newer) + " >/dev/null")
	steps[7] = strings.Replace(steps[7], "approve", "approve --yes --soak 1s", 1)
	t.Log("\n" + hub.Shell("cd /srv; exec 2>&1; set -x\n"+strings.Join(steps, "\n")))
	for _, name := range []string{"web-1", "web-2", "web-3"} {
		hosts[name].Shell("grep Hello /etc/gyrum-hello")
	}

	const operator = "cd /srv/catalog\n"
	shown := hub.Shell(operator + blocks[1][1] + "\ngyrum fleet rollouts $(gyrum fleet rollouts | awk 'NR == 2 { print $1 }')")
	if t.Log("\n" + shown); !strings.Contains(shown, "3 hosts: 3 in sync") || !strings.Contains(shown, "3 of 3") || strings.Count(shown, "verified") != 3 {
		t.Errorf("after the rollout: %s", shown)
	}
	if again := hub.Shell(operator + "gyrum ssh join 2>&1"); strings.Count(again, "has joined already") != 3 {
		t.Errorf("members are not skipped: %s", again)
	}
	if again := hub.Try(operator + "gyrum fleet init root@hub.example.org"); again.Code == 0 || !strings.Contains(again.Stderr, "has a hub") {
		t.Errorf("a second hub replaces the first: %s", again)
	}
	hub.Shell("journalctl --sync; journalctl -u gyrum-hub -o cat | grep https://127.0.0.1:8443/signin") // from before it had an admin
	hub.Shell(`cd /etc/gyrum-hub; echo 'heartbeat: 2s' >>config.yaml; cp config.yaml /srv/config.yaml; install -m 600 /dev/null tls.pem
		printf 'certificate: %s\nkey: %s\n' $PWD/tls.pem $PWD/tls.pem >>config.yaml`)
	if restart := hub.Try("systemctl restart gyrum-hub"); restart.Code == 0 {
		t.Error("the restart succeeds although the hub cannot read its TLS key")
	}
	hub.Shell("journalctl --sync; journalctl -o cat | grep 'must be able to read'; cp /srv/config.yaml /etc/gyrum-hub; systemctl reset-failed gyrum-hub")
	hub.Shell(operator + "systemctl restart gyrum-hub; cp hub.url /srv/hub; gyrum fleet publish") // hosts learn the heartbeat
	status := func(words string) string { return hub.Try(operator + "gyrum fleet status " + words).Stdout }
	await := func(what, words, text string) {
		t.Helper()
		begun := time.Now()
		if !poll.Until(func() bool { return strings.Contains(status(words), text) }) {
			t.Fatalf("never: %s: %s\n%s", what, status(""), hosts["web-1"].Try("systemctl status gyrum-agent gyrum-link.socket 'gyrum-link@*'; journalctl -o cat SYSLOG_IDENTIFIER=gyrum | tail -20"))
		}
		t.Logf("%s: after %v", what, time.Since(begun).Round(10*time.Millisecond))
	}
	hosts["web-3"].Shell("echo by hand >/etc/gyrum-hello; gyrum check >/dev/null || true") // this check may record the change before the agent does
	await("one is changed by hand", "", "1 differs")
	hosts["web-2"].PowerCut()
	await("one is silent", "state:silent", "web-2")
	hosts["web-2"].PowerOn()
	await("it is back", "", "3 hosts: 2 in sync, 1 differs")
	hub.Shell(`apt-get install -y -qq git >/dev/null 2>&1; cd /srv/catalog; export GYRUM_HUB=$(cat /srv/hub)
		git config --global user.name alice; git config --global user.email alice@example.org
		git init -q; git add .; git commit -qm first; git commit -qm second --allow-empty; gyrum fleet publish; git checkout -q HEAD~1`)
	if older := hub.Try("cd /srv/catalog; export GYRUM_HUB=$(cat /srv/hub); gyrum fleet publish"); older.Code != 3 || !strings.Contains(older.Stderr, "--force") {
		t.Errorf("an older checkout takes newer changes back: %v", older)
	}
	hub.Shell("cd /srv/catalog; export GYRUM_HUB=$(cat /srv/hub); gyrum fleet publish --force")
	hub.Shell("dpkg -i /w/dist/gyrum-hub_" + newer + "_" + architecture + ".deb >/dev/null")
	await("an upgrade of the hub keeps everything", "", "3 hosts: 2 in sync, 1 differs")

	line := hub.Shell("export GYRUM_HUB=$(cat /srv/hub); gyrum fleet invite --replace --catalog /srv/catalog web-3")
	hosts["web-3"].Shell("export HTTPS_PROXY=http://127.0.0.1:9 NO_PROXY=hub.example.org\n" + line)
	hosts["web-3"].Shell("echo Hello from the catalog. >/etc/gyrum-hello")
	await("a host has joined again", "", "3 hosts: 3 in sync")
	link := hosts["web-3"].Shell("for pid in $(systemctl show -P MainPID 'gyrum-link@*'); do cat /proc/$pid/environ || true; done")
	if !strings.Contains(link, "HTTPS_PROXY=http://127.0.0.1:9\x00") {
		t.Errorf("the agent's gyrum-link lacks the proxy of gyrum join: %q", link)
	}

	if shown := status(""); strings.Contains(shown, "dropped") {
		t.Errorf("nothing was dropped: %s", shown)
	}
	hub.Shell(operator + "sed -i 's,/etc/gyrum-hello,&-2,' host-roles/hello.yaml; git commit -qam move; gyrum fleet publish")
	await("a resource was dropped", "", "3 with dropped resources")
	hub.Shell(operator + regexp.MustCompile(`gyrum ssh cleanup web-1`).FindString(strings.Join(strings.Fields(status("")), " ")) + " --auto-confirm")
	hosts["web-1"].Shell("test ! -e /etc/gyrum-hello")
	await("one is cleaned up", "", "2 with dropped resources")
}
