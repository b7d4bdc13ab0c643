package main

import (
	"fmt"
	"regexp"
	"strings"

	"gyrum.ai/engine/catalog"
)

// form is a kind of value that many fields share. The list of types describes it once, and the
// tables of fields only name it.
type form struct {
	name    string
	meaning string
	// allowed is a regular expression. It matches the start of the text with which the definition
	// of such a field describes its values.
	allowed string
}

var forms = []form{
	{"boolean", "`true` or `false`.", `true or false`},
	{"integer", "A whole number.", `(an integer|a number) from |0, 1 or 2`},
	{"string", "Text. It must not contain a literal secret.", `a (string|sentence,) without [^{]*\(R11\)[^{]*$`},
	{"name", "A name. Its type limits its length and its characters.",
		`the name of an? |a name without |a Debian package name|(1 to|at most) \d+ |(a )?(lower-case )?letters?\b`},
	{"owner", "The name of a user or a group, or its numeric id.", `a user or group name`},
	{"mode", "Octal permission bits, such as `\"0644\"`.", `a quoted octal string`},
	{"path", "An absolute path without `..`.", `(an|one) absolute path( below /)?,`},
	{"source", "A path relative to `host-roles/ROLE/files`.", `a path relative to the role's files`},
	{"URL", "A URL without a password.", `a URL without a password`},
	{"digest", "A SHA-256 digest, as `sha256sum` prints it.", `64 hexadecimal digits`},
	{"id", "The id of a resource, such as `file:/etc/app.conf`.", `the id of a resource`},
	{"regexp", "A regular expression in the syntax of RE2.", `a regular expression`},
	{"command", "A string for `/bin/sh -c`, or a list of a program and its arguments.", `a string for /bin/sh`},
	{"probe", "A [health probe](../services.md#health-probes), such as `{tcp: 8080}`.", `\{tcp: PORT\}`},
	{"secret", "A reference to a [secret](../secrets.md): `{secret_ref: \"provider:name\"}`.", `\{secret_ref: `},
	{"secrets", "A mapping from names to such references.", `a mapping of secrets`},
}

// list returns the name of a list of such values.
func (f form) list() string { return "list of " + f.name + "s" }

// formsTable returns the section of the list of types that describes the forms.
func formsTable() string {
	var b strings.Builder
	b.WriteString("\n## Forms of values\n\n| form | meaning |\n|---|---|\n")
	for _, f := range forms {
		fmt.Fprintf(&b, "| %s | %s |\n", f.name, cell(f.meaning))
	}
	return b.String()
}

// quoting matches the demand for quotes in a definition. It is meant for cue vet and editors; gyrum
// itself accepts the value with and without them.
var quoting = regexp.MustCompile(` in quotes|quoted |; quote (what looks like )?a number`)

// selfExplaining matches the meaning of a field that gives an example, or names a program that
// prints one. A description of the values would only repeat it.
var selfExplaining = regexp.MustCompile(`such as|prints it`)

// formOf returns the name of the form of a field's values. If they have none of the shared forms,
// it describes them.
func formOf(f catalog.FieldDoc) string {
	if len(f.Values) > 0 {
		return strings.Join(f.Values, ", ")
	}
	kinds := strings.Join(f.Kinds, " or ")
	if f.Allowed == "" {
		return kinds
	}

	describesItems := kinds == "a list" && !strings.Contains(f.Allowed, "list")
	for _, shared := range forms {
		if !regexp.MustCompile(`^(?:` + shared.allowed + `)`).MatchString(f.Allowed) {
			continue
		}
		if describesItems {
			return shared.list()
		}
		return shared.name
	}

	allowed := quoting.ReplaceAllString(f.Allowed, "")
	switch {
	case selfExplaining.MatchString(f.Doc):
		return strings.TrimPrefix(kinds, "a ")
	case describesItems:
		return "a list; each item is " + allowed
	}
	return allowed
}
