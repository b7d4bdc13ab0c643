package main

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/catalog"
)

func localConfig() *config {
	return &config{Listen: "127.0.0.1:0", Messages: "127.0.0.1:0", Address: "127.0.0.1", Heartbeat: time.Minute, Disk: 1}
}

func TestStartExplainsBadSettings(t *testing.T) {
	t.Parallel()
	missing := filepath.Join(t.TempDir(), "key.pem")
	for want, change := range map[string]func(*config){
		"copies: 3 needs a NATS cluster": func(c *config) { c.Copies = 3 },
		"copy it from the first hub":     func(c *config) { c.NATS = "nats://" + spareAddresses(t, 1)[0] },
		missing:                          func(c *config) { c.Certificate, c.Key = missing, missing },
	} {
		c := localConfig()
		change(c)
		_, err := start(t.Context(), c, t.TempDir(), c.NATS)
		noError(t, wantError(err, want))
	}
}

func TestChangingDiskLosesNothing(t *testing.T) {
	t.Parallel()
	c, state, ctx, content := localConfig(), t.TempDir(), t.Context(), bytes.Repeat([]byte("x"), 1<<20)
	for i, disk := range []gibibytes{20, 10, 1, 30} {
		c.Disk = disk
		h, err := start(ctx, c, state, "")
		noError(t, err)
		if i == 0 {
			noError(t, h.store.Put(ctx, message.Files, "file", content))
		}
		_, err = store.Open(ctx, h.broker.Conn, store.Limits{Disk: 5 << 20})
		noError(t, wantError(err, "raise disk"))
		var got []byte
		if _, err := h.store.Get(ctx, message.Files, "file", &got); err != nil || !bytes.Equal(got, content) {
			t.Errorf("disk: %d: read %d bytes: %v", disk, len(got), err)
		}
		h.listen.Close()
		h.close()
	}
}

func TestLargestCatalogFile(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	var err error
	f.token, err = f.server.Begin(t.Context(), view.Session{Role: "uploader", Until: time.Now().Add(time.Hour)})
	noError(t, err)
	content := make([]byte, catalog.MaxFile)
	_, _ = rand.Read(content)
	path := fmt.Sprintf("/files/%x", sha256.Sum256(content))
	f.must(http.MethodPut, path, content, nil)
	if _, got := f.client(t).get(path); got != string(content) {
		t.Errorf("downloaded %d bytes", len(got))
	}
	noError(t, wantError(f.call(http.MethodPut, path, append(content, 0), nil), "at most 8 MiB"))
}

func TestHostFindsAPublishWithoutNews(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the host's next poll")
	}
	t.Parallel()
	f := newTestFleet(t, small)
	f.server.Tell = func(string) error { return nil }
	f.publish()
	f.join("web-1")
	f.await("it differs", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 })
	f.write("host-roles/web.yaml", strings.Replace(small["host-roles/web.yaml"], "/etc/motd", "/etc/issue", 1))
	f.publish()
	f.await("it has the new catalog", func(v *view.Fleet) bool { return len(v.Changes) == 1 && v.Changes[0].Resource.ID == "file:/etc/issue" })
}

func TestOnlyOverdueRenewalsAreListed(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	for name, days := range map[string]time.Duration{"web-1": 0, "web-2": 7, "web-3": 9} {
		noError(t, f.hub.store.Put(t.Context(), message.Hosts, name, fleet.Registration{Until: time.Now().Add(keys.Valid - days*24*time.Hour)}))
	}
	noError(t, f.hub.store.Sync(t.Context()))
	var h view.HubHealth
	if f.must(http.MethodGet, "/infra/health.json", nil, &h); len(h.Ending) != 1 || !slices.Equal(h.Ending[0].Hosts, []string{"web-3"}) {
		t.Errorf("got %+v", h.Ending)
	}
	f.awaitHealth("Certificate", true, "valid until")
}

func TestCertificateExpiry(t *testing.T) {
	t.Parallel()
	now := time.Now()
	for _, c := range []struct {
		from, until int // days from now
		good        bool
		text        string
	}{{-60, 30, true, "valid until"}, {-80, 10, false, "expires"}, {-91, -1, false, "expired"}, {-1, 5, true, "valid until"}, {-5, 1, false, "expires"}, {1, 90, false, "not valid before"}} {
		got := certificateHealth(&x509.Certificate{NotBefore: now.AddDate(0, 0, c.from), NotAfter: now.AddDate(0, 0, c.until)}, now)
		if got.Good != c.good || !strings.Contains(got.Text, c.text) {
			t.Errorf("%+v: got %+v", c, got)
		}
	}
}
