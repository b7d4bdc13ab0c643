package reverse

import (
	"slices"
	"strconv"
	"strings"
)

// costList makes a change of a list the best option: a new word after an entry is more likely an entry than a part of that one.
const costList = -1

// pass is the output of one pass through a loop over a list.
type pass struct {
	item     *Value
	from, to int
	// printed is the index of the span that prints the entry itself, or -1.
	printed int
}

// passes returns the passes through loops over lists, in the order of the text.
func passes(l *layout) []pass {
	var all []pass
	indexes := map[*Entry]int{}
	for i, span := range l.spans {
		if span.Entry == nil || span.Entry.Item == nil {
			continue
		}
		index, isKnown := indexes[span.Entry]
		if !isKnown {
			index = len(all)
			indexes[span.Entry] = index
			all = append(all, pass{item: span.Entry.Item, from: l.starts[i], printed: -1})
		}
		all[index].to = l.end(i)
		if span.Value != nil && slices.Equal(span.Value.Path, span.Entry.Item.Path) {
			all[index].printed = i
		}
	}
	return all
}

// inList returns the options that take a replacement for removed entries of a list, or for a new last one.
func (l *layout) inList(r replacement) []option {
	var options []option
	removal := option{cost: costList}
	at := r.from
	for _, p := range l.passes {
		if r.text == "" && p.from == at && p.to <= r.to {
			removal.entries = append(removal.entries, Assignment{Value: p.item})
			at = p.to
		}
		if r.from == r.to && r.from == p.to && p.printed >= 0 {
			options = append(options, l.appended(p, r.text)...)
		}
	}
	if len(removal.entries) > 0 && at == r.to {
		options = append(options, removal)
	}
	return options
}

// appended returns the option in which a text is one more pass after the last one, if it has the same form.
func (l *layout) appended(last pass, text string) []option {
	listPath := last.item.Path[:len(last.item.Path)-1]
	length := last.item.siblings()
	printed, hasHead := strings.CutPrefix(text, l.text[last.from:l.starts[last.printed]])
	printed, hasTail := strings.CutSuffix(printed, l.text[l.end(last.printed):last.to])
	if !hasHead || !hasTail || strings.Contains(printed, "\n") || last.item.index() != length-1 {
		return nil
	}
	next := *l.spans[last.printed].Value
	next.Path = append(slices.Clone(listPath), strconv.Itoa(length))
	return []option{{entries: []Assignment{{&next, next.Parse(printed)}}, cost: costList}}
}

// index returns the place of an entry in its list.
func (v *Value) index() int {
	i, _ := strconv.Atoi(v.Path[len(v.Path)-1])
	return i
}

// siblings returns the length of the list that has an entry, or 0 if that list is a default inside another list.
func (v *Value) siblings() int {
	list := v.List.At(v.Path[len(v.ListPath) : len(v.Path)-1])
	if list == nil {
		return 0
	}
	return len(list.Items)
}

// inOrder returns the changes of lists so that none moves an entry that a later one means: from the last index to the first.
func inOrder(entries []Assignment) []Assignment {
	slices.SortStableFunc(entries, func(a, b Assignment) int {
		if order := slices.Compare(a.Value.Path[:len(a.Value.Path)-1], b.Value.Path[:len(b.Value.Path)-1]); order != 0 {
			return -order
		}
		return b.Value.index() - a.Value.index()
	})
	return slices.CompactFunc(entries, func(a, b Assignment) bool { return slices.Equal(a.Value.Path, b.Value.Path) })
}
