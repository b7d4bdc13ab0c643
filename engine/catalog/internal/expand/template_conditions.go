package expand

import (
	"slices"
	"text/template"
	"text/template/parse"
)

// maxCalls limits how many calls of defined templates are followed, because templates can call each other with ever new arguments.
const maxCalls = 1000

// noteTested records the values that a template, which may be nil, takes as true or false.
func (c *compiler) noteTested(t *tmpl) {
	if t == nil || t.parsed == nil {
		return
	}
	data := &slot{members: map[string]slots{"values": {c.role.tested}, scopeHost: {c.role.testedHost}, "selections": {c.role.testedSelections}}}
	if c.entry != nil {
		data.members[scopeEach] = slots{c.entry}
	}
	finder := testFinder{role: c.role, of: t, templates: t.parsed, called: map[call]bool{}}
	finder.call(t.parsed.Name(), slots{data})
}

// testFinder finds the values that the conditions of a template name. It follows the dot and the variables through all branches.
type testFinder struct {
	role      *Role
	of        *tmpl
	templates *template.Template
	called    map[call]bool
	dot       slots
	// variables has those in scope, the innermost last.
	variables    []*binding
	ignoresTests bool
}

type call struct {
	template string
	argument *slot
}

// binding is a variable of a template.
type binding struct {
	name string
	term
}

// term is what a part of an action may yield.
type term struct {
	slots slots
	// name is the last element of the value's name as the template spells it. The entry of a loop has none.
	name string
	// key is the text of a constant, and nil for anything else.
	key *string
}

// call walks a defined template once for each argument.
func (f testFinder) call(name string, arguments slots) {
	defined := f.templates.Lookup(name)
	for _, argument := range arguments {
		isLeftOut := defined == nil || f.called[call{name, argument}] || len(f.called) >= maxCalls
		if isLeftOut {
			continue
		}
		f.called[call{name, argument}] = true
		f.dot = slots{argument}
		f.variables = []*binding{{"$", term{slots: f.dot}}}
		f.walk(defined.Root)
	}
}

// walk has its own copy of the finder, so that variables end with their list.
func (f testFinder) walk(list *parse.ListNode) {
	if list == nil {
		return
	}
	for _, node := range list.Nodes {
		switch n := node.(type) {
		case *parse.ActionNode:
			result := f.evaluate(n.Pipe)
			if len(n.Pipe.Decl) == 0 {
				result.slots.markUsed()
			}
			f.assign(n.Pipe, result)
		case *parse.IfNode:
			f.branch(&n.BranchNode)
		case *parse.WithNode:
			f.branch(&n.BranchNode)
		case *parse.RangeNode:
			f.branch(&n.BranchNode)
		case *parse.TemplateNode:
			f.call(n.Name, f.argument(n))
		}
	}
}

// argument returns what a call passes to a template. Its tests do not count, because every release accepts a boolean there.
func (f testFinder) argument(n *parse.TemplateNode) slots {
	if n.Pipe == nil {
		return nil
	}
	f.ignoresTests = true
	return f.evaluate(n.Pipe).slots
}

func (f testFinder) branch(n *parse.BranchNode) {
	result := f.evaluate(n.Pipe)
	if n.NodeType == parse.NodeRange {
		result = term{slots: result.slots.entries()}
	}
	f.test(result)
	f.assign(n.Pipe, result)
	f.walk(n.ElseList)
	if n.NodeType != parse.NodeIf {
		f.dot = result.slots
	}
	f.walk(n.List)
}

// test records that a condition takes a term as true or false.
func (f testFinder) test(o term) {
	if o.name != "" && !f.ignoresTests {
		o.slots.markTested(o.name)
		o.slots.markBranching()
	}
}

// assign gives the last variable of a pipeline its result. The first of two variables is the key of a loop.
func (f *testFinder) assign(pipe *parse.PipeNode, result term) {
	for _, declared := range slices.Backward(pipe.Decl) {
		name := declared.Ident[0]
		if pipe.IsAssign { // the assignment may be in a branch that is not taken
			v := f.variable(name)
			v.term = term{slots: v.slots.with(result.slots), name: result.name}
		} else {
			f.variables = append(slices.Clip(f.variables), &binding{name, result})
		}
		result = term{}
	}
}

func (f testFinder) variable(name string) *binding {
	for _, v := range slices.Backward(f.variables) {
		if v.name == name {
			return v
		}
	}
	return &binding{}
}

// evaluate returns what a node yields, and records the tests of and, or and not in it.
func (f testFinder) evaluate(node parse.Node) term {
	switch n := node.(type) {
	case *parse.DotNode:
		return term{slots: f.dot}
	case *parse.StringNode:
		return term{key: &n.Text}
	case *parse.NumberNode:
		return term{key: &n.Text}
	case *parse.FieldNode:
		return term{slots: f.dot.below(n.Ident...), name: n.Ident[len(n.Ident)-1]}
	case *parse.ChainNode:
		return term{slots: f.evaluate(n.Node).slots.below(n.Field...), name: n.Field[len(n.Field)-1]}
	case *parse.VariableNode:
		v := f.variable(n.Ident[0])
		if len(n.Ident) == 1 {
			return v.term
		}
		return term{slots: v.slots.below(n.Ident[1:]...), name: n.Ident[len(n.Ident)-1]}
	case *parse.PipeNode:
		var result term
		for _, command := range n.Cmds {
			result.slots.markUsed()
			if functionOf(command) == "toJson" {
				result.slots.nameShared()
			}
			result = f.command(command)
		}
		return result
	}
	return term{}
}

// command returns what a command yields of the arguments that are written in it.
func (f testFinder) command(command *parse.CommandNode) term {
	function := functionOf(command)
	if function == "" {
		return f.evaluate(command.Args[0])
	}
	var args []term
	for _, arg := range command.Args[1:] {
		args = append(args, f.evaluate(arg))
	}
	if len(args) == 0 {
		return term{}
	}
	switch function {
	case "not":
		f.test(args[0])
	case "and", "or":
		return f.either(args)
	case "slice":
		return term{slots: args[0].slots}
	case "index":
		result := term{slots: f.indexed(args[0].slots, args[1:], int(command.Pos))}
		key, isNamed := command.Args[len(args)].(*parse.StringNode)
		if isNamed {
			result.name = key.Text
		}
		return result
	default:
		f.reviewOrder(function, args, int(command.Pos))
		for _, arg := range args {
			arg.slots.markUsed()
			if function == "toJson" { // it writes a host whole
				arg.slots.nameShared()
			}
		}
	}
	return term{}
}

// either returns the result of and or or, which is one of the arguments. They test all but the last one.
func (f testFinder) either(args []term) term {
	last := len(args) - 1
	result := term{slots: args[last].slots, name: args[last].name}
	for _, arg := range args[:last] {
		f.test(arg)
		result.slots = result.slots.with(arg.slots)
	}
	return result
}

// indexed returns the result of index. A key that is no constant may stand for any entry.
func (f testFinder) indexed(in slots, keys []term, offset int) slots {
	for _, k := range keys {
		if k.key == nil {
			in = in.entries()
		} else {
			f.reviewKey(in, *k.key, offset)
			in = in.below(*k.key)
		}
	}
	return in
}

// functionOf returns the name of the function that a command calls, or "".
func functionOf(command *parse.CommandNode) string {
	if function, is := command.Args[0].(*parse.IdentifierNode); is {
		return function.Ident
	}
	return ""
}
