package hosts

import (
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestAnUndoDowngradesNoWorkingDatabase(t *testing.T) {
	t.Parallel()
	const app, db = 0, 1
	const apply, patch, undo = "apply --auto-confirm", "patch --images --auto-confirm", "undo last --auto-confirm"
	const objection = "downgrade a working service with data"
	registry := realhost.NewRegistry(t)
	publish := func(name, version string) { registry.Push(name, realhost.Image{Script: realhost.Serving(version)}) }
	crash := realhost.Image{Script: "exit 1"}
	publish("app:latest", "a1")
	registry.Push("app:crash", crash)
	registry.Push("db:latest", migrating(1))
	registry.Push("db:4", migrating(4))

	m := bootForImages(t, "web-1", realhost.NewNetwork(t), registry)
	holds := func(appVersion, dbVersion string) {
		t.Helper()
		m.expectProbes([]probe{m.serves(app, "", appVersion), m.serves(db, "", dbVersion)}, true, "now", "")
	}
	m.put("hosts/web-1.yaml", "name: web-1\nroles: [apps]\n")
	m.put("host-roles/apps.yaml", projectsRole("duo", `image: "127.0.0.1:5000/app:latest"}
        db: {ports: ["8081:80"], restart: unless-stopped, image: "127.0.0.1:5000/db:latest", volumes: ["data:/data"]`))
	m.inCatalog(0, apply)

	// A plain undo of a patch takes back only the service that has failed.
	registry.Push("app:latest", crash)
	registry.Push("db:latest", migrating(2))
	m.inCatalog(1, patch)
	m.inCatalog(0, undo, "it has not failed")
	holds("a1", "2")

	// An application without a volume may have migrated the database, so its undo is not automatic.
	// A person's undo returns to its image, although the tag has moved meanwhile.
	m.replace("host-roles/apps.yaml", "app:latest", "app:crash")
	m.inCatalog(1, apply, "container duo/db can write to the volume", "and stays")
	publish("app:latest", "a2")
	m.Shell("docker pull -q 127.0.0.1:5000/app:latest")
	m.inCatalog(0, undo)
	holds("a1", "2")
	m.replace("host-roles/apps.yaml", "app:crash", "app:latest")
	m.inCatalog(0, "check")

	// If nothing has failed, the undo of a patch or an apply needs consent.
	registry.Push("db:latest", migrating(3))
	m.inCatalog(0, patch)
	m.inCatalog(3, undo, objection, "container duo/db")
	holds("a2", "3")

	m.replace("host-roles/apps.yaml", "db:latest", "db:4")
	m.inCatalog(0, apply)
	m.inCatalog(3, undo, objection)
	holds("a2", "4")
	m.inCatalog(1, undo+" --allow-rollback", "container duo/db does not stay up")
}
