package catalog

import (
	"fmt"
	"time"
)

// freeze is an entry of freeze in catalog.yaml.
type freeze struct {
	Freeze
	from  time.Time
	where group
	node  *node
}

// Freeze is a time at which a host does not change by itself.
type Freeze struct {
	Reason string
	// Until is when it ends.
	Until time.Time
}

// readFreezes reads the times at which hosts do not change by themselves.
func readFreezes(r *report, n *node) []freeze {
	var freezes []freeze
	for i, item := range n.list("freeze") {
		f := freeze{Freeze: Freeze{Reason: item.str("reason")}, node: item, where: whereOf(item, "freeze", i)}
		for name, into := range map[string]*time.Time{"from": &f.from, "until": &f.Until} {
			day, err := time.Parse(time.DateOnly, item.str(name))
			if err != nil && item.get(name) != nil {
				r.at(item.get(name), RuleValue, fmt.Sprintf("freeze[%d].%s", i, name), "there is no such day", "write a day such as 2026-12-24")
			}
			*into = day
		}
		f.Until = f.Until.AddDate(0, 0, 1)
		if !f.Until.After(f.from) {
			r.at(item, RuleValue, fmt.Sprintf("freeze[%d]", i), "it ends before it begins", "exchange from and until")
		}
		freezes = append(freezes, f)
	}
	return freezes
}

// whereOf returns the group of hosts that an entry of catalog.yaml selects with where.
func whereOf(item *node, list string, i int) group {
	return group{where: item.get("where").members(), at: item.get("where"), path: fmt.Sprintf("%s[%d].where", list, i), values: item.get("values")}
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

// Labels returns the labels of the host.
func (p *HostPlan) Labels() map[string]string {
	labels := map[string]string{}
	for _, f := range p.record.record.get("labels").members() {
		labels[f.name] = f.value.text
	}
	return labels
}
