package hosts

import (
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

const holdsLingerAndCapabilities = `apt-mark hold make sed
	setcap cap_net_bind_service=ep /usr/bin/make
	cp /usr/bin/true /usr/local/bin/probe
	setcap cap_net_raw,cap_net_admin=p /usr/local/bin/probe
	useradd -m deploy
	cd /home/deploy
	chmod 755 .
	mkdir -p bin .config/systemd/user/default.target.wants
	printf '#!/bin/sh\nexec sleep 4711d\n' >bin/worker
	chmod 755 bin/worker
	printf '[Service]\nExecStart=%%h/bin/worker\n[Install]\nWantedBy=default.target\n' >.config/systemd/user/worker.service
	ln -s /home/deploy/.config/systemd/user/worker.service .config/systemd/user/default.target.wants/
	chown -hR deploy: .
	loginctl enable-linger deploy`

func TestAdoptDeclaresHoldsLingerAndCapabilities(t *testing.T) {
	t.Parallel()
	realhost.OneRelease(t)
	recipe := realhost.WithArchive()
	recipe.Installed = []string{"make", "libcap2-bin"}
	old := bareWith(t, &recipe, ownCache(t))
	old.Shell("rm -r /c/*")
	old.Shell(holdsLingerAndCapabilities)
	adopted := old.Try("gyrum adopt --catalog /c && gyrum check --catalog /c")
	old.exits(0, adopted)
	for _, omission := range []string{"the hold of", "capabilities of", "linger", ".config"} {
		if strings.Contains(adopted.Stdout+adopted.Stderr, omission) {
			t.Errorf("adopt lists %q: %s", omission, adopted)
		}
	}

	blank := realhost.WithArchive()
	m := bareWith(t, &blank, ownCache(t), realhost.Bind{Outside: old.catalog, Inside: "/adopted"})
	m.exits(0, m.Try("gyrum apply --catalog /adopted --auto-confirm"))
	m.prints("apt-mark showhold; getcap /usr/bin/make /usr/local/bin/probe; loginctl show-user deploy -P Linger",
		"make\nsed\n/usr/bin/make cap_net_bind_service=ep\n/usr/local/bin/probe cap_net_admin,cap_net_raw=p\nyes")
	m.await("pgrep -u deploy -fx 'sleep 4711d'")
	m.rebootCleanly()
	m.await("pgrep -u deploy -fx 'sleep 4711d'")
}
