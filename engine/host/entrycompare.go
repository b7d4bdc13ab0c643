package host

import (
	"context"

	"gyrum.ai/internal/drift"
)

// CompareEntry is Compare for a resource that writes a line, a block or a key into a shared file. Want is the file as it would be after only
// that edit. ok is false for any other resource, and for a file that has or has had a secret of the catalog.
func (r *Reader) CompareEntry(ctx context.Context, res *drift.Resource, limit int64) (c Comparison, ok bool, err error) {
	var declared entryOf
	switch res.Traits().Render {
	case drift.RenderLines:
		declared = (*Reader).managedPart
	case drift.RenderEntry:
		declared = (*Reader).keyedEntry
	default:
		return c, false, nil
	}
	hasSecrets := len(res.Secrets) > 0 || len(r.hadSecrets(pathOf(res))) > 0
	if hasSecrets {
		return c, false, nil
	}
	entry, err := declared(r, ctx, res)
	if err != nil {
		return c, true, err
	}
	c.Private, err = r.readOld(res, &c, limit)
	if err != nil || c.TooLarge {
		return c, true, err
	}
	c.Want, err = entry.Put(c.Have)
	if err != nil {
		return Comparison{}, true, err
	}
	c, err = c.withoutSecrets(ctx, r)
	return c, true, err
}
