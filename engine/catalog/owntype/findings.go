package owntype

import (
	"errors"
	"slices"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/lock"
	"gyrum.ai/internal/drift"
)

// Adopt reads a catalog's own types and registers those that may be used with the catalog. For the others it registers
// the reason, which then appears with each of their resources. Call it before any manifest is read.
func Adopt(cat *catalog.Catalog) (*Catalog, error) {
	c, err := Open(cat.Root())
	if err != nil {
		return nil, err
	}
	for _, t := range c.Types {
		if len(t.Problems) > 0 {
			cat.Decline(t.Name, t.Problems[0].File+": "+t.Problems[0].Text)
			continue
		}
		cat.Adopt(*t.Definition)
	}
	return c, nil
}

// Findings returns every problem with the lock and with the catalog's own types. It reads the modules of all types.
func (c *Catalog) Findings() []catalog.Finding {
	out := c.LockFinding()
	for _, t := range c.Types {
		for _, p := range t.Verify() {
			if p.File != lock.Name || c.LockError == nil { // LockFinding reports the lock's own error
				out = append(out, p.finding())
			}
		}
	}
	return out
}

// Review returns an error for each way in which a type differs from its source or from its decision
// record. For a type that an earlier version has exported, it returns warnings. Neither keeps a
// host from using the type.
func (c *Catalog) Review() (found []catalog.Finding) {
	for _, t := range c.Types {
		if t.Manifest == nil || t.Definition == nil {
			continue
		}
		for _, p := range t.unreviewed() {
			f := p.finding()
			if t.Definition.Sources[codeKey] == "" {
				f.Rule = catalog.RuleEarlier
				f.Severity = catalog.SeverityWarn
			}
			found = append(found, f)
		}
	}
	return found
}

// LockFinding returns why the lock cannot be read. It returns nothing when the lock is fine or does not exist.
func (c *Catalog) LockFinding() []catalog.Finding {
	if c.LockError == nil {
		return nil
	}
	f := Problem{lock.Name, c.LockError.Error()}.finding()
	if !errors.Is(c.LockError, drift.ErrNewer) {
		f.Hint = "run gyrum lock to write it again"
	}
	return []catalog.Finding{f}
}

// Changed returns a finding for each module of the used types that differs from its digest in plugin.json.
func (c *Catalog) Changed(used []string) []catalog.Finding {
	var out []catalog.Finding
	for _, t := range c.Types {
		if slices.Contains(used, t.Name) {
			for _, p := range t.Changed() {
				out = append(out, p.finding())
			}
		}
	}
	return out
}

// CheckPlugins returns why the lock does not accept gyrum's own plugins. It returns nothing when there is no lock.
func (c *Catalog) CheckPlugins(plugins []plugin.Info) []catalog.Finding {
	if c.Lock == nil {
		return nil
	}
	var out []catalog.Finding
	for _, info := range plugins {
		for _, why := range c.Lock.Admit(info).Problems {
			out = append(out, Problem{lock.Name, why}.finding())
		}
	}
	return out
}

func (p Problem) finding() catalog.Finding {
	rule := catalog.RuleOwnType
	if p.File == lock.Name {
		rule = catalog.RuleLock
	}
	return catalog.Finding{Pos: drift.Position{File: p.File}, Rule: rule, Severity: catalog.SeverityError, Message: p.Text}
}
