package host

import (
	"context"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/overrides"
	"gyrum.ai/internal/record/fault"
)

// sourceChecker is optional for a PackageWriter. CheckSource returns an error if the repositories in a source file are not usable.
type sourceChecker interface {
	CheckSource(ctx context.Context, file string) error
}

// withUsableSources fails the installations that are declared after a source that is not usable, and returns the other changes. Nobody
// knows which packages that source offers, so any of them could come from the wrong one.
func (w *Writer) withUsableSources(ctx context.Context, changes []*change) []*change {
	checker, ok := w.cfg.Packages.(sourceChecker)
	if !ok {
		return changes
	}
	byID := map[string]*change{}
	for _, c := range changes {
		byID[c.Resource] = c
	}
	var unchecked []*drift.Resource
	var unusable *fault.Error
	for _, res := range w.r.ordered {
		if w.r.isPackageSource(res) {
			unchecked = append(unchecked, res)
		}
		c := byID[res.ID]
		if c == nil || unchecked == nil || !w.r.fetchesPackage(ctx, *c.pkg) {
			continue
		}
		for ; unusable == nil && len(unchecked) > 0; unchecked = unchecked[1:] {
			if err := checker.CheckSource(ctx, pathOf(unchecked[0])); err != nil {
				unusable = fault.New(fault.Of(err).Code, "not installed, because %s is not usable and the package could come from another source: %w; "+
					"correct that source, or declare the package before it", unchecked[0].ID, w.r.concealed(err))
			}
		}
		if unusable != nil {
			c.err, c.output = unusable, changedReply{Changed: []string{}, Error: unusable}
		}
	}
	return slices.DeleteFunc(slices.Clone(changes), func(c *change) bool { return c.err != nil })
}

// isPackageSource reports whether a resource declares a source file that apt reads now.
func (r *Reader) isPackageSource(res *drift.Resource) bool {
	p := pathOf(res)
	reads := p == overrides.AptMain && res.Content != nil || overrides.IsAptPart(p)
	if !reads || res.Text("state") == absent {
		return false
	}
	exists, _, err := r.tree.Exists(p)
	return exists || err != nil
}

// fetchesPackage reports whether a change needs a repository. Removals and holds do not.
func (r *Reader) fetchesPackage(ctx context.Context, c PackageChange) bool {
	s, err := r.cfg.Packages.Package(ctx, c.Name)
	return !c.Absent && (err != nil || !s.Installed || c.Version != "" && c.Version != s.Version)
}
