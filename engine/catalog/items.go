package catalog

import (
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/validate"
)

// Item is an item of a role's list of resources, as one host gets it.
type Item struct {
	ID string
	// Fields has no placeholders, and the result of a template in place of its name.
	Fields  *document.Node
	Content *drift.Content
}

// Items returns the items of one of the host's roles, in their order.
func (p *HostPlan) Items(role string) (items []Item) {
	for _, d := range p.roles[role].Resources {
		if !d.IsFromDirectory() {
			items = append(items, Item{ID: d.ID, Fields: validate.WithoutDerived(d.Node), Content: d.Content})
		}
	}
	return items
}
