package hosts

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"

	"gyrum.ai/tools/tests/realhost"
)

var updateScreens = flag.Bool("update", false, "write the golden files in testdata/screens")

const webRole = `role: web
version: 1
resources:
  - type: file
    path: /etc/nginx/conf.d/upload.conf
    content: |
      # Customers upload photos.
      client_max_body_size 20m;
  - {type: systemd_unit, name: nginx.service, state: started, reload_on: ["file:/etc/nginx/**"]}
  - {type: file, path: /etc/worker.conf, content: "exec sleep infinity\n"}
  - type: file
    path: /etc/systemd/system/worker.service
    content: "[Service]\nExecStart=/bin/sh /etc/worker.conf\n"
  - {type: systemd_unit, name: worker.service, state: started, restart_on: ["file:/etc/worker.conf"]}
  - {type: file, path: /etc/ssh/sshd_config.d/users.conf, content: "AllowUsers nopw\n"}
  - {type: systemd_unit, name: ssh.service, state: started, reload_on: ["file:/etc/ssh/sshd_config.d/users.conf"]}
`

const webRoleFile = "host-roles/web.yaml"

// screens takes the transcripts of commands on web-1, which is the controller of itself and of web-2.
type screens struct {
	*managed
	other   *managed
	columns int
}

// TestWhatAPersonReads compares everyday commands at a terminal with the golden files in testdata/screens, which -update writes.
func TestWhatAPersonReads(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"nginx"}
	network := realhost.NewNetwork(t)
	s := screens{managed: bootSSH(t, "web-1", recipe, network), other: bootSSH(t, "web-2", recipe, network)}
	s.other.Write("/etc/ssh/keys", s.Shell("cat /etc/ssh/keys")+"\n")
	s.Shell("echo " + s.other.Address() + " web-2 >>/etc/hosts")
	s.discard("hosts/t.yaml")
	s.discard("host-roles/t.yaml")
	s.put("catalog.yaml", "strict: true\nundo_on: outage\n")
	s.put("hosts/web-1.yaml", "name: web-1\nssh: nopw@web-1\nroles: [web]\n")
	s.put("hosts/web-2.yaml", "name: web-2\nssh: nopw@web-2\nroles: [web]\nlabels: {rollout: first}\n")
	s.put(webRoleFile, webRole)
	s.operator(0, applyAll)

	if dir := os.Getenv("GYRUM_PICTURES"); dir != "" {
		s.takePicture(filepath.Join(dir, "session"))
		return
	}
	for _, s.columns = range []int{80, 120} {
		s.remote("in-sync", 0, "gyrum ssh check")

		s.replace(webRoleFile, "20m;", "50m;")
		log := s.operator(2, "gyrum ssh check", "+ client_max_body_size 50m;")
		s.saysNot(log, "20m")
		s.remote("change", 0, "gyrum ssh apply", "Type yes", "yes")
		s.other.prints("nginx -T 2>&1 | grep -c 'size 50m'", "1")
		s.put(webRoleFile, webRole)
		s.remote("undo", 0, "gyrum ssh undo", "Type yes", "yes")

		s.other.Shell("echo 'server_tokens off;' >>/etc/nginx/conf.d/upload.conf")
		s.remote("manual-edit", 2, "gyrum ssh check")
		s.operator(0, applyAll)

		s.fails("typo", "20m;", "50m")
		s.fails("outage", "exec sleep infinity", "exit 3")
		s.fails("lock-out", "AllowUsers nopw", "AllowUsers nobody")

		s.put("hosts/db-1.yaml", "name: db-1\nssh: ssh://nopw@web-1:1\nroles: [web]\n")
		s.remote("unreachable", 1, "gyrum ssh check")
		s.discard("hosts/db-1.yaml")

		s.replace(webRoleFile, "20m;", "50m")
		s.local("local-typo", 1)
		s.replace(webRoleFile, "50m", "50m;")
		s.Shell("cd /c; gyrum apply --auto-confirm; gyrum undo last --auto-confirm") // the next plan mentions it
		s.local("local-change", 0)
		s.put(webRoleFile, webRole)
		s.operator(0, applyAll)
	}
}

// takePicture writes a transcript with colors for the picture in README.md. Without standard error, it has no live lines.
func (s screens) takePicture(file string) {
	take := func(code int, command string, dialogue ...string) string {
		out := s.operator(code, atTerminal("stty cols 80; TERM=xterm LANG=C.UTF-8 "+command+" 2>/dev/null", dialogue...))
		return "\x1b[1m$ " + command + "\x1b[0m\n" + scriptsOwnLine.ReplaceAllString(out, "") + "\n"
	}
	s.replace(webRoleFile, "20m;", "50m;")
	transcript := take(0, "gyrum ssh apply", "Type yes", "yes")
	s.other.Shell("echo 'server_tokens off;' >>/etc/nginx/conf.d/upload.conf; systemctl reload nginx")
	transcript += take(2, "gyrum ssh check web-2")
	if err := os.WriteFile(file, []byte(transcript), 0o644); err != nil {
		s.t.Fatal(err)
	}
}

// discard removes a file of the catalog.
func (s screens) discard(name string) {
	s.t.Helper()
	if err := os.Remove(filepath.Join(s.catalog, name)); err != nil {
		s.t.Fatal(err)
	}
}

// fails takes the screen of a rollout that fails on its first host, and leaves both hosts as they were.
func (s screens) fails(name, old, by string) {
	s.t.Helper()
	s.replace(webRoleFile, old, by)
	s.remote(name, 1, "gyrum ssh apply", "Type yes", "yes")
	s.put(webRoleFile, webRole)
	s.operator(0, "gyrum ssh apply --auto-confirm", "2 in sync")
}

// atWidth returns a command that runs another at a terminal without colors and live lines.
func (s screens) atWidth(command string, dialogue ...string) string {
	return atTerminal(fmt.Sprintf("stty cols %d; TERM=dumb LANG=C.UTF-8 %s", s.columns, command), dialogue...)
}

func (s screens) remote(name string, code int, command string, dialogue ...string) {
	s.t.Helper()
	s.compare(name, command, s.operator(code, s.atWidth(command, dialogue...)))
}

func (s screens) local(name string, code int) {
	s.t.Helper()
	r := s.Try("cd /c; " + s.atWidth("gyrum apply", "Type yes", "yes"))
	s.exits(code, r)
	s.compare(name, "gyrum apply", r.Stdout)
}

var scriptsOwnLine = regexp.MustCompile(`(?m)^Script (started|done).*\n?`)

// varying has what differs between runs, and what stands for it.
var varying = []struct {
	pattern *regexp.Regexp
	by      string
}{
	{regexp.MustCompile(`sha256:[0-9a-f]{64}`), "sha256:" + strings.Repeat("7c1e90ab", 8)},
	{regexp.MustCompile(`\b[0-9A-Z]{26}\b`), "01MAZHNWDTAR55RC3MH1GRRS9K"},
	{regexp.MustCompile(`\d+\.\d+ s\b`), "0.25 s"},
	{regexp.MustCompile(`(✓ web-\d) +0.25 s`), "$1    1.5 s"},
	{scriptsOwnLine, ""},
	{regexp.MustCompile(`(?m)^gyrum: (web|db)-\d: (connecting|running|reading|checking|start|write)\b.*\n`), ""}, // a step that was slow
	// A service that exits at once can end before or after gyrum begins to watch it.
	{regexp.MustCompile(`(?s)gyrum: web-\d: watching that worker\.service stays up .*?Type=notify\n`), ""},
	{regexp.MustCompile(`\d{4}-\d\d-\d\d \d\d:\d\d`), "2026-01-01 12:00"},
}

var undoTimes = regexp.MustCompile(`web-1 \| (undoes the apply of .*)\n\nweb-2 \| (undoes the apply of .*)\n`)

// inOneMinute returns the plan of an undo as it would be if the minute had not changed between the applies of the two hosts.
func inOneMinute(transcript string) string {
	match := undoTimes.FindStringSubmatch(transcript)
	if match == nil || match[1] == match[2] {
		return transcript
	}
	return strings.Replace(transcript, match[0], "all | "+match[1]+"\n", 1)
}

// compare asserts that a transcript is as in its golden file, and that only commands and hashes exceed the terminal.
func (s screens) compare(name, command, transcript string) {
	s.t.Helper()
	got := "$ " + command + "\n" + inOneMinute(strings.ReplaceAll(transcript, "\r", ""))
	for _, v := range varying {
		got = v.pattern.ReplaceAllString(got, v.by)
	}
	for line := range strings.Lines(got) {
		isCopied := strings.Contains(line, "sha256:") || strings.HasPrefix(line, "gyrum ssh ")
		if utf8.RuneCountInString(strings.TrimSpace(line)) > s.columns && !isCopied {
			s.t.Errorf("%s: a line exceeds %d columns: %s", name, s.columns, line)
		}
	}
	golden := filepath.Join("testdata/screens", fmt.Sprintf("%s.%d.txt", name, s.columns))
	if *updateScreens {
		if err := os.WriteFile(golden, []byte(got), 0o644); err != nil {
			s.t.Fatal(err)
		}
	}
	want, err := os.ReadFile(golden)
	if err != nil || got != string(want) {
		s.t.Errorf("%s differs (%v); got:\n%s\nwant:\n%s", golden, err, got, want)
	}
}
