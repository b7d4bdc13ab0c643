package hosts

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestNginxServesItsNewConfigurationWhenTheWatchEnds(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootInstalled(t, "nginx curl")
	const site = "events {} http { server { listen 8080; root /srv; limit_rate 1k; location = / { return 200 %s; } } }"
	declare := func(settings, answer, health string) {
		m.resources(fmt.Sprintf(`
		- {type: file, path: /etc/nginx/nginx.conf, content: "pid /run/nginx.pid; %s `+site+`"}
		- {type: systemd_unit, name: nginx.service, state: started, reload_on: ["file:/etc/nginx/**"], %s}`,
			settings, answer, health))
	}
	// The questions follow the apply in one script, so that nginx gets no time to catch up.
	serves := func(answer string) {
		t.Helper()
		m.Shell("gyrum apply --catalog /c --host t --auto-confirm\n" +
			"for i in $(seq 10); do test $(curl -s 127.0.0.1:8080) = " + answer + "; done")
	}
	fails := func(message string) {
		t.Helper()
		if o := m.apply("--undo-on=never"); o.code != 1 || !strings.Contains(o.String(), message) {
			t.Fatalf("want %q: %s", message, o)
		}
	}

	for _, workers := range []string{"auto", "4", "1"} {
		declare("worker_processes "+workers+";", "with-"+workers, "")
		serves("with-" + workers)
	}

	// A long download keeps the old worker alive, while short requests go on.
	m.Shell("truncate -s 1G /srv/long; systemd-run -q -u long curl -sNo /run/long 127.0.0.1:8080/long\n" +
		"systemd-run -q -u short sh -c 'while curl -fso /dev/null 127.0.0.1:8080; do sleep .05; done'")
	m.Await("test -s /run/long")
	declare("", "under-load", "")
	serves("under-load")
	m.Shell("grep -qs 'is shutting dow[n]' /proc/[0-9]*/cmdline; systemctl is-active long; systemctl is-active short")
	m.Shell("systemctl stop long short")

	declare("", "unhealthy", "health: {http: 'http://127.0.0.1:8080/missing', timeout: 1s}")
	fails("is not healthy")

	// nginx -t passes this, and the master accepts it.
	declare("working_directory /missing;", "never", "")
	fails("its new worker processes have exited")
	if r := m.Try("curl -m 1 -s 127.0.0.1:8080"); r.Code == 0 {
		t.Errorf("nginx still answers: %s", r)
	}
	declare("", "repaired", "")
	serves("repaired")
}
