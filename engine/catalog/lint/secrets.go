package lint

import (
	"errors"
	"io/fs"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/tool"
)

// literalSecret reports an entry whose key means a secret. R11 does not refuse it, because programs also use such keys for other values.
func (l *linter) literalSecret(d *declared) {
	if d.traits.Render != drift.RenderEntry || !d.present() || d.Field("secrets") != nil {
		return
	}
	name, value := strings.NewReplacer("-", "_", ".", "_").Replace(d.Text("key")), d.Text("value")
	if !strings.Contains(value, "${secret:") && catalog.IsLiteralSecret(name, value) {
		l.warn(d.Pos, RuleLiteral, d.ID+": the value looks like a secret, and plans and the journal show it",
			"write ${secret:NAME} as the value, and the reference in the field secrets")
	}
}

// missingSecrets reports age files that the catalog lacks. Validation allows that, because gyrum secret set reads from the manifests which
// hosts need a new file.
func (l *linter) missingSecrets(d *declared) {
	for _, ref := range d.Secrets {
		if ref.Provider != "age" || !d.present() {
			continue
		}
		if _, err := l.catalog.ReadFile(ref.Name); errors.Is(err, fs.ErrNotExist) {
			l.warn(d.Pos, RuleMissing, d.ID+": "+ref.Name+" does not exist",
				"correct the name, or create the file with gyrum secret set "+tool.ShellQuote(ref.Name)+
					" and commit it")
		}
	}
}
