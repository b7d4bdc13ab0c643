package withheld

import (
	"errors"
	"strings"
	"testing"
)

func reversible(text []byte) string { return "digest of " + string(text) }

func TestFind(t *testing.T) {
	const line = "key = secret;"
	recorded := DigestedText{Digest: reversible([]byte(line)), Length: len(line)}
	for content, want := range map[string]bool{
		line:                               true,
		"first\n" + line + "\nlast":        true,
		"key = second;\nkey = x\n" + line:  true,
		"key = secreT;":                    false,
		"key = secret":                     false,
		"key = secret2;\nkey = the secret": false,
		"":                                 false,
	} {
		for _, known := range [][2]string{{"", ""}, {"key = ", ";"}} {
			text, found, err := recorded.Find(content, known[0], known[1], reversible)
			if err != nil || found != want || found && text != line {
				t.Errorf("%q with %q: got %q, %v, %v", content, known, text, found, err)
			}
		}
	}
}

func TestASearchThatGivesUpDoesNotClaimAbsence(t *testing.T) {
	recorded := DigestedText{Digest: "other", Length: 1 << 20}
	_, _, err := recorded.Find(strings.Repeat("x", 2<<20), "", "", func([]byte) string { return "" })
	if !errors.Is(err, ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}

func TestLinesAreFoundAnywhere(t *testing.T) {
	lines := NewLines([]string{"needle", "second line"}, reversible)
	found, err := lines.Find("a=needle;\nneedl\n# the second line\n", reversible)
	if got := strings.Join(found, ","); err != nil || got != "needle,second line" {
		t.Errorf("got %q, %v", got, err)
	}
	if _, err := lines.Find("needle", func([]byte) string { return "another key" }); !errors.Is(err, ErrNotRecorded) {
		t.Errorf("with another key: %v", err)
	}
	if _, err := (*Lines)(nil).Find("needle", reversible); !errors.Is(err, ErrNotRecorded) {
		t.Errorf("without a record: %v", err)
	}
	if _, err := lines.Find(strings.Repeat("x", 1<<20), reversible); !errors.Is(err, ErrTooLarge) {
		t.Errorf("in a long text: %v", err)
	}
}
