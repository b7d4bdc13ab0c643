package catalog

import (
	"fmt"
	"path"
	"strings"
	"unicode"
)

// host is the record of one host.
type host struct {
	file       string
	name       string
	record     *node
	roles      []*node
	activate   []*node
	deactivate []*node
}

// readHost reads hosts/<name>.yaml.
func (c *Catalog) readHost(name string) (*host, []Finding) {
	file := path.Join(hostsDir, name+extension)
	n, r := c.dir.parse(file)
	if n == nil {
		return nil, r.findings
	}
	(&checker{report: r}).structure(n, definitions.Host, "")
	stem(r, n, "name", name)
	h := &host{file: file, name: name, record: n, roles: n.strings("roles"), activate: n.strings("activate"), deactivate: n.strings("deactivate")}
	unique(r, "roles", h.roles)
	c.checkValues(r, n.get("values"), "values")
	return h, r.findings
}

// stem checks R3: the name of a file must match the name that the file declares.
func stem(r *report, n *node, field, name string) {
	if v := n.get(field); v != nil && v.kind == kindString && v.text != name {
		r.at(v, "R3", field, fmt.Sprintf("%s is not the name of the file, %s", clip(v.text), path.Base(r.file)), "make the two the same")
	}
}

// clip shortens a text from a file for a message. It hides a text that looks like a secret.
func clip(s string) string {
	if secretShaped(s) {
		return notPrinted
	}
	if len(s) > 100 {
		s = strings.ToValidUTF8(s[:100], "") + "…"
	}
	return OneLine(s)
}

// OneLine replaces every character that cannot be printed. Such characters in a text from a file could split a message
// into several lines or control the terminal.
func OneLine(s string) string {
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return '?'
	}, s)
}
