package cuerole

import (
	"fmt"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"cuelang.org/go/cue/ast"
	"cuelang.org/go/cue/errors"
	"cuelang.org/go/cue/parser"
	"cuelang.org/go/cue/token"

	"gyrum.ai/engine/catalog/evaluate"
)

// The kinds of problems, in the words of gyrum's findings.
const (
	kindSyntax  = "syntax"
	kindUnknown = "unknown-field"
	kindMissing = "missing-field"
	kindType    = "wrong-type"
	kindValue   = "wrong-value"
	kindRole    = "cue-role"
)

// packages are the packages of CUE that a role may import. The result of each depends only on its arguments.
var packages = []string{"crypto/sha256", "encoding/base64", "encoding/hex", "encoding/json", "encoding/yaml", "list", "math", "net", "path", "regexp",
	"strconv", "strings", "struct", "text/template", "time"}

// shared matches the import of a package of the same catalog. It lies below host-roles/, whatever the module is called.
var shared = regexp.MustCompile(`^[^"]*\.[^"/]*(/[^"]*)?/(` + rolesDir + `/[^"]+)$`)

// hyphenated matches a package with the name of a role that is no name in CUE.
var hyphenated = regexp.MustCompile(`^package\s+\w+-`)

// lineOf returns a line of a text. The first is 1.
func lineOf(text []byte, n int) string {
	if lines := strings.Split(string(text), "\n"); n > 0 && n <= len(lines) {
		return lines[n-1]
	}
	return ""
}

// checkSource checks what a CUE file may use, before anything of it is evaluated. It returns the text with the imports of
// shared packages as loadRoles provides them.
func checkSource(name string, text []byte) ([]byte, []evaluate.Problem) {
	f, err := parser.ParseFile(name, text, parser.ParseComments)
	role := strings.TrimSuffix(path.Base(name), ".cue")
	if err != nil {
		found := syntax(name, err)
		if first := &found[0]; hyphenated.MatchString(lineOf(text, first.Line)) { // the other errors come from this one
			first.Message, first.Hint = "the name of a package has no hyphens", "write package "+Package(role)
			found = found[:1]
		}
		return text, found
	}
	var problems []evaluate.Problem
	say := func(at token.Pos, message, hint string) {
		p := evaluate.Problem{Kind: kindRole, Message: message, Hint: hint, Place: evaluate.Place{File: name, Line: 1, Column: 1}}
		if at.IsValid() {
			p.Line, p.Column = at.Line(), at.Column()
		}
		problems = append(problems, p)
	}
	if want := Package(role); path.Dir(name) == rolesDir && f.PackageName() != want {
		if !ast.IsValidIdent(want) {
			say(token.NoPos, "a role in CUE has a name that begins with a letter", "rename the role, or write it in YAML")
		} else {
			say(token.NoPos, "the file does not belong to the package "+want, "write package "+want+" in the first line")
		}
	}
	type edit struct {
		from, to int
		text     string
	}
	var edits []edit
	for spec := range f.ImportSpecs() {
		imported, _ := strconv.Unquote(spec.Path.Value)
		plain, _, _ := strings.Cut(imported, ":")
		switch {
		case slices.Contains(packages, imported), plain == "gyrum.ai/cue":
		case shared.MatchString(plain):
			at := spec.Path.Pos().Offset()
			edits = append(edits, edit{at, at + len(spec.Path.Value), strconv.Quote("gyrum.ai/" + shared.FindStringSubmatch(imported)[2])})
		default:
			say(spec.Path.Pos(), fmt.Sprintf("a role cannot import %q", imported), "import a package below "+rolesDir+"/ of this catalog, or one of "+strings.Join(packages, ", "))
		}
	}
	embeds := false
	ast.Walk(f, func(n ast.Node) bool {
		a, ok := n.(*ast.Attribute)
		if !ok {
			return true
		}
		switch key, body := a.Split(); {
		case key == "extern" && body == "embed":
			embeds = true
		case key == "embed" && !embeds: // CUE ignores it
			say(a.Pos(), "@embed has no effect without @extern(embed)", "write @extern(embed) in the first line, above package "+f.PackageName())
		case key == "embed":
			if !strings.Contains(body, `"`+role+`/`) && !strings.Contains(body, "="+role+"/") || strings.Contains(body, "..") {
				say(a.Pos(), "a role embeds only files of its own directory", fmt.Sprintf("put the file into %s/%s/ and write @embed(file=%q, type=text)", rolesDir, role, role+"/NAME"))
			}
		default:
			say(a.Pos(), "a role cannot use @"+key, "its result would depend on the machine; declare a field in values, and let the host set it")
		}
		return true
	}, nil)
	for _, e := range slices.Backward(edits) {
		text = slices.Concat(text[:e.from], []byte(e.text), text[e.to:])
	}
	return text, problems
}

// syntax returns the first errors of the parser.
func syntax(name string, err error) []evaluate.Problem {
	var out []evaluate.Problem
	for _, e := range errors.Errors(err) {
		format, args := e.Msg()
		p := evaluate.Problem{Kind: kindSyntax, Message: fmt.Sprintf(format, args...), Hint: "check quotes, brackets and commas here and in the line above",
			Place: evaluate.Place{File: name, Line: 1, Column: 1}}
		if at := e.Position(); at.IsValid() {
			p.Line, p.Column = at.Line(), at.Column()
		}
		if strings.Contains(p.Message, "illegal integer number") {
			p.Message, p.Hint = "a number that begins with 0", `put it in quotes: "0644"`
		}
		if out = append(out, p); len(out) == 3 {
			break
		}
	}
	return out
}
