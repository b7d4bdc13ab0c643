package host

import (
	"context"
	"path"

	"gyrum.ai/engine/internal/mount"
	"gyrum.ai/internal/services"
)

const fstabPath = mount.Fstab

// tryFstab returns a refusal if a new /etc/fstab is among the paths, and has an entry that would stop the next boot.
func (w *Writer) tryFstab(ctx context.Context, readings []*reading, paths []PathChange) []Refusal {
	for _, one := range readings {
		if one.service.Name != services.Fstab {
			continue
		}
		for _, c := range paths {
			if path.Clean(c.Path) == fstabPath && c.From != "" {
				one.fstabBefore = string(diskFiles{w.r}.Read(fstabPath))
				return w.tryEntries(ctx, one, c.From)
			}
		}
	}
	return nil
}

// tryEntries tries those entries of a file that the old /etc/fstab lacked.
func (w *Writer) tryEntries(ctx context.Context, one *reading, file string) []Refusal {
	if w.cfg.Kernel == nil || w.cfg.Offline != nil && w.cfg.Offline() {
		return nil // the devices and the kernel belong to another system
	}
	run := func(ctx context.Context, argv ...string) error { return w.cfg.Kernel.Run(ctx, "", argv...) }
	if err := mount.TryNewEntries(ctx, run, one.fstabBefore, string(diskFiles{w.r}.Read(file))); err != nil {
		return []Refusal{one.refusal(w.r.knowSecrets(ctx).Hide(err.Error()))}
	}
	return nil
}
