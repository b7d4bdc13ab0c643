package hosts

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestSecretsInsideFiles follows secrets through rotation, undo, manual edits and removal. A service shows what it was started with, and
// no output or stored file may contain a secret or the plain digest of a file with one.
func TestSecretsInsideFiles(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	m := boot(t)
	var printed strings.Builder
	forbidden := []string{"CANARY"}
	run := func(code int, args ...string) string {
		t.Helper()
		r := m.Run(command(args[0], args[1:]...)...)
		if printed.WriteString(r.Stdout + r.Stderr); r.Code != code {
			t.Fatalf("%v: want exit %d: %s", args, code, r)
		}
		for _, name := range []string{"app.ini", "app.json", "shared"} {
			if text := m.Run("cat", "/srv/"+name).Stdout; strings.Contains(text, "CANARY") {
				forbidden = append(forbidden, fmt.Sprintf("%x", sha256.Sum256([]byte(text))))
			}
		}
		return r.Stdout + r.Stderr
	}
	has := func(text string, parts ...string) {
		t.Helper()
		for _, part := range parts {
			if !strings.Contains(text, part) {
				t.Errorf("no %q in\n%s", part, text)
			}
		}
	}
	password := func(n int) string { return fmt.Sprintf(`p"\ @/CANARY%d`, n) }
	rotate := func(n int) {
		m.Write("/etc/gyrum/secrets/db", password(n)+"\n")
		m.Write("/etc/gyrum/secrets/key", fmt.Sprintf("first-CANARY%d\nsecond-CANARY%[1]d\n", n))
		m.Shell("chmod 600 /etc/gyrum/secrets/*")
	}
	const db, key = `db: {secret_ref: "file:/etc/gyrum/secrets/db"}`, `key: {secret_ref: "file:/etc/gyrum/secrets/key"}`
	declare := func(port int, validate string) {
		m.resources(fmt.Sprintf(`
			- {type: file, path: /srv/app.ini, mode: "0600", content: "port = %d\npassword = ${secret:db}\n${secret:key}\n$${secret:x}\n", secrets: {%s, %s}, validate: %q}
			- {type: file, path: /srv/app.json, source: app.json, mode: "0644", secrets: {%[2]s}}
			- {type: line, path: /srv/shared, create: "0600", key: a, line: "a ${secret:db}", match: "^a ", secrets: {%[2]s}}
			- {type: systemd_unit, name: app.service, state: started, restart_on: ["file:/srv/app.ini"]}
			- {type: line, path: /srv/shared, create: "0600", key: b, block: "${secret:key}", secrets: {%[3]s}}`, port, db, key, validate))
	}
	serves := func(port, n int) {
		t.Helper()
		pem := fmt.Sprintf("first-CANARY%d\nsecond-CANARY%[1]d\n", n)
		want := fmt.Sprintf("port = %d\npassword = %s\n%s${secret:x}\na %[2]s\n# BEGIN gyrum b\n%[3]s# END gyrum b\n", port, password(n), pem)
		if got := m.Run("cat", "/srv/loaded", "/srv/shared").Stdout; got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
		var doc struct{ Plain, URL string }
		err := json.Unmarshal([]byte(m.Shell("cat /srv/app.json")), &doc)
		if unescaped, _ := url.PathUnescape(doc.URL); err != nil || doc.Plain != password(n) || unescaped != password(n) {
			t.Errorf("app.json has %+v, %v", doc, err)
		}
	}
	m.Shell("mkdir -p /etc/gyrum/secrets /srv/tapes")
	m.unit("app.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/cp /srv/app.ini /srv/loaded\n")
	m.put("host-roles/t/files/app.json", `{"plain": "${secret:db|json}", "url": "${secret:db|url}"}`+"\n")
	declare(1, "true")
	for _, id := range []string{"file:/srv/app.ini", "line:/srv/shared#a"} {
		has(m.check().find(id).Blocked, "/etc/gyrum/secrets/db")
	}
	rotate(1)
	run(0, "apply", "--auto-confirm")
	serves(1, 1)

	rotate(2)
	has(run(2, "check", "--diff", "--show-private", "--record", "/srv/tapes/a"), "-password = (hidden)", "+password = ${secret:db}", " port = 1")
	run(2, "check", "-o", "json")
	rendered := m.Shell("gyrum render --catalog /c t")
	printed.WriteString(rendered)
	has(rendered, "${secret:db}")
	has(run(0, "rehearse"), "/srv/app.ini")
	run(0, "apply", "--auto-confirm")
	serves(1, 2)
	declare(2, "true")
	has(run(2, "check", "--diff"), "-port = 1", "+port = 2", " password = ${secret:db}")
	run(0, "apply", "--auto-confirm")
	run(0, "undo", "last", "--auto-confirm")
	serves(1, 2)

	rotate(3)
	m.Shell("cp /srv/app.json /srv/former")
	declare(2, "cat /srv/app.json /srv/former; false")
	has(run(1, "apply", "--auto-confirm", "--undo-on=never"), `{"plain": "[secret]", "url": "[secret]"}`)
	declare(2, "true")
	run(0, "apply", "--auto-confirm")
	rotate(4)
	run(0, "apply", "--auto-confirm")
	run(0, "undo", "last", "--auto-confirm")
	serves(2, 3)

	m.Shell("sed -i 's/^port = 2/port = CANARY1/; s/^password/# moved/' /srv/app.ini")
	has(run(2, "check", "--diff", "--show-private"), "-port = (hidden)")
	m.put("catalog.yaml", "strict: false\n")
	m.resources(`- {type: file, path: /srv/app.json, content: "${secret:db}"}` + "\n- {type: env, path: /srv/app.ini, vars: {port: x}}")
	run(2, "check", "--diff", "--show-private", "--record", "/srv/tapes/b")
	run(2, "apply", "--auto-confirm", "-o", "json")
	has(m.Shell("cat /srv/app.json"), "${secret:db}")

	stored := m.Shell("find /var/lib/gyrum /srv/tapes -type f -print -exec zcat -f {} +")
	for _, text := range forbidden {
		for line := range strings.Lines(printed.String() + stored) {
			if strings.Contains(line, text) {
				t.Fatalf("%s appears in %.2000q", text, line)
			}
		}
	}
	if found := m.Run("grep", "-rlF", strings.Join(forbidden, "\n"), "/var/cache/gyrum").Stdout; found != "" {
		t.Errorf("the cache has a secret or its digest: %s", found)
	}
}
