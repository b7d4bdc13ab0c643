package host

import (
	"context"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/envfile"
)

// A container may depend on a value that it has always misread, as a database does on its first
// password. So gyrum refuses only to write a new one, and reports the others as a problem.

// refusedEnv returns why the file of an env resource must not be written, or "". present is its
// content, or nil.
func (r *Reader) refusedEnv(ctx context.Context, res *drift.Resource, present []byte) string {
	if r.cfg.Undoing || res.Text("state") == absent {
		return ""
	}

	content, err := r.renderEnv(ctx, res)
	if err != nil {
		return "" // there is another reason why nothing is written
	}
	return r.containers.Misread(ctx, liveReader{r}, pathOf(res), content, present)
}

// misreadEnv returns a warning if a container misreads the present file of an env resource, or "".
func (r *Reader) misreadEnv(res *drift.Resource) string {
	present, err := r.tree.Read(pathOf(res), envfile.MaxSize)
	if err != nil {
		return "" // the resource reports it
	}

	why := r.containers.Misread(context.Background(), liveReader{r}, pathOf(res), present, nil)
	if why == "" {
		return ""
	}
	return why + " (if a database has stored the misread value, copy the present line as it is)"
}
