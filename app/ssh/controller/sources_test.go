package controller

import (
	"os"
	"path/filepath"
	"testing"

	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ssh/remote"
)

func TestAHostIsOfferedEachSourceAsTheCatalogHasIt(t *testing.T) {
	const key = "-----BEGIN PGP PUBLIC KEY BLOCK-----\n\nmDMEZQ==\n-----END PGP PUBLIC KEY BLOCK-----\n"
	sources := map[string]string{"host-roles/r/files/only.asc": key, "host-roles/r/files/shared.asc": key}
	manifests := map[string]string{"hosts/h.yaml": "name: h\nroles: [r]\n", "host-roles/r.yaml": `role: r
version: 1
resources:
  - {type: file, path: /etc/shared.asc, source: shared.asc}
  - {type: apt_source, path: /etc/apt/sources.list.d/a.sources, uris: ["file:/a"], suites: [./], key: shared.asc}
  - {type: apt_source, path: /etc/apt/sources.list.d/b.sources, uris: ["file:/b"], suites: [./], key: only.asc}
`}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}

	c := &Controller{}
	c.Catalog = t.TempDir()
	c.Modules = changetest.Plugins(t)
	for _, files := range []map[string]string{sources, manifests} {
		for name, text := range files {
			path := filepath.Join(c.Catalog, name)
			must(os.MkdirAll(filepath.Dir(path), 0o755))
			must(os.WriteFile(path, []byte(text), 0o644))
		}
	}
	must(c.loadCatalog())
	defer c.catalog.Close()

	h := &host{}
	h.declared, h.findings = c.catalog.Host("h")
	var r remote.Request
	must(c.attachFiles(h, &r))

	for name, want := range sources {
		got := r.Files[name]
		if streamed := r.Sources[name]; streamed != nil {
			var err error
			got, err = streamed.Open()
			must(err)
		}
		if string(got) != want {
			t.Errorf("as %s, the host gets %q", name, got)
		}
	}
}
