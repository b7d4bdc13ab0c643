package expand

import (
	"cmp"
	"fmt"
	"strings"
	"text/template/parse"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// checkNames reports the values in a part of a template that the role does not declare, also in a branch that no host takes. atRoot is
// false where range or with has moved the dot. by is the node of the role that names the template.
func (c *compiler) checkNames(t *tmpl, node parse.Node, atRoot bool, by *document.Node) {
	var branch *parse.BranchNode
	var names []string
	switch n := node.(type) {
	case *parse.ListNode:
		for _, part := range n.Nodes {
			c.checkNames(t, part, atRoot, by)
		}
	case *parse.ActionNode:
		c.checkNames(t, n.Pipe, atRoot, by)
	case *parse.PipeNode:
		for _, command := range n.Cmds {
			for _, arg := range command.Args {
				c.checkNames(t, arg, atRoot, by)
			}
		}
	case *parse.IfNode:
		branch = &n.BranchNode
	case *parse.RangeNode:
		branch = &n.BranchNode
	case *parse.WithNode:
		branch = &n.BranchNode
	case *parse.FieldNode:
		if atRoot {
			names = n.Ident
		}
	case *parse.VariableNode:
		if n.Ident[0] == "$" {
			names = n.Ident[1:]
		}
	}
	if branch != nil {
		c.checkNames(t, branch.Pipe, atRoot, by)
		c.checkNames(t, branch.List, atRoot && node.Type() == parse.NodeIf, by)
		if branch.ElseList != nil {
			c.checkNames(t, branch.ElseList, atRoot, by)
		}
	}
	if len(names) == 0 {
		return
	}
	host := ofKind(schema.Map)
	host.other = anything // only some records have some fields
	host.fields = map[string]*decl{sharedField: c.role.testedHost.decl.fields[sharedField]}
	d := &decl{Node: &document.Node{Kind: schema.Map}, names: []string{"values", scopeHost, scopeEach, "selections"},
		fields: map[string]*decl{"values": c.role.values, scopeHost: host, scopeEach: anything,
			"selections": c.role.selectionsDecl()}}
	undeclared := missingKey + "; " + literalBraces
	for _, name := range names {
		if d.sharedBy != "" {
			undeclared = UndeclaredShared
		}
		if d.field(name) == nil {
			hint := cmp.Or(schema.DidYouMean(name, d.names), undeclared)
			c.AddIn(t.file, 1+strings.Count(t.source[:node.Position()], "\n"), 1, document.RuleMissing, "",
				fmt.Sprintf("%s: there is no key %q", schema.Clip(node.String()), schema.Clip(name)), fmt.Sprintf("%s; %s:%d uses the template", hint, c.role.File, by.Line))
			return
		}
		d = d.field(name)
	}
}
