package passwords

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/util/lazy"
)

var (
	// account matches a line of a table of accounts: the name, the password, and any further fields as in passwd(5).
	account       = lazy.Regexp(`^([A-Za-z_][\w.@-]*):([^\s/].*?)(:\d*:\d*(?::.*)?)?$`)
	oldCrypt      = lazy.Whole(`[./[:alnum:]]{13}`)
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
	hasHash := slices.ContainsFunc(t.Places(), func(p Place) bool { return passwd.HashMethod(p.Value) != "" })
	for i, l := range t.lines {
		if l.isPublic || !l.isContent() {
			continue
		}
		match := account().FindStringSubmatchIndex(l.text)
		p := Place{Name: l.text[match[2]:match[3]], from: match[4], to: match[5]}
		password := l.text[p.from:p.to]
		switch {
		case overlaps(l.places, p), len(password) == 1, strings.Contains(password, "${secret"): // a single character locks the account
		case strings.Contains(password, ":"):
			t.lines[i].isAmbiguous = true
		default:
			p.IsHash = hasHash && oldCrypt().MatchString(password)
			t.lines[i].places = []Place{l.decode(p)}
		}
	}
}

var (
	// listSyntax matches what stands between two arguments in a list, and listItem an argument on a line of its own.
	listSyntax = lazy.Regexp(`["']?,\s*["']?|\[\s*["']?`)
	nameField  = lazy.Regexp(`^[\s-]*"?(?:name|key)"?:\s*["']?([\w.-]+)["']?,?\s*$`)
	valueField = lazy.Regexp(`^\s*"?value"?:\s*`)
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

// afterOption returns the password in an argument on a line of its own, if the line above has an option that takes one. It does
// the same for a value below its name.
func (l line) afterOption(above string) []Place {
	name, value := nameField().FindStringSubmatch(above), valueField().FindStringIndex(l.text)
	if name != nil && value != nil {
		p, found := l.valueAt(value[1], true)
		p.Name = name[1]
		if found && meansSecret(p.Name, l.text[p.from:p.to]) {
			return []Place{p}
		}
	}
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

var (
	longHex = lazy.Regexp(`[[:xdigit:]]{32}$`)
	// beforeHash matches what precedes the hexadecimal digits of a hash: its method, a mark, or a user and a realm.
	beforeHash = lazy.Regexp(`(?i)sha\d|md5|pbkdf2|hash|[\s"'][#*]$|^[^\s:]+:[^:]+:$`)
)

// showsHash reports whether a place has hexadecimal digits that its line calls a hash.
func (l line) showsHash(p Place) bool {
	upToValue := l.text[:p.to]
	hasMethod := strings.HasPrefix(p.Value, "md5") || beforeHash().MatchString(strings.TrimRight(upToValue, "0123456789abcdefABCDEF"))
	return hasMethod && longHex().MatchString(upToValue)
}
