package expand

import (
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog/internal/inventory"
	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/manifest/schema"
	"gyrum.ai/internal/util/lazy"
)

// unitSyntax has the characters that can mean something in a setting of systemd.
const unitSyntax = "%\\\"'$ \t\n\r"

// insertion is a text that was written into a resource without a filter.
type insertion struct {
	resource     int
	in           *expr
	before, text string
	// from is the value. It has no node if a template has written the text.
	from datum
}

func (r *renderer) noteUnescaped(e *expr, before, text string, from datum) {
	isFileText := e.lead != "" || e.at == ".content" || e.at == ".line" || e.at == ".block"
	if isFileText && strings.ContainsAny(text, unitSyntax) {
		r.unescaped = append(r.unescaped, insertion{len(r.resources), e, before, text, from})
	}
}

// unitReading returns what systemd makes of a text in a setting other than the text itself, or "". unit is the text of the file.
func unitReading(setting placeholder.UnitSetting, text, unit string) string {
	if setting.IsCommand() {
		text = withoutMeantSyntax(setting, text, unit)
	}
	isInside := func(quote string) bool { return strings.Count(setting.Value, quote)%2 == 1 }
	isQuoted := isInside(`"`) || isInside(`'`)
	isVariable := setting.Key == "Environment" && strings.Contains(setting.Value, "=")
	switch {
	case setting.Key == "": // the value has whole lines
		return ""
	case hasSpecifier(text):
		return "expands % as a specifier"
	case strings.ContainsAny(strings.TrimSuffix(text, "\n"), "\n\r"):
		return "ends the setting at the line break"
	case !setting.HasWords():
		return ""
	case strings.Contains(text, `\`):
		return "reads the backslash as an escape"
	case setting.IsCommand() && hasVariable(setting.Value, text, isQuoted):
		return "expands $ as a variable"
	case isInside(`"`) && strings.Contains(text, `"`), isInside(`'`) && strings.Contains(text, `'`):
		return "ends the quoted word at the quote"
	case isVariable && !isQuoted && strings.ContainsAny(text, " \t\"'"):
		return "splits the variable at spaces and removes quotes"
	}
	return ""
}

var (
	// upperVariable matches $NAME and ${NAME} with a name in capital letters.
	upperVariable = lazy.Regexp(`\$(?:\{[A-Z_][A-Z0-9_]*\}|[A-Z_][A-Z0-9_]*\b)`)
	// commandSyntax removes the variables and the escapes of a command line.
	commandSyntax = strings.NewReplacer("%%", "_", `\\`, "_", `\"`, "_", `\'`, "_", "$", "_")
)

// withoutMeantSyntax returns a text in a command without what is evidently written for systemd. A text that has the program and its
// arguments is a command line. Any other text can name the variables that the unit sets.
func withoutMeantSyntax(setting placeholder.UnitSetting, text, unit string) string {
	const blanks = " \t"
	isInProgram := !strings.ContainsAny(strings.TrimLeft(setting.Value, blanks), blanks+`"'`)
	if isInProgram && strings.ContainsAny(text, blanks) {
		return commandSyntax.Replace(text)
	}
	return upperVariable().ReplaceAllStringFunc(text, func(variable string) string {
		name := strings.Trim(variable, "${}")
		if strings.Contains(unit, "EnvironmentFile=") || strings.Contains(unit, name+"=") {
			return "_"
		}
		return variable
	})
}

// hasVariable reports whether a text in a command has a $ that does not stay. Outside of quotes, which may hold a script, systemd
// keeps a single one inside a word. before is the command up to the text.
func hasVariable(before, text string, isQuoted bool) bool {
	if isQuoted || strings.ContainsAny(text, `"'`) {
		return strings.Contains(text, "$")
	}
	before = " " + before
	joined := before[len(before)-1:] + text
	return slices.ContainsFunc([]string{"${", "$$", " $", "\t$"}, func(start string) bool { return strings.Contains(joined, start) })
}

// hasSpecifier reports whether systemd would replace a percent sign. It keeps one that no letter, digit or percent sign follows.
func hasSpecifier(text string) bool {
	for i := 0; i+1 < len(text); i++ {
		next := text[i+1]
		isLetter := next|0x20 >= 'a' && next|0x20 <= 'z'
		isDigit := next >= '0' && next <= '9'
		if text[i] == '%' && (isLetter || isDigit || next == '%') {
			return true
		}
	}
	return false
}

// Review adds to a decoded manifest what only the role's values show: values that systemd would not take as text, and placeholders
// in places that are not expanded.
func (res *Result) Review(decoded *manifest.Role, report *document.Report) {
	if res.by == nil {
		return
	}
	decoded.Pitfalls = slices.Concat(decoded.Pitfalls, res.by.role.slips, res.by.falseTexts(),
		res.by.unknownDatabases(), res.by.strayValues())
	inserted := map[int][]insertion{}
	for _, ins := range res.by.unescaped {
		inserted[ins.resource] = append(inserted[ins.resource], ins)
	}
	for i := range decoded.Resources {
		d := &decoded.Resources[i]
		if len(d.Wrong) > 0 {
			continue
		}
		if d.Content != nil && d.Content.Source != "" {
			decoded.Pitfalls = append(decoded.Pitfalls, res.by.role.checkSource(d, report)...)
		}
		if len(inserted[d.Index]) > 0 && d.IsUnitFile() {
			decoded.Pitfalls = append(decoded.Pitfalls, res.by.unitPitfalls(d, inserted[d.Index])...)
		}
		if action := res.by.actions[d.Index]; action != "" {
			decoded.Pitfalls = append(decoded.Pitfalls, manifest.Pitfall{Of: d, Rule: manifest.RulePlaceholder, OfValue: true,
				Message: "only a template expands {{." + action + "}}, so it stays literal text", Hint: "write " + asPlaceholder(action) + ", or move the text into a template"})
		}
	}
}

// unitPitfalls returns a warning for the first value in a unit file that systemd would not take as text.
func (r *renderer) unitPitfalls(d *manifest.Declared, insertions []insertion) []manifest.Pitfall {
	unit := d.Node.Str("content") + d.Node.Str("block")
	for _, ins := range insertions {
		setting := placeholder.UnitSettingAt(ins.in.lead + ins.before)
		if unitReading(setting, ins.text, unit) == "" {
			continue
		}
		from, advice := ins.from, "add |systemd to the placeholder to keep it as text, or |raw"
		if from.Node == nil {
			advice = "pipe it to systemd in the template to keep it as text, or to raw"
			from = datum{r.values, []string{"values"}}.search(func(n *document.Node) bool {
				return n.Kind == schema.String && unitReading(setting, n.Text, unit) != "" && strings.Contains(ins.text, n.Text)
			})
		}
		if from.Node == nil {
			continue // the template has made the text itself
		}
		o := r.origin(from)
		return []manifest.Pitfall{{Of: d, Rule: manifest.RulePlaceholder, Uncertain: true, OfValue: true,
			Message: fmt.Sprintf("%s (%s:%d) is not text in %s=: systemd %s", o.name, o.File, o.Line, schema.Clip(setting.Key), unitReading(setting, from.Text, unit)),
			Hint:    advice + " if it is meant as systemd's syntax"}}
	}
	return nil
}

// search returns the first part of a datum that is wanted. The result has no node if there is none.
func (d datum) search(wanted func(*document.Node) bool) datum {
	if wanted(d.Node) {
		return d
	}
	for i, n := range d.Items {
		if found := d.below(fmt.Sprint(i), n).search(wanted); found.Node != nil {
			return found
		}
	}
	for _, f := range d.Fields {
		if found := d.below(f.Name, f.Value).search(wanted); found.Node != nil {
			return found
		}
	}
	return datum{}
}

// misplaced is a placeholder in a file that is copied as it is.
type misplaced struct {
	line int
	ref  *ref
	// stray is the first reference of another kind, if the file has no such placeholder.
	stray string
}

// checkSource reports a placeholder in the source of a resource. It is an error if the role has what it names. It returns the
// warning about the syntax of a template there.
func (ro *Role) checkSource(d *manifest.Declared, report *document.Report) []manifest.Pitfall {
	cached, known := ro.sources.Load(d.Content.Source)
	if !known {
		cached, _ = ro.sources.LoadOrStore(d.Content.Source, ro.firstPlaceholder(d.Content))
	}
	found := cached.(misplaced)
	if found.stray != "" {
		p := slip(d.Pos, fmt.Sprintf("a source is copied as it is, so %s in %s:%d stays literal text", found.stray,
			d.Content.Source, found.line),
			`write template in place of source; for the literal text, write {{"{{"}} in a template`)
		p.Of = d
		return []manifest.Pitfall{p}
	}
	if found.ref == nil {
		return nil
	}
	report.AddIn(d.Content.Source, found.line, 1, manifest.RulePlaceholder, "", "a source is copied as it is, so ${"+found.ref.String()+"} would stay literal text",
		fmt.Sprintf(`write template in place of source in %s:%d, and %s here; for the literal text, write {{"$"}} in place of the $ in a template`, ro.File, d.Pos.Line, asAction(found.ref)))
	if !ro.has(found.ref) {
		report.Findings[len(report.Findings)-1].Severity = document.SeverityWarn
	}
	return nil
}

// firstPlaceholder returns the first placeholder of a text file that names something in the role, or else the first for any value.
func (ro *Role) firstPlaceholder(content *drift.Content) (found misplaced) {
	if content.Size > maxTemplate {
		return found
	}
	raw, _ := content.Open() // the check of the resource reports errors
	source := string(raw)
	hasSyntax := strings.Contains(source, "${") || strings.Contains(source, "{{")
	if !hasSyntax || strings.Contains(source, "\x00") {
		return found
	}
	number, hasOwnValue := 0, HasShellValue(source)
	for line := range strings.Lines(source) {
		number++
		t, _ := parseText(line)
		for _, r := range t.refs {
			if ro.has(r) {
				return misplaced{line: number, ref: r}
			}
			if found.ref == nil && r.scope == scopeValue && !hasOwnValue {
				found = misplaced{line: number, ref: r}
			}
		}
		if found == (misplaced{}) {
			found = ro.misplacedStray(line, number)
		}
	}
	return found
}

// misplacedStray returns the first stray reference in a line of a source. The result is empty if there is none.
func (ro *Role) misplacedStray(line string, number int) misplaced {
	stray := ro.stray(line, true, true)
	if stray == "" {
		return misplaced{}
	}
	return misplaced{line: number, stray: stray}
}

// shellValue matches an assignment to a shell's variable value, and its uses that cannot be placeholders.
var shellValue = lazy.Regexp(`(?m)(?:^|[;(])[ \t]*(?:local )?values?=|\$values?\b|\$\{#?values?[}#%/\[]|\bfor values? in |\bread(?: -\w+)* values?\b`)

// HasShellValue reports whether a script has a variable named value, so that ${value:offset} is a part of that variable.
func HasShellValue(source string) bool { return shellValue().MatchString(source) }

// HasOwnPlaceholder reports whether a text has a placeholder that is not another program's, as the
// shell's ${value:2} and Spring's ${host:localhost} are.
func HasOwnPlaceholder(text string) bool {
	parsed, _ := parseText(text)
	return slices.ContainsFunc(parsed.refs, func(r *ref) bool {
		if r.scope == scopeValue {
			return !HasShellValue(text)
		}
		isHostValue := r.scope == scopeHost && r.path[0] == "values"
		return isHostValue || new(Role).has(r)
	})
}

// has reports whether a reference begins with something that exists. The shell's ${host:offset} does not.
func (ro *Role) has(r *ref) bool {
	switch r.scope {
	case scopeValue:
		return ro.values.fields[r.path[0]] != nil
	case scopeHost:
		return inventory.Readable().Field(r.path[0]) != nil
	}
	return r.path[0] == "key" || r.path[0] == "value"
}

// asAction returns the action of a template that means the same as a placeholder.
func asAction(r *ref) string {
	name := strings.Replace(strings.Replace(r.String(), scopeValue+":", "values:", 1), ":", ".", 1)
	if r.filter != "" {
		name += " | " + r.filter
	}
	return "{{." + name + "}}"
}

// asPlaceholder returns the placeholder for a name of a template, such as values.port.
func asPlaceholder(name string) string {
	r, _ := parseRef(name)
	return "${" + r.String() + "}"
}

// literalAction returns the first name in a text, such as values.port, that is written as in a template and exists in the role.
func (ro *Role) literalAction(text string) string {
	for {
		_, rest, found := strings.Cut(text, "{{")
		action, after, closed := strings.Cut(rest, "}}")
		if !found || !closed {
			return ""
		}
		for word := range strings.FieldsFuncSeq(action, func(r rune) bool { return strings.ContainsRune(" \t\n()|$", r) }) {
			name, isField := strings.CutPrefix(word, ".")
			if r, _ := parseRef(name); isField && r != nil && !strings.HasPrefix(name, "value.") && ro.has(r) {
				return name
			}
		}
		text = after
	}
}
