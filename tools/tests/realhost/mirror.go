package realhost

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"
)

// Mirror is an apt server for several hosts, with the suites stable and stable-security.
type Mirror struct {
	t   T
	dir string
}

// NewMirror makes an empty mirror the only source of some hosts, which need a Network. It stays available while they reboot.
func NewMirror(t T, hosts ...*Host) *Mirror {
	m := &Mirror{t, t.TempDir()}
	m.Add("stable")
	m.Add("stable-security")
	for _, h := range hosts {
		go http.Serve(h.Listen("127.0.0.1:3142"), http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			r.Header = http.Header{} // conditional requests would miss a change within one second
			http.FileServer(http.Dir(m.dir)).ServeHTTP(w, r)
		}))
		h.Shell(`rm -f /etc/apt/sources.list.d/*; printf 'deb [trusted=yes] http://127.0.0.1:3142/%s ./\n' stable stable-security >/etc/apt/sources.list`)
	}
	return m
}

// Add adds packages to a suite. Older versions stay.
func (m *Mirror) Add(suite string, packages ...Deb) {
	m.t.Helper()
	dir := filepath.Join(m.dir, suite)
	built := errors.Join(os.MkdirAll(dir, 0o755), writeRepository(context.Background(), dir, packages))
	index, err := os.ReadFile(dir + "/Packages")
	release := fmt.Appendf(nil, "Suite: %s\nDate: %s\nSHA256:\n %x %d Packages\n", suite, time.Now().UTC().Format(time.RFC1123), sha256.Sum256(index), len(index))
	if err := errors.Join(built, err, os.WriteFile(dir+"/Release", release, 0o644)); err != nil {
		m.t.Fatal(err)
	}
}

// Remove deletes a package from a suite.
func (m *Mirror) Remove(suite string, d Deb) {
	m.t.Helper()
	if err := os.Remove(filepath.Join(m.dir, suite, d.fileName())); err != nil {
		m.t.Fatal(err)
	}
	m.Add(suite)
}
