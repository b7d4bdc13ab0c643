package hosts

import (
	"crypto/md5"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"net/http"
	"path"
	"strings"
	"testing"

	"gyrum.ai/internal/util/seed"
	"gyrum.ai/tools/tests/realhost"
)

// debBuild is one build of a client and of a server that needs exactly its version. The zero value means that neither is installed.
type debBuild struct {
	version string
	// maker is a or b for a vendor's files, and r for the repository's. Builds of one version differ only in this letter.
	maker string
}

var debPair = []string{"db-client", "db-server"}

// dir returns the directory of the host that has the build's files.
func (b debBuild) dir() string {
	return "/srv/build-" + strings.ReplaceAll(b.version, ":", "-") + b.maker
}

func (b debBuild) packages() (all []realhost.Deb) {
	for _, name := range debPair {
		content := b.version + b.maker + "\n"
		deb := realhost.Deb{
			Name: name, Version: b.version, Uncompressed: true,
			Files: map[string]string{
				"/usr/share/" + name: content,
				"DEBIAN/md5sums":     fmt.Sprintf("%x  usr/share/%s\n", md5.Sum([]byte(content)), name),
			},
			Scripts: map[string]string{"preinst": "echo " + b.maker + " >>/var/log/makers"},
		}
		if name == "db-server" {
			deb.Control = []string{"Depends: db-client (= " + b.version + ")"}
		}
		all = append(all, deb)
	}
	return all
}

// debHost is a host with the builds, and what the test expects of it.
type debHost struct {
	*managed
	// files has the contents of the .deb files by their paths.
	files     map[string]string
	installed debBuild
}

var debVersions = []string{"1", "2", "1:1"}

func bootWithDebs(t *testing.T) *debHost {
	h := &debHost{managed: boot(t), files: map[string]string{}}
	offered := append(debBuild{"2:9", "r"}.packages(), realhost.Deb{Name: "p-between", Version: "1"})
	for _, version := range debVersions {
		offered = append(offered, debBuild{version, "r"}.packages()...)
		for _, maker := range []string{"a", "b"} {
			b := debBuild{version, maker}
			h.Repository(b.dir(), b.packages()...)
			for _, name := range debPair {
				file := b.dir() + "/" + name + ".deb"
				h.files[file] = h.Run("sh", "-c", "mv "+b.dir()+"/"+name+"_*.deb "+file+"; cat "+file).Stdout
			}
		}
	}
	h.patchRepository("vendor", offered...)
	h.Shell("apt-get update -qq; touch /var/log/makers")

	// apt confuses two builds only if their sizes agree.
	h.Shell("test $(stat -c %s /srv/vendor/db-client_1_all.deb) = $(stat -c %s /srv/build-1a/db-client.deb)")

	server := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { fmt.Fprint(w, h.files[path.Clean(r.URL.Path)]) })}
	go server.Serve(h.Listen("127.0.0.1:8099"))
	t.Cleanup(func() { server.Close() })
	return h
}

// resource declares a package of a build, by the field url or deb.
func (h *debHost) resource(b debBuild, name, field, more string) string {
	if b.version == "" {
		return "- {type: package, name: " + name + ", state: absent}\n"
	}
	file := b.dir() + "/" + name + ".deb"
	source := file
	if field == "url" {
		source = "http://127.0.0.1:8099" + file
	}
	return fmt.Sprintf("- {type: package, name: %s, %s: '%s', sha256: '%x'%s}\n", name, field, source, sha256.Sum256([]byte(h.files[file])), more)
}

// declare declares a build in a random order, from a URL or from the host. It names the version, which allows a downgrade.
func (h *debHost) declare(b debBuild, random *rand.Rand) {
	var list string
	for _, i := range random.Perm(len(debPair)) {
		list += h.resource(b, debPair[i], []string{"url", "deb"}[random.IntN(2)], ", version: '"+b.version+"'")
	}
	h.resources(list)
}

// expect asks dpkg whether a build is installed and whole, and whether the scripts of another maker's build have run.
func (h *debHost) expect(b debBuild) {
	h.t.Helper()
	h.installed = b
	if b.version == "" {
		h.Shell("test ! -e /usr/share/db-client -a ! -e /usr/share/db-server && true >/var/log/makers")
		return
	}
	h.printsWords("dpkg --verify db-client db-server; dpkg --audit; apt-get -qq check; cat /usr/share/db-client /usr/share/db-server",
		b.version+b.maker+" "+b.version+b.maker)
	h.printsWords("sed /"+b.maker+"/d /var/log/makers; true >/var/log/makers", "")
	if b.maker != "r" {
		h.Shell("for p in db-client db-server; do dpkg-deb -I " + b.dir() + "/$p.deb md5sums | cmp - /var/lib/dpkg/info/$p.md5sums || exit; done")
	}
	if h.t.Failed() {
		h.t.FailNow()
	}
}

// TestSequencesOfDebFiles installs, upgrades, patches, undoes and removes two packages whose repository has look-alikes and a newer version.
func TestSequencesOfDebFiles(t *testing.T) {
	t.Parallel()
	h := bootWithDebs(t)
	h.knownSequence()

	random, steps := seed.Rand(t), 4
	if seed.Full() {
		steps = 40
	}
	for range steps {
		before, next := h.installed, debBuild{debVersions[random.IntN(len(debVersions))], []string{"a", "b"}[random.IntN(2)]}
		if next == before || before.version != "" && random.IntN(5) == 0 {
			next = debBuild{}
		}
		t.Logf("from %v to %v", before, next)
		h.declare(next, random)
		h.applyPlan()
		h.expect(next)
		switch random.IntN(3) {
		case 0:
			t.Log("undo")
			h.reverts("undo", "last")
			h.expect(before)
			h.declare(before, random)
			h.tolerates("true")
		case 1:
			t.Log("patch")
			h.patched(0, "--auto-confirm")
			h.expect(next)
		}
	}
}

func (h *debHost) knownSequence() {
	h.t.Helper()
	first, second := debBuild{"1", "a"}, debBuild{"2", "a"}
	client := func(b debBuild, more string) string { return h.resource(b, "db-client", "url", more) }
	server := func(b debBuild, more string) string { return h.resource(b, "db-server", "url", more) }

	// A file replaces the repository's build of its version, and an undo brings that back.
	h.Shell("apt-get install -qq db-client=1 db-server=1")
	h.expect(debBuild{"1", "r"})
	h.resources(client(first, "") + server(first, ""))
	h.applyPlan()
	h.expect(first)
	h.reverts("undo", "last")
	h.expect(debBuild{"1", "r"})
	h.applyPlan()
	h.expect(first)

	_, output := h.patched(0, "--auto-confirm")
	h.mentionsAll(output, "declared as a .deb file")
	h.expect(first)

	h.declines(client(second, "")+"- {type: file, path: /srv/between, content: x}\n"+server(second, ""), "declare them next to each other")
	h.resources(client(second, ", hold: true") + "- {type: package, name: p-between}\n" + server(second, ", hold: true"))
	h.applyPlan()
	h.expect(second)

	// Another build replaces one that is on hold. The undo needs no server.
	rebuilt := debBuild{"2", "b"}
	h.resources(server(rebuilt, ", hold: true") + client(rebuilt, ", hold: true"))
	h.applyPlan()
	h.expect(rebuilt)
	h.reverts("undo", "last")
	h.expect(second)
	h.printsWords("apt-mark showhold; apt-mark unhold db-client db-server >/dev/null", "db-client db-server")

	local := h.resource(rebuilt, "db-client", "deb", "")
	h.declines(strings.Replace(local, "build-2b", "nowhere", 1), "there is no file at /srv/nowhere/db-client.deb")
	h.declines(strings.Replace(local, "build-2b", "build-2a", 1), "has the digest")
	h.expect(second)
}
