package claims

import (
	"slices"
	"testing"
)

// A second rule for old checkouts would have to ask git how two commits are related.
func TestOneRuleJudgesAnOldCheckout(t *testing.T) {
	allowed := []string{
		"engine/catalog/history.go",
		"engine/catalog/git.go",        // the rule of the hub for publishing
		"engine/catalog/lint/since.go", // what a branch has changed
	}
	literals(t, func(file, text string) {
		relatesCommits := slices.Contains([]string{"merge-base", "--is-ancestor", "--ancestry-path", "--walk-reflogs"}, text)
		if relatesCommits && !slices.Contains(allowed, file) {
			t.Errorf("%s has %q: use catalog.History", file, text)
		}
	}, productDirectories...)
}
