package packaging

import (
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// halfPackage offers the package half, whose script fails after dpkg has unpacked it.
const halfPackage = `mkdir -p /srv/repo /srv/half/DEBIAN; cd /srv/half
printf 'Package: half\nVersion: 1\nArchitecture: all\nMaintainer: a <a@example.org>\nDescription: x\n' >DEBIAN/control
printf '#!/bin/sh\nexit 1\n' >DEBIAN/postinst; chmod 755 DEBIAN DEBIAN/postinst
cd /srv/repo; dpkg-deb -b /srv/half half.deb
{ dpkg-deb -f half.deb; echo "Filename: ./half.deb"; echo "Size: $(stat -c %s half.deb)"
  echo "SHA256: $(sha256sum <half.deb | cut -d' ' -f1)"; } >Packages
echo 'deb [trusted=yes] file:/srv/repo ./' >/etc/apt/sources.list.d/half.list; apt-get update -qq`

// TestThePagesAfterAFailedPackage follows what the hub offers after a package that does not exist,
// and after one that fails half way.
func TestThePagesAfterAFailedPackage(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	recipe := realhost.WithArchive()
	h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "web-1", Network: realhost.NewNetwork(t),
		Binds: []realhost.Bind{{Outside: work, Inside: "/w"}}})
	h.Shell("cp -r /w/cache /var/cache/gyrum; dpkg -i " + file(newer) + " >/dev/null")
	l := &lifecycleLab{rolloutLab: &rolloutLab{t: t, hub: h, hosts: []*realhost.Host{h}}}
	l.startHub("")

	declare := func(name string) {
		resource := "{type: package, name: " + name + "}"
		h.Write("/srv/catalog/host-roles/web.yaml", "role: web\nversion: 1\nresources:\n  - "+resource+"\n")
		l.run(0, "gyrum fleet publish")
	}
	overview := func(has, lacks string) string {
		t.Helper()
		page := l.overview()
		if !strings.Contains(page, has) || strings.Contains(page, lacks) {
			t.Fatalf("the overview should have %q, and not %q: %s", has, lacks, page)
		}
		return page
	}
	const approve = "gyrum fleet approve --yes --soak 0s --wait"

	h.Write("/srv/catalog/hosts/web-1.yaml", "name: web-1\nroles: [web]\n")
	declare("no-such-package")
	h.Shell(h.Shell(operatorEnv + "gyrum fleet invite web-1"))
	l.await("1 differs")
	l.run(1, approve, "0 of 1 host changed")
	overview("0 of 1 host changed, 1 failed", "gyrum fleet undo")

	// The pages also offer these commands for the host itself.
	for _, command := range []string{"check --diff --show-private", "history", "show last", "doctor"} {
		if r := h.Try("gyrum " + command); r.Code > 2 || r.Stdout == "" {
			t.Errorf("%s: %s", command, r)
		}
	}

	h.Shell(halfPackage)
	declare("half")
	l.run(1, approve, "1 of 1 host changed")
	undo := regexp.MustCompile(`gyrum fleet undo \w{26}`).FindString(overview("gyrum fleet undo", "undone"))
	l.run(0, undo+" --yes --soak 0s --wait")
	overview("Revert it in the catalog", "A rollout has failed")
}
