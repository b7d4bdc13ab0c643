package packaging

import (
	"encoding/json"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/poll"
	"gyrum.ai/tools/tests/realhost"
)

const statesRole = `role: web
version: 1
resources:
  - {type: package, name: tiny-conf}
  - {type: systemd_unit, name: tiny.service, enabled: false}
  - {type: file, path: /etc/tiny.conf, content: "first\n"}
  - {type: file, path: /etc/tiny.key, content: "first\n", mode: "0600"}
`

// installTiny builds and installs the version $version of the package tiny-conf.
const installTiny = `; mkdir -p /srv/tiny/DEBIAN
	printf 'Package: tiny-conf\nVersion: %s\nArchitecture: all\nMaintainer: a <a@example.org>\nDescription: a\n' \
		$version >/srv/tiny/DEBIAN/control
	dpkg-deb -b /srv/tiny /srv/tiny.deb >/dev/null; dpkg -i /srv/tiny.deb >/dev/null`

// TestAHubShowsWhatIsOnTheHosts compares the hub's states with what dpkg and systemd say, and edits
// drifted files again. Nothing asks the agents for a check.
func TestAHubShowsWhatIsOnTheHosts(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	l := newStatesLab(t)
	first, second := l.hosts[0], l.hosts[1]
	l.awaitTruth(first, "installed 1.0, running")
	l.awaitTruth(second, "absent, stopped")

	first.Shell("systemctl stop tiny")
	l.awaitTruth(first, "installed 1.0, stopped")
	first.Shell("version=1.1" + installTiny)
	l.awaitTruth(first, "installed 1.1, stopped")
	if r := l.reportOf(first); len(r.Items) > 0 {
		t.Errorf("neither change should be drift: %v", r.Items)
	}

	for _, line := range []string{"second", "third"} {
		l.editFile(first, "/etc/tiny.conf", line, func(r *message.Report) bool {
			return strings.Contains(r.Diffs["file:/etc/tiny.conf"], line)
		})
	}
	l.hub.Shell(operatorEnv + "gyrum fleet approve host:web-1 --yes --soak 0s")
	l.await("   done, 1 of 1")
	l.want("cat /etc/tiny.conf", "first", "first")

	// A hub has only a keyed digest of a private file. The first apply has made the key.
	for _, line := range []string{"second", "third"} {
		before := observedOf(l.reportOf(first), "file:/etc/tiny.key")
		l.editFile(first, "/etc/tiny.key", line, func(r *message.Report) bool {
			return observedOf(r, "file:/etc/tiny.key") != before
		})
	}

	l.hub.Write("/srv/catalog/host-roles/web.yaml",
		strings.Replace(statesRole, "tiny-conf", "tiny-conf, state: absent", 1))
	l.hub.Shell(operatorEnv + "gyrum fleet publish")
	l.awaitReport(first, "the new catalog", func(r *message.Report) bool { return len(r.Items) == 2 })
	l.awaitTruth(first, "installed 1.1, stopped")
	l.hub.Shell(operatorEnv + "gyrum fleet approve host:web-1 --yes --soak 0s")
	l.await("2 in sync")
	l.awaitTruth(first, "absent, stopped")
}

// newStatesLab returns two hosts that declare the same. Only the first has the package and runs the
// unit. The second runs the hub.
func newStatesLab(t *testing.T) *rolloutLab {
	l, network, recipe := &rolloutLab{t: t}, realhost.NewNetwork(t), realhost.WithArchive()
	binds := []realhost.Bind{{Outside: work, Inside: "/w"}}
	for _, name := range []string{"web-1", "web-2"} {
		h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: name, Network: network, Binds: binds})
		h.Write("/etc/systemd/system/tiny.service", "[Service]\nExecStart=/bin/sleep 1h\n")
		h.Shell("cp -r /w/cache /var/cache/gyrum; dpkg -i " + file(newer) + " >/dev/null")
		h.Shell("echo first >/etc/tiny.conf; install -m 600 /etc/tiny.conf /etc/tiny.key; systemctl daemon-reload")
		l.hosts, l.hub = append(l.hosts, h), h
	}
	l.hosts[0].Shell("systemctl start tiny; version=1.0" + installTiny)

	l.startHub("")
	l.hub.Write("/srv/catalog/host-roles/web.yaml", statesRole)
	for _, h := range l.hosts {
		l.hub.Write("/srv/catalog/hosts/"+h.Name()+".yaml", "name: "+h.Name()+"\nroles: [web]\n")
	}
	l.hub.Shell(operatorEnv + "gyrum fleet publish")
	for _, h := range l.hosts {
		h.Shell(l.hub.Shell(operatorEnv + "gyrum fleet invite " + h.Name()))
	}
	return l
}

// awaitTruth asks dpkg and systemd for the states, and waits until the hub has the same.
func (l *rolloutLab) awaitTruth(h *realhost.Host, want string) {
	l.t.Helper()
	truth := h.Shell(`dpkg-query -Wf '${db:Status-Status} ${Version}' tiny-conf 2>/dev/null || printf absent
		if systemctl -q is-active tiny; then printf ', running'; else printf ', stopped'; fi`)
	if strings.TrimSpace(truth) != want {
		l.t.Fatalf("%s has %q, want %q", h.Name(), truth, want)
	}

	l.awaitReport(h, want, func(r *message.Report) bool {
		pkg, unit := r.StateOf("package:tiny-conf"), r.StateOf("systemd_unit:tiny.service")
		return strings.TrimSpace(pkg.Word+" "+pkg.Version)+", "+unit.Word == want
	})
}

// editFile appends a line to a file, and waits until the hub knows that. It also waits for the full
// check that follows the report, which would otherwise find the next edit.
func (l *rolloutLab) editFile(h *realhost.Host, path, line string, isKnown func(*message.Report) bool) {
	l.t.Helper()
	const lastFullCheck = `grep -o '"checked_at":[^,]*' /var/lib/gyrum/agent/state.json`
	h.Shell(lastFullCheck + " >/srv/before; echo " + line + " >>" + path)
	l.awaitReport(h, "the "+line+" line of "+path, isKnown)
	h.Await(lastFullCheck + " | grep -vFf /srv/before")
}

func observedOf(r *message.Report, id string) string {
	for _, it := range r.Items {
		if it.Resource.ID == id {
			return string(it.Observed)
		}
	}
	return ""
}

func (l *rolloutLab) awaitReport(h *realhost.Host, what string, isDone func(*message.Report) bool) {
	l.t.Helper()
	var r *message.Report
	if !poll.Until(func() bool { r = l.reportOf(h); return isDone(r) }) {
		l.t.Fatalf("%s: the hub never has %s: %v %v\n%s", h.Name(), what, r.States, r.Diffs, l.journals())
	}
}

// reportOf returns the newest report that the hub has of a host. It is empty if there is none.
func (l *rolloutLab) reportOf(h *realhost.Host) *message.Report {
	l.t.Helper()
	var page view.HostPage
	body := l.page("/infra/hosts/" + h.Name() + ".json")
	if err := json.Unmarshal([]byte(body), &page); err != nil {
		l.t.Fatalf("%v: %s", err, body)
	}

	if page.Report == nil {
		return &message.Report{}
	}
	return page.Report
}
