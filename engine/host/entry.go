package host

import (
	"context"
	"errors"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format"
	"gyrum.ai/internal/format/keyed"
	"gyrum.ai/internal/record/fault"
)

var entryCapabilities = []Capability{
	{
		Name: "entry_state", Side: Read, Keys: []string{"id"}, DependsOn: []string{"path", "format", "section", "key", "value", "secrets", "dialect", "state"},
		Handler: ask(byID(entryOf((*Reader).keyedEntry).inspect)),
		Doc:     "counts how often the resource's key is in its file, and how often with the declared value",
	},
	{
		Name: "entry_remove", Side: Write, Keys: []string{"path"}, Requires: declaredAbsent, Handler: joint(entryOf((*Reader).keyedEntry).edit(true)),
		Doc: "removes the resource's key from its file",
	},
	{
		Name: "entry_write", Side: Write, Keys: []string{"path"}, Requires: declaredPresent, Handler: joint(entryOf((*Reader).keyedEntry).edit(false)),
		Doc: "sets the resource's key in its file, in the declared format. It creates the file if the resource declares create",
	},
}

func (r *Reader) keyedEntry(ctx context.Context, res *drift.Resource) (format.Entry, error) {
	entry, err := keyed.Parse(res.Declared, res.Traits().Reads)
	if _, secret := res.Secrets["value"]; secret {
		err = errors.New("the value of an entry cannot be a secret reference; write ${secret:NAME} and the field secrets")
	}
	if err != nil {
		return nil, fault.New(fault.Invalid, "%s: %w", res.ID, err)
	}
	if !expands(res) {
		return entry, nil
	}
	entry, err = keyed.Expand(entry, func(text, fallback string) (string, error) { return r.expand(ctx, res, text, fallback) })
	if errors.Is(err, keyed.ErrUnfit) {
		err = fault.New(fault.SecretUnresolved, "%w", err)
	}
	return entry, err
}

// renderedPart returns the part of a file that a resource's renderer edits.
func (r *Reader) renderedPart(ctx context.Context, res *drift.Resource) (format.Entry, error) {
	if res.Traits().Render == drift.RenderEntry {
		return r.keyedEntry(ctx, res)
	}
	return r.managedPart(ctx, res)
}
