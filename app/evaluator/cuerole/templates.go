package cuerole

import (
	"fmt"
	"io"
	"text/template"
	"text/template/parse"

	"cuelang.org/go/cue"
)

// maxTraced limits the expressions that printedWhole visits for one text, because references can form cycles.
const maxTraced = 100_000

// printedWhole returns the mappings and lists that the templates behind a text print in Go's debugging notation. The text alone cannot
// tell, because a loop can write the same characters. CUE does not show the origin of a string that is the whole body of an if, or a loop
// variable that is the whole body of its for, so such a text counts as correct.
func printedWhole(text cue.Value) (printed []string) {
	queue := []cue.Value{text}
	for i := 0; i < min(len(queue), maxTraced); i++ {
		parts, isTemplate := origins(queue[i])
		if isTemplate {
			printed = append(printed, printedBy(parts[0], parts[1])...)
		}
		queue = append(queue, parts...)
	}
	return printed
}

// origins returns the values that a value is made of. For the result of a template, these are its source and its data.
func origins(v cue.Value) (parts []cue.Value, isTemplate bool) {
	// CUE panics on some operands that it has returned itself. Such an operand has no known origin, and the role is still valid.
	defer func() { _ = recover() }()
	op, operands := v.Expr()
	if op == cue.SelectorOp || op == cue.IndexOp {
		if from, _ := operands[0].Expr(); from == cue.CallOp || from == cue.SelectorOp && isCall(cue.Dereference(operands[0])) {
			return operands[:1], false // the parts of a function's result do not show their origin
		}
	}
	switch target := cue.Dereference(v); {
	case target != v:
		return []cue.Value{target}, false
	case op == cue.CallOp:
		return operands[1:], len(operands) == 3 && fmt.Sprint(operands[0]) == "template.Execute"
	case op != cue.NoOp && op != cue.SelectorOp:
		return operands, false
	case v.Kind() == cue.ListKind:
		for items, _ := v.List(); items.Next(); {
			parts = append(parts, items.Value())
		}
	case v.Kind() == cue.StructKind:
		for fields, err := v.Fields(); err == nil && fields.Next(); {
			parts = append(parts, fields.Value())
		}
	}
	return parts, false
}

func isCall(v cue.Value) bool {
	op, _ := v.Expr()
	return op == cue.CallOp
}

// printedBy executes a template as CUE does, and returns the mappings and lists that it prints.
func printedBy(source, data cue.Value) (printed []string) {
	note := func(args ...any) {
		for _, arg := range args {
			switch arg.(type) {
			case map[string]any, []any:
				printed = append(printed, fmt.Sprint(arg))
			}
		}
	}
	funcs := template.FuncMap{"printf": func(format string, args ...any) string { note(args...); return fmt.Sprintf(format, args...) }}
	for name, f := range map[string]func(...any) string{"print": fmt.Sprint, "println": fmt.Sprintln,
		"html": template.HTMLEscaper, "js": template.JSEscaper, "urlquery": template.URLQueryEscaper} {
		funcs[name] = func(args ...any) string { note(args...); return f(args...) }
	}
	text, _ := source.String()
	t, err := template.New("").Funcs(funcs).Parse(text)
	var decoded any
	if err != nil || data.Decode(&decoded) != nil {
		return nil // CUE reports it, if it needs the result
	}
	for _, defined := range t.Templates() {
		pipeToPrint(defined.Root)
	}
	_ = t.Execute(io.Discard, decoded) // as above
	return printed
}

// pipeToPrint rewrites each action that writes a value, such as {{.a}}, to {{.a | print}}.
func pipeToPrint(list *parse.ListNode) {
	if list == nil {
		return
	}
	for _, node := range list.Nodes {
		var branch parse.BranchNode
		switch n := node.(type) {
		case *parse.ActionNode:
			if len(n.Pipe.Decl) == 0 {
				n.Pipe.Cmds = append(n.Pipe.Cmds, &parse.CommandNode{NodeType: parse.NodeCommand, Args: []parse.Node{parse.NewIdentifier("print")}})
			}
		case *parse.IfNode:
			branch = n.BranchNode
		case *parse.RangeNode:
			branch = n.BranchNode
		case *parse.WithNode:
			branch = n.BranchNode
		}
		pipeToPrint(branch.List)
		pipeToPrint(branch.ElseList)
	}
}
