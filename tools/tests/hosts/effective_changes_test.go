package hosts

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"path"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestChangesAreShownToTheirPrograms has changes that once converged without effect, were blocked
// for ever, or took something else with them.
func TestChangesAreShownToTheirPrograms(t *testing.T) {
	t.Parallel()
	host := bootInstalled(t, "cron")
	run := func(name string, story func(*managed)) { t.Run(name, func(t *testing.T) { story(host.in(t)) }) }

	run("the url of a download", newURLOfADownload)
	run("the url of a deb", newURLOfADeb)
	run("a pin", pinBeforeItsPackage)
	run("a key", wrongKeyOfASource)
	run("a uid", newUIDWithACrontab)
	run("a name", undoOfALatin1Name)
	run("data in an archive", dataInAnArchive)
	run("long declarations", longDeclarations)
}

// awaitsNoRestart starts a service, and returns its resource and a function which asserts that it
// has kept running.
func (m *managed) awaitsNoRestart(name, input string) (resource string, assert func()) {
	m.unit(name, "[Service]\nExecStart=/bin/sleep infinity\n")
	resource = fmt.Sprintf("- {type: systemd_unit, name: %s, state: started, restart_on: [%q]}\n", name, input)

	var first string
	return resource, func() {
		m.t.Helper()
		now := m.Shell("systemctl show -P InvocationID " + name)
		if first != "" && now != first {
			m.t.Errorf("%s was restarted", name)
		}
		first = now
	}
}

func newURLOfADownload(m *managed) {
	mux := http.NewServeMux()
	first := serveApp(m.t.(*testing.T), mux, "1")
	serveApp(m.t.(*testing.T), mux, "2")
	go http.Serve(m.Listen("127.0.0.1:80"), mux)

	for _, c := range []struct{ path, fields, ask string }{
		{"/opt/one.zip", "", "stat -c %i:%Y /opt/one.zip"},
		{"/opt/one", ", unpack: true, strip: 1", "stat -c %i:%Y /opt/one/lib/1.jar"},
	} {
		unit, keepsRunning := m.awaitsNoRestart(path.Base(c.path)+".service", "download:"+c.path)
		from := func(url string) string {
			fields := strings.Replace(first, "127.0.0.1/1#top", url, 1)
			return "- {type: download, path: " + c.path + ", " + fields + c.fields + "}\n" + unit
		}
		m.resources(from("127.0.0.1/1?token=old"))
		m.converge()
		keepsRunning()
		installed := m.Shell(c.ask)

		m.declines(from("127.0.0.1/2"), "declare its sha256")
		m.declines(from("127.0.0.1/gone"), "the installed file stays")
		m.resources(from("127.0.0.1/1?token=old"))
		m.tolerates("! grep token /var/lib/gyrum/kernel.json || exit 1")

		// Earlier versions have recorded no URL.
		m.tolerates("rm /var/lib/gyrum/kernel.json")
		m.declines(from("127.0.0.1/2"), "declare its sha256")

		m.resources(from("127.0.0.1/1.zip"))
		m.applyPlan()
		m.tolerates("true")
		m.prints(c.ask, installed)
		keepsRunning()
	}
}

func newURLOfADeb(m *managed) {
	served := map[string]string{}
	for _, version := range []string{"1", "2"} {
		m.Repository("/srv/deb"+version, realhost.Deb{Name: "moving", Version: version})
		served[version] = m.Run("sh", "-c", "cat /srv/deb"+version+"/*.deb").Stdout
	}
	go http.Serve(m.Listen("127.0.0.1:8099"), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fmt.Fprint(w, served[path.Base(r.URL.Path)])
	}))
	unit, keepsRunning := m.awaitsNoRestart("moving.service", "package:moving")
	from := func(file, digestOf string) string {
		const resource = "- {type: package, name: moving, url: 'http://127.0.0.1:8099/%s', sha256: '%x'}\n"
		return fmt.Sprintf(resource, file, sha256.Sum256([]byte(served[digestOf]))) + unit
	}
	m.resources(from("1", "1"))
	m.converge()
	keepsRunning()

	m.declines(from("2", "1"), "declare its sha256")
	m.resources(from("mirror/1", "1"))
	m.applyPlan()
	m.tolerates("true")
	m.prints("grep -c ' configure moving:' /var/log/dpkg.log", "1")
	keepsRunning()

	m.resources(from("2", "2"))
	m.converge()
	m.prints("dpkg-query -Wf '${Version}' moving", "2")
}

func dataInAnArchive(m *managed) {
	mux := http.NewServeMux()
	source := strings.Replace(serveApp(m.t.(*testing.T), mux, "1"), "127.0.0.1", "127.0.0.1:81", 1)
	go http.Serve(m.Listen("127.0.0.1:81"), mux)
	const read = "cat /opt/app/plugin/data/db"
	archives := "- {type: download, path: /opt/app, unpack: true, strip: 1, " + source + "}\n" +
		"- {type: download, path: /opt/app/plugin, unpack: true, strip: 1, " + source + "}\n"
	m.resources(archives)
	m.converge()
	m.Shell("echo rows >/opt/app/plugin/data/db; touch -d yesterday /opt/app/plugin/data/db")

	m.undo()
	m.prints(read, "rows")
	m.resources(archives)
	m.converge()

	m.put("catalog.yaml", "prune: true\n")
	m.converge()
	m.resources("")
	m.apply()
	m.put("catalog.yaml", "prune: false\n")
	m.prints(read, "rows")

	m.declines(strings.ReplaceAll(archives, source, "state: absent"), "not from its archive (data/db)")
	m.declines("- {type: download, path: /opt/app, state: absent}", "not from its archive (plugin/)")
	m.prints(read, "rows")

	m.resources("- {type: directory, path: /opt/app, state: absent, force: true}")
	m.converge()
	m.Shell("test ! -e /opt/app")
}

func pinBeforeItsPackage(m *managed) {
	for version, suite := range map[string]string{"1": "old", "2": "backports"} {
		m.Repository("/srv/"+suite, realhost.Deb{Name: "tools", Version: version},
			realhost.Deb{Name: "server", Version: version, Control: []string{"Depends: tools (= " + version + ")"}})
		m.Write("/etc/apt/sources.list.d/"+suite+".list", "deb [trusted=yes] file:/srv/"+suite+" ./\n")
	}
	m.Write("/etc/apt/preferences.d/z", "Package: server tools\nPin: version 2\nPin-Priority: 100\n")
	m.Shell("apt-get -qq update")
	const pin = `- {type: file, path: /etc/apt/preferences.d/new, ` +
		`content: "Package: server tools\nPin: version 2\nPin-Priority: 990\n"}` + "\n"
	const server = "- {type: package, name: server, version: '2'}\n"

	m.resources(pin + "- {type: package, name: server}")
	note := m.check().find("package:server").Note
	if strings.Contains(note, "tools=1") {
		m.t.Errorf("the plan promises what the pin changes: %s", note)
	}

	m.resources(pin + server)
	plan := m.Run(command("check", "--diff")...).Stdout
	if !strings.Contains(plan, "Pin: version 2") {
		m.t.Errorf("the plan hides the pin: %s", plan)
	}
	m.applyPlan()
	m.printsWords("dpkg-query -Wf '${Version} ' server tools", "2 2")
}

func wrongKeyOfASource(m *managed) {
	const index, source = "main/binary-all/Packages", "/etc/apt/sources.list.d/vendor.sources"
	const update = "apt-get -qq update --error-on=any"
	m.Repository("/srv/vendor", realhost.Deb{Name: "vended", Version: "1"})
	m.Shell("cd /srv/vendor; install -Dm644 Packages dists/stable/" + index + "; " + update)
	sign := func(key string) { m.put("host-roles/t/files/"+key, m.sign("/srv/vendor/dists/stable", index)) }
	declare := func(uri, suite, key string) string {
		const resource = "- {type: apt_source, path: %s, uris: [%q], suites: [%s], components: [main], key: %s}"
		return fmt.Sprintf(resource, source, uri, suite, key)
	}
	sign("wrong")
	sign("first")

	// Lists that nobody has tried to fetch are no problem.
	m.resources(declare("file:/srv/vendor", "typo", "first"))
	m.converge()
	m.tolerates("apt-get clean")
	m.Try(update)
	o := m.check()
	if o.code != 2 || o.find("apt_source:"+source).Reason.Code != "source-unusable" {
		m.t.Errorf("after a failed update: %s", o)
	}
	m.resources(declare("file:/srv/vendor", "stable", "first"))
	m.converge()
	m.tolerates(update)
	m.tolerates("rm /var/lib/apt/lists/*Packages*")

	m.declines(declare("file:/srv/vendor", "stable", "wrong"), "cannot verify the repository")
	m.Shell(update)

	sign("second")
	m.declines(declare("file:/srv/vendor", "stable", "wrong"), "cannot verify the repository")
	m.resources(declare("file:/srv/vendor", "stable", "second"))
	m.converge()
	m.Shell(update)

	m.Shell("mv /srv/vendor /srv/down")
	m.resources(declare("file:/srv/vendor", "stable", "wrong"))
	m.converge()
	m.Shell("rm " + source)
}

func newUIDWithACrontab(m *managed) {
	const owners = "stat -c %u /var/spool/cron/crontabs/cy /var/spool/cron/crontabs/dan"
	m.Shell(`useradd -u 2400 cy; useradd -u 2401 dan
		echo '@reboot id -u >/tmp/ran-$(id -u)' | crontab -u cy -
		echo '@reboot true' | crontab -u dan -; chown daemon /var/spool/cron/crontabs/dan`)
	runsAs := func(uid string) {
		m.Shell("rm -f /run/crond.reboot; systemctl restart cron")
		m.Await("test -s /tmp/ran-" + uid)
		m.Await("! grep -qs '^Uid:." + uid + "' /proc/[0-9]*/status")
	}

	m.resources("- {type: user, name: cy, uid: 2500}\n- {type: user, name: dan, uid: 2501}")
	m.converge()
	m.printsWords(owners, "2500 1")
	runsAs("2500")

	m.reverts("undo", "last")
	m.printsWords(owners, "2400 1")
	runsAs("2400")
}

func undoOfALatin1Name(m *managed) {
	m.Shell(`mkdir /srv/names; cd /srv/names; echo a >plain; echo b >"$(printf 'caf\351.txt')"
		ln -s "$(printf 'th\351')" link`)
	m.resources("- {type: directory, path: /srv/names, only_declared: true}")
	m.converge()

	r := m.Run(command("undo", "last", "--auto-confirm")...)
	if !strings.Contains(r.Stderr, "cannot be undone") || !strings.Contains(r.Stderr, `caf\xe9.txt`) {
		m.t.Errorf("the undo does not name what it cannot restore: %s", r)
	}
	m.prints("ls /srv/names", "plain")
}

func longDeclarations(m *managed) {
	var groups, vars []string
	for i := range 300 {
		groups = append(groups, fmt.Sprint("g", i))
	}
	for i := range 30_000 {
		vars = append(vars, fmt.Sprintf("V%d: a", i))
	}
	m.Shell("for i in $(seq 0 299); do echo g$i:x:$((5000 + i)):; done >>/etc/group; grpconv")

	m.resources("- {type: user, name: many, groups: [" + strings.Join(groups, ", ") + "]}\n" +
		"- {type: env, path: /etc/many.env, vars: {" + strings.Join(vars, ", ") + "}}")
	m.converge()
	m.printsWords("id -G many | wc -w; wc -l </etc/many.env", "301 30000")
}
