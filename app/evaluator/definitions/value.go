package definitions

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/format"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"
)

// value reads `*default | a | b | error("hint")`.
func (r *reader) value(e ast.Expr) (Value, error) {
	var v Value
	for _, e := range split(e, token.OR) {
		if u, ok := e.(*ast.UnaryExpr); ok && u.Op == token.MUL {
			d, err := constant(u.X)
			if err != nil {
				return v, err
			}
			v.Default = d
			if s, ok := d.(string); ok {
				v.Alts = merge(v.Alts, Alt{Kind: "string", Enum: []string{s}})
			}
			continue
		}
		if hint, ok := hint(e); ok {
			v.Hint = hint
			continue
		}
		if id, ok := e.(*ast.Ident); ok && strings.HasPrefix(id.Name, "#") {
			if def := r.defs[id.Name]; def != nil && len(split(def.Value, token.OR)) > 1 {
				inner, err := r.value(def.Value)
				if err != nil {
					return v, err
				}
				v.Alts = append(v.Alts, inner.Alts...)
				v.Hint = cmp.Or(v.Hint, inner.Hint)
				continue
			}
		}
		a, err := r.alt(e)
		if err != nil {
			return v, err
		}
		v.Alts = merge(v.Alts, a)
	}
	return v, nil
}

// merge appends a form. It joins an enumeration with an enumeration before it.
func merge(alts []Alt, a Alt) []Alt {
	if n := len(alts); n > 0 && len(a.Enum) > 0 && len(alts[n-1].Enum) > 0 {
		alts[n-1].Enum = append(alts[n-1].Enum, a.Enum...)
		return alts
	}
	return append(alts, a)
}

// alt reads a conjunction `a & b` into one form.
func (r *reader) alt(e ast.Expr) (Alt, error) {
	var a Alt
	for _, e := range split(e, token.AND) {
		if err := r.constrain(&a, e); err != nil {
			return a, err
		}
	}
	if a.Kind == "" {
		return a, fmt.Errorf("a value without a kind")
	}
	return a, nil
}

// constrain adds one operand of a conjunction to a form.
func (r *reader) constrain(a *Alt, e ast.Expr) error {
	switch e := e.(type) {
	case *ast.UnaryExpr:
		return r.bound(a, e)
	case *ast.BasicLit:
		c, err := constant(e)
		if err != nil {
			return err
		}
		if s, ok := c.(string); ok {
			a.Kind, a.Enum = "string", append(a.Enum, s)
			return nil
		}
		return fmt.Errorf("the literal %s is not a string", e.Value)
	case *ast.Interpolation:
		a.Kind = "string"
		return a.template(e)
	case *ast.Ident:
		switch e.Name {
		case "string", "bool", "int":
			a.Kind = e.Name
			return nil
		case "_":
			a.Kind = "any"
			return nil
		}
		def := r.defs[e.Name]
		if def == nil {
			return fmt.Errorf("%s is not defined", e.Name)
		}
		inner, err := r.alt(def.Value)
		if err != nil {
			return fmt.Errorf("%s: %w", e.Name, err)
		}
		if a.Kind != "" && a.Kind != inner.Kind {
			return fmt.Errorf("%s is %s, not %s", e.Name, inner.Kind, a.Kind)
		}
		inner.Enum, inner.Match = append(inner.Enum, a.Enum...), append(inner.Match, a.Match...)
		inner.Reject = append(inner.Reject, a.Reject...)
		inner.MinItems = max(inner.MinItems, a.MinItems)
		inner.Made, inner.Replace, inner.Around = a.Made, a.Replace, a.Around
		*a = inner
		a.Def = strings.TrimPrefix(e.Name, "#")
		return nil
	case *ast.CallExpr:
		if sel, ok := e.Fun.(*ast.SelectorExpr); ok && len(e.Args) == 1 {
			if name, _, _ := ast.LabelName(sel.Sel); name == "MinItems" {
				c, err := constant(e.Args[0])
				a.Kind, a.MinItems = "list", int(c.(int64))
				return err
			}
		}
	case *ast.ListLit:
		if item, ok := items(e); ok {
			a.Kind = "list"
			if id, ok := item.(*ast.Ident); ok && id.Name == "#ResourceFields" {
				return nil // its fields depend on its type
			}
			v, err := r.value(item)
			a.Items = &v
			return err
		}
	case *ast.StructLit:
		return r.structure(a, e)
	}
	return fmt.Errorf("%T is not a form that the definitions use", e)
}

// template reads a text with fields in it, such as "/etc/sysctl.d/60-\(name).conf", into Made and Replace.
func (a *Alt) template(e *ast.Interpolation) error {
	text := func(i int) string { return e.Elts[i].(*ast.BasicLit).Value } // every second element is a text
	quotes, skip, _, err := literal.ParseQuotes(text(0), text(len(e.Elts)-1))
	replace := make([][]string, len(e.Elts)/2)
	a.Made = make([]string, len(e.Elts))
	for i := 0; i < len(e.Elts) && err == nil; i++ {
		if i%2 == 0 {
			a.Made[i], err = quotes.Unquote(text(i)[skip:])
			skip = 1
		} else if field, around := optional(e.Elts[i]); around != nil {
			if a.Around == nil {
				a.Around = map[string][]string{}
			}
			a.Made[i], a.Around[field] = field, around
		} else if a.Made[i], replace[i/2], err = operand(e.Elts[i]); replace[i/2] != nil {
			a.Replace = replace
		}
	}
	return err
}

// optional reads *("before" + FIELD + "after") | "otherwise". around is nil for any other expression.
func optional(e ast.Expr) (field string, around []string) {
	choices := split(e, token.OR)
	preferred, ok := choices[0].(*ast.UnaryExpr)
	last, _ := constant(choices[len(choices)-1])
	otherwise, isText := last.(string)
	if !ok || preferred.Op != token.MUL || len(choices) != 2 || !isText {
		return "", nil
	}
	parts := split(preferred.X, token.ADD)
	if len(parts) != 3 {
		return "", nil
	}
	id, ok := parts[1].(*ast.Ident)
	before, _ := constant(parts[0])
	after, _ := constant(parts[2])
	if !ok || before == nil || after == nil {
		return "", nil
	}
	if around = []string{fmt.Sprint(before), fmt.Sprint(after)}; otherwise != "" {
		around = append(around, otherwise)
	}
	return id.Name, around
}

// operand reads the name of a field inside any number of calls of strings.Replace.
func operand(e ast.Expr) (field string, replace []string, err error) {
	if id, ok := e.(*ast.Ident); ok {
		return id.Name, nil, nil
	}
	source, _ := format.Node(e)
	if call, ok := e.(*ast.CallExpr); ok && len(call.Args) == 4 && bytes.HasPrefix(source, []byte("strings.Replace(")) && bytes.HasSuffix(source, []byte(", -1)")) {
		field, replace, err = operand(call.Args[0])
		from, _ := constant(call.Args[1])
		to, _ := constant(call.Args[2])
		if old, _ := from.(string); old != "" && to != nil {
			return field, append(replace, old, fmt.Sprint(to)), err
		}
	}
	return "", nil, errors.New(`between \( and ) only the name of a field can stand, or strings.Replace(FIELD, "old", "new", -1)`)
}

// keyOf returns the fields of an id, from "type:\(key)" or "type:\(key)#\(key)".
func keyOf(made []string) string {
	var keys []string
	for i := 1; i < len(made); i += 2 {
		keys = append(keys, made[i])
	}
	return strings.Join(keys, "#")
}

// structure reads the fields and the label patterns of a struct.
func (r *reader) structure(a *Alt, s *ast.StructLit) error {
	a.Kind = "struct"
	var restricting []string
	for _, d := range s.Elts {
		switch d := d.(type) {
		case *ast.Attribute:
			name, fields := d.Split()
			if name != "restricts" {
				return fmt.Errorf("there is no attribute @%s", name)
			}
			restricting = append(restricting, strings.Fields(strings.ReplaceAll(fields, ",", " "))...)
		case *ast.Ellipsis:
			a.Open = true
		case *ast.EmbedDecl:
		case *ast.Field:
			v, err := r.value(d.Value)
			if list, ok := d.Label.(*ast.ListLit); ok {
				if err != nil {
					return err
				}
				for _, names := range split(list.Elts[0], token.OR) {
					la, err := r.alt(names)
					if err != nil {
						return err
					}
					a.Labels = append(a.Labels, Label{Value: v, Match: la.Match, Reject: la.Reject})
				}
				continue
			}
			name, _, lerr := ast.LabelName(d.Label)
			if lerr != nil {
				return lerr
			}
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			derivable := slices.ContainsFunc(r.types, func(t *ast.Field) bool { return t.Value == s }) && name != "state"
			if derivable && d.Constraint == token.ILLEGAL && v.Default == nil && len(v.Alts) == 1 && len(v.Alts[0].Enum) == 1 {
				v.Alts[0].Made = v.Alts[0].Enum // a constant is derived from no fields
				v.Hint = cmp.Or(v.Hint, strconv.Quote(v.Alts[0].Enum[0]))
			}
			if name == "id" && len(v.Alts) == 1 && v.Alts[0].Made != nil {
				v.Alts[0].ID, v.Alts[0].Made = keyOf(v.Alts[0].Made), nil
			}
			a.Fields = append(a.Fields, FieldValue{Name: name, Required: d.Constraint == token.NOT, Doc: doc(d), Value: v})
		case *ast.Comprehension:
			return fmt.Errorf("a rule across fields (if) cannot be exported; write it in #rules")
		default:
			return fmt.Errorf("%T in a struct", d)
		}
	}
	for _, name := range restricting {
		i := slices.IndexFunc(a.Fields, func(f FieldValue) bool { return f.Name == name })
		if i < 0 {
			return fmt.Errorf("@restricts names %s, which is not a field", name)
		}
		a.Fields[i].Restricts = true
	}
	return nil
}

// bound reads =~, !~, != "", >= and <=.
func (r *reader) bound(a *Alt, e *ast.UnaryExpr) error {
	c, err := constant(e.X)
	if id, ok := e.X.(*ast.Ident); ok && r.defs[id.Name] != nil {
		c, err = constant(r.defs[id.Name].Value)
	}
	if err != nil {
		return err
	}
	switch s, isString := c.(string); {
	case e.Op == token.MAT && isString:
		a.Kind, a.Match = "string", append(a.Match, Pattern(s))
	case e.Op == token.NMAT && isString:
		a.Kind, a.Reject = "string", append(a.Reject, Pattern(s))
	case e.Op == token.NEQ && isString && s == "":
		a.Kind, a.NonEmpty = "string", true
	case e.Op == token.GEQ && !isString:
		a.Min = new(c.(int64))
	case e.Op == token.LEQ && !isString:
		a.Max = new(c.(int64))
	default:
		return fmt.Errorf("the bound %s is not a form that the definitions use", e.Op)
	}
	return nil
}

// split returns the operands of a chain of one operator, without parentheses.
func split(e ast.Expr, op token.Token) []ast.Expr {
	switch x := e.(type) {
	case *ast.ParenExpr:
		return split(x.X, op)
	case *ast.BinaryExpr:
		if x.Op == op {
			return append(split(x.X, op), split(x.Y, op)...)
		}
	}
	return []ast.Expr{e}
}

// hint returns the text of error("…").
func hint(e ast.Expr) (string, bool) {
	call, ok := e.(*ast.CallExpr)
	if !ok || len(call.Args) != 1 {
		return "", false
	}
	if id, ok := call.Fun.(*ast.Ident); !ok || id.Name != "error" {
		return "", false
	}
	s, err := constant(call.Args[0])
	text, ok := s.(string)
	return text, err == nil && ok
}

// constant returns the value of a string, a number or a boolean.
func constant(e ast.Expr) (any, error) {
	if minus, ok := e.(*ast.UnaryExpr); ok && minus.Op == token.SUB {
		if lit, ok := minus.X.(*ast.BasicLit); ok && lit.Kind == token.INT {
			return strconv.ParseInt("-"+lit.Value, 0, 64)
		}
	}
	lit, ok := e.(*ast.BasicLit)
	if !ok {
		return nil, fmt.Errorf("%T is not a literal", e)
	}
	switch lit.Kind {
	case token.STRING:
		return literal.Unquote(lit.Value)
	case token.INT:
		return strconv.ParseInt(lit.Value, 0, 64)
	case token.TRUE, token.FALSE:
		return lit.Kind == token.TRUE, nil
	}
	return nil, fmt.Errorf("%s is not a string, an integer or a boolean", lit.Value)
}
