package hosts

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"path"
	"strings"
	"sync/atomic"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestDebAndFileMode asks dpkg about a package from a URL, and stat about a recursive file_mode.
func TestDebAndFileMode(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.Publish(realhost.Deb{Name: "p-needed", Version: "1"}, realhost.Deb{Name: "p-rival", Version: "1"})
	served := map[string]string{"page": "<html>"}
	for file, deb := range map[string]realhost.Deb{
		"1": {Version: "1"}, "2": {Version: "2"}, "2b": {Version: "2"}, "alien": {Version: "3", Arch: "s390x"},
		"broken": {Version: "3", Control: []string{"Depends: p-nowhere"}}, "hostile": {Version: "3", Control: []string{"Conflicts: p-rival"}},
	} {
		if deb.Name, deb.Files = "p-tool", map[string]string{"/usr/share/p-tool": file}; deb.Control == nil {
			deb.Control = []string{"Depends: p-needed"}
		}
		m.Repository("/srv/"+file, deb)
		served[file] = m.Run("sh", "-c", "cat /srv/"+file+"/*.deb").Stdout
	}
	var fetches atomic.Int32
	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		fetches.Add(1)
		fmt.Fprint(w, served[path.Base(r.URL.Path)])
	})}
	go server.Serve(m.Listen("127.0.0.1:8099"))
	t.Cleanup(func() { server.Close() })
	declare := func(name, file, digestOf, more string) string {
		return fmt.Sprintf("- {type: package, name: %s, url: 'http://127.0.0.1:8099/%s', sha256: '%x'%s}\n", name, file, sha256.Sum256([]byte(served[digestOf])), more)
	}
	tool := func(file, more string) string { return declare("p-tool", file, file, more) }
	const ask = "dpkg-query -Wf '${Version} ${db:Status-Abbrev} ' p-tool p-needed; cat /usr/share/p-tool"

	m.resources(tool("1", "") + "- {type: package, name: p-rival}")
	m.applyPlan()
	m.converge()
	m.printsWords(ask, "1 ii 1 ii 1")
	if n := fetches.Load(); n != 1 {
		t.Errorf("%d downloads, want 1", n)
	}
	m.resources(declare("p-tool", "2", "1", ""))
	if o := m.check(); o.code != 2 || o.find("package:p-tool").Reason.Code != "url-differs" {
		t.Errorf("a new url with the old digest: %s", o)
	}
	m.resources(tool("1", "") + "- {type: package, name: p-rival}")
	m.reverts("undo", "last")
	m.Shell("test ! -e /usr/share/p-tool")
	m.applyPlan()
	m.repairs("dpkg -r p-tool")

	for _, file := range []string{"2", "2b"} {
		m.resources(tool(file, ""))
		m.applyPlan()
		m.printsWords(ask, "1 ii 2 ii "+file)
	}
	m.repairs("dpkg -i /srv/2/*.deb") // another build of the same version
	m.printsWords(ask, "1 ii 2 ii 2b")
	if r := m.Run(command("undo", "last", "--auto-confirm")...); r.Code == 0 || !strings.Contains(strings.Join(strings.Fields(r.String()), " "), "no copy of the earlier file of p-tool=2") {
		t.Errorf("the undo does not name what it cannot restore: %s", r)
	}
	m.repairs("dpkg -i /srv/1/*.deb")
	m.declines(declare("p-tool", "1", "2", ""), "has the digest")
	m.declines(declare("p-other", "1", "1", ""), "the file has the package p-tool")
	m.declines(tool("page", ""), "not a Debian package")
	m.declines(tool("alien", ""), "the file is for s390x")
	m.declines(tool("broken", ""), "p-nowhere")
	m.declines(tool("hostile", ""), "would also remove p-rival")
	m.declines(tool("1", ""), `declare version: "1" to downgrade`)
	m.declines(tool("1", ", version: '5'"), "the file has version 1")
	m.printsWords(ask, "1 ii 2 ii 2b")
	m.resources(tool("1", ", version: '1', hold: true"))
	m.applyPlan()
	m.printsWords(ask+"; find /var/cache/apt -name 'gyrum*'", "1 ii 1 hi 1")

	m.Shell(`apt-mark unhold p-tool; mkdir -p /srv/t/sub; cd /srv/t; touch a sub/b own /srv/outside; ln sub/b twin; ln -s /srv/outside link
		chmod 4755 a; chmod 0700 sub; chmod 0604 /srv/outside`)
	const tree = `- {type: directory, path: /srv/t, owner: daemon, recursive: true, file_mode: "0640"}
		- {type: file, path: /srv/t/own, mode: "0600"}`
	const modes = "cd /srv/t; stat -c '%a %U' a sub sub/b own /srv/outside"
	m.resources(`- {type: directory, path: /srv/t, file_mode: "0640"}`)
	m.warns(map[string]string{"directory:/srv/t": "field-ignored"})
	m.resources(tree)
	m.applyPlan()
	m.printsWords(modes, "640 daemon 700 daemon 640 daemon 600 daemon 604 root")
	m.repairs("chmod 0666 /srv/t/twin")
	m.Shell("chown daemon /srv/outside; ln /srv/outside /srv/t/hard")
	m.declines(tree, "hard link outside")
	m.declines(`- {type: directory, path: /srv/t, owner: daemon, recursive: true, file_mode: "4755"}`, "set-id")
	m.printsWords(modes, "640 daemon 700 daemon 640 daemon 600 daemon 604 daemon")
	m.reverts("cleanup")
	m.Shell("test ! -e /usr/share/p-tool")
}
