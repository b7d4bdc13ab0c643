package document

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/util/seed"
)

// token is a key, a scalar or a comment as it is written, with the path of the value that it belongs to.
type token struct{ path, text string }

// author writes a random document in random styles, and remembers what it has written.
type author struct {
	*rand.Rand
	isJSON bool
	step   int
	text   strings.Builder
	tokens []token
	// paths has all values below the root, and collections also has the root.
	paths, collections []string
}

func pick[T any](random *rand.Rand, options ...T) T { return options[random.IntN(len(options))] }

func (a *author) write(path, text string) {
	a.text.WriteString(text)
	a.tokens = append(a.tokens, token{path, text})
}

// endLine ends a line, sometimes with a comment.
func (a *author) endLine(path string) {
	if !a.isJSON && a.IntN(3) == 0 {
		a.text.WriteString(" ")
		a.write(path, fmt.Sprintf("# note %d: [a, 'b", len(a.tokens)))
	}
	a.text.WriteString("\n")
}

// scalar writes a value that occurs nowhere else, so that it can be found again.
func (a *author) scalar(path string) any {
	number := 1000 + len(a.tokens)
	word := fmt.Sprint("wörd", number)
	styles := 5
	if a.isJSON {
		styles = 2
	}
	switch a.IntN(styles) {
	case 0:
		a.write(path, strconv.Itoa(number))
		return number
	case 1:
		a.write(path, `"`+word+`, #\"]"`)
		return word + `, #"]`
	case 2:
		a.write(path, "'"+word+"''s }'")
		return word + "'s }"
	}
	a.write(path, word)
	return word
}

func (a *author) key(path string, i int) (name string) {
	name = fmt.Sprint("key", i)
	if a.isJSON || a.IntN(4) == 0 {
		a.write(path+"/"+name, `"`+name+`":`)
	} else {
		a.write(path+"/"+name, name+":")
	}
	return name
}

// flow writes a value in flow style, either on one line or with a line for each member.
func (a *author) flow(path string, depth, indent int) any {
	if path != "" && (depth == 0 || a.IntN(2) == 0) {
		return a.scalar(path)
	}
	a.collections = append(a.collections, path)
	isList, inLines, count := path != "" && a.IntN(2) == 0, a.IntN(2) == 0, a.IntN(4)
	brackets := "{}"
	if isList {
		brackets = "[]"
	}
	list, mapping := []any{}, map[string]any{}
	a.text.WriteString(brackets[:1])
	for i := range count {
		if inLines {
			a.endLine(path)
			a.text.WriteString(strings.Repeat(" ", indent+a.step))
		} else if i > 0 {
			a.text.WriteString(" ")
		}
		name := strconv.Itoa(i)
		if !isList {
			name = a.key(path, i)
			a.text.WriteString(" ")
		}
		a.paths = append(a.paths, path+"/"+name)
		mapping[name] = a.flow(path+"/"+name, depth-1, indent+a.step)
		list = append(list, mapping[name])
		hasLastComma := !a.isJSON && a.IntN(3) == 0
		if i < count-1 || hasLastComma {
			a.text.WriteString(",")
		}
	}
	if inLines {
		a.endLine(path)
		a.text.WriteString(strings.Repeat(" ", indent))
	}
	a.text.WriteString(brackets[1:])
	if isList {
		return list
	}
	return mapping
}

// block writes a mapping or a list in block style. Its first line may have begun with a dash.
func (a *author) block(path string, depth, indent int, isList, followsDash bool) any {
	a.collections = append(a.collections, path)
	list, mapping := []any{}, map[string]any{}
	for i := range 1 + a.IntN(3) {
		if i > 0 || !followsDash {
			a.text.WriteString(pick(a.Rand, "", "", "\n") + strings.Repeat(" ", indent))
			if a.IntN(4) == 0 {
				a.write(path, fmt.Sprint("# - above ", len(a.tokens)))
				a.text.WriteString("\n" + strings.Repeat(" ", indent))
			}
		}
		name := strconv.Itoa(i)
		if isList {
			a.text.WriteString("-")
		} else {
			name = a.key(path, i)
		}
		a.paths = append(a.paths, path+"/"+name)
		mapping[name] = a.member(path, path+"/"+name, depth-1, indent, isList)
		list = append(list, mapping[name])
	}
	if isList {
		return list
	}
	return mapping
}

// member writes what follows a key or a dash.
func (a *author) member(parent, path string, depth, indent int, isItem bool) any {
	switch style := a.IntN(8); {
	case style == 0:
		a.endLine(parent)
		return nil
	case style == 1:
		line := fmt.Sprint("# text ", len(a.tokens))
		a.text.WriteString(" |-")
		a.endLine(path)
		a.write(path, strings.Repeat(" ", indent+a.step)+line)
		a.text.WriteString("\n")
		return line
	case style < 5 || depth == 0:
		a.text.WriteString(" ")
		value := a.flow(path, depth, indent+a.step)
		a.endLine(parent)
		return value
	case isItem && style < 7:
		a.text.WriteString(" ")
		return a.block(path, depth, indent+2, a.IntN(4) == 0, true)
	}
	a.endLine(path)
	isList := a.IntN(2) == 0
	isIndented := isItem || !isList || a.IntN(2) == 0
	if isIndented {
		indent += a.step
	}
	return a.block(path, depth, indent, isList, false)
}

func steps(path string) []string { return strings.Split(path, "/")[1:] }

// changedData is Node.Put for the types of encoding/json.
func changedData(data any, path []string, value any, removes bool) any {
	if len(path) == 0 {
		return value
	}
	removesHere := removes && len(path) == 1
	if mapping, isMapping := data.(map[string]any); isMapping {
		mapping[path[0]] = changedData(mapping[path[0]], path[1:], value, removes)
		if removesHere {
			delete(mapping, path[0])
		}
		return mapping
	}
	list := data.([]any)
	i, _ := strconv.Atoi(path[0]) // the author wrote it
	switch {
	case removesHere:
		return slices.Delete(list, i, i+1)
	case i == len(list):
		return append(list, value)
	}
	list[i] = changedData(list[i], path[1:], value, removes)
	return list
}

var newValues = []any{"word", "two words", "yes", "0755", "1e3", "", " a", "a: b", "a #b", "it's", "[a, b]", "*a", "ü\u2028\x7f\U0001f600", "a\nb\n", "a\n\n",
	"\ta\r\n", 7, true, nil, []any{}, []any{"a", 1}, map[string]any{}, map[string]any{"a": map[string]any{"b c": []any{"on"}}}}

// trial is a generated file with some changes.
type trial struct {
	*author
	file string
	// want is the data after the changes, and lost has the paths whose text they may change.
	want    any
	changes []func(root *Node) error
	lost    []string
}

func newTrial(t *testing.T, random *rand.Rand) *trial {
	c := &trial{author: &author{Rand: random, isJSON: random.IntN(3) == 0, step: pick(random, 2, 4)}}
	if c.isJSON {
		c.want = c.flow("", 3, 0)
		c.endLine("")
	} else {
		c.text.WriteString(pick(random, "", "---\n"))
		c.want = c.block("", 3, 0, false, false)
	}
	c.file = pick(random, "", "", ByteOrderMark) + c.text.String()
	if random.IntN(3) == 0 {
		c.file = strings.TrimSuffix(c.file, "\n")
	}
	c.file = strings.ReplaceAll(c.file, "\n", pick(random, "\n", "\n", "\r\n"))

	for i := range random.IntN(3) {
		collection := pick(random, c.collections...)
		path := append(steps(collection), fmt.Sprint("new", i))
		if list, isList := dataAt(c.want, steps(collection)).([]any); isList {
			path[len(path)-1] = strconv.Itoa(len(list))
		}
		c.change(t, path, false)
	}
	// Later paths come first, so that a removal moves no item that is yet to be changed.
	for _, path := range slices.Backward(c.paths) {
		if random.IntN(2*len(c.paths)) < 2 {
			c.lost = append(c.lost, path)
			c.change(t, steps(path), random.IntN(2) == 0)
		}
	}
	return c
}

func dataAt(data any, path []string) any {
	for _, step := range path {
		if i, err := strconv.Atoi(step); err == nil {
			data = data.([]any)[i]
		} else {
			data = data.(map[string]any)[step]
		}
	}
	return data
}

func (c *trial) change(t *testing.T, path []string, removes bool) {
	value := pick(c.Rand, newValues...)
	c.want = changedData(c.want, path, value, removes)
	raw, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	if removes {
		raw = nil
	}
	c.changes = append(c.changes, func(root *Node) error { return root.Put(path, FromJSON(raw)) })
}

// fault returns what is wrong with the edited file, or "".
func (c *trial) fault(edited string) string {
	text := strings.TrimPrefix(edited, ByteOrderMark)
	var got any
	err := yaml.Unmarshal([]byte(text), &got)
	lineFeeds, returns := strings.Count(text, "\n"), strings.Count(text, "\r\n")
	switch {
	case err != nil || !reflect.DeepEqual(got, c.want):
		return fmt.Sprintf("the data is %v (%v), want %v", got, err, c.want)
	case c.isJSON && !json.Valid([]byte(text)):
		return "it is not JSON"
	case strings.HasPrefix(c.file, ByteOrderMark) != (text != edited):
		return "the byte order mark differs"
	case strings.Contains(c.file, "\r") && returns != lineFeeds, !strings.Contains(c.file, "\r") && returns > 0:
		return "the line ends differ"
	case strings.HasSuffix(c.file, "\n") != strings.HasSuffix(text, "\n"):
		return "the last line break differs"
	case len(c.lost) == 0 && !isSubsequence(c.file, edited):
		return "an addition has changed other text"
	}
	for _, tok := range c.tokens {
		isInside := func(path string) bool { return strings.HasPrefix(tok.path+"/", path+"/") }
		if slices.ContainsFunc(c.lost, isInside) || c.isInEmptied(tok) {
			continue
		}
		_, rest, found := strings.Cut(text, tok.text)
		if !found {
			return "it lacks " + tok.text
		}
		text = rest
	}
	return ""
}

// isInEmptied reports whether a token is a comment between members that were all changed.
func (c *trial) isInEmptied(tok token) bool {
	isKeptMember := func(path string) bool {
		return path[:strings.LastIndex(path, "/")] == tok.path && !slices.Contains(c.lost, path)
	}
	return tok.text[0] == '#' && !slices.ContainsFunc(c.paths, isKeptMember)
}

func isSubsequence(part, whole string) bool {
	for _, r := range part {
		_, rest, found := strings.Cut(whole, string(r))
		if !found {
			return false
		}
		whole = rest
	}
	return true
}

// The YAML library and encoding/json judge the data. Each key, scalar and comment that no change concerns is still written as it was.
func TestUpdateChangesOnlyWhatItIsAskedTo(t *testing.T) {
	random := seed.Rand(t)
	count := 500
	if seed.Full() {
		count = 40_000
	}
	for range count {
		c := newTrial(t, random)
		edited, err := Update([]byte(c.file), func(root *Node) error {
			for _, change := range c.changes {
				if err := change(root); err != nil {
					return err
				}
			}
			return nil
		})
		if err != nil {
			t.Fatalf("%v:\n%s\nchanged: %v\nwant %#v", err, c.file, c.lost, c.want)
		}
		if fault := c.fault(string(edited)); fault != "" {
			t.Fatalf("%s:\n%s\nchanged: %v; it became:\n%s", fault, c.file, c.lost, edited)
		}
	}
}
