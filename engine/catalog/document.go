package catalog

import "encoding/json"

// CheckResources returns what is wrong with the fields of a YAML list of resources. It does not look at what they name elsewhere.
func CheckResources(list []byte) []Finding {
	r := &report{}
	root := parse(r, list)
	if root == nil {
		return r.findings
	}
	for _, n := range root.items {
		if t := definitions.find(n.str("type")); t.Def != nil {
			(&checker{report: r}).structure(n, t.Def, "")
		}
	}
	return r.findings
}

// Document reads a YAML file that is neither a host record nor a role manifest and returns it as JSON. It applies the
// same strict YAML rules (R12). The JSON is nil when there are findings.
func Document(file string, raw []byte) (json.RawMessage, []Finding) {
	r := &report{file: file}
	root := parse(r, raw)
	if root == nil || len(r.findings) > 0 {
		return nil, r.findings
	}
	return root.json(), nil
}
