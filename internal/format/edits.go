package format

import (
	"cmp"
	"slices"
)

// Edit writes or removes an entry.
type Edit struct {
	Entry  Entry
	Remove bool
}

// Change replaces text[From:To]. The zero value changes nothing.
type Change struct {
	From, To int
	With     string
}

// Changer is an Entry whose common edits can be made together with others, so that a text is parsed once for all of them.
type Changer interface {
	// Change returns what Put or Remove would do. It returns false if they would fail, or add something that other entries may share.
	Change(text *Text, remove bool) (Change, bool)
}

// Apply makes the edits in order. An edit that is not possible fails alone.
func Apply(raw []byte, edits []Edit) ([]byte, []error) {
	text, errs := &Text{Bytes: raw}, make([]error, len(edits))
	for at := 0; at < len(edits); {
		changes := leadingChanges(text, edits[at:])
		end := at + max(1, len(changes))
		if next := together(text, changes); next != nil && isDone(next, edits[at:end]) {
			text, at = next, end
		}
		for ; at < end; at++ {
			do := edits[at].Entry.Put
			if edits[at].Remove {
				do = edits[at].Entry.Remove
			}
			if raw, errs[at] = do(text.Bytes); errs[at] == nil {
				text = &Text{Bytes: raw}
			}
		}
	}
	return text.Bytes, errs
}

// leadingChanges returns the changes of the edits before the first one that has none.
func leadingChanges(text *Text, edits []Edit) (changes []Change) {
	for _, e := range edits {
		changer, is := e.Entry.(Changer)
		if !is {
			break
		}
		c, ok := changer.Change(text, e.Remove)
		if !ok {
			break
		}
		changes = append(changes, c)
	}
	return changes
}

// together returns the text after several changes, or nil if they overlap or are too few. Insertions at one offset keep their order.
func together(text *Text, changes []Change) *Text {
	if len(changes) < 2 {
		return nil
	}
	slices.SortStableFunc(changes, func(a, b Change) int { return cmp.Or(a.From-b.From, a.To-b.To) })
	out, at := []byte{}, 0
	for _, c := range changes {
		if c.From < at {
			return nil
		}
		out, at = append(append(out, text.Bytes[at:c.From]...), c.With...), c.To
	}
	return &Text{Bytes: append(out, text.Bytes[at:]...)}
}

// isDone reports whether a text needs none of the edits any more.
func isDone(text *Text, edits []Edit) bool {
	left := leadingChanges(text, edits)
	return len(left) == len(edits) && !slices.ContainsFunc(left, func(c Change) bool { return c != Change{} })
}
