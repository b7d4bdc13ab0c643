package catalog

import (
	"fmt"
	"time"

	"gyrum.ai/internal/manifest/document"
)

// freeze is an entry of freeze in catalog.yaml.
type freeze struct {
	Freeze
	from  time.Time
	where group
	node  *document.Node
}

// Freeze is a time at which a host does not change by itself.
type Freeze struct {
	Reason string
	// Until is when it ends.
	Until time.Time
}

// readFreezes reads the times at which hosts do not change by themselves.
func readFreezes(r *document.Report, n *document.Node) []freeze {
	var freezes []freeze
	for i, item := range n.List("freeze") {
		f := freeze{Freeze: Freeze{Reason: item.Str("reason")}, node: item, where: whereOf(item, "freeze", i)}
		for name, into := range map[string]*time.Time{"from": &f.from, "until": &f.Until} {
			day, err := time.Parse(time.DateOnly, item.Str(name))
			if err != nil && !r.Has(fmt.Sprintf("freeze[%d].%s", i, name)) && item.Get(name) != nil {
				r.At(item.Get(name), RuleValue, fmt.Sprintf("freeze[%d].%s", i, name), "the date is invalid", "write a date such as 2026-12-24")
			}
			*into = day
		}
		known := !f.Until.IsZero()
		if f.Until = f.Until.AddDate(0, 0, 1); known && !f.Until.After(f.from) {
			r.At(item, RuleValue, fmt.Sprintf("freeze[%d]", i), "it ends before it begins", "swap from and until")
		}
		freezes = append(freezes, f)
	}
	return freezes
}

// Frozen returns why the host does not change by itself at a time. It is nil if it may.
func (p *HostPlan) Frozen(now time.Time) *Freeze {
	rec, _ := p.catalog.catalog()
	for i := range rec.freezes {
		f := &rec.freezes[i]
		if !now.Before(f.from) && now.Before(f.Until) && p.selectedBy(&f.where) {
			return &f.Freeze
		}
	}
	return nil
}

// People returns how many people have to approve a change that a hub rolls out.
func (p *HostPlan) People() int { return max(1, p.catalog.Quorum()) }
