package main

import (
	"errors"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/findings"
)

// printFindings writes findings to standard error and returns how many of them are errors. With -q it leaves out warnings.
func (p *program) printFindings(found []catalog.Finding) (errs int) {
	if p.flags.quiet {
		found = slices.DeleteFunc(slices.Clone(found), func(f catalog.Finding) bool { return f.Severity == catalog.SeverityWarn })
	}
	for _, f := range found {
		root, shown := p.caller.locate(p.flags.catalog, f)
		_ = findings.Write(p.err, formatText, root, []catalog.Finding{shown}) // like other messages, these may be lost
	}
	return countErrors(found)
}

func (p *program) showFindings(found []catalog.Finding) { p.printFindings(found) }

func countErrors(found []catalog.Finding) (n int) {
	for _, f := range found {
		if f.Severity != catalog.SeverityWarn {
			n++
		}
	}
	return n
}

// distinctFindings sorts the findings of several hosts, and keeps one of those that they share.
func distinctFindings(all []catalog.Finding) []catalog.Finding {
	catalog.Sort(all)
	seen := map[catalog.Finding]bool{}
	var distinct []catalog.Finding
	for _, f := range all {
		if !seen[f] {
			seen[f], distinct = true, append(distinct, f)
		}
	}
	return distinct
}

// mistakes returns the error for a host whose manifests have n errors.
func (p *program) mistakes(n int, host string) error {
	return errors.New(findings.Concern(p.flags.catalog, n, host))
}
