@extern(embed)

// A catalog, judged by plain `cue vet -c .` beside it: every host record and role manifest by its definition, the values
// of YAML roles, and the links between the files. The same file serves any catalog whose cue.mod holds the definitions.
//
// CUE sees neither what stands behind `source:` (R10 but for its form), nor what YAML readers resolve before it
// (R12), and it names a cycle of requires (R6) without printing its path; `gyrum validate` does all three. Of a role that is
// written in CUE only the name is judged here; `cue vet ./host-roles:<role>` judges the role itself.
package catalog

import (
	"encoding/yaml"
	"strings"

	"gyrum.ai/cue:gyrum"
)

gyrum.#Files & {
	// ci/check sets this tag once gyrum has judged the values.
	#validated: _ @tag(gyrum_validated,type=bool)
	// Both folders by one pattern, so that a catalog may have only one of them; other endings too, so that they are refused.
	files: _ @embed(glob="host[^_]*/*.[yY]*[lL]",type=yaml)
	// A role in CUE stands beside the others as a role without resources.
	_roles: _ @embed(glob=host-roles/*.cue,type=text,allowEmptyGlob)
	cue: {for f, _ in _roles {(strings.TrimSuffix(f, "cue") + "yaml"): true}}
	files: {for f, _ in cue {(f): {role: strings.TrimSuffix(strings.TrimPrefix(f, "host-roles/"), ".yaml"), version: 1, resources: []}}}
	// The catalog's own record may be missing: this file beside it makes the pattern find something always.
	_texts: _ @embed(glob=catalog.*,type=text)
	catalog: [
		if _texts["catalog.yaml"] == _|_ {{}},
		if yaml.Unmarshal(_texts["catalog.yaml"]) != _|_ {yaml.Unmarshal(_texts["catalog.yaml"])},
		error("syntax: catalog.yaml: no YAML that all readers read alike; gyrum validate says where"),
	][0]
}
