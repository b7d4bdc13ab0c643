package document

import (
	"fmt"
	"slices"
	"sort"
	"strconv"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

const (
	noBreakSpace   = "a no-break space (U+00A0) in place of a space"
	foreignComment = "a comment that begins with //"
)

var (
	slashComment = lazy.Regexp(`^\s*//`)
	yamlError    = lazy.Regexp(`(?s)^(?:yaml: )?(?:line (\d+): )?(.*)$`)
	// barePlaceholder matches a line with a placeholder in a plain scalar of a flow collection.
	barePlaceholder = lazy.Regexp(`^[^"'#]*?[\[{,](?:[^"'#]|"[^"]*"|'[^']*')*?(\$\{(?:value|host|each):)`)
	// blockHeader matches a line that begins a block scalar without an indentation indicator.
	blockHeader = lazy.Regexp(`^((?: *- )* *)(.*: +)?(?:[&!]\S* +)*([|>])([+-]?)[ \t]*(?:#.*)?$`)
)

// failed reports an error of yaml.v3 at the line that causes it. yaml.v3 often names the start of the enclosing collection, or the
// line before that.
func (p *parser) failed(err error) {
	s := &p.file.source
	m := yamlError().FindStringSubmatch(err.Error())
	line, _ := strconv.Atoi(m[1])
	rule, text, hint := RuleSyntax, m[2], "check quotes, brackets and indentation here and in the lines above"
	says := func(part string) bool { return strings.Contains(m[2], part) }
	switch {
	case says("expected ',' or"), says("expected node content"):
		for n := line + 1; n <= min(line+20, len(s.starts)); n++ {
			if at := barePlaceholder().FindStringSubmatchIndex(s.line(n)); at != nil && s.firstFailing(line, err) >= n {
				p.Add(n, at[2]+1, rule, "", "inside [ ] or { }, a placeholder needs quotes", `write "${...}"`)
				return
			}
		}
		if at := s.needsQuotes(line + 1); at >= 0 {
			line, column := s.position(at)
			p.Add(line, column, rule, "", "inside [ ] or { }, a value with a ? or a leading : cannot be read", "put the value in quotes")
			return
		}
		line++
	case !says("end of stream") && !says("expected ':'"):
		line = s.firstFailing(line, err)
	}
	line = min(max(line, 1), s.lineAt(len(s.text)-1))
	column := 1 + spaces(s.line(line))
	comment := 0
	for n := line + 1; n >= max(1, line-2); n-- {
		if slashComment().MatchString(s.line(n)) && (n == 1 || strings.HasPrefix(s.text, "{")) {
			comment = n
		}
	}
	switch header, indicator := s.needsIndicator(line); {
	case says("unknown anchor"): // the error quotes the name, which may be a password
		rule, text, hint = "R12", "an alias (*name) without an anchor", "define &name above it, or put the value in quotes where it is meant to be text"
		column = 1 + max(0, slices.Index([]rune(s.line(line)), '*'))
	case says("undefined tag handle"):
		rule, text, hint = "R12", "a tag (!name) that gyrum does not know", "delete it, or put the value in quotes where it is meant to be text"
	case p.unquotedJinja(line) != "":
		text, hint = jinjaMessage, p.unquotedJinja(line)
	case strings.HasPrefix(s.line(line), "```"):
		text, hint = "a Markdown code fence", "delete the lines that begin with ```"
	case comment > 0:
		line, text, hint = comment, foreignComment, "begin it with #"
	case indicator != "":
		text, hint = "the first line of the block begins with a tab or with extra spaces", fmt.Sprintf("state its indentation in line %d: write %s", header, indicator)
	case s.tabbed[line]:
		rule, text, hint = "R12", "a tab in the indentation", "indent with spaces"
		column = 1 + strings.IndexByte(s.line(line), '\t')
	case p.nbsp > 0 && (line == p.nbsp || line == p.nbsp+1):
		line, rule, text, hint = p.nbsp, "R12", noBreakSpace, "write ordinary spaces"
	case says("incompatible YAML"):
		text, hint = "an unsupported %YAML directive", "delete the line; gyrum reads YAML 1.1 and 1.2"
	case says("escape"), says("hexdecimal"):
		hint = `put the value in single quotes, or write \\ for a backslash`
	case says("mapping values are not allowed"):
		hint = "check the indentation, and put a string with a colon in quotes"
	case says("cannot start any token"), says("alphabetic or numeric"):
		hint = "put a string that begins with such a character in quotes"
	case says("did not find expected key"), says("could not find expected ':'"):
		hint = "check the indentation of this line and of the ones above"
	}
	p.Add(line, column, rule, "", text, hint)
}

// firstFailing returns the line that ends the shortest part of the text with the same error, or from if there is none.
func (s *source) firstFailing(from int, failure error) int {
	line := from + sort.Search(len(s.starts)-from+1, func(i int) bool {
		_, err := documents(s.text[:s.start(from+i+1)])
		return err != nil && err.Error() == failure.Error()
	})
	if line > len(s.starts) {
		return from
	}
	return line
}

// needsQuotes returns the offset of a plain scalar that yaml.v3 cannot read in the flow collection at a line, or -1.
func (s *source) needsQuotes(line int) int {
	found := -1
	rest := source{text: "[" + s.line(line)} // the collection may have begun in an earlier line
	visit := func(at int, token string) {
		afterKey := at > 0 && s.text[at-1] == '"'
		if found < 0 && len(token) > 1 && !afterKey && !strings.ContainsAny(token[:1], `"'#`) && (token[0] == ':' || strings.Contains(token, "?")) {
			found = at
		}
	}
	rest.flow(0, func(at int, token string) { visit(s.start(line)+at-1, token) })
	if strings.ContainsAny(s.line(line), "[{") {
		s.flow(s.start(line), visit)
	}
	return found
}

// needsIndicator returns the header of the block scalar that a line belongs to, if the block lacks an indentation indicator.
func (s *source) needsIndicator(line int) (header int, indicator string) {
	indent := spaces(s.line(line))
	header = line - 1
	for header > 0 && (spaces(s.line(header)) > indent || strings.TrimSpace(s.line(header)) == "") {
		header--
	}
	m := blockHeader().FindStringSubmatch(s.line(header))
	if m == nil {
		return 0, ""
	}
	if indent -= len(m[1]); m[2] == "" { // an item counts from its dash
		indent += 2
	}
	if indent < 1 || indent > 9 {
		return 0, ""
	}
	return header, m[3] + strconv.Itoa(indent) + m[4]
}
