package filediff

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
)

func TestTheFirstChangedLines(t *testing.T) {
	numbered := func(word string, n int) (text string) {
		for i := range n {
			text += fmt.Sprintln(word, i)
		}
		return text
	}
	long := strings.Repeat("é", 300)
	near := strings.Repeat("é", around)
	for name, c := range map[string]struct{ before, after, signs, want string }{
		"one line":             {"a\nold\nz\n", "a\nnew\nz\n", "+-", "  a|- old|+ new|  z"},
		"in a log":             {"a\nold\nz\n", "a\nnew\nz\n", "+", "  a|+ new|  z|(--diff also shows 1 removed line)"},
		"an undo in a log":     {"old\n", "new\n", "", "(--diff also shows 1 added and 1 removed line)"},
		"an empty line":        {"a\n", "a\n\n", "+-", "  a|+"},
		"only the line end":    {"a", "a\n", "+-", `- a|\ No newline at end of file|+ a`},
		"a trailing space":     {"a \n", "a\n", "+-", "- a (ends in white space)|+ a"},
		"a new file":           {"", "a", "+-", "+ a"},
		"a line like a header": {"-- a\n", "++ b\n", "+", "+ ++ b|(--diff also shows 1 removed line)"},
		"a long line": {"", strings.Repeat("é", 201) + "\n", "+",
			"+ " + strings.Repeat("é", 149) + "..." + strings.Repeat("é", 48) + " (--diff shows the rest)"},
		"a change in a long line": {long + "old" + long + "\n", long + "new" + long + "\n", "+-",
			"- " + near + "..." + near + "old" + near + "...|+ " + near + "..." + near + "new" + near + "..."},
		"long context":                  {long + "\n", long + "\na\n", "+-", "  " + strings.Repeat("é", 69) + "...|+ a"},
		"shared context":                {"b\n", "a\nb\nc\n", "+-", "+ a|  b|+ c"},
		"adjacent context":              {"b\nc\n", "a\nb\nc\nd\n", "+-", "+ a|  b|  c|+ d"},
		"a gap":                         {"b\nc\nd\n", "a\nb\nc\nd\ne\n", "+-", "+ a|  b|...|  d|+ e"},
		"no context of a hidden change": {"a\nb\n", "a\nc\n", "", "(--diff also shows 1 added and 1 removed line)"},
		"a rewrite": {numbered("o", 30), numbered("n", 30), "+-",
			"- o 0|- o 1|- o 2|- o 3|- o 4|+ n 0|+ n 1|+ n 2|+ n 3|+ n 4|(--diff also shows 25 added and 25 removed lines)"},
		"mostly removals": {numbered("o", 12), "n\n", "+-",
			"- o 0|- o 1|- o 2|- o 3|- o 4|- o 5|- o 6|- o 7|- o 8|+ n|(--diff also shows 3 removed lines)"},
	} {
		got := strings.Join(firstChanges(Between([]byte(c.before), []byte(c.after)), c.signs, 72), "|")
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestAPrivateFileShowsOnlyTheCommentOfARemovedKey(t *testing.T) {
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA"
	const kept = key + " ann\n"
	c := host.Comparison{Want: []byte(kept),
		Have: []byte(kept + `command="login hunter2" ` + key + " dave@laptop\nssh-ed25519 no hunter2\n")}

	got := string(fromCatalog(c))
	if got != kept+"ssh-ed25519 (hidden) dave@laptop\nssh-ed25519 (hidden)\n" {
		t.Errorf("got %q", got)
	}
}

func TestASecretIsHiddenBeforeItsLineIsShortened(t *testing.T) {
	line := strings.Repeat("option ", 20) + "password=" + strings.Repeat("hunter", 20)
	diff := withoutSecrets([]byte(line+"\n"+line+"1\n"), []byte(line+"\n"+line+"2\n"))
	got := firstChanges(diff, "+-", briefWidth)
	got = append(got, firstChanges(diff, "+-", 72)...)
	if len(got) != 6 || strings.Contains(fmt.Sprint(got), "hunter") {
		t.Errorf("got %q", got)
	}
}
