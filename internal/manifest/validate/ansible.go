package validate

import (
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// ansibleKeyword returns gyrum's way to write a keyword of Ansible that a role or a resource does not have, or "".
func (c *Checker) ansibleKeyword(name string, in *schema.Alt) string {
	if in != schema.Definitions.Role && in.Field("type") == nil {
		return ""
	}
	switch name {
	case "notify", "handlers":
		return `the systemd_unit names what it reacts to: write restart_on or reload_on there, such as reload_on: ["file:/etc/nginx/**"]; a command has run_on`
	case "for_each", "when", "template":
		if in != schema.Definitions.Role && c.InYAMLRole() {
			return "only a role with values has it: declare the role's values, or add values: {}"
		}
	case "regexp":
		if in.Field("match") != nil {
			return "write match, a regular expression (RE2)"
		}
		return "to edit a part of a file, write type: line with match"
	case "loop", "with_items", "with_list", "with_dict":
		if in == schema.Definitions.Find("package").Def {
			return "write names: [a, b] in place of name"
		}
		return c.byLanguage("declare the items under values, and write for_each: NAME here and ${each:value} for the item", "write a for comprehension around the resource")
	}
	return ""
}

// byLanguage returns the hint for the language of the role.
func (c *Checker) byLanguage(yaml, cue string) string {
	if c.InYAMLRole() {
		return yaml
	}
	return cue
}

// jinja returns the hint for a wrong string with {{ x }}, or "". It names no variable of a value that may be a secret.
func (c *Checker) jinja(n *document.Node) string {
	hint := c.JinjaHint(n.Text)
	if hint != "" && c.silent > 0 {
		return c.JinjaHint("{{ NAME }}")
	}
	return hint
}
