package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// alertListener appends each request's path and body to /run/heard, and answers with the status in /run/answer.
const alertListener = `#!/bin/sh
read -r method path version
length=0
while read -r name value && [ -n "$value" ]; do
	[ "$name" != Content-Length: ] || length=${value%?}
done
{ echo "$method $path"; head -c "$length"; } >>/run/heard
printf 'HTTP/1.0 %s X\r\n\r\n' "$(cat /run/answer)"
`

func TestAHostSendsAlerts(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := bootSSH(t, "t", realhost.WithArchive(), nil)
	const (
		gyrum   = "cd ~/s && gyrum ssh "
		status  = gyrum + "status"
		metrics = "/var/lib/prometheus/node-exporter/gyrum.prom"
	)
	m.Write("/usr/local/bin/listener", alertListener)
	m.Write("/usr/sbin/sendmail", "#!/bin/sh\ncat >>/run/mailed\n")
	m.unit("listener@.service", "[Service]\nExecStart=/bin/sh /usr/local/bin/listener\nStandardInput=socket\n")
	m.unit("listener.socket", "[Socket]\nListenStream=127.0.0.1:8099\nAccept=yes\n")
	m.unit("backup.service", "[Service]\nType=oneshot\nExecStart=/bin/sh -c 'echo a needle in the log; test ! -e /run/broken'\n")
	m.Shell(`chmod 755 /usr/sbin/sendmail; echo 200 >/run/answer; touch /run/heard /run/mailed; mkdir -p /var/lib/prometheus/node-exporter
		systemctl start listener.socket; systemctl mask --now systemd-timedated; systemctl reset-failed`) // a container's clock may lack NTP
	m.resources("\t- {type: file, path: /etc/plain, content: one}")
	m.put("catalog.yaml", "check_schedule: daily\nnotify: /usr/local/sbin/gyrum-notify\n")
	m.put("hosts/t.yaml", `name: t
ssh: nopw@t
roles: [t]
values:
  notify: {webhook_url: {secret_ref: "age:secrets/hook.age"}, heartbeat_url: {secret_ref: "age:secrets/ping.age"}, mail_to: [root]}
`)
	m.operator(0, `mkdir ~/s; cp -r catalog.yaml hosts host-roles ~/s; cd ~/s; gyrum role add notify --host t
		for name in hook ping; do echo "http://127.0.0.1:8099/$name-token" | gyrum secret set $name || exit; done`)
	if out := m.operator(0, gyrum+"apply --auto-confirm"); realhost.HasWarning(out) {
		t.Errorf("the apply warns: %s", out)
	}
	m.Shell("systemctl start gyrum-schedule.service") // it waits for the check that follows the apply

	// check runs one check after a script, and asserts the requests in their order.
	check := func(script, requests string, parts ...string) {
		t.Helper()
		m.Shell(": >/run/heard; " + script)
		m.Shell("systemctl reset-failed gyrum-schedule.service")
		heard := m.Shell("systemctl start gyrum-schedule.service; cat /run/heard")
		m.prints("grep -o '^[A-Z]* /[a-z]*' /run/heard | paste -s -d ,", requests)
		for _, part := range parts {
			if !strings.Contains(heard, part) || strings.Contains(heard, "needle") {
				t.Errorf("want %q, and no log: %s", part, heard)
			}
		}
	}
	const ping, message = "GET /ping", "POST /hook"

	check("true", ping)
	m.prints("cat /run/mailed", "")
	m.operator(0, status, "in sync", "none has been sent yet")
	m.prints("/usr/local/sbin/gyrum-notify --test 2>&1; grep -c 'test message' /run/heard", "The test message was sent.\n1")

	check("touch /run/broken; ! systemctl start backup.service", message+","+ping, "t: 1 new", "backup.service has failed")
	m.operator(1, status, "but has 1 problem", "backup.service has failed", "first found just now")
	m.operator(1, status+" -o json", `"subject":"backup.service"`, `"since":"`)
	m.prints(`grep -c -e '^gyrum_problems 1' -e '^gyrum_problem_since.*subject="backup.service"' `+metrics, "2")
	check("true", ping)

	check("rm /run/broken; systemctl start backup.service; echo 500 >/run/answer", message+","+message+","+message)
	m.operator(1, status, "not delivered", "HTTP status 500")
	check("echo 200 >/run/answer", message+","+ping, "1 ended")
	m.prints("grep -c 'Subject.*1 ended' /run/mailed", "1")
	m.operator(0, status, "in sync", "the last was sent just now")

	check("echo needle >/etc/plain", message+","+ping, "file:/etc/plain differs")
	m.operator(2, status)
	check("echo { >/var/lib/gyrum/ssh/schedule/applied.json", message, "the scheduled check has failed", "0 ended")
	m.prints("journalctl --sync; journalctl | grep -c -e -token; grep -rlsF -D skip -e -token /var/lib/gyrum "+metrics, "0")
}
