package main

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
)

func TestLargeSourcesReachAHost(t *testing.T) {
	if testing.Short() {
		t.Skip("sends 74 MiB through NATS")
	}
	f := newTestFleet(t, small)
	noise := make([]byte, drift.MaxContentSize)
	_, _ = rand.NewChaCha8([32]byte{}).Read(noise)
	sources := map[string][]byte{"largest": noise, "parts": noise[:catalog.MaxFile+1], "v1/whole": noise[:catalog.MaxSource+1]}
	for name, content := range sources {
		f.write("host-roles/web/files/d/"+name, string(content))
	}
	noError(t, os.Symlink("v1", f.dir+"/host-roles/web/files/d/current"))
	sources["current/whole"] = sources["v1/whole"]
	f.write("host-roles/web.yaml", "role: web\nversion: 1\nresources: [{type: directory, path: /etc/d, source: d}]\n")
	f.publish()
	h := f.join("web-1")
	f.await("it has the catalog", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 })
	for name, want := range sources {
		if got, err := os.ReadFile(h.dir + "/catalog/host-roles/web/files/d/" + name); err != nil || !bytes.Equal(got, want) {
			t.Errorf("%s: %d bytes, %v", name, len(got), err)
		}
	}

	parts := func() int {
		f.publish()
		keys, err := f.hub.store.Keys(t.Context(), message.Files)
		noError(t, err)
		return strings.Count(strings.Join(keys, ""), ".")
	}
	if n := parts(); n != 16+3 {
		t.Errorf("%d parts after the same release again", n)
	}
	noError(t, os.Remove(f.dir+"/host-roles/web/files/d/largest"))
	if n := parts(); n != 3 {
		t.Errorf("%d parts after the largest file was dropped", n)
	}
}

func TestPartsCountOnlyWithTheRightDigest(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	var err error
	f.token, err = f.server.Begin(t.Context(), view.Session{Role: "uploader", Until: time.Now().Add(time.Hour)})
	noError(t, err)
	first := strings.Repeat("a", release.PartSize)
	url := fmt.Sprintf("/files/%x", sha256.Sum256([]byte(first+"b")))
	for _, step := range []struct{ method, query, body, refusal string }{
		{"PUT", "?part=16", "b", "0 to 15"}, {"PUT", "?part=0", first + "b", "at most 4 MiB"},
		{"PUT", "?part=0", first, ""}, {"PUT", "?parts=2", "", "part 1 of"},
		{"PUT", "?part=1", "c", ""}, {"PUT", "?parts=2", "", "does not match the digest"}, {"GET", "?part=1", "", "no such file"},
		{"PUT", "?part=1", "b", ""}, {"PUT", "?parts=2", "", ""},
		{"PUT", "?part=1", "c", ""}, {"GET", "?part=2", "", "0 to 1"},
	} {
		err := f.call(step.method, url+step.query, []byte(step.body), nil)
		if step.refusal != "" {
			err = wantError(err, step.refusal)
		}
		noError(t, err)
	}
	if _, got := f.client(t).get(url); got != first+"b" {
		t.Errorf("downloaded %d other bytes", len(got))
	}
}
