package host

import (
	"context"
	"io"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history/urls"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/files"
)

func (r liveReader) LastMatched(id string) drift.Resource {
	if r.cfg.LastMatched == nil {
		return drift.Resource{}
	}
	return r.cfg.LastMatched(id)
}

// recordURL notes that the declared URL has served the declared file. An image needs no such state,
// but a root without a running systemd may have an earlier URL to replace.
func (w *Writer) recordURL(res *drift.Resource) error {
	inImage := w.cfg.Offline != nil && w.cfg.Offline()
	if res.Text("url") == "" || (inImage && !urls.HasChanged(liveReader{w.r}, res)) {
		return nil
	}
	return urls.Record(liveWriter{liveReader{w.r}, w}, res)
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

// differsOnlyInURL reports whether a download has its content and this mode and owner, but a new
// URL. After an error it reports false, so that the download is replaced.
func (w *Writer) differsOnlyInURL(ctx context.Context, res *drift.Resource, want files.Owner) bool {
	s, err := w.r.tree.Stat(pathOf(res))
	has := files.Owner{Mode: s.Mode, UID: s.UID, GID: s.GID}
	if err != nil || has != want || !urls.HasChanged(liveReader{w.r}, res) {
		return false
	}

	state, err := w.r.downloadState(ctx, res)
	return err == nil && state.URLChanged
}
