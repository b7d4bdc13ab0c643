package passwords

import (
	"path"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"gyrum.ai/app/discover/sieve"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/record/manualedit"
	"gyrum.ai/internal/util/lazy"
)

// decided stands for each byte of a line that needs no further test.
const decided = "\x00"

var (
	// The spans of a line that can be a doubtful value, the narrowest first.
	quotedSpan = lazy.Regexp(`[^\x00\s"']+`)
	fieldSpan  = lazy.Regexp(`[^\x00\s]+`)
	lineSpan   = lazy.Regexp(`[^\x00]+`)

	// settingName matches the name of a line's setting with its operator, and directiveName one that only white space follows.
	settingName   = lazy.Regexp(`^([\s#;-]*(?:export\s+)?([A-Za-z_][\w.@-]*)\s*[=:])(?:[^=/]|/[^/]|$)`)
	directiveName = lazy.Regexp(`^(\s*([a-z][a-z_.-]*))\s+\S`)
	longJumble    = lazy.Regexp(`[[:alnum:]]{13}`)

	// shortOption matches the option that most programs take a password with.
	shortOption = lazy.Regexp(`(^|\s)-[pP]`)

	separator = lazy.Regexp(`[=:,;/?&@()<>\[\]{}]+`)
	authority = lazy.Regexp(`://([^/]*/)?$`)
	// structure matches a line of one word that is a heading, a path, or a statement.
	structure = lazy.Regexp(`^\s*[\[</]|[:;,){]\s*$`)
)

// rigour is how much of a line is doubtful.
type rigour int

const (
	// onlyTokens doubts long random values, and alsoJumbles shorter ones that look like passwords.
	onlyTokens rigour = iota
	alsoJumbles
	// allOdd doubts every value that is not plain.
	allOdd
)

// minJumble is the length from which letters and digits that are not plain look like a password.
const minJumble = 8

// MarkDoubtful adds the places of the values that may be secrets, although nothing names them so.
//
// In a private file, that is every value that is not plain. In other files, it is a long random value that is no digest or public key,
// and a jumble near a password.
func (t *Text) MarkDoubtful() { t.markDoubtful(t.IsPrivate) }

func (t *Text) markDoubtful(isStrict bool) {
	isPublicByName := !isStrict && publicFileName().MatchString(path.Base(t.Path))
	if t.isBinary || isPublicByName {
		return
	}
	hasPassword, continuesPublic := t.hasPassword(), false
	for i := range t.lines {
		l := &t.lines[i]
		isMinified := l.syntax == code && len(l.text) > 2*maxProse
		isContinuation := continuesPublic && onlyValue().MatchString(l.text)
		continuesPublic = isContinuation || !isStrict && namesPublicValue(l.text)
		switch {
		case l.isPublic, isContinuation:
		case isStrict:
			t.markDoubtfulIn(l, allOdd)
		case hasPassword && l.syntax != code, t.speaksOfSecret(*l), l.hasWords() && shortOption().MatchString(l.text):
			t.markDoubtfulIn(l, alsoJumbles)
		case !isMinified:
			t.markDoubtfulIn(l, onlyTokens)
		}
	}
}

func (t *Text) markDoubtfulIn(l *markedLine, r rigour) {
	open := t.undecided(*l)
	isBareWord := t.IsPrivate && len(l.places) == 0 && manualedit.HasBareToken(l.text) && !structure().MatchString(l.text)
	hasShape := hasSecretShape(open) && !l.isExample()
	isHarmless := t.Vocabulary.IsPlain
	if r == onlyTokens {
		isHarmless = func(text string) bool { return !t.Vocabulary.hasToken(text) }
	}
	spans := []*regexp.Regexp{quotedSpan()}
	if r == allOdd {
		spans = append(spans, fieldSpan(), lineSpan())
	}
	for _, pattern := range spans {
		for _, at := range pattern.FindAllStringIndex(open, -1) {
			span := open[at[0]:at[1]]
			isCertain := isBareWord || hasShape && hasSecretShape(span)
			if !isCertain && isHarmless(span) {
				continue
			}
			open = decide(open, at[0], at[1])
			from, to := t.Vocabulary.valueIn(span, isHarmless)
			value := span[from:to]
			isJumble := len(value) >= minJumble && strings.ContainsFunc(value, unicode.IsDigit)
			isIdentifier := !hasSecretName(t.Path) && namesPublicValue(l.text[:at[0]+from]) || asset().MatchString(span)
			isSecretLike := !isIdentifier && (isJumble || t.Vocabulary.hasToken(span))
			if value != "" && (isCertain || r == allOdd || isSecretLike) {
				l.addDoubtful(at[0]+from, at[0]+to)
			}
		}
	}
}

func (l *markedLine) addDoubtful(from, to int) {
	p := Place{Name: l.key(), IsDoubtful: true, from: from, to: to}
	quote, start := l.openQuote(from)
	p.quote = quote
	p.isPart = quote != 0 && (start != from || !strings.HasPrefix(l.text[to:], string(quote)))
	l.places = append(l.places, l.decode(p))
}

// undecided returns the text of a line without its passwords, and without the name of its setting.
func (t *Text) undecided(l markedLine) string {
	open := l.text
	for _, p := range l.places {
		open = decide(open, p.from, p.to)
	}
	match := settingName().FindStringSubmatchIndex(open)
	if match == nil {
		match = directiveName().FindStringSubmatchIndex(open)
	}
	if match == nil {
		return open
	}
	name := open[match[4]:match[5]]
	isIrregular := longJumble().MatchString(name) && strings.ContainsFunc(name, unicode.IsDigit)
	if isIrregular || t.Vocabulary.hasToken(name) || hasSecretShape(name) {
		return open
	}
	return decide(open, 0, match[3])
}

func decide(text string, from, to int) string {
	return text[:from] + strings.Repeat(decided, to-from) + text[to:]
}

func hasSecretShape(text string) bool { return catalog.Conceal(text) != text }

// valueIn returns the part of a doubtful span that is neither punctuation nor words, such as the token in a URL.
func (v Vocabulary) valueIn(span string, isHarmless func(string) bool) (from, to int) {
	from = len(span) - len(strings.TrimLeft(span, " \t\"'`([{<>"))
	to = max(from, len(strings.TrimRight(span, " \t\"'`)]}>,;:")))
	if strings.HasPrefix(strings.ToLower(span), "-p") && to > len("-p") {
		from = len("-p")
	}
	start, end := from, to
	separators := separator().FindAllStringIndex(span[start:end], -1)
	for _, at := range separators {
		label := span[start : start+at[1]]
		if start+at[1] == end || !isHarmless(label) {
			break
		}
		runs := alphanumeric().FindAllString(label, -1)
		if authority().MatchString(label) || len(runs) > 0 && v.isLabel(runs[len(runs)-1]) {
			from = start + at[1]
		}
	}
	for _, at := range slices.Backward(separators) {
		rest := span[start+at[0] : end]
		if start+at[0] <= from || !isHarmless(rest) {
			break
		}
		run := alphanumeric().FindString(rest)
		isHost := rest[0] == '@' && strings.Contains(span[:from], "://")
		if isHost || len(run) >= maxCode && v.isLabel(run) {
			to = start + at[0]
		}
	}
	return from, to
}

// isLabel reports whether a run of letters is too much of a word to be a piece of a random value.
func (v Vocabulary) isLabel(run string) bool {
	isInOneCase := run == strings.ToLower(run) || run == strings.ToUpper(run)
	return (isInOneCase || len(run) > maxCode) && len(run) > 1 && v.read(run) == word
}

var (
	uuid = sieve.Regexp(`\b[[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}\b`)
	// identifies matches what precedes a random value that is public: a digest, a public key, or the name of a device.
	identifies = sieve.Regexp(`(?i)uuid|/dev/(disk|mapper|serial)/|ssh-(rsa|ed25519)|ecdsa-sha2|pub(lic)?.?key|dkim|signed-by|keyserver|fingerprint|` +
		`\b(DNSKEY|DS|SSHFP|TLSA|RRSIG)\b|sha-?(1|256|384|512)|md5|checksum|digest|integrity|;base64,|/blob/|\b(commit|rev(ision)?)\b`)
	// protects matches what precedes a secret, even if it names a digest too.
	protects = lazy.Regexp(`(?i)pass|secret|token|private|hmac`)
	// asset matches a file or a network interface that is named after its digest or its address, and a value that names its own kind.
	asset          = lazy.Regexp(`\.(js|css|woff2?|png|svg|jpe?g|webp)\b|\b(enx|wlx|br-)[[:xdigit:]]{12}\b|\b(sha(1|256|384|512)|md5)[:-]`)
	publicFileName = lazy.Regexp(`(?i)\.(pub|asc|svg|css|map|lock)$|-lock\.\w+$|(md5|sha\d+|check)sums?(\.txt)?$`)
	// onlyValue matches a line that continues the value, or the list, of the line above.
	onlyValue = lazy.Regexp(`^\s*(-\s+)?"?(p=)?[\w+/]*=*"?[\s,)]*(;.*)?$`)
)

func namesPublicValue(before string) bool {
	return identifies().MatchString(before) && !protects().MatchString(before)
}

// minLetters is the length from which letters in one case can be told to be random.
const minLetters = 16

// isToken reports whether a run of letters and digits is long, and is as irregular as only a random one is.
func (v Vocabulary) isToken(run string) bool {
	if len(run) < minToken || isNumber(run) || v.read(run) != opaque {
		return false
	}
	parts := split(run)
	isMostlyWord := func(part string) bool {
		return len(part) > maxCode && 3*len(part) > len(run) && !isNumber(part) && uncommonSequences(strings.ToLower(part)) == 0
	}
	if slices.ContainsFunc(parts, isMostlyWord) {
		return false
	}
	longestPart := 3 // on average
	if strings.ContainsFunc(run, unicode.IsDigit) {
		longestPart = 4
	}
	isGibberish := len(run) >= minLetters && 2*uncommonSequences(strings.ToLower(run)) > len(run)
	return len(parts)*longestPart > len(run) || isGibberish
}

func (v Vocabulary) hasToken(text string) bool {
	return uuid().MatchString(text) || slices.ContainsFunc(alphanumeric().FindAllString(text, -1), v.isToken)
}
