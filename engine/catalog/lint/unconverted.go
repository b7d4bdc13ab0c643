package lint

import (
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
)

// notConverted matches the comments of adopt --from-ansible, in YAML or CUE. File contents are indented further.
var notConverted = lazy.Regexp(`^( {0,4}#|\s*//) Not converted[ :]`)

// unconverted reports the Ansible tasks that a manifest has only as comments.
func (l *linter) unconverted(name string, raw []byte) {
	for i, line := range strings.Split(string(catalog.UTF8(raw)), "\n") {
		if strings.Contains(line, "Not converted") && notConverted().MatchString(line) {
			l.warn(drift.Position{File: name, Line: i + 1, Column: strings.IndexAny(line, "#/") + 1}, RuleConverted,
				"a part of the Ansible playbook was not converted", "declare it and delete the comment, or use gyrum adopt --from-ansible PATH --run")
		}
	}
}
