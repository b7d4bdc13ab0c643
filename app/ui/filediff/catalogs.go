package filediff

import (
	"cmp"
	"os"

	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/compare"
	"gyrum.ai/engine/catalog/evaluate"
	"gyrum.ai/engine/plugin"
)

// OpenVersion opens the catalog in the directory version, or else the one in worktree as it was in that git revision.
func OpenVersion(worktree, version string, store *plugin.Store) (c *engine.Catalog, done func(), err error) {
	if info, err := os.Stat(version); err == nil && info.IsDir() {
		c, err := engine.OpenCatalog(version, store)
		return c, func() { c.Close() }, err
	}
	dir, err := os.MkdirTemp("", "gyrum-catalog-")
	if err != nil {
		return nil, nil, err
	}
	if err = catalog.Checkout(worktree, version, dir); err == nil {
		c, err = engine.OpenCatalog(dir, store)
	}
	if err != nil {
		os.RemoveAll(dir)
		return nil, nil, err
	}
	c.MarkDerived()
	c.SetEvaluator(evaluate.Fresh(c.Evaluator()))
	return c, func() {
		c.Close()
		os.RemoveAll(dir)
	}, nil
}

// Changed returns the lines of a content that differ, with some lines around them, or one line
// that says why it cannot.
func Changed(c compare.Change) []string {
	if c.Change != compare.Changed || c.Before == nil || c.Before.Content == nil || c.After.Content == nil {
		return nil
	}
	before, after := c.Before.Content, c.After.Content
	if before.SHA256 == after.SHA256 {
		return nil
	}
	if max(before.Size, after.Size) > catalog.MaxFile {
		return []string{"(too large to compare by lines)"}
	}

	was, errBefore := before.Open()
	now, errAfter := after.Open()
	switch err := cmp.Or(errBefore, errAfter); {
	case err != nil:
		return []string{"(the contents cannot be compared: " + err.Error() + ")"}
	case !IsText(was) || !IsText(now):
		return []string{"(not text)"}
	}
	return withoutSecrets(was, now)
}
