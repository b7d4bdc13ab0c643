package filediff

import (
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

// Changed returns the lines of a content that differ, with some lines around them.
func Changed(c compare.Change) []string {
	if c.Change != compare.Changed || c.Before == nil || c.Before.Content == nil || c.After.Content == nil || max(c.Before.Content.Size, c.After.Content.Size) > catalog.MaxFile {
		return nil
	}
	was, err := c.Before.Content.Open()
	if err != nil {
		return nil
	}
	now, err := c.After.Content.Open()
	if err != nil || !IsText(was) || !IsText(now) {
		return nil
	}
	lines := Between(was, now)
	HideSecrets(lines)
	if len(lines) > MaxLines {
		lines = append(lines[:MaxLines:MaxLines], "(more lines are not shown)")
	}
	return lines
}
