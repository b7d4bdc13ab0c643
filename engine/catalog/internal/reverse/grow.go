package reverse

import (
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// List is a list among the values that a text may print.
type List struct {
	// Node has the present entries.
	Node *document.Node
	// Fields are those that the template may read of an entry, and Optional those among them that it tests first.
	Fields, Optional []string
	// Insert adds an entry until remove is called. It returns the entry as a value, and the new text, which is nil if the template fails.
	Insert func(index int, entry *document.Node) (at *Value, text *Text, remove func())
}

// maxRenders limits the work of looking for new entries, and maxOptional the fields whose absence is tried.
const (
	maxRenders  = 2000
	maxOptional = 4
)

// A mark stands for a field of an entry, and shows where the template prints it.
func mark(field int) string { return "gyrummark" + strconv.Itoa(field) + "x" }

var marks = lazy.Regexp(`gyrummark(\d+)x`)

// grower finds the new entries of lists in an edited text. It renders the template with a marked entry, reads the entry's fields from
// the edited text, and keeps the entry if that brings the text closer to the edited one.
type grower struct {
	edited  string
	renders int
}

// withNewEntries returns the proposals in which the lists have new entries, if there are any.
func (g *grower) withNewEntries(t *Text, lists []List) []Proposal {
	for _, list := range lists {
		index, entry := g.newEntry(t.String(), list)
		if entry == nil {
			continue
		}
		at, longer, remove := list.Insert(index, entry)
		proposals := g.withNewEntries(longer, lists)
		if proposals == nil {
			proposals, _ = longer.proposeEdits(g.edited) // without any, the caller tries it without new entries
		}
		remove()
		for i := range proposals {
			proposals[i].Values = slices.Insert(proposals[i].Values, 0, Assignment{Value: at, To: entry, Inserts: true})
		}
		return proposals
	}
	return nil
}

// newEntry returns an entry that a list lacks, or nil. It is one word, or the first of several new ones on its line, or else any text.
func (g *grower) newEntry(text string, list List) (index int, entry *document.Node) {
	if len(lacking(words(g.edited), words(text))) == 0 {
		return 0, nil
	}
	for _, form := range []lineForm{{`[^\s,]+`, true}, {`[^\s,;]+`, false}, {`.*?`, true}} {
		index, entry = g.bestEntry(text, list, form)
		if entry != nil {
			break
		}
	}
	return index, entry
}

// bestEntry returns the entry that brings a text closest to the edited one and adds nothing that this lacks, or nil.
func (g *grower) bestEntry(text string, list List, form lineForm) (index int, best *document.Node) {
	least, surplus := distance(text, g.edited), len(lacking(words(text), words(g.edited)))
	added := lacking(strings.Split(g.edited, "\n"), strings.Split(text, "\n"))
	for at := len(list.Node.Items); at >= 0; at-- {
		for _, marked := range list.markedEntries() {
			for _, entry := range list.entriesIn(added, form, g.render(list, at, marked), marked) {
				longer := g.render(list, at, entry)
				if longer == "" || len(lacking(words(longer), words(g.edited))) > surplus {
					continue
				}
				if d := distance(longer, g.edited); d < least {
					index, best, least = at, entry, d
				}
			}
		}
	}
	return index, best
}

// render returns the text with one more entry, or "".
func (g *grower) render(list List, index int, entry *document.Node) string {
	g.renders++
	if g.renders > maxRenders {
		return ""
	}
	_, text, remove := list.Insert(index, entry)
	remove()
	if text == nil {
		return ""
	}
	return text.String()
}

// distance counts the bytes of the words in which two texts differ.
func distance(old, edited string) (n int) {
	for _, hunk := range lineHunks(old, edited) {
		for _, part := range differences(words(old[hunk.from:hunk.to]), words(hunk.text)) {
			n += part.to - part.from + len(part.text)
		}
	}
	return n
}

// lacking returns the parts that another sequence does not have, or has less often.
func lacking(parts, other []string) (lacked []string) {
	counts := map[string]int{}
	for _, part := range other {
		counts[part]++
	}
	for _, part := range parts {
		counts[part]--
		if counts[part] < 0 {
			lacked = append(lacked, part)
		}
	}
	return lacked
}

// markedEntries returns an entry of marks for each combination of the optional fields, the emptiest first.
func (l List) markedEntries() []*document.Node {
	if len(l.Fields) == 0 {
		return []*document.Node{document.StringNode(mark(0))}
	}
	optional := l.Optional[:min(len(l.Optional), maxOptional)]
	var all []*document.Node
	for present := range 1 << len(optional) {
		entry := &document.Node{Kind: schema.Map}
		for i, name := range l.Fields {
			value := document.StringNode(mark(i))
			if bit := slices.Index(optional, name); bit >= 0 && present&(1<<bit) == 0 {
				value = &document.Node{Kind: schema.Null}
			}
			entry.Add(name, value)
		}
		all = append(all, entry)
	}
	return all
}

// entriesIn returns the entries that some new lines may print. probe is the text with the marked entry.
func (l List) entriesIn(added []string, form lineForm, probe string, marked *document.Node) (entries []*document.Node) {
	for first := range min(len(added), maxProposals) {
		printed := form.read(probe, added[first:])
		if printed == nil {
			break
		}
		entry := l.entryOf(marked, printed)
		for _, variant := range []*document.Node{entry, l.completed(entry)} {
			if !slices.ContainsFunc(entries, func(other *document.Node) bool { return document.Equal(variant, other) }) {
				entries = append(entries, variant)
			}
		}
	}
	return entries
}

// completed returns an entry with an empty value for each optional field that it lacks. A template may fail without that.
func (l List) completed(entry *document.Node) *document.Node {
	entry = entry.Clone()
	for _, name := range l.Optional {
		empty := &document.Node{Kind: l.kindOf([]string{name}, schema.Bool)}
		switch empty.Kind {
		case schema.Bool:
			empty.Text = "false"
		case schema.Int, schema.Float:
			empty.Text = "0"
		}
		if entry.Get(name) == nil {
			entry.Add(name, empty)
		}
	}
	return entry
}

// lineForm is a way to match a line with marks. field is the regular expression for each of them.
type lineForm struct {
	field       string
	isWholeLine bool
}

// read returns what some lines have in place of each mark of a text, or nil if a line with marks matches none of them.
func (f lineForm) read(probe string, lines []string) (printed map[string]string) {
	for line := range strings.SplitSeq(probe, "\n") {
		names, literals := marks().FindAllString(line, -1), marks().Split(line, -1)
		if names == nil {
			continue
		}
		for i, literal := range literals {
			literals[i] = regexp.QuoteMeta(literal)
		}
		literals[len(names)] += "$"
		if !f.isWholeLine {
			literals[len(names)] = ""
		}
		pattern, err := regexp.Compile("^" + strings.Join(literals, "("+f.field+")"))
		if err != nil { // the line is not UTF-8
			return nil
		}
		at := slices.IndexFunc(lines, pattern.MatchString)
		if at < 0 {
			return nil
		}
		if printed == nil {
			printed = map[string]string{}
		}
		for i, value := range pattern.FindStringSubmatch(lines[at])[1:] {
			printed[names[i]] = value
		}
	}
	return printed
}

// entryOf returns a marked entry with the printed texts in place of its marks. A field that is only tested is true.
func (l List) entryOf(marked *document.Node, printed map[string]string) *document.Node {
	if marked.Kind != schema.Map {
		return l.typed(nil, printed[marked.Text])
	}
	entry := &document.Node{Kind: schema.Map}
	for _, field := range marked.Fields {
		text, isPrinted := printed[field.Value.Text]
		isSwitch := slices.Contains(l.Optional, field.Name) && l.kindOf([]string{field.Name}, schema.Bool) == schema.Bool
		switch {
		case isPrinted:
			entry.Add(field.Name, l.typed([]string{field.Name}, text))
		case isSwitch && field.Value.Kind != schema.Null:
			entry.Add(field.Name, &document.Node{Kind: schema.Bool, Text: "true"})
		}
	}
	return entry
}

// typed returns a text in the kind that the other entries have at a path. In the first entry, a whole number is a number.
func (l List) typed(path []string, text string) *document.Node {
	kind := schema.String
	if number, err := strconv.Atoi(text); err == nil && strconv.Itoa(number) == text {
		kind = schema.Int
	}
	return (&Value{Kind: l.kindOf(path, kind)}).Typed(text)
}

func (l List) kindOf(path []string, fallback schema.Kind) schema.Kind {
	for _, item := range l.Node.Items {
		if n := item.At(path); n != nil && n.Kind != schema.Null {
			return n.Kind
		}
	}
	return fallback
}
