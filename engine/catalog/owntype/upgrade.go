package owntype

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/engine/plugin/lock"
)

// Restrictions returns the capabilities that the lock grants to those plugins that may run although they want more.
func (c *Catalog) Restrictions(plugins []plugin.Info) plugin.Restrictions {
	if c.Lock == nil {
		return nil
	}
	out := plugin.Restrictions{}
	for _, info := range plugins {
		if granted := c.Lock.Admit(info).Granted; granted != nil {
			out[info.Type] = granted
		}
	}
	return out
}

// UpgradeNotes returns one warning that names the plugins which run in place of those in the lock, or nothing if there are none.
func (c *Catalog) UpgradeNotes(plugins []plugin.Info) []catalog.Finding {
	if c.Lock == nil {
		return nil
	}
	var replaced, types, restricted []string
	for _, info := range plugins {
		a := c.Lock.Admit(info)
		if a.Replaces != "" {
			replaced, types = append(replaced, a.Replaces), append(types, info.Type)
		}
		if a.Granted != nil {
			restricted = append(restricted, info.Type)
		}
	}
	if len(types) == 0 {
		return nil
	}
	slices.Sort(replaced)
	f := Problem{lock.Name, fmt.Sprintf("written for %s; this gyrum uses its own version of %s",
		strings.Join(slices.Compact(replaced), " and "), strings.Join(types, ", "))}.finding()
	if len(restricted) > 0 {
		f.Message += "; new capabilities are withheld from " + strings.Join(restricted, ", ")
	}
	f.Severity, f.Hint = catalog.SeverityWarn, "run gyrum lock --add to accept this version"
	return []catalog.Finding{f}
}
