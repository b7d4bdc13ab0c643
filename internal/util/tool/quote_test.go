package tool_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/util/seed"
	"gyrum.ai/internal/util/tool"
)

// awkwardWords returns each byte as a word, and seeded words that are made of what shells and systemd treat specially.
func awkwardWords(t *testing.T) []string {
	pieces := append(strings.Split("'\"\\ \t\n\r$`%;&|<>()[]{}*?~#!=-a1é", ""), "$a", "${a}", "%n", "''", "\\\n", "\xff")
	words := []string{""}
	for b := 1; b < 256; b++ {
		words = append(words, string([]byte{byte(b)}))
	}
	random := seed.Rand(t)
	for range 2000 {
		word := ""
		for range 1 + random.IntN(8) {
			word += pieces[random.IntN(len(pieces))]
		}
		words = append(words, word)
	}
	return words
}

func TestTheShellReadsWhatWasQuoted(t *testing.T) {
	words := awkwardWords(t)
	var script strings.Builder
	for _, word := range words {
		fmt.Fprintf(&script, "printf '%%s\\0' %s 'in%s'\n", tool.ShellQuote(word), tool.InSingleQuotes(word))
	}
	// If the quoting is wrong, the stray redirections stay in a temporary directory.
	input := "cd " + t.TempDir() + " || exit\n" + script.String()
	answer, err := tool.Query{Argv: []string{"/bin/sh"}, Stdin: strings.NewReader(input), Timeout: time.Minute}.Run(t.Context())
	got := strings.Split(answer.Output, "\x00")
	if err != nil || len(got) != 2*len(words)+1 {
		t.Fatalf("got %d words for %d: %v", len(got)-1, 2*len(words), err)
	}
	for i, word := range words {
		if got[2*i] != word || got[2*i+1] != "in"+word {
			t.Errorf("%q became %q", word, got[2*i:2*i+2])
		}
	}
}

func TestAPlainWordGetsNoQuotes(t *testing.T) {
	const word = "file:/etc/a-b_c.d@1,x=+%"
	if got := tool.ShellQuote(word); got != word {
		t.Errorf("got %s", got)
	}
}

func TestAUnitFileHasWhatWasQuoted(t *testing.T) {
	expand := strings.NewReplacer("%%", "%", "$$", "$", "%", "<specifier>", "$", "<variable>")
	for _, word := range awkwardWords(t) {
		quoted := tool.SystemdQuote(word)
		got := unitfile.Words(quoted)
		isOneWord := len(got) == 1 && !strings.ContainsAny(quoted, "\r\n")
		if !isOneWord || expand.Replace(got[0]) != word {
			t.Errorf("%q became %q, which is read as %q", word, quoted, got)
		}
	}
}
