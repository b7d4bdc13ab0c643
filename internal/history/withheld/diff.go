package withheld

import (
	"context"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/system/secret"
)

// The history keeps the diffs of a scheduled check, so the check has to hide secrets that it does not have.

// recordSecrets records the digests of all withheld secrets, apart from the texts that are made from them. Only its first call does so.
func (s *Secrets) recordSecrets(ctx context.Context, key secret.Key) {
	if s.secretsRecorded.Swap(true) {
		return
	}
	var lines []string
	seen := map[drift.SecretRef]bool{}
	for _, res := range s.host.Resources() {
		for _, ref := range res.Secrets {
			if seen[ref] || !s.isWithheld(ref) {
				continue
			}
			seen[ref] = true
			value, err := s.Credential(ctx, ref) // this records the whole value
			if err != nil {
				return
			}
			for _, form := range append(placeholder.Forms(value.Variable()), value.Variable()) {
				lines = append(lines, hiddenLines(form)...)
			}
		}
	}
	s.digests.Lines = NewLines(lines, key.Digest)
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

// Recognize makes the withheld secrets known that the host's side of a comparison has. After an error, it must not be shown.
func (s *Secrets) Recognize(want, have []byte) error {
	digests := s.digests
	if digests == nil || digests.IsRecording() || len(digests.Withheld) == 0 {
		return nil
	}
	key, hasKey, err := s.host.DigestKey()
	if err != nil {
		return err
	}
	if !hasKey {
		return ErrNotRecorded
	}
	found, err := digests.Lines.Find(manualedit.NewLines(string(want), string(have)), key.Digest)
	for _, line := range found {
		s.known.Add(secret.NewValue([]byte(line)))
	}
	return err
}

// AddInline adds the withheld secrets of a resource to the values of its placeholders, as far as a managed file still has them.
func (s *Secrets) AddInline(ctx context.Context, res *drift.Resource, values map[string]string) {
	if !s.AnyOf(res) {
		return
	}
	for field, ref := range res.Secrets {
		name, isInline := strings.CutPrefix(field, "secrets.")
		if !isInline || values[name] != "" {
			continue
		}
		if value, err := s.Credential(ctx, ref); err == nil {
			values[name] = value.Variable()
		}
	}
}
