package expand

import (
	"slices"
	"strconv"

	"gyrum.ai/internal/manifest/schema"
)

// slot stands for a value of a role, or for a list or a mapping that the role builds of values. The slots of values form a tree, which
// grows as conditions and loops name its parts.
type slot struct {
	decl *decl
	// named has the parts of a value by their names, and unnamed stands for all of them.
	named   map[string]*slot
	unnamed *slot
	// members has the parts of what is built of values. decl is then nil.
	members map[string]slots
	// testedAs has the last elements of the names by which conditions test the value.
	testedAs []string
	// isBranching is set if a template tests the value, and isUsed if one prints it or passes it to a function.
	isBranching, isUsed bool
}

// slots lists what a name may stand for. It is empty for what is no declared value.
type slots []*slot

// with returns both lists, without repetitions.
func (all slots) with(others slots) slots {
	all = slices.Clip(all)
	for _, p := range others {
		if !slices.Contains(all, p) {
			all = append(all, p)
		}
	}
	return all
}

// below returns the parts at a path.
func (all slots) below(path ...string) slots {
	for _, name := range path {
		var parts slots
		for _, p := range all {
			parts = parts.with(p.part(name))
		}
		all = parts
	}
	return all
}

// entries returns the entries of lists and mappings.
func (all slots) entries() (entries slots) {
	for _, p := range all {
		for _, member := range p.members {
			entries = entries.with(member)
		}
		if p.decl == nil {
			continue
		}
		for _, name := range p.decl.names {
			entries = entries.with(p.part(name))
		}
		for _, d := range []*decl{p.decl.item, p.decl.other} {
			if d != nil && p.unnamed == nil {
				p.unnamed = &slot{decl: d}
			}
		}
		if p.unnamed != nil {
			entries = entries.with(slots{p.unnamed})
		}
	}
	return entries
}

func (all slots) markTested(name string) {
	for _, p := range all {
		p.testedAs = append(p.testedAs, name)
	}
}

func (all slots) markBranching() {
	for _, p := range all {
		p.isBranching = true
	}
}

func (all slots) markUsed() {
	for _, p := range all {
		p.isUsed = true
	}
}

// areOnlyTested reports whether templates test a value by its key, and do nothing else with it.
func (all slots) areOnlyTested(key string) bool {
	isTested := slices.ContainsFunc(all, func(p *slot) bool { return p.isBranching && slices.Contains(p.testedAs, key) })
	return isTested && !slices.ContainsFunc(all, func(p *slot) bool { return p.isUsed })
}

// known returns the slots that the role has made for a part. Unlike below, it changes nothing.
func (all slots) known(name string) (parts slots) {
	for _, p := range all {
		for _, part := range []*slot{p.named[name], p.unnamed} {
			if part != nil {
				parts = append(parts, part)
			}
		}
	}
	return parts
}

// part returns the part with a name, which is a number in a list.
func (p *slot) part(name string) slots {
	if p.decl == nil {
		return p.members[name]
	}
	d := p.decl.item
	if p.decl.Kind == schema.Map {
		d = p.decl.field(name)
	}
	if d == nil {
		return nil
	}
	if p.named == nil {
		p.named = map[string]*slot{}
	}
	if p.named[name] == nil {
		p.named[name] = &slot{decl: d}
	}
	return slots{p.named[name]}
}

// isTested reports whether a condition tests the value at a path below p, which may be nil, and calls it by its key. A condition on
// whatever a loop yields does not count, because every release accepts a boolean there.
func (p *slot) isTested(path []string, key string) bool {
	if p == nil {
		return false
	}
	if len(path) == 0 {
		return slices.Contains(p.testedAs, key)
	}
	return p.named[path[0]].isTested(path[1:], key) || p.unnamed.isTested(path[1:], key)
}

// slotsOf returns what a reference may stand for.
func (c *compiler) slotsOf(r *ref) slots {
	if r.decl == nil { // it has its finding
		return nil
	}
	switch r.scope {
	case scopeValue:
		return slots{c.role.tested}.below(r.path...)
	case scopeHost:
		return slots{c.role.testedHost}.below(r.path...)
	case scopeSelection:
		return slots{c.role.testedSelections}.below(r.path...)
	case scopeEach:
		entry := slots{c.entry}
		for range r.up {
			entry = entry.below("parent")
		}
		return entry.below(r.path...)
	}
	return nil
}

// slotsIn returns what an expression may stand for.
func (c *compiler) slotsIn(e *expr) slots {
	if e.whole {
		r := e.text.refs[0]
		if r.splice {
			return c.slotsOf(r).entries()
		}
		return c.slotsOf(r)
	}
	built := &slot{members: map[string]slots{}}
	for i, child := range e.children {
		name := strconv.Itoa(i)
		if e.node.Kind == schema.Map {
			name = e.node.Fields[i].Name
		}
		built.members[name] = c.slotsIn(child)
	}
	return slots{built}
}

// entryOf returns the slot of the entry of a new loop.
func (c *compiler) entryOf(over *expr) *slot {
	entry := &slot{members: map[string]slots{"value": c.slotsIn(over).entries()}}
	if c.entry != nil {
		entry.members["parent"] = slots{c.entry}
	}
	return entry
}
