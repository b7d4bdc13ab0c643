package bootstrap

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

func TestCloneWithSubmodules(t *testing.T) {
	dir := t.TempDir()
	setup := exec.Command("sh", "-ec", `
		git() { command git -c user.name=t -c user.email=t@example.org -c protocol.file.allow=always "$@"; }
		git init roles.git; cd roles.git; echo pinned >r.yaml; git add .; git commit -m one
		git init ../catalog.git; cd ../catalog.git; git submodule add ../roles.git host-roles; git commit -m one
		cd ../roles.git; echo later >r.yaml; git commit -am two; cd ..
		for r in roles.git catalog.git; do git clone --bare $r www/$r; git -C www/$r update-server-info; done`)
	setup.Dir, setup.Env = dir, append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null")
	if out, err := setup.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	static := httptest.NewServer(http.FileServer(http.Dir(dir)))
	defer static.Close()
	t.Setenv("no_proxy", "*")
	for _, base := range []string{dir, static.URL} {
		into := filepath.Join(t.TempDir(), "catalog")
		if _, err := (Source{Kind: Repository, Place: base + "/www/catalog.git"}).Fetch(t.Context(), into); err != nil {
			t.Fatal(err)
		}
		role := filepath.Join(into, "host-roles/r.yaml")
		if got, err := os.ReadFile(role); string(got) != "pinned\n" {
			t.Errorf("%s: the role is %q, %v", base, got, err)
		}
		if err := unchanged(into); err != nil {
			t.Error(err)
		}
		if err := os.WriteFile(role, []byte("edited"), 0o644); err != nil || unchanged(into) == nil {
			t.Errorf("%s: another fetch would destroy an edit in the submodule (%v)", base, err)
		}
	}
}
