package passwords

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/lazy"
)

var (
	// account matches a line of a table of accounts: the name, the password, and any further fields as in passwd(5).
	account       = lazy.Regexp(`^([A-Za-z_][\w.@-]*):([^\s/].*?)(:\d*:\d*(?::.*)?)?$`)
	tableFileName = lazy.Regexp(`(?i)passw|secrets|cred`)
)

// markAccounts finds the passwords in a table of accounts, whatever they look like. Its name or one of its passwords reveals the table.
func (t *Text) markAccounts() {
	isOther := func(l markedLine) bool { return l.isContent() && !account().MatchString(l.text) }
	hasPassword := func(l markedLine) bool { return l.isContent() && len(l.places) > 0 }
	isRevealed := tableFileName().MatchString(path.Base(t.Path)) || slices.ContainsFunc(t.lines, hasPassword)
	if !isRevealed || t.syntax() != unknown || pgpassName().MatchString(t.Path) || slices.ContainsFunc(t.lines, isOther) {
		return
	}
	for i, l := range t.lines {
		if l.isPublic || !l.isContent() || len(l.places) > 0 {
			continue
		}
		match := account().FindStringSubmatchIndex(l.text)
		p := Place{Name: l.text[match[2]:match[3]], from: match[4], to: match[5]}
		password := l.text[p.from:p.to]
		switch {
		case len(password) == 1, strings.Contains(password, "${secret"): // a single character locks the account
		case strings.Contains(password, ":"):
			t.lines[i].isAmbiguous = true
		default:
			t.lines[i].places = []Place{l.decode(p)}
		}
	}
}

var (
	// listSyntax matches what stands between two arguments in a list, and listItem an argument on a line of its own.
	listSyntax = lazy.Regexp(`["']?,\s*["']?|\[\s*["']?`)
	listItem   = lazy.Regexp(`^\s*(?:-\s+["']?|["'])(.*?)["']?,?\s*$`)
)

// inList returns the passwords in a list of arguments, which it reads as the command line that they make.
func (l line) inList() (places []Place) {
	if !strings.Contains(l.text, "[") {
		return nil
	}
	command := l
	command.text = listSyntax().ReplaceAllStringFunc(l.text, func(found string) string { return strings.Repeat(" ", len(found)) })
	for _, p := range command.inForms(forms) {
		quote, start := l.openQuote(p.from)
		ends := ",]"
		if quote != 0 {
			ends = string(quote)
		}
		length := strings.IndexAny(l.text[p.from:], ends)
		isInOneArgument := strings.ContainsAny(l.text[start:p.from], " \t") && quote != 0
		if length > 0 && !isInOneArgument {
			places = append(places, Place{Name: p.Name, from: p.from, to: p.from + length, quote: quote, isPart: quote != 0 && start != p.from})
		}
	}
	return places
}

// afterOption returns the password in an argument on a line of its own, if the line above has an option that takes one.
func (l line) afterOption(above string) []Place {
	option, item := listItem().FindStringSubmatch(above), listItem().FindStringSubmatchIndex(l.text)
	if option == nil || item == nil || strings.HasPrefix(l.text[item[2]:], "-") || !wholeOption().MatchString(option[1]) {
		return nil
	}
	p := Place{Name: strings.TrimLeft(option[1], "-"), from: item[2], to: item[3]}
	p.quote, _ = l.openQuote(p.from)
	return []Place{p}
}

// passwordOption is an expression for an option whose argument is a password.
const passwordOption = `--(?P<name>(?:[a-z0-9-]+-)?(?:requirepass|pass(?:word|wd|phrase)?|token|secret))`

var wholeOption = lazy.Whole(passwordOption)
