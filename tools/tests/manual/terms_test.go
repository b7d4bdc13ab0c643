package manual

import (
	"go/ast"
	"go/parser"
	"go/token"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// terms lists paraphrases and their standard terms. Capturing groups mark correct uses.
var terms = []struct {
	paraphrase *regexp.Regexp
	write      string
}{
	{phrase(`(?:sub)?folders?`), "directory, DIR"},
	{phrase(`(by )?mistakes?`), "error"},
	{phrase(`typing errors?`), "typo"},
	{phrase(`(?:processor|computing) time|s of computing`), "CPU time"},
	{phrase(`processors?`), "CPU, core"},
	{phrase(`anew`), "again"},
	{phrase(`by (?:itself|themselves)`), "automatically"},
	{phrase(`for some time`), "temporarily"},
	{phrase(`lies? (?:in|below|beside)`), "is in"},
	{phrase(`(?:brings?|brought) back`), "restore"},
	{phrase(`(there )?is no( longer| more)?`), "is not a"},
	{phrase(`(?:key|format) of OpenSSH`), "SSH key"},
	{phrase(`(?:cluster|servers?) of NATS|server for messages`), "NATS cluster, NATS server"},
	{phrase(`address of (?:a|an|the) (?:hub|(?:git |apt )?repository)`), "URL"},
	{phrase(`catalog's own types?`), "custom type"},
	{phrase(`(?:files?|modules?) of others`), "unmanaged, third-party"},
	{phrase(`another hand`), "out-of-band change"},
	{phrase(`https://gyrum\.ai(/schemas)?`), "a path in the installed manual; there is no website"},
}

func phrase(expression string) *regexp.Regexp {
	return regexp.MustCompile(`(?i)\b(?:` + expression + `)\b`)
}

func paraphrases(text string) []string {
	text = strings.Join(strings.Fields(text), " ")
	var found []string
	for _, term := range terms {
		for _, m := range term.paraphrase.FindAllStringSubmatch(text, -1) {
			if strings.Join(m[1:], "") == "" {
				found = append(found, strconv.Quote(m[0])+": write "+term.write)
			}
		}
	}
	return found
}

// The generated reference brings the descriptions of fields into this test, and words.txt has the reason codes of gyrum explain.
func TestManualUsesStandardTerms(t *testing.T) {
	for _, name := range append(sources(t, ".md"), "internal/drift/words.txt") {
		if strings.HasPrefix(name, "docs/adr/0") || name == "CHANGELOG.md" { // historical records
			continue
		}
		for _, found := range paraphrases(link.ReplaceAllString(read(t, name), "]")) {
			t.Errorf("%s: %s", name, found)
		}
	}
}

func TestMessagesUseStandardTerms(t *testing.T) {
	for _, name := range sources(t, ".go") {
		if strings.HasSuffix(name, "_test.go") || strings.HasPrefix(name, "tools/") {
			continue
		}
		positions := token.NewFileSet()
		file, err := parser.ParseFile(positions, name, read(t, name), parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(file, func(n ast.Node) bool {
			text, ok := stringValue(n)
			if ok && strings.Contains(text, " ") { // single words are keys and codes
				for _, found := range paraphrases(text) {
					t.Errorf("%s: %s", positions.Position(n.Pos()), found)
				}
			}
			return !ok
		})
	}
}

// stringValue returns the value of a string literal or of a concatenation of literals.
func stringValue(n ast.Node) (string, bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(n.Value)
		return text, err == nil
	case *ast.BinaryExpr:
		left, leftOK := stringValue(n.X)
		right, rightOK := stringValue(n.Y)
		return left + right, leftOK && rightOK
	}
	return "", false
}

func TestParaphrasesAreDetected(t *testing.T) {
	for text, want := range map[string]int{
		"%s is no FOLDER":                          2,
		"your key\nof OpenSSH":                     1,
		"see https://gyrum.ai.":                    1,
		"there is no file, or it is no longer one": 0,
		"https://gyrum.ai/schemas/host.v1.json":    0,
		"it applies in order":                      0,
	} {
		if got := paraphrases(text); len(got) != want {
			t.Errorf("%q: got %q, want %d findings", text, got, want)
		}
	}
}
