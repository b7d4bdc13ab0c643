package hosts

import (
	"cmp"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// replacementSetup installs the programs of the stories. They all report to /run/events, as does a
// visitor who requests the site all the time, and notes each answer that differs from the last.
const replacementSetup = `
apt-get install -qy nginx sudo >/dev/null; systemctl restart nginx; cd /usr/local/bin
cat >backend <<'E'
#!/bin/sh
# backend NAME ADDRESS [DELAY]
echo "run:$1" >>/run/events; sleep "${3:-0}"; rm -f "/run/$1.sock"
[ "$STATUS" != exit ] || exit 1
[ "$STATUS" != mute ] || exec sleep infinity
echo "pid /run/$1.pid; daemon off; master_process off; events {} http { access_log off;
	server { listen $2; location = / { return ${STATUS:-200} $1; } } }" >"/run/$1.conf"
exec nginx -c "/run/$1.conf"
E
cat >worker <<'E'
#!/bin/sh
trap 'sleep 1; while [ -e /run/hold ]; do touch /run/stopping; sleep .1; done; echo "-$1" >>/run/events; exit' TERM
echo "+$1" >>/run/events; sleep infinity & wait
E
cat >visitor <<'E'
#!/usr/bin/python3
import time, urllib.request
last = None
while True:
    try: answer = urllib.request.urlopen("http://127.0.0.1:8090/").read().decode().strip()
    except Exception: answer = "down"
    if answer != last: print("site:" + answer, file=open("/run/events", "a"))
    last = answer
    time.sleep(.1)
E
chmod +x backend worker visitor; cp backend /var/www/html; systemd-run -q visitor`

// replacementReset removes all that a story has left, with gyrum's records of it.
const replacementReset = `
systemctl stop 's-*'; docker ps -aq | xargs -r docker rm -f
rm -rf /etc/systemd/system/s-* /etc/systemd/system/*.wants/s-* /etc/nginx/conf.d/* /etc/sudoers.d/s-* /srv/* \
	/var/lib/gyrum /run/stopping /etc/ssh/sshd_config.d/s-*
rm -rf /home/plain/.ssh; echo 'nopw ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/test
systemctl daemon-reload; systemctl reset-failed; systemctl restart nginx ssh`

// replacementStory is one apply, and what the host must have seen of it.
type replacementStory struct {
	name string
	// before and after are the resources. nextRole divides them into up to three roles.
	before, after string
	// prepare is run between the two applies, and command replaces the second one.
	prepare, command string
	undoOn           string
	succeeds         bool

	// site is the last answer. running has the sorted units that are active at the end.
	site, running string
	// order has events that must occur in this order, and never those that must not occur.
	order, never string
	// mayOverlap allows two workers at a time.
	mayOverlap bool
	// says is a part of the output, and holds a shell condition.
	says, holds string
}

const (
	nextRole     = "---\n"
	storyRollout = "cd /c; runuser -u op -- /opt/gyrum/gyrum ssh apply --auto-confirm"
	storyApply   = "/opt/gyrum/gyrum apply --catalog /c --auto-confirm"
)

func TestAReplacementKeepsTheSiteAndOneWorker(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)

	// The stories mostly wait, so two hosts share them.
	t.Run("backends", func(t *testing.T) {
		t.Parallel()
		host := bootForStories(t)
		digest := strings.Fields(host.Shell("sha256sum /var/www/html/backend"))[0]
		playStories(t, host, backendStories(digest), otherRoleStories())
	})
	t.Run("others", func(t *testing.T) {
		t.Parallel()
		playStories(t, bootForStories(t), workerStories(), projectStories(), probeStories(), accessStories())
	})
}

func bootForStories(t *testing.T) *managed {
	host := bootForCompose(t)
	host.Shell(replacementSetup)
	host.Shell(strings.Replace(sshSetup, "AuthorizedKeysFile", "AuthorizedKeysFile .ssh/authorized_keys", 1))
	host.addAdministrator()
	host.put("hosts/t.yaml", "name: t\nssh: nopw@t\nroles: [a, b, c]\n")
	return host
}

func playStories(t *testing.T, host *managed, tables ...[]replacementStory) {
	for _, story := range slices.Concat(tables...) {
		t.Run(story.name, func(t *testing.T) { story.play(host.in(t)) })
	}
}

func (s replacementStory) play(m *managed) {
	m.Shell(replacementReset)
	m.put("catalog.yaml", "prune: true\nid: test\nundo_on: "+cmp.Or(s.undoOn, "outage")+"\n")
	m.storyRoles(s.before)
	m.exits(0, m.Try(storyApply))
	m.awaitVisitor()
	m.Shell(cmp.Or(s.prepare, "true"))
	earlier := len(strings.Fields(m.Shell("cat /run/events")))

	m.storyRoles(s.after)
	began := time.Now()
	result := m.Try(cmp.Or(s.command, storyApply))
	site := m.awaitVisitor()
	events := strings.Fields(m.Shell("cat /run/events"))
	running := m.activeStoryUnits()
	workers := mostWorkers(events, earlier)
	m.t.Logf("exit code %d after %.0f s; site: %s; running: %s; most workers: %d; events: %s",
		result.Code, time.Since(began).Seconds(), site, running, workers, events[earlier:])

	if site != s.site || running != s.running {
		m.t.Errorf("want the site %q and the units %q", s.site, s.running)
	}
	if workers > 1 && !s.mayOverlap {
		m.t.Error("two workers have run at once")
	}
	s.judgeEvents(m.t, events[earlier:])
	if s.holds != "" && m.Try(s.holds).Code != 0 {
		m.t.Errorf("this does not hold: %s", s.holds)
	}

	output := strings.Join(strings.Fields(result.Stdout+result.Stderr), " ")
	isAsExpected := (result.Code == 0) == s.succeeds && strings.Contains(output, s.says)
	if !isAsExpected || m.t.Failed() {
		m.t.Errorf("want success %t and the words %q: %s", s.succeeds, s.says, result)
	}
}

func (s replacementStory) judgeEvents(t testing.TB, events []string) {
	awaited := strings.Fields(s.order)
	for _, event := range events {
		if len(awaited) > 0 && event == awaited[0] {
			awaited = awaited[1:]
		}
		if slices.Contains(strings.Fields(s.never), event) {
			t.Errorf("%s has occurred", event)
		}
	}
	if len(awaited) > 0 {
		t.Errorf("want the order %s", s.order)
	}
}

// mostWorkers returns how many workers have run at once since the event with some index.
func mostWorkers(events []string, since int) (most int) {
	running := map[string]bool{}
	for i, event := range events {
		switch event[0] {
		case '+':
			running[event[1:]] = true
		case '-':
			delete(running, event[1:])
		}
		if i >= since-1 {
			most = max(most, len(running))
		}
	}
	return most
}

// storyRoles writes the roles a, b and c.
func (m *managed) storyRoles(resources string) {
	for _, role := range []string{"a", "b", "c"} {
		var list string
		list, resources, _ = strings.Cut(resources, nextRole)
		m.put("host-roles/"+role+".yaml", "role: "+role+"\nversion: 1\nresources:\n"+cmp.Or(list, " []\n"))
	}
}

// awaitVisitor returns the answer of the site, once the visitor has noted it.
func (m *managed) awaitVisitor() string {
	const last = "grep ^site: /run/events | tail -1 | cut -d: -f2"
	m.Await(`test "$(` + last + `)" = "$(curl -fsL 127.0.0.1:8090 || echo down)"`)
	return strings.TrimSpace(m.Shell(last))
}

// activeStoryUnits returns the short names of the stories' active units.
func (m *managed) activeStoryUnits() string {
	listed := m.Shell(`systemctl list-units --no-legend --state=active 's-*' | sed -E 's/^ *s-|\.service .*//g' | sort`)
	return strings.Join(strings.Fields(listed), " ")
}
