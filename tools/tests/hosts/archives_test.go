package hosts

import (
	"archive/zip"
	"bytes"
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// serveApp serves a version of an application behind a relative redirect, and returns the fields that declare it.
func serveApp(t *testing.T, mux *http.ServeMux, version string) string {
	var b bytes.Buffer
	w := zip.NewWriter(&b)
	for _, name := range []string{"bin/app", "bin/tool", "lib/" + version + ".jar", "conf/app.conf", "conf/server.conf", "logs/", "data/", "examples/a"} {
		h := &zip.FileHeader{Name: "app/" + name}
		h.SetMode(0o777 | fs.ModeSetuid)
		f, err := w.CreateHeader(h)
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(f, "v"+version+"\nport=1\n")
	}
	w.Close()
	mux.HandleFunc("/"+version+".zip", func(w http.ResponseWriter, _ *http.Request) { w.Write(b.Bytes()) })
	mux.HandleFunc("/"+version, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Location", version+".zip")
		w.WriteHeader(http.StatusFound)
	})
	return fmt.Sprintf(`url: "http://127.0.0.1/%s#top", sha256: "%x"`, version, sha256.Sum256(b.Bytes()))
}

func TestResourcesInsideAnArchive(t *testing.T) {
	t.Parallel()
	m, mux := boot(t), http.NewServeMux()
	first, second := serveApp(t, mux, "1"), serveApp(t, mux, "2")
	go http.Serve(m.Listen("127.0.0.1:80"), mux)
	expect := func(script, want string) {
		t.Helper()
		if got := strings.Join(strings.Fields(m.Shell(script)), " "); got != want {
			t.Errorf("%s: got %q, want %q", script, got, want)
		}
	}
	onePass := func() { // a confirmed plan gets no second pass
		t.Helper()
		if o := m.gyrum("apply", "--confirm-plan", m.check().last().PlanHash); o.code != 0 {
			t.Fatalf("apply: %s", o)
		}
	}
	m.unit("app.service", "[Service]\nType=oneshot\nRemainAfterExit=yes\nExecStart=/bin/sh -c 'cat /opt/a/conf/* >>/run/read'\n")
	declare := func(source string) {
		m.resources(`
		- {type: file, path: /opt/a/conf/app.conf, content: "mine\n"}
		- {type: download, path: /opt/a, ` + source + `, unpack: true, strip: 1}
		- {type: symlink, path: /opt/current, target: a}
		- {type: line, path: /opt/current/conf/server.conf, key: port, line: port=2, match: "^port="}
		- {type: directory, path: /opt/a/data, owner: games, mode: "0700"}
		- {type: directory, path: /opt/a/examples, state: absent}
		- {type: file, path: /opt/a/bin/tool, mode: "0700"}
		- {type: download, path: /opt/a/lib/plugin.war, ` + first + `}
		- {type: systemd_unit, name: app.service, state: started, restart_on: ["download:/opt/a"]}
		`)
	}
	declare(first)
	onePass()
	if o := m.undo(); o.code != 0 || m.Shell("ls -A /opt") != "gyrum" {
		t.Errorf("undo: %s", o)
	}
	onePass()
	const state = "cd /opt/a; cat /run/read data/db logs/log; rm /run/read; head -1 bin/app; echo * lib/*; stat -c %a:%U bin bin/* data logs"
	want := func(version string) string {
		return fmt.Sprintf("mine v%s port=2 db log v%[1]s bin conf data lib logs lib/%[1]s.jar lib/plugin.war 755:root 755:root 700:root 700:games 755:root", version)
	}
	m.Shell("cd /opt/a; mount -t tmpfs -o uid=5,mode=700 none data; echo db >data/db; echo log >logs/log; rm /run/read; mkdir /srv/elsewhere")
	for _, drift := range []string{"echo x >bin/app", "chown games bin/app", "chmod 777 logs", "chown -R games .", "rm -r bin conf"} {
		m.Shell("cd /opt/a; " + drift)
		onePass()
		expect(state, want("1"))
	}
	declare(second)
	onePass()
	expect(state, want("2"))

	m.Shell("umount /opt/a/data")
	const gone = "- {type: download, path: /opt/a, state: absent, unpack: true}\n"
	m.resources(gone + "- {type: directory, path: /opt/a/logs}")
	if o := m.apply(); o.code != 1 || m.Shell("cat /opt/a/logs/log") != "log" {
		t.Errorf("removal around a declared directory: %s", o)
	}
	m.resources(gone)
	if got := m.check().String(); !strings.Contains(got, "lib/plugin.war, logs/log") {
		t.Errorf("the plan lists %s", got)
	}
	m.Shell("rm /opt/a/lib/plugin.war /opt/a/logs/log")
	onePass()
	expect("ls -A /opt", "current gyrum")

	// Directories in which others than root can change names.
	m.Shell("install -d -o games /srv/theirs; chgrp staff /usr/local/bin; chmod 2775 /usr/local/bin")
	var list string
	for _, dir := range []string{"/srv/theirs", "/tmp", "/usr/local/bin"} {
		list += fmt.Sprintf("- {type: download, path: %s/x.war, %s}\n- {type: download, path: %[1]s/x1, %[2]s, unpack: true, owner: games}\n"+
			"- {type: download, path: %[1]s/x2, %[2]s, unpack: true}\n", dir, first)
	}
	m.resources(list)
	onePass()
	m.Shell("cd /srv/theirs/x1/app; rm -r bin; ln -s /srv/elsewhere bin")
	m.resources(strings.ReplaceAll(list, first, second))
	onePass()
	expect("ls -A /srv/elsewhere; for d in /srv/theirs /tmp /usr/local/bin; do stat -c %U $d/x.war $d/x?/app/lib/2.jar; done", "root games root root games root root games root")
	m.resources(strings.ReplaceAll(list, first, "state: absent"))
	onePass()
	expect("find /srv/theirs /tmp /usr/local/bin -name 'x*' -o -name '.gyrum*'", "")

	// Parts of a service user's archive that belong to others.
	for _, source := range []string{first, second} {
		m.resources(`
		- {type: download, path: /opt/b, ` + source + `, unpack: true, strip: 1, owner: games}
		- {type: directory, path: /opt/b/lib, owner: man, mode: "0750"}
		- {type: directory, path: /opt/b/bin}
		- {type: file, path: /opt/b/conf/app.conf, owner: root, group: games, mode: "0640"}
		`)
		onePass()
		expect("cd /opt/b; stat -c %a:%U:%G lib bin conf/*", "750:man:root 755:root:root 640:root:games 755:games:root")
	}
}

func TestARehearsalCanDownload(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	m, mux := boot(t), http.NewServeMux()
	m.resources("- {type: download, path: /opt/a, unpack: true, " + serveApp(t, mux, "1") + "}")
	go http.Serve(m.Listen("127.0.0.1:80"), mux)
	if r := m.rehearse(); r.Exit != 0 || fmt.Sprint(statuses(r.Executed)) != "[download:/opt/a applied]" || m.Shell("ls -A /opt") != "gyrum" {
		t.Errorf("%+v", r.Executed)
	}
}
