package hosts

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// The services of prod-1 confirm the values that the example states once. The test stands in for
// the other two hosts, on loopback addresses.
func TestExampleEnvironments(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	catalog := t.TempDir()
	example := os.DirFS(filepath.Join(repository(), "examples", "environments"))
	if err := errors.Join(os.Chmod(catalog, 0o755), os.CopyFS(catalog, example)); err != nil {
		t.Fatal(err)
	}
	m := bootDebian(t, "prod-1", realhost.Bind{Outside: catalog, Inside: "/c"}, ownCache(t))
	m.replace("hosts/prod-1.yaml", "10.0.0.11", "127.0.0.11")
	for name, address := range map[string]string{"prod-2": "127.0.0.12", "staging-1": "127.0.1.11"} {
		m.replace("hosts/"+name+".yaml", "10"+strings.TrimPrefix(address, "127"), address)
		listener := m.Listen(address + ":8080")
		answer := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, name) })
		go func() { _ = http.Serve(listener, answer) }() // ends with the listener
	}

	if o := m.apply("--host", "prod-1"); o.code != 0 {
		t.Fatalf("apply: %s", o)
	}
	if o := m.check("--host", "prod-1"); o.code != 0 || o.drifted() != "" {
		t.Fatalf("check after apply: %s", o)
	}

	const get = `ask() {
			timeout 10 bash -c 'exec 3<>/dev/tcp/$0; printf "GET $2 HTTP/1.0\r\nHost: $1\r\n\r\n" >&3; cat <&3' "$@"
		}
		`
	for _, script := range []string{
		`for i in 1 2 3 4 5 6; do ask 127.0.0.1/8000 www.example.org / | tail -1; done |
			sort -u | xargs | grep -x 'prod-1 prod-2'`,
		`ask 127.0.0.1/8000 staging.example.org / | grep ' 403 '`,
		`grep '"127.0.0.11:9100"' /etc/prometheus/prometheus.yml &&
			ask 127.0.0.11/9100 a /metrics | grep ^node_boot_time`,
	} {
		witness{m, get + script}.await(t, true)
	}
	for _, admin := range []string{"ann", "bob"} {
		got := m.Shell("getent passwd " + admin + "; cat ~" + admin + "/.ssh/authorized_keys")
		if !strings.Contains(got, admin+"@example.org") || !strings.HasSuffix(strings.TrimSpace(got), " "+admin) {
			t.Errorf("the account and its keys are %s", got)
		}
	}
}
