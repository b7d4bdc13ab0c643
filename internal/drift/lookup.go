package drift

// Lookup returns the resource with an id among those of a host.
type Lookup func(id string) (Resource, bool)

// Has reports whether the host has a resource with an id.
func (l Lookup) Has(id string) bool {
	_, found := l(id)
	return found
}

// OfItem returns the resource of an item, also if the catalog has dropped it.
func (l Lookup) OfItem(it Item) Resource {
	if declared, ok := l(it.Resource.ID); ok {
		return declared
	}
	return Resource{Type: it.Resource.Type, ID: it.Resource.ID, Declared: it.Declared}
}
