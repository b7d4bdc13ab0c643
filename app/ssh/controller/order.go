package controller

import "gyrum.ai/app/protocol/view"

// order merges the orders in which hosts execute their resources.
type order struct {
	seen []string
	// after has the resources that come directly before one on some host.
	after map[string][]string
}

func newOrder() *order { return &order{after: map[string][]string{}} }

// add takes the plan of one host.
func (o *order) add(changes []view.Change) {
	for i, c := range changes {
		id := c.Resource.ID
		if o.after[id] == nil {
			o.seen, o.after[id] = append(o.seen, id), []string{}
		}
		if i > 0 {
			o.after[id] = append(o.after[id], changes[i-1].Resource.ID)
		}
	}
}

// ranks returns a position for each resource that agrees with all hosts, unless they contradict each other.
func (o *order) ranks() map[string]int {
	rank, visited := map[string]int{}, map[string]bool{}
	var visit func(id string)
	visit = func(id string) {
		if visited[id] {
			return
		}
		visited[id] = true
		for _, earlier := range o.after[id] {
			visit(earlier)
		}
		rank[id] = len(rank)
	}
	for _, id := range o.seen {
		visit(id)
	}
	return rank
}
