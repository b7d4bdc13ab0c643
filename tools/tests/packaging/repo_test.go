package packaging

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// update reads the indexes. Any problem is a failure.
const update = "apt-get update -qq -o APT::Update::Error-Mode=any"

// keyring is a folder for the keys of gpg.
type keyring string

func newKeyring(t *testing.T) keyring {
	dir := t.TempDir()
	if err := os.Chmod(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = keyring(dir).run("gpgconf", "--kill", "all") }) // gpg starts an agent
	return keyring(dir)
}

func (k keyring) run(name string, args ...string) error {
	return command(repository, []string{"GNUPGHOME=" + string(k)}, name, args...)
}

// publish adds the packages in dist to the repository in dir, as make repo does, and returns the repository's public key.
func (k keyring) publish(t *testing.T, dist, dir string, keys ...string) string {
	t.Helper()
	if err := k.run("packaging/repo", append([]string{dist, dir}, keys...)...); err != nil {
		t.Fatal(err)
	}
	public, err := os.ReadFile(filepath.Join(dir, "gyrum.asc"))
	if err != nil {
		t.Fatal(err)
	}
	return string(public)
}

// documentedSource returns the source that docs/install.md tells people to write, for a repository at this address.
func documentedSource(t *testing.T, address string) string {
	page, err := os.ReadFile(filepath.Join(repository, "docs/install.md"))
	if err != nil {
		t.Fatal(err)
	}
	_, text, _ := strings.Cut(string(page), "gyrum.sources <<'END'\n")
	text, _, found := strings.Cut(text, "    END\n")
	if !found {
		t.Fatal("docs/install.md has no source for apt")
	}
	return strings.NewReplacer("    ", "", "http://packages.example.org/gyrum", address).Replace(text)
}

// TestARepositoryOverHTTP installs from a repository that is a folder of files behind a web server.
func TestARepositoryOverHTTP(t *testing.T) {
	t.Parallel()
	h := boot(t)
	keys, dir := newKeyring(t), t.TempDir()
	dist := newDist(t).withOlder().dir
	public := keys.publish(t, dist, dir)
	var served atomic.Value // the folder of the repository
	served.Store(dir)
	var byHash atomic.Bool
	go http.Serve(h.Listen("127.0.0.1:80"), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		r.Header.Del("If-Modified-Since") // the test publishes several times in a second, and these times are whole seconds
		byHash.Store(byHash.Load() || strings.Contains(r.URL.Path, "/by-hash/"))
		http.FileServer(http.Dir(served.Load().(string))).ServeHTTP(w, r)
	}))
	h.Write("/etc/apt/keyrings/gyrum.asc", public)
	h.Write("/etc/apt/sources.list.d/gyrum.sources", documentedSource(t, "http://127.0.0.1"))

	h.Shell(update + "; " + install("gyrum"))
	if got := h.Shell("dpkg-query -Wf '${Version}' gyrum"); got != newer || !byHash.Load() {
		t.Errorf("apt installed %s, the newest is %s; it asked for an index by its digest: %v", got, newer, byHash.Load())
	}

	// Both keys sign while hosts change from one to the other.
	if err := keys.run("gpg", "--batch", "--passphrase", "", "--quick-generate-key", "next", "ed25519", "sign"); err != nil {
		t.Fatal(err)
	}
	keys.publish(t, dist, dir, "gyrum packages", "next")
	h.Shell(update)
	next := keys.publish(t, dist, dir, "next")
	if r := h.Try(update); r.Code == 0 {
		t.Errorf("apt accepts a key that it does not know: %s", r)
	}
	h.Write("/etc/apt/keyrings/gyrum.asc", next)
	h.Shell(update)

	// Somebody changes a package on the server.
	file := filepath.Join(dir, debName(older))
	if err := os.Truncate(file, 1<<20); err != nil {
		t.Fatal(err)
	}
	if r := h.Try(install("gyrum=" + older)); r.Code == 0 {
		t.Errorf("apt installs a package that was changed: %s", r)
	}

	// Somebody replaces the whole repository.
	other := t.TempDir()
	newKeyring(t).publish(t, dist, other)
	served.Store(other)
	if r := h.Try(update); r.Code == 0 {
		t.Errorf("apt accepts another repository: %s", r)
	}
}

// TestTheRepositoryKeepsItsKey checks that nobody signs an existing repository with a new key by accident.
func TestTheRepositoryKeepsItsKey(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	dist, dir := filepath.Join(work, "dist"), t.TempDir()
	public := newKeyring(t).publish(t, dist, dir)
	if err := newKeyring(t).run("packaging/repo", dist, dir); err == nil || !strings.Contains(err.Error(), "gpg --import") {
		t.Errorf("without the key: %v", err)
	}
	if now, err := os.ReadFile(filepath.Join(dir, "gyrum.asc")); err != nil || string(now) != public {
		t.Errorf("the public key is another one: %v", err)
	}
}
