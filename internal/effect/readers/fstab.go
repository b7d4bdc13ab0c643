package readers

import (
	"context"
	"path"

	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/system/services"
)

// tryFstab returns a refusal if a new /etc/fstab is among the paths, and has an entry that would stop the next boot.
func (a *Apply) tryFstab(ctx context.Context, tests []*Test, paths []PathChange) ([]Refusal, error) {
	for _, test := range tests {
		if test.service.Name != services.Fstab {
			continue
		}
		for _, c := range paths {
			if path.Clean(c.Path) != mounttab.Fstab || c.From == "" {
				continue
			}
			before, err := a.survey.host.ReadSettings(mounttab.Fstab)
			if err != nil {
				return nil, err
			}
			test.fstabBefore = string(before)
			return a.tryEntries(ctx, test, c.From)
		}
	}
	return nil, nil
}

// tryEntries tries those entries of a file that the old /etc/fstab lacked.
func (a *Apply) tryEntries(ctx context.Context, test *Test, file string) ([]Refusal, error) {
	after, err := a.survey.host.ReadSettings(file)
	if err != nil {
		return nil, err
	}
	if wrong := a.writer.TryMounts(ctx, test.fstabBefore, string(after)); wrong != nil {
		return []Refusal{test.refusal(wrong.Error())}, nil
	}
	return nil, nil
}
