// Package urls knows from which URL a host has got a download or a .deb file. A check compares only
// its digest. Whoever changes the URL and forgets the digest would keep the old version, so each
// new URL has to serve the file once.
package urls

import (
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
)

// Host is what this package needs of engine/host.
type Host interface {
	Readback(name string) (livestate.Readback, error)
	Undoing() bool
	// LastMatched returns the declaration that the host last matched, or an empty resource.
	LastMatched(id string) drift.Resource
}

// recordName returns the name of the readback that has the digest of a resource's last URL, and
// that of the file which it served.
func recordName(res *drift.Resource) string { return "url " + res.ID }

// Record notes that the declared URL has served the declared file.
func Record(w livestate.Writer, res *drift.Resource) error {
	return w.RecordReadback(recordName(res), res.Text("url"), res.Text("sha256"))
}

// HasChanged reports whether the host got the declared digest under another URL.
func HasChanged(h Host, res *drift.Resource) bool {
	url, digest := res.Text("url"), res.Text("sha256")
	if url == "" || res.Text("state") == "absent" || h.Undoing() {
		return false
	}

	fetched, _ := h.Readback(recordName(res)) // only root can read it
	if fetched.Output == digest {
		return fetched.Input != livestate.Digest(url)
	}

	// An earlier version has fetched the file, or it was there already.
	last := h.LastMatched(res.ID)
	return last.Text("sha256") == digest && last.Text("url") != "" && last.Text("url") != url
}
