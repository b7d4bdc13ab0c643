package packaging

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestALargeChangeOfARoleHasACanary gives web-2 and web-3 a role whose diffs exceed the size of a
// report, and whose plans differ. web-1 goes first, and lacks that role.
func TestALargeChangeOfARoleHasACanary(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	l := newRolloutLab(t)
	l.hub.Shell(`cd /srv/catalog; mkdir -p host-roles/shop/files/pages
		for page in $(seq 100); do head -c 15000 /dev/urandom | base64 >host-roles/shop/files/pages/$page.txt; done`)
	l.hub.Write("/srv/catalog/host-roles/shop.yaml", `role: shop
version: 1
values: {}
resources:
  - {type: directory, path: /srv/pages, source: pages}
  - {type: file, path: /srv/shop.conf, content: "${host:name}"}
  - {type: command, id: "command:reload", run: /bin/false, run_on: ["file:/srv/shop.conf"]}
`)
	for _, name := range []string{"web-2", "web-3"} {
		l.hub.Write("/srv/catalog/hosts/"+name+".yaml", "name: "+name+"\nroles: [web, shop]\n")
	}
	l.declare("B", "")
	l.publish("3 differ")

	l.await(l.approve("0s") + "   stopped, 2 of 3")
	reached := 0
	for _, h := range l.hosts {
		if h.Try("test -e /srv/pages/100.txt").Code == 0 {
			reached++
		}
	}
	if reached != 1 {
		t.Errorf("the broken role has reached %d hosts, want 1", reached)
	}
}
