package host

import (
	"context"
	"io"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/internal/backend/livestate"
)

// A check compares only the digest of a download or a .deb file. Whoever changes the URL and
// forgets the digest would keep the old version, so each new URL has to serve the file once.

// urlRecord returns the name of the readback that has the digest of a resource's last URL, and that
// of the file which it served.
func urlRecord(res *drift.Resource) string { return "url " + res.ID }

// recordURL notes that the declared URL has served the declared file. An image needs no such state,
// but a root without a running systemd may have an earlier URL to replace.
func (w *Writer) recordURL(res *drift.Resource) error {
	inImage := w.cfg.Offline != nil && w.cfg.Offline()
	if res.Text("url") == "" || inImage && !w.r.hasChangedURL(res) {
		return nil
	}
	return liveWriter{liveReader{w.r}, w}.RecordReadback(urlRecord(res), res.Text("url"), res.Text("sha256"))
}

// hasChangedURL reports whether the host got the declared digest under another URL.
func (r *Reader) hasChangedURL(res *drift.Resource) bool {
	url, digest := res.Text("url"), res.Text("sha256")
	if url == "" || res.Text("state") == absent || r.cfg.Undoing {
		return false
	}

	fetched, _ := liveReader{r}.Readback(urlRecord(res)) // only root can read it
	if fetched.Output == digest {
		return fetched.Input != livestate.Digest(url)
	}

	// An earlier version has fetched the file, or it was there already.
	if r.cfg.LastMatched == nil {
		return false
	}
	last := r.cfg.LastMatched(res.ID)
	return last.Text("sha256") == digest && last.Text("url") != "" && last.Text("url") != url
}

// verifyURL returns an error unless the declared URL serves the declared file. It leaves the
// installed one alone.
func (w *Writer) verifyURL(ctx context.Context, res *drift.Resource) error {
	err := w.fetch(ctx, declaredDownload{URL: res.Text("url"), SHA256: res.Text("sha256")}, io.Discard)
	if err != nil {
		const advice = "if the new url has another version, declare its sha256"
		return fault.New(fault.Of(err).Code, "the installed file stays, because %w; %s", err, advice)
	}
	return w.recordURL(res)
}
