package passwords

import (
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/util/lazy"
)

// syntax decides where a value ends, and how it is escaped.
type syntax int

const (
	// unknown has values that may be text or expressions.
	unknown syntax = iota
	// settings has a value up to the end of each line, as in INI and YAML.
	settings
	// environment is like settings, with the quotes of the shell.
	environment
	shell
	// job is a command in a table of cron.
	job
	unit
	// code has its values in quotes.
	code
)

var (
	codeName     = lazy.Regexp(`\.(py|php|inc|rb|p[lm]|lua|[mc]?js|ts|json|html?|css|md)$`)
	codeStart    = lazy.Regexp(`^(<\?php|#!.*\b(python|perl|ruby|php|node|lua))`)
	unitName     = lazy.Regexp(`/systemd/.*(\.(service|socket|mount)|\.d/[^/]+\.conf)$`)
	pgpassName   = lazy.Regexp(`pgpass(\.conf)?$`)
	settingsName = lazy.Regexp(`\.(ini|cnf|cfg|ya?ml|properties)$`)
)

func syntaxOf(path, text string) syntax {
	_, isTable := crontab.FormatOf(path)
	switch {
	case isTable:
		return job
	case codeName().MatchString(path), codeStart().MatchString(text):
		return code
	case placeholder.IsScript(path, text):
		return shell
	case placeholder.IsEnvironmentFile(path):
		return environment
	case unitName().MatchString(path):
		return unit
	case settingsName().MatchString(path):
		return settings
	}
	return unknown
}

// line is a line of a file, without its end.
type line struct {
	text, path string
	syntax     syntax
	compose    Compose
}

var commentStart = lazy.Regexp(`^\s*(#|;|//|/\*|\* |-- |<!--)`)

func (l line) isComment() bool { return commentStart().MatchString(l.text) }

// isContent reports whether the line is neither blank nor a comment.
func (l line) isContent() bool { return strings.TrimSpace(l.text) != "" && !l.isComment() }

const imageReference = `["']?[\w./:${}-]{1,200}(@sha256:[0-9a-f]{64})?["']?\s*$`

var (
	imageField    = lazy.Regexp(`^\s+image:\s+` + imageReference)
	imageVariable = lazy.Regexp(`^(export )?([A-Z0-9_]+_)?(IMAGE|TAG|VERSION)=` + imageReference)
)

// namesImage reports whether the line has nothing but the image of a container, or its tag. Digests and commits look like tokens.
func (l line) namesImage() bool {
	isVariable := l.syntax == environment && imageVariable().MatchString(l.text) && !passwordWord().MatchString(l.text)
	return isVariable || l.syntax == settings && imageField().MatchString(l.text)
}

func (l line) hasWords() bool { return l.syntax == shell || l.syntax == job || l.syntax == unit }

// openQuote returns the quote that is open at a position, and where its text begins. It returns 0 outside of quotes.
func (l line) openQuote(at int) (quote byte, from int) {
	for i := 0; i < at; i++ {
		switch c := l.text[i]; {
		case c == '\\':
			i++
		case c == quote:
			quote = 0
		case quote == 0 && (c == '"' || c == '\'' && strings.Contains(l.text[i+1:], "'")):
			quote, from = c, i+1
		}
	}
	return quote, from
}

var (
	doubleQuoted = lazy.Regexp(`^"(?:[^"\\]|\\.)*"`)
	singleQuoted = lazy.Regexp(`^'(?:[^'\\]|\\.|'')*'`)
	// shellQuoted has no escapes inside its quotes.
	shellQuoted = lazy.Regexp(`^'[^']*'(?:\\''[^']*')*`)
	shellWord   = lazy.Regexp(`^(?:[^\s;&|<>()"'\\]|\\.)+`)
	// nextField matches what ends a value among others, as in a connection string or the options of a mount.
	nextField = lazy.Regexp(`\s|[,;&][\w -]+=|[,;)]+(\s|$)`)
	// trailer matches what follows the value of a setting on its line.
	trailer = lazy.Regexp(`\s+([#;]|// |\w+=\S|\\$|$)`)
)

// quotedAt returns the text inside the quotes that begin at a position.
func (l line) quotedAt(at int) (p Place, found bool) {
	patterns := []func(string) string{doubleQuoted().FindString, singleQuoted().FindString, shellQuoted().FindString}
	if l.syntax == shell || l.syntax == job || l.syntax == environment {
		patterns[1], patterns[2] = patterns[2], patterns[1]
	}
	for _, find := range patterns {
		if quoted := find(l.text[at:]); quoted != "" {
			return Place{from: at + 1, to: at + len(quoted) - 1, quote: quoted[0]}, true
		}
	}
	return Place{}, false
}

// valueAt returns the value that begins at a position. isSetting is set if it may extend to the end of the line.
func (l line) valueAt(at int, isSetting bool) (p Place, found bool) {
	rest := l.text[at:]
	around, _ := l.openQuote(at)
	if rest == "" || rest[0] == around {
		return Place{}, false
	}
	if p, found := l.quotedAt(at); found {
		return p, true
	}
	switch {
	case around != 0:
		inside, _ := line{text: string(around) + rest, syntax: l.syntax}.quotedAt(0)
		rest = rest[:max(inside.to-1, 0)]
		if !isSetting {
			rest = before(rest, nextField().FindStringIndex(rest))
		}
	case l.syntax == code && !l.isComment():
		return Place{}, false
	case l.hasWords():
		rest = shellWord().FindString(rest)
	case isSetting && l.syntax == unknown:
		rest = strings.TrimRight(before(rest, trailer().FindStringIndex(rest)), ",;")
	case isSetting:
		rest = before(rest, trailer().FindStringIndex(rest))
	default:
		rest = before(rest, nextField().FindStringIndex(rest))
	}
	return Place{from: at, to: at + len(rest), quote: around, isPart: around != 0}, rest != ""
}

func before(text string, match []int) string {
	if match == nil {
		return text
	}
	return text[:match[0]]
}

// filters returns the filters that suit a place, the most likely first. The empty one leaves a value as it is.
func (l line) filters(p Place) []string {
	switch {
	case l.compose.Filter == "":
		return l.filtersOfSyntax(p)
	case p.isInURL:
		return []string{placeholder.URL, l.compose.Filter, ""}
	}
	return append([]string{l.compose.Filter}, l.filtersOfSyntax(p)...)
}

func (l line) filtersOfSyntax(p Place) []string {
	expands := l.syntax == shell || l.syntax == environment || strings.HasSuffix(l.path, ".php")
	switch {
	case p.isInURL:
		return []string{placeholder.URL, ""}
	case pgpassName().MatchString(l.path):
		return []string{placeholder.Pgpass, ""}
	case l.syntax == job:
		return []string{placeholder.Cron, ""}
	case l.syntax == unit:
		return []string{placeholder.Systemd, ""}
	case p.quote == '"' && expands:
		return []string{placeholder.DoubleQuoted, placeholder.JSON, ""}
	case p.quote == '"':
		return []string{placeholder.JSON, placeholder.DoubleQuoted, ""}
	case p.quote == '\'' && (l.syntax == shell || l.syntax == environment) && !p.isPart:
		return []string{placeholder.Shell, ""}
	case p.quote == '\'' && l.syntax == code:
		return []string{placeholder.SingleQuoted, ""}
	case p.quote == '\'':
		return []string{placeholder.StandardSQL, placeholder.SingleQuoted, ""}
	}
	return []string{""}
}

// decode gives a place the value that its text stands for, and the filter that writes it so. If no filter does, the text is the value.
func (l line) decode(p Place) Place {
	spelled := l.text[p.from:p.to]
	p.Meant = unescapeAny(spelled, p.isInURL)
	for _, filter := range l.filters(p) {
		value := unescape(l.text[:p.from], spelled, filter)
		if written, fits := l.writes(p, value, filter); fits {
			return written
		}
	}
	p.Value = spelled // it has a carriage return
	return p
}

// writes returns a place with a value and a filter, and whether these produce its text.
func (l line) writes(p Place, value, filter string) (Place, bool) {
	if filter == placeholder.Shell { // it writes the quotes too
		p.from--
		p.to++
	}
	p.Value, p.filter = value, filter
	escaped, err := placeholder.EscapeAfter(l.text[:p.from], value, filter)
	return p, err == nil && escaped == l.text[p.from:p.to] && !strings.ContainsAny(value, "\r\n")
}

// unescape reverses a filter. The result is arbitrary if the filter has not written the text.
func unescape(before, text, filter string) string {
	switch filter {
	case placeholder.URL:
		return unescapeAny(text, true)
	case placeholder.JSON:
		var value string
		if json.Unmarshal([]byte(`"`+text+`"`), &value) != nil {
			return text
		}
		return value
	}
	var pairs []string
	for _, r := range slices.Backward(placeholder.Replacements(before, filter)) {
		pairs = append(pairs, r.New, r.Old)
	}
	return strings.NewReplacer(pairs...).Replace(text)
}

var (
	backslashed = lazy.Regexp(`\\(.)`)
	entities    = strings.NewReplacer("&amp;", "&", "&lt;", "<", "&gt;", ">", "&quot;", `"`, "&apos;", "'", "%%", "%")
)

// unescapeAny returns what a text probably stands for, whatever its escapes are.
func unescapeAny(text string, isInURL bool) string {
	value, err := url.PathUnescape(text)
	if isInURL && err == nil {
		return value
	}
	return entities.Replace(backslashed().ReplaceAllString(text, "$1"))
}
