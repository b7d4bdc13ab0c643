package document

import (
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/linediff"
)

// editor compares the nodes of a file with the wanted ones, and collects the edits of the text in its order. It leaves out what it
// cannot do, which Update notices.
type editor struct {
	File
	lineBreak string
	// usesBlocks allows block scalars, and the layout of a Template.
	usesBlocks bool
	edits      []edit
}

var lineBreak = lazy.Regexp(`\r\n|\n|\r`)

// edited returns the text of a file with other data.
func (f *File) edited(wanted *Node, usesBlocks bool) string {
	e := &editor{File: *f, lineBreak: lineBreak().FindString(f.text), usesBlocks: usesBlocks}
	e.flows = map[*Node]bool{}
	if e.lineBreak == "" {
		e.lineBreak = "\n"
	}
	lacksLastBreak := f.start(len(f.starts)) < len(f.text)
	if lacksLastBreak { // so that every line can be treated alike
		e.source = newSource(f.text + e.lineBreak)
	}

	if f.Empty {
		e.insert(len(e.text), e.blockLines(wanted, members(wanted), 0))
	} else {
		e.update(member{Field: Field{Value: f.Root}}, wanted)
	}
	text := e.apply(e.edits)
	if lacksLastBreak {
		return strings.TrimRight(text, "\r\n")
	}
	return text
}

func (e *editor) write(from, to int, text string) { e.edits = append(e.edits, edit{from, to, text}) }

func (e *editor) insert(at int, text string) { e.write(at, at, text) }

// update gives a member another value, and keeps as much of the old one as it can.
func (e *editor) update(m member, wanted *Node) {
	old := m.Value
	switch {
	case old.alias != nil:
		if overrides(wanted, old) {
			e.replace(m, wanted)
		}
	case old.isCollection() && old.Kind == wanted.Kind:
		e.updateMembers(m, wanted)
	case !Equal(old, wanted) || wanted.wishes().quotesValue:
		e.replace(m, wanted)
	}
}

// overrides reports whether a value takes the place of one that comes from an anchor. A change inside of such a value does not, because
// it may be meant for all places that have it.
func overrides(wanted, shared *Node) bool {
	isChangedInside := wanted.alias == shared.alias && wanted.isCollection()
	return !isChangedInside && !Equal(wanted, shared)
}

// updateMembers edits a mapping or a list member by member.
func (e *editor) updateMembers(m member, wanted *Node) {
	old := m.Value
	was := members(old)
	isEmptied := len(members(wanted)) == 0 && !e.isFlow(old)
	if isEmptied || e.becomesBlock(m, wanted) {
		e.replace(m, wanted)
		return
	}

	var now []member
	var oldKeys, newKeys []string
	if old.Kind == schema.Map {
		was = slices.DeleteFunc(was, func(field member) bool { return field.Value.IsCopy() })
		now = fieldsToWrite(old, wanted)
		oldKeys, newKeys = names(was), names(now)
	} else {
		now = slices.DeleteFunc(members(wanted), func(item member) bool { return item.Value.isRemark() && e.isFlow(old) })
		oldKeys, newKeys = itemKeys(was, now)
	}

	var from, newFrom int
	end := linediff.Hunk{From: len(was), To: len(was), NewFrom: len(now), NewTo: len(now)}
	for _, h := range append(linediff.Hunks(oldKeys, newKeys), end) {
		// As far as a hunk has both old and new members, these are edited in place too.
		paired := min(h.To-h.From, h.NewTo-h.NewFrom)
		at, newAt := h.From+paired, h.NewFrom+paired
		for i := range at - from {
			e.updateKey(was[from+i], now[newFrom+i])
			e.update(was[from+i], now[newFrom+i].Value)
		}
		if at < h.To {
			e.remove(was, at, h.To)
		}
		if newAt < h.NewTo {
			e.add(old, was, at, now[newAt:h.NewTo])
		}
		from, newFrom = h.To, h.NewTo
	}
}

// fieldsToWrite returns the wanted fields without those that a merge key brings. Fields that the mapping has already keep their order.
func fieldsToWrite(old, wanted *Node) []member {
	oldValues, newValues := old.byName(), wanted.byName()
	staying := slices.DeleteFunc(slices.Clone(old.Fields), func(field Field) bool { return field.Value.IsCopy() || newValues[field.Name] == nil })
	var fields []member
	for _, field := range members(wanted) {
		switch was := oldValues[field.Name]; {
		case was == nil:
		case !was.IsCopy():
			field.Name, field.Value = staying[0].Name, newValues[staying[0].Name]
			staying = staying[1:]
		case !overrides(field.Value, was):
			continue
		}
		fields = append(fields, field)
	}
	return fields
}

func names(fields []member) []string {
	all := make([]string, len(fields))
	for i, field := range fields {
		all[i] = field.Name
	}
	return all
}

// itemKeys returns texts that are equal for an old item and the wanted one that stands for it. That is its copy, however it was
// changed, or else an item with the same data.
func itemKeys(was, now []member) (oldKeys, newKeys []string) {
	type position struct{ line, column int }
	keyAt := make(map[position]string, len(was))
	for _, item := range was {
		key := string(item.Value.JSON())
		keyAt[position{item.Line, item.Column}] = key
		oldKeys = append(oldKeys, key)
	}
	for _, item := range now {
		key, isKnown := keyAt[position{item.Line, item.Column}]
		if !isKnown {
			key = string(item.Value.JSON())
		}
		newKeys = append(newKeys, key)
	}
	return oldKeys, newKeys
}

func (e *editor) updateKey(old, wanted member) {
	needsQuotes := wanted.Value.wishes().quotesKey
	if old.Name == wanted.Name && !needsQuotes {
		return
	}
	key := e.quote(wanted.Name)
	if needsQuotes {
		key = strconv.Quote(wanted.Name)
	}
	from := e.memberStart(old)
	e.write(from, e.scalarEnd(from, old.Name), key)
}

// becomesBlock reports whether an empty value in block style gets members that have a layout of their own.
func (e *editor) becomesBlock(m member, wanted *Node) bool {
	isEmpty := !m.Value.IsScalar() && len(m.Value.Fields)+len(m.Value.Items) == 0
	if !isEmpty || !e.inBlock(m) {
		return false
	}
	hasLayout := func(added member) bool { return added.Value.wishes().lines != "" }
	return slices.ContainsFunc(members(wanted), hasLayout)
}

// replace writes a value in place of that of a member.
func (e *editor) replace(m member, wanted *Node) {
	old := m.Value
	from, to := e.begin(old), e.end(old)
	areLists := old.Kind == schema.List && wanted.Kind == schema.List
	switch {
	case areLists && wanted.wishes().lines != "" && e.inBlock(m) && e.beginsLine(e.memberStart(m)):
		// The Template's comment on an empty list comes and goes with it.
		lines := e.blockLines(m.parent, []member{{Field: Field{Name: m.Name, Value: wanted}}}, e.indent(m))
		e.write(e.start(e.lineAt(e.memberStart(m))), e.memberEnd(m), lines)
	case e.becomesBlock(m, wanted):
		e.write(len(strings.TrimRight(e.text[:from], " ")), to, "")
		e.insert(e.start(e.lineAt(to)+1), e.blockLines(wanted, members(wanted), e.indent(m)+indentStep))
	case old.Kind == schema.Null || old.alias != nil:
		e.edits = append(e.edits, e.File.replace(old, wanted)...)
	case old.isCollection():
		e.replaceCollection(m, e.inline(wanted))
	case e.isBlockScalar(from):
		e.write(from, to, e.blockScalar(m, wanted))
	default:
		e.write(from, to, e.inStyleOf(m, wanted))
	}
}

// replaceCollection writes a text in place of a mapping or a list. It goes into the line of the key, unless a comment is there.
func (e *editor) replaceCollection(m member, text string) {
	from, to := e.begin(m.Value), e.end(m.Value)
	isBelowKey := e.inBlock(m) && m.parent.Kind == schema.Map && e.beginsLine(from)
	if !isBelowKey {
		e.write(from, to, text)
		return
	}
	afterKey := len(strings.TrimRight(e.text[:from], " \t\r\n"))
	if strings.Contains(e.text[e.memberStart(m):afterKey], "#") {
		e.write(e.start(e.lineAt(from)), to, strings.Repeat(" ", e.indent(m)+indentStep)+text)
		return
	}
	e.write(afterKey, to, " "+text)
}

// lineEnd matches the rest of a line after a member of a flow collection, if no other follows there. Its group is the comma.
var lineEnd = lazy.Regexp(`^[ \t]*(,?)[ \t]*(?:#[^\r\n]*)?[\r\n]`)

// add writes new members before the old one with an index, or after all of them.
func (e *editor) add(parent *Node, was []member, at int, added []member) {
	switch {
	case e.isFlow(parent):
		e.addToFlow(parent, was, at, added)
	case len(was) == 0: // it has only a merge key
		merge := member{Field: Field{Line: parent.Line, Column: parent.Column, Value: parent}, parent: parent}
		e.insert(e.memberEnd(merge), e.blockLines(parent, added, e.indent(merge)))
	case at > 0:
		e.insert(e.memberEnd(was[at-1]), e.blockLines(parent, e.quotedLike(was[at-1], added), e.indent(was[0])))
	default:
		start, indent := e.memberStart(was[0]), e.indent(was[0])
		lines := e.blockLines(parent, e.quotedLike(was[0], added), indent)
		if e.beginsLine(start) {
			e.insert(e.commentsAbove(was[0]), lines)
		} else { // it follows a dash
			e.insert(start, strings.TrimLeft(lines, " ")+strings.Repeat(" ", indent))
		}
	}
}

// addToFlow gives each new member a line of its own if its neighbour has one.
func (e *editor) addToFlow(parent *Node, was []member, at int, added []member) {
	if len(was) == 0 {
		text := strings.Join(e.flowMembers(parent, added), ", ")
		if len(parent.Fields) == 0 {
			e.insert(e.begin(parent)+1, text)
		} else { // it has only a merge key
			e.insert(e.end(parent)-1, ", "+text)
		}
		return
	}

	neighbour := was[max(at-1, 0)]
	texts := e.flowMembers(parent, e.quotedLike(neighbour, added))
	start, end := e.memberStart(neighbour), e.end(neighbour.Value)
	rest := lineEnd().FindStringSubmatch(e.text[end:])
	hasOwnLine := rest != nil && e.beginsLine(start)
	space := " "
	if hasOwnLine {
		space = e.lineBreak + e.text[e.start(e.lineAt(start)):start]
	}
	text := strings.Join(texts, ","+space)
	switch {
	case at == 0:
		e.insert(start, text+","+space)
	case !hasOwnLine:
		e.insert(end, ", "+text)
	case rest[1] == "":
		e.insert(end, ",")
		e.insert(end+len(rest[0])-1, space+text)
	default:
		e.insert(end+len(rest[0])-1, space+text+",")
	}
}

// remove deletes the members was[from:to]. The comments beside them stay.
func (e *editor) remove(was []member, from, to int) {
	last := was[to-1]
	end := e.end(last.Value)
	hasComma := strings.HasPrefix(strings.TrimLeft(e.text[end:], " \t"), ",")
	leavesComma := e.isFlow(last.parent) && from > 0 && to == len(was) && !hasComma
	if leavesComma {
		previous := e.end(was[from-1].Value)
		if e.lineAt(previous) == e.lineAt(end) {
			e.write(previous, end, "")
			return
		}
		comma := previous + strings.Index(e.text[previous:], ",")
		e.write(comma, comma+1, "")
	}
	for _, m := range was[from:to] {
		start := e.memberStart(m)
		e.edits = append(e.edits, e.cutField(start, max(start, e.end(m.Value))))
	}
}
