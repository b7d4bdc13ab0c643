package passwords

import (
	"cmp"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"gyrum.ai/app/discover/sieve"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/util/lazy"
)

// Place is where a password stands in a line.
type Place struct {
	// Name is that of its setting or its account. It may be empty.
	Name string
	// Value is the password. If no filter writes it as it is spelled here, Value is that spelling, and Meant probably the password.
	Value, Meant string
	// IsDoubtful is set if it only may be a password, so that it is not searched for elsewhere.
	IsDoubtful bool
	// IsHash is set if its line shows it to be a hash, although it does not name its method.
	IsHash bool

	from, to int
	filter   string
	// quote is the quote around it, or 0. isPart is set if the quotes have more than the password.
	quote           byte
	isPart, isInURL bool
}

// form is a syntax that reveals a password, although no name does.
type form struct {
	// file and line, unless nil, limit the form to some paths and lines.
	file func() *regexp.Regexp
	line func() *sieve.Pattern
	// pattern matches the text before the password, or has the password in its group "value". Its group "name" is optional.
	pattern func() *sieve.Pattern
	// isQuoted is set if only a value in quotes counts.
	isQuoted, isURL bool
}

const argument = `(?:"[^"]*"|'[^']*'|[^,"']+)\s*,\s*`

var forms = []form{
	{pattern: sieve.Regexp(`[A-Za-z][\w+.-]*://[^/\s:@"']*:(?P<value>[^\s"@]+(?:@[^\s"'@/:,]+)*)@`), isURL: true},
	{pattern: sieve.Regexp(`\b\w+:(?P<value>[^\s"']+)@(?:tcp|unix)\(`)}, // Go's driver for MySQL
	{pattern: sieve.Regexp(`(?:^(?P<name>[\w.@-]+):(?:\{[\w.-]+\})?)?(?P<value>` + passwd.HashPattern + `)`)},
	{pattern: sieve.Regexp(`^(?P<name>[\w.@-]+):\{(?i:PLAIN|CLEAR|CLEARTEXT)\}(?P<value>.+?)(?::\d*:\d*(?::.*)?)?$`)},
	{pattern: sieve.Regexp(`\b(?:hooks\.slack\.com/services|discord(?:app)?\.com/api/(?P<name>webhooks))/(?P<value>\w+/[\w/-]{20,})`)},
	{pattern: sieve.Regexp(`(?i)\b(?P<name>authorization)["':\s]+(?:basic|bearer)\s+(?P<value>[\w+/.=~-]{6,})`)},
	{pattern: sieve.Regexp(`"(?P<name>auth)"\s*:\s*"(?P<value>[\w+/]{12,}=*)"`)}, // Docker
	{pattern: sieve.Regexp(`^\s*(?P<name>stats)\s+auth\s+[^\s:]+:`)},             // HAProxy
	{pattern: sieve.Regexp(`^\s*(?:user|machine|default|login)\s.*\bpassword\s+`)},
	{pattern: sieve.Regexp(`\s>`), line: sieve.Regexp(`^\s*user\s+\S+\s.*\bon\b`)}, // Redis
	{pattern: sieve.Regexp(`^\s*sentinel\s+(?P<name>auth-pass)\s+\S+\s+`)},
	{pattern: sieve.Regexp(`^\s*(?:(?:ro|rw|trap|auth)community6?|(?:trap2?|inform)sink\s+\S+|com2sec6?(?:\s+-Cn\s+\S+)?\s+\S+\s+\S+)\s+`)}, // Net-SNMP
	{pattern: sieve.Regexp(`\s(?:MD5|SHA|AES|DES)[\d-]*\s+`), line: sieve.Regexp(`^\s*createUser\s`)},
	{pattern: sieve.Regexp(`:\s*(?P<name>PSK|EAP|XAUTH)\s+`), isQuoted: true}, // IPsec
	{pattern: sieve.Regexp(`\b(?P<name>redis|valkey)-cli\s(?:[^|;&]*?\s)?-a\s+`)},
	{pattern: sieve.Regexp(`\b(?P<name>mysql|mariadb)[\w-]*\s(?:[^|;&]*?\s)?-p`)},
	{pattern: sieve.Regexp(`\b(?P<name>sshpass)\s+-p\s*`)},
	{pattern: sieve.Regexp(`\b(?P<name>curl)\s(?:.*\s)?(?:-u|--user)\s*["']?[^\s:]+:`)},
	{pattern: sieve.Regexp(`\s-pass(?:in|out|word)?\s+pass:`)}, // OpenSSL
	{pattern: sieve.Regexp(`\s-pass(?:in|out|word)?\s+["']pass:(?P<value>[^"']+)`)},
	{pattern: sieve.Regexp(`\b(?P<name>openssl)\s(?:[^|;&]*?\s)?-k\s+`)},
	{pattern: sieve.Regexp(`\b(?P<name>lftp)\s(?:.*\s)?-u\s*["']?[^\s,]+,`)},
	{pattern: sieve.Regexp(`\b(?P<name>swaks)\s(?:[^|;&]*?\s)?--?ap\s+`)},
	{pattern: sieve.Regexp(`\b(?P<name>ldap)(?:search|add|modify|delete|passwd|whoami)\s(?:[^|;&]*?\s)?-w\s*`)},
	{pattern: sieve.Regexp(`\b(?P<name>ipmitool|mosquitto_[ps]ub)\s(?:[^|;&]*?\s)?-P\s*`)},
	{pattern: sieve.Regexp(`\b(?P<name>smbclient)\s(?:[^|;&]*?\s)?-U\s*["']?[^\s%]+%`)},
	{pattern: sieve.Regexp(`\becho\s+["']?(?P<name>[\w.-]+):`), line: sieve.Regexp(`\|\s*(sudo\s+)?chpasswd\b`)},
	{pattern: sieve.Regexp(`(?i)[;"'](?P<name>pwd)=(?P<value>[^;"']+)`)}, // a connection string
	{pattern: sieve.Regexp(`\s` + passwordOption + `\s+`)},
	{pattern: sieve.Regexp(`(?i)\b(?:IDENTIFIED\s+BY|(?:WITH|LOGIN|ENCRYPTED)\s+PASSWORD)\s+`), isQuoted: true},
	{pattern: sieve.Regexp(`(?:\bmysqli_connect|\bnew\s+\\?(?:mysqli|PDO)|\bDBI->connect)\(\s*` + argument + argument), isQuoted: true},
	{pattern: sieve.Regexp(`(?:\.|->)(?P<name>auth)\(\s*`), isQuoted: true},
	{pattern: sieve.Regexp(`^(?:[^:]*:){3}(?P<name>[^:]*):(?P<value>.+)`), file: pgpassName},
	{pattern: sieve.Regexp(`^\S+\s+(?P<name>[^\s:]+):(?P<value>.*\S)`), file: lazy.Regexp(`sasl[_-]?pass\w*$`)},
}

// assignmentForms have a password only if their name means one.
var assignmentForms = []form{
	{pattern: sieve.Regexp(`\$\{(?P<name>\w+):?[-=](?P<value>[^}]+)\}`)},
	{pattern: sieve.Regexp(`(?i:define|env|get|fetch|setdefault)\(\s*["'](?P<name>[A-Z][A-Z0-9_]*)["']\s*,\s*`), isQuoted: true},
	{pattern: sieve.Regexp(`<(?P<name>[A-Za-z_-]+)>(?P<value>[^<\s]+)</`)},
	{pattern: sieve.Regexp(`^\s*(?:SetEnv\s+|(?:fastcgi|uwsgi|scgi)_param\s+|set\s+\$)(?P<name>\w+)\s+`)},
}

var (
	// assignment matches a name with its operator, and directive a name that only white space separates from its value.
	assignment = lazy.Regexp(`([A-Za-z_][\w.-]*)(["']?\]?(?:: str)?\s*(?:=>|:=|=|:)\s*)`)
	directive  = lazy.Regexp(`^\s*(?:[#;]+\s*)?["']?([A-Za-z_][\w.-]*)["']?\s+`)
	// settingStart matches what can precede the name of a setting in its line.
	settingStart     = lazy.Regexp(`^\s*(export\s+|set\s+|-\s+|env\[)?["'$]?$`)
	operatorOrOption = lazy.Regexp(`^([=:]|-[A-Za-z]{1,4}\s)`)
	stringPrefix     = lazy.Regexp(`^[bru]["']`)

	// soundsSecret is a quick test that every name of a secret passes.
	soundsSecret = sieve.Regexp(`(?i)pass|pw|secret|token|key|cred|auth|pin|salt|seed|pepper|psk|community`)
	// passwordName matches names that catalog.IsLiteralSecret does not know, such as Redis's requirepass.
	passwordName = sieve.Regexp(`(?i)(pass(wd|wor[dt]|phrase)?|pw|[a-z]pwd|masterauth|psk|preshared_?key|authtok|snmp_?community)$`)
	// tokenName matches names that mean a secret only if the value is random.
	tokenName = sieve.Regexp(`(?i)(salt|pepper|auth|(auth|nonce|logged_in|app|encryption|signing)_?key)$`)
	otherWord = sieve.Regexp(`(?i)((by|com|ask)pass|nopasswd|oldpwd)$`)

	// expansion matches the beginning of a value that a program computes, and variable one that is computed only if it reads like a name.
	expansion = lazy.Regexp("^(\\$[({]|`|\\{\\{|#\\{|<%|%\\(|%env\\(|%\\w$|\\{\\w*\\}$|!(vault|secret|env|ENV)\\b)")
	variable  = lazy.Regexp(`^(\$|<?/|~/|(file|hash|lmdb):/)`)
	// lookup matches an expression outside of quotes that fetches a value: a call, an index, or an attribute or a variable with a telling name.
	lookup = lazy.Regexp(`^[A-Za-z_][\w.:>-]*(\((["'$)]|[A-Za-z_.]+[,()])|\[["'$])|^(self|this|os|process|env|settings|config|cfg|conf|args|opts|options)\.[\w.]+$`)
	// placeholderLogin matches the login in an example of a URL, and a port that a path with an at sign follows.
	placeholderLogin = lazy.Regexp(`^(\d+/|[<*\[])`)
)

// ordinary matches the beginning of a directive whose name only sounds like that of a secret.
var ordinary = sieve.Regexp(`^[\s#;]*(` + strings.Join([]string{
	`(proxy|fastcgi|uwsgi|scgi|grpc|memcached)_pass\w*\s+[^\s=:]`, `ProxyPass\w*\s+[^\s=:]`, // nginx, Apache
	`password\s+(required|requisite|sufficient|optional|include|substack)\s`, `password\s+\[\w+=`, // PAM
	`passwd:\s+(files|compat|systemd|sss|ldap)\b`,
	`Pin:\s+(release|origin|version)\s`,
	`(passw(or)?d|secrets)\s+(program|chat|server|file)\s*=`, // Samba, rsync
	`token\w*:\s*\d{1,5}$`,                                   // Corosync
	`(Load|Import)Credential\w*=`,
}, "|") + `)`)

var underscores = strings.NewReplacer(".", "_", "-", "_")

// meansSecret reports whether a setting with this name and value is a secret.
func meansSecret(name, value string) bool {
	name = underscores.Replace(name)
	if otherWord().MatchString(name) {
		return false
	}
	if tokenName().MatchString(name) && isRandom(value) {
		return true
	}
	if passwordName().MatchString(name) {
		name = "PASSWORD"
	}
	return catalog.IsLiteralSecret(name, value)
}

// isRandom reports whether a value is long, and neither plain nor a path.
func isRandom(value string) bool {
	return len(value) >= minToken && value[0] != '/' && !Vocabulary(nil).IsPlain(value)
}

// passwords returns the places in which the line has a password, in no order. The other lines of its file may reveal more.
func (l line) passwords(more ...Place) (places []Place) {
	inForms, rest := l.inForms(forms), l
	for _, p := range inForms { // a password that ends in "secret" is no name of a setting
		rest.text = decide(rest.text, p.from, p.to)
	}
	for _, p := range slices.Concat(inForms, rest.named(), l.passedOn(), l.inList(), more) {
		p = l.inScalar(p)
		p.IsDoubtful = l.isComment() && !Vocabulary(nil).hasToken(l.text[p.from:p.to]) // it may be an example
		if l.isLiteral(p) && !overlaps(places, p) {
			places = append(places, l.decode(p))
		}
	}
	return places
}

func overlaps(places []Place, p Place) bool {
	return slices.ContainsFunc(places, func(other Place) bool { return p.from < other.to && other.from < p.to })
}

func (l line) inForms(forms []form) (places []Place) {
	for _, f := range forms {
		applies := (f.file == nil || f.file().MatchString(l.path)) && (f.line == nil || f.line().MatchString(l.text))
		if !applies {
			continue
		}
		for _, match := range f.pattern().FindAllStringSubmatchIndex(l.text, -1) {
			if p, found := l.inForm(f, match); found {
				places = append(places, p)
			}
		}
	}
	return places
}

func (l line) inForm(f form, match []int) (p Place, found bool) {
	if i := f.pattern().SubexpIndex("value"); i >= 0 {
		p = Place{from: match[2*i], to: match[2*i+1], isPart: true, isInURL: f.isURL}
		p.quote, _ = l.openQuote(p.from)
		found = !f.isURL || !placeholderLogin().MatchString(l.text[p.from:p.to])
	} else {
		p, found = l.valueAt(match[1], false)
		isInQuotes := p.from > match[1]
		found = found && (isInQuotes || !f.isQuoted && l.text[p.from] != '-')
	}
	if i := f.pattern().SubexpIndex("name"); i >= 0 && match[2*i] >= 0 {
		p.Name = l.text[match[2*i]:match[2*i+1]]
	}
	p.Name = cmp.Or(p.Name, l.key())
	return p, found
}

var firstName = lazy.Regexp(`^[\s$"'-]*(?:export\s+|Environment="?)?([A-Za-z_][\w.-]*)["']?(?:\s|[=:][^/])`)

// key returns the name with which the line begins, or "".
func (l line) key() string {
	match := firstName().FindStringSubmatch(l.text)
	if match == nil || l.isComment() || !Vocabulary(nil).IsPlain(match[1]) {
		return ""
	}
	return match[1]
}

// named returns the values whose names mean a secret.
func (l line) named() (places []Place) {
	if !soundsSecret().MatchString(l.text) || ordinary().MatchString(l.text) || l.listsSecretNames() {
		return nil
	}
	places = l.inForms(assignmentForms)
	for _, match := range assignment().FindAllStringSubmatchIndex(l.text, -1) {
		if p, found := l.assigned(match); found {
			places = append(places, p)
		}
	}
	match := directive().FindStringSubmatchIndex(l.text)
	if match != nil && l.syntax != code && !operatorOrOption().MatchString(l.text[match[1]:]) {
		if p, found := l.valueAt(match[1], false); found {
			p.Name = l.text[match[2]:match[3]]
			places = append(places, p)
		}
	}
	return slices.DeleteFunc(places, func(p Place) bool {
		return !soundsSecret().MatchString(p.Name) || !meansSecret(p.Name, l.text[p.from:p.to])
	})
}

var secretNames = lazy.Regexp(`^\s+secrets:\s*\[[\w\s,"'.-]*\]\s*$`)

// listsSecretNames reports whether the line grants secrets to a service of a Compose file.
func (l line) listsSecretNames() bool {
	return l.syntax == settings && secretNames().MatchString(l.text) && Vocabulary(nil).IsPlain(l.text)
}

// assigned returns the value after a match of assignment.
func (l line) assigned(match []int) (p Place, found bool) {
	name, operator, at := l.text[match[2]:match[3]], l.text[match[4]:match[5]], match[1]
	if !soundsSecret().MatchString(name) || strings.HasPrefix(l.text[at:], "=") || strings.HasSuffix(l.text[:match[2]], "${") {
		return p, false
	}
	if l.syntax == code && stringPrefix().MatchString(l.text[at:]) {
		at++
	}
	around, from := l.openQuote(at)
	beginsLine := settingStart().MatchString(l.text[:match[2]]) && around == 0
	fillsQuotes := l.syntax == unit && around != 0 && from == match[2]
	if l.syntax == shell && beginsLine && operator != "=" { // as in a here-document
		l.syntax = settings
	}
	p, found = l.valueAt(at, beginsLine || fillsQuotes)
	p.Name = name
	if !found || p.from > at { // a value in quotes is text, whatever precedes it
		return p, found
	}
	isInBraces := around == 0 && strings.Contains(l.text[:match[2]], "{")
	isValue := beginsLine || operator == "=" || isInBraces || l.isComment()
	isArgument := l.syntax == unknown && around == 0 && soundsSecret().MatchString(l.text[p.from:p.to]) &&
		(strings.Contains(l.text[:match[2]], "(") || strings.HasPrefix(l.text[p.to:], ","))
	isExpression := l.syntax != environment && !l.hasWords() && lookup().MatchString(l.text[p.from:p.to])
	return p, isValue && !isExpression && !(isArgument && Vocabulary(nil).IsPlain(l.text[p.from:p.to]))
}

// isLiteral reports whether a place has a password itself, and neither says where one is, nor is prose in a comment.
func (l line) isLiteral(p Place) bool {
	value := l.text[p.from:p.to]
	isPlain := Vocabulary(nil).IsPlain(value)
	isVerbatim := p.quote == '\'' && !p.isPart && value != "" && value[0] == '$' && !strings.HasPrefix(value, "${") && l.syntax != unknown
	switch {
	case len(Words(value)) == 0, len(value) == 1 && l.syntax == code: // as in accesskey="p"
		return false
	case isVerbatim:
	case expansion().MatchString(value), variable().MatchString(value) && isPlain:
		return false
	}
	if l.isComment() {
		return !isPlain || !IsOrdinary(value) && strings.ContainsFunc(value, unicode.IsDigit) && strings.ContainsFunc(value, unicode.IsLetter)
	}
	return true
}

var (
	// passwordWord matches a line that speaks of a secret, and blockValue one whose secret is on the following lines.
	passwordWord = sieve.Regexp(`(?i)pass(word|wd|phrase)|secret|token\b|api.?key`)
	blockValue   = sieve.Regexp(`^\s*(?:-\s+)?([\w.-]+):\s*[|>][+-]?\s*$`)
)

// maxProse is the length above which a line was written by a program, such as a minifier.
const maxProse = 200

// isSuspect reports whether a line seems to have a secret that is in no known place.
func (l line) isSuspect() bool {
	block := blockValue().FindStringSubmatch(l.text)
	return block != nil && meansSecret(block[1], "value") || hasSecretShape(l.text) && !l.isExample()
}

// isExample reports whether a comment shows the form of a URL with a login.
func (l line) isExample() bool {
	return l.isComment() && strings.Contains(l.text, "://") && Vocabulary(nil).IsPlain(l.text)
}
