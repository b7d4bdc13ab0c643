package cuerole

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue"
	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/errors"
	"cuelang.org/go/cue/literal"
	"cuelang.org/go/cue/token"

	"gyrum.ai/engine/catalog/evaluate"
)

// maxProblems is the largest number of problems that a result has.
const maxProblems = 20

// incomplete reports whether an error only says that a value is missing.
func incomplete(err error) bool {
	return !slices.ContainsFunc(errors.Errors(err), func(e errors.Error) bool { return !missing(e) })
}

var missingWords = regexp.MustCompile(`incomplete|undefined field|non-concrete|unresolved disjunction|field is required but not present|ambiguous default`)

// What CUE says about a name that does not exist, a template, a missing package and a missing file.
var (
	notFound   = regexp.MustCompile(`reference "([^"]*)" not found`)
	inTemplate = regexp.MustCompile(`^template: :(\d+)(?::\d+)?: (?:executing "" at )?`)
	noPackage  = regexp.MustCompile(`cannot find package "gyrum\.ai/([^"]+)"`)
	noFile     = regexp.MustCompile(`^open (\S+): .*(?:no such file|not exist)`)
)

func missing(e errors.Error) bool {
	format, args := e.Msg()
	return cue.IsIncomplete(e) || missingWords.MatchString(fmt.Sprintf(format, args...))
}

// explain turns errors of CUE into problems, one for each wrong value. With partial, missing values are no problem.
func (r *role) explain(err error, partial bool) []evaluate.Problem {
	var order []string
	byPath := map[string][]errors.Error{}
	for _, e := range errors.Errors(err) {
		if partial && missing(e) {
			continue
		}
		at := strings.Join(pathOf(e), "\x00")
		if !slices.Contains([]string{"values", "host"}, firstOf(pathOf(e))) {
			at += "\x00" + strconv.Itoa(r.position(e).Line)
		}
		if byPath[at] == nil {
			order = append(order, at)
		}
		byPath[at] = append(byPath[at], e)
	}
	var out []evaluate.Problem
	for _, at := range order {
		ofList := func(list string) bool {
			element, is := strings.CutPrefix(at, list+"\x00")
			return is && element != "" && element[0] >= '0' && element[0] <= '9'
		}
		if strings.HasPrefix(at, "values\x00") && slices.ContainsFunc(order, ofList) {
			continue // the element may differ only from that of another list that the role allows
		}
		p := r.problem(byPath[at])
		same := func(q evaluate.Problem) bool {
			return q.Place == p.Place && q.Message == p.Message && slices.Equal(q.Path, p.Path)
		}
		if !slices.ContainsFunc(out, same) && len(out) < maxProblems {
			out = append(out, p)
		}
	}
	return out
}

// fieldPath returns a path as gyrum's findings write it, such as resources[1].path.
func fieldPath(path []string) string {
	var b strings.Builder
	for i, name := range path {
		if _, err := strconv.Atoi(name); err == nil && i > 0 {
			b.WriteString("[" + name + "]")
			continue
		}
		if i > 0 {
			b.WriteByte('.')
		}
		b.WriteString(name)
	}
	return b.String()
}

// pathOf returns the names that lead to the value that an error is about.
func pathOf(e errors.Error) []string {
	path := slices.Clone(e.Path())
	for i, name := range path {
		if plain, err := strconv.Unquote(name); err == nil {
			path[i] = plain
		}
	}
	return path
}

func firstOf(path []string) string {
	if len(path) == 0 {
		return ""
	}
	return path[0]
}

// problem describes the errors about one value. A value that fits none of several alternatives has an error for each.
func (r *role) problem(errs []errors.Error) evaluate.Problem {
	errs = slices.DeleteFunc(slices.Clone(errs), func(e errors.Error) bool {
		format, _ := e.Msg()
		return len(errs) > 1 && strings.Contains(format, "empty disjunction")
	})
	last := errs[len(errs)-1]
	text := ""
	for inner, ok := errors.Unwrap(last).(errors.Error); ok; inner, ok = errors.Unwrap(last).(errors.Error) {
		if format, args := inner.Msg(); fmt.Sprintf(format, args...) == "" { // a function such as template.Execute has failed
			text = inTemplate.ReplaceAllString(inner.Error(), "line $1 of the template: ")
			break
		}
		last = inner // an error about an expression wraps the error about the value in it
	}
	if text == "" {
		format, args := last.Msg()
		text = fmt.Sprintf(format, args...)
	}
	if path := pathOf(last); firstOf(path) == "values" {
		p := evaluate.Problem{Kind: kindValue, Path: path}
		p.Rule, p.Place = r.rule(path[1:])
		mismatched := func(e errors.Error) bool { format, _ := e.Msg(); return strings.Contains(format, "mismatched types") }
		switch {
		case strings.Contains(text, "not allowed"):
			p.Kind, p.Hint = kindUnknown, r.known(path[1:])
		case missing(last):
			p.Kind = kindMissing
		case strings.Contains(text, "cycle"):
			p.Kind, p.Path, p.Message = kindRole, nil, fieldPath(path)+": the value depends on itself"
		case !slices.ContainsFunc(errs, func(e errors.Error) bool { return !mismatched(e) }):
			p.Kind = kindType
		}
		if p.Kind == kindValue && isOwnMessage(declared(r.values, path[1:]), text) {
			p.Hint = text
		}
		return p
	}
	p := evaluate.Problem{Kind: kindRole, Place: r.position(last)}
	if !last.Position().IsValid() && len(errors.Positions(last)) == 0 {
		p.Place = r.declaration(pathOf(last))
	}
	where := fieldPath(pathOf(last))
	switch {
	case strings.Contains(text, "cycle"):
		p.Message, p.Hint = "a value depends on itself", "take one of the references out"
	case strings.Contains(text, "undefined field"), strings.Contains(text, "incomplete"):
		needs := r.reference(last)
		switch {
		case firstOf(needs) == "values" && declared(r.values, needs[1:]) == nil:
			p.Message, p.Hint = strings.Join(needs, ".")+" is not declared", "declare it under values, with its type, or correct the name"
			return p
		case len(needs) > 1 && needs[len(needs)-1] == "hosts" && firstOf(needs) != "values" && firstOf(needs) != "host":
			p.Hint = "declare gyrum.#Hosts in a top-level field; it can depend only on values and host"
		case firstOf(needs) == "values", firstOf(needs) == "host":
			return evaluate.Problem{Kind: kindMissing, Path: needs, Place: p.Place}
		}
		p.Message = text
	case strings.Contains(text, `reference "host" not found`):
		p.Message, p.Hint = "the role reads its host and does not say so", "write host: _ beside values"
	case notFound.MatchString(text):
		p.Message, p.Hint = text, "declare it in values, or correct the name"
		name := notFound.FindStringSubmatch(text)[1]
		if i := slices.IndexFunc(packages, func(p string) bool { return strings.HasSuffix("/"+p, "/"+name) }); i >= 0 {
			p.Hint = fmt.Sprintf("write import %q below the first line", packages[i])
		}
	case noPackage.MatchString(text):
		name := noPackage.FindStringSubmatch(text)[1]
		p.Message, p.Hint = "there is no package "+name, "write a file with package "+name[strings.LastIndex(name, "/")+1:]+" into that directory, or correct the name"
		return p
	case noFile.MatchString(text):
		p.Message, p.Hint = "there is no file "+noFile.FindStringSubmatch(text)[1]+" beside the role", "create it, or correct the name"
	case strings.Contains(text, "non-concrete value _"):
		p.Message, p.Hint = "a value that is never given", "in {name: name} the field refers to itself; give the variable of the loop another name"
	case strings.Contains(text, "conflicting values") && strings.HasPrefix(where, "resources[") && strings.HasSuffix(where, "].type"):
		p.Message, p.Hint = text, "the body of a for or an if is one resource; for several, write for x in list for r in [{...}, {...}] {r}"
	case strings.Contains(text, "not allowed"):
		p.Kind, p.Message, p.Hint = kindUnknown, "the field "+where+" does not exist", "the fields of a role are "+strings.Join(fields, ", ")
		if len(pathOf(last)) == 2 && strings.Contains(string(r.source), "#Hosts") {
			p.Hint = selectionHint
		}
		return p
	default:
		p.Message = text
	}
	if where != "" && !strings.HasPrefix(p.Message, where) {
		p.Message = where + ": " + p.Message
	}
	return p
}

// isOwnMessage reports whether the declaration of a value, which may be nil, has error(text).
func isOwnMessage(f *ast.Field, text string) (found bool) {
	if f == nil {
		return false
	}
	ast.Walk(f.Value, func(n ast.Node) bool {
		if call, is := n.(*ast.CallExpr); is && slices.Equal(selected(call.Fun), []string{"error"}) && len(call.Args) == 1 {
			if argument, is := call.Args[0].(*ast.BasicLit); is {
				message, _ := literal.Unquote(argument.Value) // only a string can be equal
				found = found || message == text
			}
		}
		return !found
	}, nil)
	return found
}

// position returns the first position of an error that lies in a file of the catalog.
func (r *role) position(e errors.Error) evaluate.Place {
	for _, at := range slices.Concat([]token.Pos{e.Position()}, e.InputPositions(), errors.Positions(e)) {
		if at.IsValid() && strings.Contains(at.Filename(), rolesDir+"/") {
			return r.place(at)
		}
	}
	return evaluate.Place{File: r.file, Line: 1, Column: 1}
}

// declaration returns the place of a field of the role. It is the first line if the role has no such field.
func (r *role) declaration(path []string) evaluate.Place {
	for _, f := range r.instance.Files {
		if field := declared(&ast.StructLit{Elts: f.Decls}, path); field != nil {
			return r.place(field.Pos())
		}
	}
	return r.place(token.NoPos)
}

func (r *role) place(at token.Pos) evaluate.Place {
	if !at.IsValid() {
		return evaluate.Place{File: r.file, Line: 1, Column: 1}
	}
	return evaluate.Place{File: strings.TrimPrefix(at.Filename(), "/"), Line: at.Line(), Column: at.Column()}
}

// reference returns the names of the missing field that an error is about, such as host, labels, site.
func (r *role) reference(e errors.Error) []string {
	var found []string
	at := r.position(e)
	for _, f := range r.instance.Files {
		ast.Walk(f, func(n ast.Node) bool {
			s, ok := n.(*ast.SelectorExpr)
			if !ok {
				return true
			}
			pos := s.Sel.Pos()
			if names := selected(s); names != nil && (r.place(pos) == at || r.place(s.Pos()) == at) {
				found = names
				return false
			}
			return true
		}, nil)
	}
	return found
}

// selected returns the names in an expression such as a.b.c. It returns nil for other expressions.
func selected(e ast.Expr) []string {
	switch e := e.(type) {
	case *ast.Ident:
		return []string{e.Name}
	case *ast.SelectorExpr:
		name, _, err := ast.LabelName(e.Sel)
		if of := selected(e.X); of != nil && err == nil {
			return append(of, name)
		}
	}
	return nil
}

// declared returns the declaration of a field. It is nil if the role declares the field in another way than by its name or by a pattern.
func declared(e ast.Expr, path []string) *ast.Field {
	if len(path) == 0 {
		return nil
	}
	var general *ast.Field
	for _, d := range declarations(e, 0) {
		f, ok := d.(*ast.Field)
		if !ok {
			continue
		}
		_, pattern := f.Label.(*ast.ListLit)
		if name, _, err := ast.LabelName(f.Label); !pattern && (err != nil || name != path[0]) {
			continue
		}
		if len(path) > 1 {
			f = declared(f.Value, path[1:])
		}
		if f != nil && !pattern {
			return f
		}
		if general == nil {
			general = f
		}
	}
	return general
}

// longest is how many names of definitions declarations follows. A definition can refer to itself.
const longest = 10

// declarations returns the fields of a struct, also of those that it embeds or names, and of one among alternatives. followed is the
// number of names that led to the expression.
func declarations(e ast.Expr, followed int) []ast.Decl {
	switch e := e.(type) {
	case *ast.StructLit:
		var out []ast.Decl
		for _, d := range e.Elts {
			if embedded, ok := d.(*ast.EmbedDecl); ok {
				out = append(out, declarations(embedded.Expr, followed)...)
			} else {
				out = append(out, d)
			}
		}
		return out
	case *ast.Ident:
		if named, ok := e.Node.(ast.Expr); ok && followed < longest {
			return declarations(named, followed+1)
		}
	case *ast.CallExpr: // close
		if len(e.Args) == 1 {
			return declarations(e.Args[0], followed)
		}
	case *ast.ParenExpr:
		return declarations(e.X, followed)
	case *ast.UnaryExpr:
		return declarations(e.X, followed)
	case *ast.BinaryExpr:
		return append(declarations(e.X, followed), declarations(e.Y, followed)...)
	}
	return nil
}

// rule returns what the role says about a setting, as it is written, and where. For a setting that has no declaration, it is
// the place of what contains it.
func (r *role) rule(path []string) (string, evaluate.Place) {
	for n := len(path); n > 0; n-- {
		f := declared(r.values, path[:n])
		if f == nil {
			continue
		}
		text := ""
		if from, to := extent(f.Value); n == len(path) && from.IsValid() && to.IsValid() && to.Offset() <= len(r.source) && from.Offset() < to.Offset() {
			text = nextField.ReplaceAllString(string(r.source[from.Offset():to.Offset()]), "$1, $2")
			text = strings.Join(strings.Fields(text), " ")
		}
		if len(text) > 100 || strings.Contains(text, "//") {
			text = ""
		}
		return text, r.place(f.Pos())
	}
	return "", r.place(r.values.Pos())
}

// nextField matches the end of a line that separates two fields.
var nextField = regexp.MustCompile(`([^\s{(\[,|&])\s*\n\s*([^\s})\]])`)

// extent returns where an expression begins and ends in its file.
func extent(e ast.Expr) (from, to token.Pos) {
	if s, ok := e.(*ast.StructLit); ok && !s.Lbrace.IsValid() && len(s.Elts) == 1 { // a: b: c
		if f, ok := s.Elts[0].(*ast.Field); ok {
			_, to = extent(f.Value)
			return f.Pos(), to
		}
	}
	return e.Pos(), e.End()
}

// known returns the names of the settings beside an unknown one, separated by commas.
func (r *role) known(path []string) string {
	within := r.values
	if len(path) > 1 {
		f := declared(r.values, path[:len(path)-1])
		if f == nil {
			return ""
		}
		within = f.Value
	}
	var names []string
	for _, d := range declarations(within, 0) {
		if f, ok := d.(*ast.Field); ok {
			if name, _, err := ast.LabelName(f.Label); err == nil && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	return strings.Join(names, ", ")
}
