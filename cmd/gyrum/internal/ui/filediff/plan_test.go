package filediff

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheFirstChangedLines(t *testing.T) {
	numbered := func(word string, n int) (text string) {
		for i := range n {
			text += fmt.Sprintln(word, i)
		}
		return text
	}
	for name, c := range map[string]struct{ before, after, signs, want string }{
		"one line":             {"a\nold\nz\n", "a\nnew\nz\n", "+-", "- old|+ new"},
		"in a log":             {"a\nold\nz\n", "a\nnew\nz\n", "+", "+ new|(--diff also shows 1 removed line)"},
		"an undo in a log":     {"old\n", "new\n", "", "(--diff also shows 1 added and 1 removed line)"},
		"an empty line":        {"a\n", "a\n\n", "+-", "+"},
		"only the line end":    {"a", "a\n", "+-", `- a|\ No newline at end of file|+ a`},
		"a trailing space":     {"a \n", "a\n", "+-", "- a (ends in white space)|+ a"},
		"a new file":           {"", "a", "+-", "+ a"},
		"a line like a header": {"-- a\n", "++ b\n", "+", "+ ++ b|(--diff also shows 1 removed line)"},
		"a long line":          {"", strings.Repeat("é", 201) + "\n", "+", "+ " + strings.Repeat("é", 200) + "... (--diff shows the rest)"},
		"a rewrite": {numbered("o", 30), numbered("n", 30), "+-",
			"- o 0|- o 1|- o 2|- o 3|- o 4|+ n 0|+ n 1|+ n 2|+ n 3|+ n 4|(--diff also shows 25 added and 25 removed lines)"},
		"mostly removals": {numbered("o", 12), "n\n", "+-",
			"- o 0|- o 1|- o 2|- o 3|- o 4|- o 5|- o 6|- o 7|- o 8|+ n|(--diff also shows 3 removed lines)"},
	} {
		got := strings.Join(firstChanges(Between([]byte(c.before), []byte(c.after)), c.signs), "|")
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
