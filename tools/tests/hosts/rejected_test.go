package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestARejectedReloadStaysDue(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	host := bootInstalled(t, "nginx curl")
	staysDue := func(m *managed, unit, message string) {
		m.t.Helper()
		if o := m.apply(); o.code != 1 || !strings.Contains(o.String(), message) {
			m.t.Fatalf("apply: %s", o)
		}
		if o := m.check(); o.code != 2 || !strings.Contains(o.drifted(), unit) {
			m.t.Fatalf("check: %s", o)
		}
	}
	t.Run("nginx cannot bind", func(t *testing.T) {
		m := host.in(t)
		declare := func(listen, answer string) {
			m.resources(fmt.Sprintf(`
			- {type: file, path: /etc/nginx/conf.d/a.conf, content: "server { listen 8080; %s return 200 %s; }"}
			- {type: systemd_unit, name: nginx.service, state: started, validate: nginx -t, reload_on: ["file:/etc/nginx/**"]}`, listen, answer))
		}
		declare("", "old")
		m.converge()
		m.Shell("systemd-run -q -u taken --socket-property ListenStream=0.0.0.0:8081 sleep 600")
		declare("listen 8081;", "new")
		staysDue(m, "nginx.service", "8081 failed (98")
		m.Shell("test $(curl -s 127.0.0.1:8080) = old; systemctl stop taken.socket")
		m.converge()
		m.Shell("test $(curl -s 127.0.0.1:8080) = new")
	})
	t.Run("an error in the journal", func(t *testing.T) {
		m := host.in(t)
		m.Write("/srv/daemon", `load() { read v </srv/a.conf; if [ $v = bad ]; then echo Error reloading config; else echo $v >/srv/read; echo reloaded, 0 errors; fi; }
			trap load HUP; load; sleep 600 & while :; do wait; done`)
		m.unit("a.service", "[Service]\nExecStart=/bin/sh /srv/daemon\nExecReload=/bin/sh -c 'kill -HUP $MAINPID'\n")
		for _, content := range []string{"one", "bad", "two"} {
			m.resources(`
			- {type: file, path: /srv/a.conf, content: ` + content + `}
			- {type: systemd_unit, name: a.service, state: started, reload_on: ["file:/srv/a.conf"]}`)
			if content == "bad" {
				staysDue(m, "a.service", "Error reloading config")
				continue
			}
			m.converge()
			m.Shell("grep -x " + content + " /srv/read")
		}
	})
}
