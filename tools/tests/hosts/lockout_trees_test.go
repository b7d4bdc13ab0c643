package hosts

import (
	"crypto/sha256"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
)

// treesComeBack locks the operator out with each kind of change whose earlier state the journal does not record.
func (o outside) treesComeBack() {
	const noKeys = "# nobody\n"
	mux := http.NewServeMux()
	mux.HandleFunc("/keys", func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, noKeys) })
	first := serveApp(o.t.(*testing.T), mux, "1")
	second := serveApp(o.t.(*testing.T), mux, "2")
	go http.Serve(o.Listen("127.0.0.1:80"), mux)
	archive := func(source string) string {
		return "- {type: download, path: /opt/a, " + source + ", unpack: true, strip: 1}\n"
	}
	lockOut := fileWith("/etc/ssh/keys", "# nobody")

	o.applies(0, archive(first))
	o.Shell(`cd /etc/sudoers.d; mkdir -p nested/empty; echo needle >nested/private; head -c 5M /dev/urandom >nested/large; chmod 600 nested/[pl]*
		echo log >/opt/a/logs/log; mkdir -p /srv/tree/a; echo x >/srv/tree/a/f; ln -s a/f /srv/tree/link; chown -hR plain /srv/tree/a`)
	defer o.Shell("rm -r /etc/sudoers.d/nested /opt/a /srv/tree")
	const dump = `for top in /etc/sudoers.d /etc/ssh/keys /opt/a /srv/tree; do
		find $top -printf '%p %y %m %u %g %l\n'; find $top -type f -exec sha256sum {} +; done | sort`
	before := o.Shell(dump)

	for _, resources := range sampleVariants(o.t, []string{
		"- {type: directory, path: /etc/sudoers.d, state: absent, force: true}\n- {type: directory, path: /srv/tree, only_declared: true, force: true}",
		fmt.Sprintf(`- {type: download, path: /etc/ssh/keys, url: "http://127.0.0.1/keys", sha256: "%x"}`, sha256.Sum256([]byte(noKeys))) + "\n" + archive(second),
		lockOut + "- {type: download, path: /opt/a, state: absent}",
	}) {
		if strings.HasPrefix(resources, lockOut) {
			o.Shell("rm /opt/a/logs/log") // it would block the removal
			before = o.Shell(dump)
		}

		out := o.applies(1, resources, undoneAtOnce)
		if strings.Contains(out, "cannot be undone") || strings.Contains(out, "may not end a lock-out") {
			o.t.Errorf("a false alarm: %s", out)
		}
		if after := o.Shell(dump); after != before {
			o.t.Fatalf("after the undo of %s:\n%s\nwant:\n%s\n%s", resources, after, before, out)
		}
		o.isRestored()
	}
	o.resources(archive(first))
	o.operator(0, "gyrum ssh check")

	o.applies(0, "- {type: directory, path: /etc/sudoers.d/nested, only_declared: true, force: true}\n- {type: directory, path: /srv/tree/a, state: absent, force: true}")
	o.isRestored()
	o.operator(2, "gyrum ssh undo --auto-confirm", "cannot be undone", "/srv/tree/a")
}
