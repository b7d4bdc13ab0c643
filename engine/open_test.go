//go:build linux

package engine

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"
)

// A program that shares its plugins between engines names the cache only when it opens the store.
func TestTheCacheOfASharedStoreIsReserved(t *testing.T) {
	cache := filepath.Join(t.TempDir(), "cache")
	store, err := OpenPlugins(os.DirFS("../plugins/dist"), cache, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()

	catalog := t.TempDir()
	role := "role: site\nversion: 1\nresources:\n  - {type: file, path: " + store.Cache() + "/x, content: x}\n"
	err = os.CopyFS(catalog, fstest.MapFS{
		"hosts/web.yaml":       {Data: []byte("name: web\nroles: [site]\n")},
		"host-roles/site.yaml": {Data: []byte(role)},
	})
	if err != nil {
		t.Fatal(err)
	}

	e, err := Open(Config{Catalog: catalog, Host: "web", StateDir: t.TempDir(), Store: store})
	if err == nil {
		e.Close()
	}
	refusal, isRefused := errors.AsType[*CatalogError](err)
	if !isRefused || !strings.Contains(refusal.Findings[0].Message, "gyrum's own directory") {
		t.Errorf("%#v", err)
	}
}

func TestAMachinesNameIsTheRecordsName(t *testing.T) {
	for machine, want := range map[string]string{"web-1": "web-1", "UPPER": "upper", "Web-1.Example.ORG": "web-1"} {
		if got := shortName(machine); got != want {
			t.Errorf("%s: %s, want %s", machine, got, want)
		}
	}
}
