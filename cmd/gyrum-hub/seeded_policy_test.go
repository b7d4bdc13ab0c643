package main

import (
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/protocol/view"
)

const twoPeople = "approvals: {people: 2}\n"

// publishWith publishes the catalog with a policy that these keys sign. Without keys, it keeps the policy in force.
func (w *world) publishWith(keys ...*signaturetest.Key) error {
	var status release.PolicyStatus
	w.must(http.MethodPost, "/policy", nil, &status)
	return w.publishPolicy(&status, keys...)
}

// rotate gives the second signer a new key, with both signatures. A host that is off misses one or two rotations.
func (w *world) rotate() {
	for range 1 + w.random.IntN(2) {
		old := w.bob
		w.bob = signaturetest.New("bob")
		w.others = "bob " + w.bob.Public() + "\n"
		if err := w.publishWith(w.alice, old); err != nil {
			w.t.Fatal(err)
		}
	}
}

// weaken lets one signer try to change the policy alone.
func (w *world) weaken() {
	others := w.others
	w.others += "carol " + signaturetest.New("carol").Public() + "\n"
	if err := w.publishWith(w.alice); err == nil {
		w.t.Error("one key has added a signer")
	}
	w.others = others
	w.write("catalog.yaml", []string{"approvals: {people: 1}\n", twoPeople + "enforce: [web]\n"}[w.random.IntN(2)])
	if err := w.publishWith(); err != nil {
		w.t.Log("the hub refuses:", err)
	} else {
		w.await("the hosts refuse", func(v *view.Fleet) bool {
			return !slices.ContainsFunc(v.Hosts, func(h view.Host) bool { return !w.off[h.Name] && !strings.Contains(h.Note, "release refused") })
		})
	}
	w.checkPolicy()
	w.write("catalog.yaml", twoPeople)
	w.release()
}

// checkPolicy checks that no host has installed a weaker policy.
func (w *world) checkPolicy() {
	for name, h := range w.hosts {
		h.mu.Lock()
		e, err := h.engine()
		h.mu.Unlock()
		if err != nil {
			w.t.Fatal(err)
		}
		if p := e.HostPlan(); p.People() != 2 || len(p.Enforced()) > 0 || strings.Contains(h.trusted(), "carol ") {
			w.t.Errorf("%s needs %d people, enforces %v and trusts %s", name, p.People(), p.Enforced(), h.trusted())
		}
		e.Close()
	}
}

// trusted returns the host's signers file.
func (h *testHost) trusted() string {
	raw, _ := os.ReadFile(filepath.Join(h.dir, signers))
	return string(raw)
}
