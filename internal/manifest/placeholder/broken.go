package placeholder

import (
	"encoding/json"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

var (
	// quotingName matches the files of languages in which a quote ends a string. Some others, such
	// as my.cnf, strip only the outer quotes of a value.
	quotingName = lazy.Regexp(`\.(ya?ml|toml|php|py|rb|js|pl|sql)$`)
	shellStart  = lazy.Regexp(`^#!\S*(/|/env +)(ba|da)?sh\b`)
	commentLine = lazy.Regexp(`^\s*(#|//|--|/?\*)`)
	// multiline matches what may begin a text of several lines, in which other rules hold.
	multiline = lazy.Regexp(`(?m)<<|"""|'''|:\s+[|>][-+]?\s*$`)
	// escapes matches the characters that a stored value has already escaped.
	escapes   = lazy.Regexp(`\\.|''`)
	expansion = lazy.Regexp("`|\\$[\\w({@*#?$!-]")
)

// Broken returns the names in the placeholders without a filter whose values the known syntax of a
// file cannot hold. Unlike Unfit, it leaves out what is only likely to break.
func Broken(path, text string, values map[string]string) (names []string) {
	isJSON := strings.HasSuffix(path, ".json")
	isShell := shellName().MatchString(path) || shellStart().MatchString(text)
	hasQuotes := isShell || quotingName().MatchString(path)
	if !isJSON && (!hasQuotes || multiline().MatchString(text)) {
		return nil
	}

	for line := range strings.Lines(text) {
		t, _ := Parse(line) // Expand reports a malformed one
		isAlone := len(t.Uses) == 1 && strings.TrimSpace(t.Uses[0].Before+t.Rest) == ""
		if isAlone || commentLine().MatchString(line) {
			continue
		}

		before := ""
		for _, u := range t.Uses {
			before += u.Before
			quote := openQuote().FindStringSubmatch(before)[1]
			if u.Filter == "" && breaks(values[u.Name], quote, isJSON, isShell) {
				names = append(names, u.Name)
			}
		}
	}
	return names
}

// breaks reports whether a value cannot stand after an open quote, which may be "".
func breaks(value, quote string, isJSON, isShell bool) bool {
	plain := escapes().ReplaceAllString(value, "")
	switch {
	case isJSON:
		return quote == `"` && !json.Valid([]byte(`"`+value+`"`))
	case quote == "" && isShell:
		return strings.ContainsAny(plain, "\"'&|;<>()") || expansion().MatchString(plain)
	case quote == `"` && isShell:
		return strings.Contains(plain, quote) || expansion().MatchString(plain)
	}
	return quote != "" && strings.Contains(plain, quote)
}
