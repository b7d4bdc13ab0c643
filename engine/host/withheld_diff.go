package host

import (
	"context"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/secret"
	"gyrum.ai/engine/internal/placeholder"
	"gyrum.ai/internal/manualedit"
	"gyrum.ai/internal/secretdigest"
)

// The history keeps the diffs of a scheduled check, so the check has to hide secrets that it does not have.

// recordSecrets records the digests of all withheld secrets, apart from the texts that are made from them. Only its first call does so.
func (r *Reader) recordSecrets(ctx context.Context, key secret.Key) {
	if r.secretsRecorded.Swap(true) {
		return
	}
	var lines []string
	seen := map[drift.SecretRef]bool{}
	for _, res := range r.ordered {
		for _, ref := range res.Secrets {
			if seen[ref] || !r.isWithheld(ref) {
				continue
			}
			seen[ref] = true
			value, err := r.credential(ctx, ref) // this records the whole value
			if err != nil {
				return
			}
			for _, form := range append(placeholder.Forms(value.Variable()), value.Variable()) {
				lines = append(lines, hiddenLines(form)...)
			}
		}
	}
	r.cfg.SecretDigests.Lines = secretdigest.NewLines(lines, key.Digest)
}

// hiddenLines returns those lines of a secret that reports hide.
func hiddenLines(value string) []string {
	var known secret.Known
	known.Add(secret.NewValue([]byte(value)))
	var lines []string
	for line := range strings.SplitSeq(value, "\n") {
		line = strings.TrimSpace(line)
		if known.Hide(line) != line {
			lines = append(lines, line)
		}
	}
	return lines
}

// knowWithheld makes the withheld secrets known that the host's side of a comparison has. After an error, it must not be shown.
func (r *Reader) knowWithheld(c Comparison) error {
	digests := r.cfg.SecretDigests
	if digests == nil || digests.IsRecording() || len(digests.Withheld) == 0 {
		return nil
	}
	key, hasKey, err := r.newestKey()
	if err != nil {
		return err
	}
	if !hasKey {
		return secretdigest.ErrNotRecorded
	}
	found, err := digests.Lines.Find(manualedit.NewLines(string(c.Want), string(c.Have)), key.Digest)
	for _, line := range found {
		r.known.Add(secret.NewValue([]byte(line)))
	}
	return err
}

// addWithheld adds the withheld secrets of a resource to the result of secretValues, as far as a managed file still has them.
func (r *Reader) addWithheld(ctx context.Context, res *drift.Resource, values map[string]string) {
	if !r.hasWithheld(res) {
		return
	}
	for field, ref := range res.Secrets {
		name, isInline := strings.CutPrefix(field, "secrets.")
		if !isInline || values[name] != "" {
			continue
		}
		if value, err := r.credential(ctx, ref); err == nil {
			values[name] = value.Variable()
		}
	}
}
