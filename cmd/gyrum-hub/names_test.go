package main

import (
	"errors"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/rollout/filter"
)

// Hosts whose names differ only in the domain stay apart, although NATS splits subjects at dots.
func TestHostsWithFullNames(t *testing.T) {
	t.Parallel()
	names := []string{"web", "web.prod.example", "web.test.example"}
	files := map[string]string{"catalog.yml": "defaults: web\n", "host-roles/web.yml": "role: web\nversion: 1\nresources: {type: file, path: /etc/motd, content: 1.10, mode: 0640}\n"}
	for _, name := range names {
		files["hosts/"+name+".yml"] = "name: " + name + "\nroles:\n"
	}
	f := newTestFleet(t, files)
	f.publish()
	f.publish() // replaces the stored keys
	for _, name := range names {
		f.join(name)
	}
	f.approve(f.await("all differ", states(map[filter.State]int{filter.Drift: 3})), "host:web.prod.example", nil, nil)
	f.await("one is in sync", states(map[filter.State]int{filter.Drift: 2, filter.InSync: 1}))
	for name, h := range f.hosts {
		if (h.count() == 1) != (name == "web.prod.example") {
			t.Errorf("%s: %d applies", name, h.count())
		}
	}
	f.must(http.MethodPost, "/infra/hosts/web.test.example/check", nil, nil)
	wantText(t, f.get("/infra/hosts/web.test.example.json"), "/etc/motd")

	noError(t, os.Remove(filepath.Join(f.dir, "hosts/web.test.example.yml")))
	f.publish()
	if _, err := f.hub.store.Get(t.Context(), message.Desired, names[2], new([]byte)); !errors.Is(err, store.ErrNone) {
		t.Errorf("the removed host still has a catalog: %v", err)
	}
	if keys, err := f.hub.store.Keys(t.Context(), message.Desired); err != nil || !slices.Equal(keys, names[:2]) {
		t.Errorf("%q, %v", keys, err)
	}
}
