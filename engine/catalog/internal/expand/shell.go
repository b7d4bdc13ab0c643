package expand

import (
	"cmp"
	"errors"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/syntax"

	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

const (
	// commandFlag begins an argument of su that has the script in it.
	commandFlag = "--command="
	// healthCommand is the path of the only shell command inside a mapping.
	healthCommand = ".health.run"
	// lookBack is how many words or placeholders before a placeholder are examined. It keeps a long command linear.
	lookBack = 16
)

var (
	// beforeScript matches the words before the script of sh -c, su -c, runuser -c or flock -c. Each word ends with NUL.
	beforeScript = lazy.Regexp(strings.NewReplacer(" ", `\x00`, "WORD", `[^\x00]*`, "FLAG", `(-[a-zA-Z]*c[a-zA-Z]*|--command)`).Replace(
		`(^|[ /])((a|ba|da|k|z)?sh ([-+]WORD |[-+][a-z]*[oO] WORD )*FLAG ([-+]WORD |[-+][a-z]*[oO] WORD )*` +
			`|(su|runuser) (-WORD |(-[sgG]|--shell|--group) WORD )*(WORD )?(-WORD |(-[sgG]|--shell|--group) WORD )*FLAG ` +
			`|flock (-WORD |[0-9.]+ )*WORD FLAG )$`))
)

// runByShell reports whether a string in a field of a type is a shell command.
func runByShell(t *schema.Type, field string) bool {
	return field == "run" || field == "validate" || field == "command" && t.Def.Field("schedule") != nil
}

// isScript reports whether an argument that follows some words of a command is a script for a shell.
func isScript(words []string, arg string) bool {
	before := strings.Join(words[max(0, len(words)-lookBack):], "\x00") + "\x00"
	if strings.HasPrefix(arg, commandFlag) {
		before += "--command\x00"
	}
	return beforeScript().MatchString(before)
}

// standIn takes the place of each placeholder while a command is parsed. It is an ordinary character of a word, but of no name.
const standIn = "%"

var errSecondShell = errors.New(`a second shell would read the value as code; pass it as an argument, as in sh -c 'touch "$1"' sh ${value:a}, or write the command as a list`)

func cannotQuote(where string) error {
	return errors.New("a value cannot be quoted " + where + "; assign it to a shell variable in the first line, as in v=${value:a}, and use \"$v\" here")
}

// quoteForShell changes the literals of a command so that each placeholder is in single quotes. It refuses a placeholder where quotes
// would not protect it.
func quoteForShell(t text) error {
	places, err := findPlaces(t)
	if err != nil {
		return err
	}
	for i, p := range places {
		if err := p.check(t.literals[i]); err != nil {
			return err
		}
	}
	for i, p := range places {
		switch p.quote() {
		case '\'':
		case '"':
			t.literals[i] += `"'`
			t.literals[i+1] = `'"` + t.literals[i+1]
		default:
			t.literals[i] += "'"
			t.literals[i+1] = "'" + t.literals[i+1]
		}
	}
	return nil
}

// place is where a placeholder is in a command.
type place struct {
	offset uint
	// around has the nodes that contain the placeholder, from the whole command to a literal text.
	around []syntax.Node
	// afterDollarQuote is set after $'...', whose end differs between shells.
	afterDollarQuote bool
}

// findPlaces parses a command, and returns the place of each placeholder.
func findPlaces(t text) ([]place, error) {
	// The parser takes a carriage return for white space, and shells do not.
	source := strings.ReplaceAll(strings.Join(t.literals, standIn), "\r", "r")
	file, err := syntax.NewParser(syntax.Variant(syntax.LangBash)).Parse(strings.NewReader(source), "")
	if err != nil {
		file, err = syntax.NewParser(syntax.Variant(syntax.LangPOSIX)).Parse(strings.NewReader(source), "")
	}
	if err != nil {
		return nil, cannotQuote("in a command that the shell cannot parse, or in its arithmetic (" + strings.ReplaceAll(err.Error(), "; ", ", ") + ")")
	}

	places := make([]place, len(t.refs))
	offset := 0
	for i := range places {
		offset += len(t.literals[i])
		places[i].offset = uint(offset)
		offset += len(standIn)
	}
	from := func(at syntax.Pos) int {
		i, _ := slices.BinarySearchFunc(places, at.Offset(), func(p place, offset uint) int { return cmp.Compare(p.offset, offset) })
		return i
	}

	var stack []syntax.Node
	firstAfterDollarQuote := len(places)
	syntax.Walk(file, func(n syntax.Node) bool {
		if n == nil {
			stack = stack[:len(stack)-1]
			return true
		}
		stack = append(stack, n)
		quoted, isQuoted := n.(*syntax.SglQuoted)
		if isQuoted && quoted.Dollar {
			firstAfterDollarQuote = min(firstAfterDollarQuote, from(n.Pos()))
		}
		if _, isLiteral := n.(*syntax.Lit); isLiteral || isQuoted {
			for i := from(n.Pos()); i < from(n.End()); i++ {
				places[i].around = slices.Clone(stack)
			}
		}
		return true
	})
	for i := firstAfterDollarQuote; i < len(places); i++ {
		places[i].afterDollarQuote = true
	}
	return places, nil
}

// quote returns the quote that is open at the place, or 0.
func (p place) quote() byte {
	if _, is := p.around[len(p.around)-1].(*syntax.SglQuoted); is {
		return '\''
	}
	if _, is := p.around[len(p.around)-2].(*syntax.DblQuoted); is {
		return '"'
	}
	return 0
}

// check returns an error if quotes would not protect a value at the place. before is the text since the previous placeholder.
func (p place) check(before string) error {
	if p.around == nil {
		return cannotQuote("in a comment, or as a part of the shell's syntax")
	}
	if p.afterDollarQuote {
		return cannotQuote("in or after $'...'")
	}
	if last := unescapedEnd(before); last != "" && p.quote() != '\'' {
		return cannotQuote("directly after " + last)
	}
	for i, n := range p.around {
		if where := unprotected(n, p.around[min(i+1, len(p.around)-1)]); where != "" {
			return cannotQuote(where)
		}
	}
	if p.isReadAgain() {
		return errSecondShell
	}
	return nil
}

// unescapedEnd returns the backslash or the dollar sign in which a text ends, unless a backslash escapes it.
func unescapedEnd(text string) string {
	rest, isDollar := strings.CutSuffix(text, "$")
	isEscaped := (len(rest)-len(strings.TrimRight(rest, `\`)))%2 == 1
	switch {
	case isDollar && !isEscaped:
		return "$"
	case !isDollar && isEscaped:
		return `\`
	}
	return ""
}

// unprotected returns the construct that a node is, if quotes in its part do not make a value plain text.
func unprotected(n, part syntax.Node) string {
	const arithmetic = "in arithmetic"
	switch n := n.(type) {
	case *syntax.CmdSubst:
		if n.Backquotes {
			return "in backticks"
		}
	case *syntax.ParamExp:
		return "in ${...}"
	case *syntax.ExtGlob:
		return "in an extended pattern"
	case *syntax.ArithmExp, *syntax.ArithmCmd, *syntax.LetClause, *syntax.CStyleLoop:
		return arithmetic
	case *syntax.Assign:
		if n.Index != nil && syntax.Node(n.Index) == part {
			return arithmetic
		}
	case *syntax.BinaryTest:
		if slices.Contains([]syntax.BinTestOperator{syntax.TsEql, syntax.TsNeq, syntax.TsLeq, syntax.TsGeq, syntax.TsLss, syntax.TsGtr}, n.Op) {
			return arithmetic
		}
	case *syntax.Redirect:
		if n.Op == syntax.Hdoc || n.Op == syntax.DashHdoc {
			return "in a here-document"
		}
	}
	return ""
}

// isReadAgain reports whether the value would be a part of a script that a shell gets without the quotes. A value can be the whole
// script of sh -c.
func (p place) isReadAgain() bool {
	for i := len(p.around) - 2; i >= 0; i-- {
		statement, isStatement := p.around[i].(*syntax.Stmt)
		if !isStatement {
			continue
		}
		call, isCall := statement.Cmd.(*syntax.CallExpr)
		if !isCall {
			return false
		}
		words := wordsOf(call)
		if redirect, is := p.around[i+1].(*syntax.Redirect); is {
			return redirect.Op == syntax.WordHdoc && readsScriptFromInput(words)
		}
		at := slices.IndexFunc(call.Args, func(w *syntax.Word) bool { return syntax.Node(w) == p.around[i+2] })
		if at < 0 {
			return false // an assignment before the command
		}
		isPrinted := slices.Contains([]string{"echo", "printf"}, words[0])
		isWholeOutput := len(words) == 2 && words[1] == standIn
		if isPrinted && !isWholeOutput && p.feedsShell(i) {
			return true
		}
		return isEvaluated(words[:at]) || words[at] != standIn && isScript(words[:at], words[at])
	}
	return false
}

// feedsShell reports whether the output of the statement at an index of around is piped into a shell.
func (p place) feedsShell(statement int) bool {
	pipe, is := p.around[statement-1].(*syntax.BinaryCmd)
	if !is || pipe.Op != syntax.Pipe || syntax.Node(pipe.X) != p.around[statement] {
		return false
	}
	reader, is := pipe.Y.Cmd.(*syntax.CallExpr)
	return is && readsScriptFromInput(wordsOf(reader))
}

// readsScriptFromInput reports whether a command is a shell with nothing but options.
func readsScriptFromInput(words []string) bool {
	operands := slices.DeleteFunc(slices.Clone(words), func(word string) bool { return strings.HasPrefix(word, "-") })
	return len(operands) == 1 && isScript([]string{operands[0], "-c"}, "")
}

// isEvaluated reports whether the shell itself runs the argument that follows some words of a command as code.
func isEvaluated(before []string) bool {
	for len(before) > 0 && slices.Contains([]string{"command", "builtin", "-p", "--"}, before[0]) {
		before = before[1:]
	}
	if len(before) == 0 {
		return false
	}
	isFirstOperand := len(before) == 1 || len(before) == 2 && before[1] == "--"
	return before[0] == "eval" || before[0] == "alias" || before[0] == "trap" && isFirstOperand
}

// wordsOf returns the words of a command without their quotes. An expansion in a word becomes an x.
func wordsOf(call *syntax.CallExpr) []string {
	words := make([]string, len(call.Args))
	for i, word := range call.Args {
		words[i] = unquoted(word.Parts)
	}
	return words
}

func unquoted(parts []syntax.WordPart) string {
	var word strings.Builder
	for _, part := range parts {
		switch part := part.(type) {
		case *syntax.Lit:
			word.WriteString(strings.ReplaceAll(part.Value, `\`, ""))
		case *syntax.SglQuoted:
			word.WriteString(part.Value)
		case *syntax.DblQuoted:
			word.WriteString(unquoted(part.Parts))
		default:
			word.WriteByte('x')
		}
	}
	return word.String()
}
