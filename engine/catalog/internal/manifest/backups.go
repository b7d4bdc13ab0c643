package manifest

import (
	"fmt"
	"path"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// checkBackups reports the paths and patterns of the field backups that could match nothing.
func checkBackups(backups []*document.Node, r *document.Report) {
	for i, b := range backups {
		at := fmt.Sprintf("backups[%d].", i)
		needAbsolute := func(n *document.Node, field string) {
			if n != nil && n.Kind == schema.String && !path.IsAbs(n.Text) {
				r.At(n, document.RuleValue, at+field, "this is not an absolute path", "begin it with /")
			}
		}
		for j, n := range b.List("paths") {
			needAbsolute(n, fmt.Sprintf("paths[%d]", j))
		}
		needAbsolute(b.Get("dumped_to"), "dumped_to")
		for j, n := range b.List("exclude") {
			if n.Kind == schema.String && (n.Text == "" || strings.HasPrefix(n.Text, "!")) {
				r.At(n, document.RuleValue, fmt.Sprintf("%sexclude[%d]", at, j), "a pattern cannot be empty or begin with !", "write a path or a name, with *, ? and **")
			}
		}
	}
}
