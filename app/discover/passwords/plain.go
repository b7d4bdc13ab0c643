package passwords

import (
	_ "embed"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"

	"gyrum.ai/internal/util/lazy"
)

// trigramTable has the sequences of three letters that are common in English and in programs. Each entry is two letters, followed by
// all that can be the third.
//
//go:embed trigrams.txt
var trigramTable string

var trigrams = sync.OnceValue(func() map[string]bool {
	all := map[string]bool{}
	for entry := range strings.FieldsSeq(trigramTable) {
		for _, third := range entry[2:] {
			all[entry[:2]+string(third)] = true
		}
	}
	return all
})

// terms are words of configuration files that do not read like words, and that no package has in a file name.
var terms = strings.Fields(`a an as at be by db do go id if in io ip is it me my no of ok on or os re to up us we
	utf8mb3 utf8mb4 ed25519 x25519 curve25519 chacha20 poly1305 nistp256 nistp384 nistp521 secp384r1 secp521r1 prime256v1 sntrup761x25519 mlkem768x25519
	ffdhe2048 iso8859 rfc3339 rfc5424 tlsv1 tlsv10 tlsv11 tlsv12 tlsv13 sslv2 sslv3 b64encode b64decode pbkdf2 argon2id log4j oauth2client
	ecdhe ecdsa ecdh dhe rsa aes gcm cbc ccm sha hmac etm anull enull smtp imap tcp udp ssl tls pgp cwd tgz psql xargs iifname oifname
	monday tuesday wednesday thursday friday saturday sunday amazon amazonaws azure cloudflare mailgun traefik centurylinklabs
	password passwd nopasswd pguser pghost pgport pgdatabase pgpassfile a2enmod mysqldump mysqlbinlog pymysql mysqldb psycopg psycopg2 sqlalchemy wsgi uwsgi asgi httpchk chksize jsonify mysqlnd`)

const (
	// maxDigits is the length of the longest number. It covers sizes in bytes and times in milliseconds.
	maxDigits = 13
	// maxAbbreviation is the length up to which letters that form no word can be an abbreviation, and maxCode that for a mix with digits.
	maxAbbreviation = 6
	maxCode         = 4
	// maxWord is the length above which letters without a separator are no word.
	maxWord = 28
	// maxOddity is the weight of the abbreviations and symbols that a plain text without spaces may have, and maxAbbreviations the
	// number of unknown abbreviations that may follow each other.
	maxOddity        = 3
	maxAbbreviations = 3
	// innerSymbols are rare beside letters and digits, except in a password.
	innerSymbols = "!#$%&*+?@^~|<>`\\{};"
)

var (
	alphanumeric = lazy.Regexp(`[\pL\pN]+`)
	// humps matches the words of a name in camel case, and its digits. A word in capitals takes the first letter of the next one.
	humps = lazy.Regexp(`\p{Lu}*[^\p{Lu}\pN]+|\p{Lu}+|\pN+`)
	// quantity matches a number with its unit, a version, and a short hexadecimal number.
	quantity = lazy.Regexp(`^(?i:v?\d+(ms|us|min|sec|[smhdwy]|[kmgt](i?b|bit|bps)?|b|px|r?em|pt|st|nd|rd|th|(hour|day|week|month|year)s?)?|0x[0-9a-f]{1,4}|0o[0-7]{1,4})$`)
	// notation matches syntax that consists of single letters or symbols.
	notation = lazy.Regexp(strings.Join([]string{
		`(\\?%[A-Za-z][-_:./T]?){2,}|%[sd]\b|(^|[\s"'\[])(%[A-Za-z]{1,4}[/:\]]?)+|\\[nrt]|\[\^?(a-[zf]|A-[ZF]|0-9)+`, // formats, escapes and ranges
		`\d{4}-\d\d-\d\dT\d\d:|\b[[:xdigit:]]{2}(:[[:xdigit:]]{2}){5}\b`,                                             // times and hardware addresses
		`%40|\{(S?SHA\d*|MD5|BLF|ARGON2ID?)(-CRYPT)?\}|\$\{\w\}|\{\w\}|\$[{(]|[-=]>|>&\d|</`,
		`\b((?i:rfc)\d{3,4}|SC\d{4}|[xX]509v3)\b|\b[xX]11`,
		`-X(m[snx]|ss)\d{1,6}[kKmMgG]?\b|-XX:[+-]?|G1GC\b`, // options of Java
	}, "|"))
	ipv6 = lazy.Regexp(`[[:xdigit:]]*:[[:xdigit:]:]*:[[:xdigit:]]*`)
)

// Vocabulary reports whether a word in lower case comes from a package. It may be nil.
type Vocabulary func(word string) bool

// Words returns the runs of letters and digits in a text, in lower case.
func Words(text string) []string {
	return strings.FieldsFunc(strings.ToLower(text), func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) })
}

// reading is what a run of letters and digits can be.
type reading int

const (
	word reading = iota
	// neutral is a number, or too short to tell.
	neutral
	// abbreviation is short and in one case, and jumble short with mixed cases or digits inside. Either can be a part of a token.
	abbreviation
	jumble
	opaque
)

// IsPlain reports whether a text has nothing but words, numbers, addresses and the punctuation of paths and programs.
func (v Vocabulary) IsPlain(text string) bool {
	text = ipv6().ReplaceAllStringFunc(notation().ReplaceAllString(text, " "), func(found string) string {
		if _, err := netip.ParseAddr(found); err != nil {
			return found
		}
		return " "
	})
	abbreviations := 0
	for field := range strings.FieldsSeq(text) {
		oddity, end := 0, 0
		if len(strings.Join(Words(field), "")) < maxCode { // it is too short for a token, as most operators are
			continue
		}
		for _, at := range alphanumeric().FindAllStringIndex(field, -1) {
			oddity += symbolsIn(field[end:at[0]])
			end = at[1]
			switch v.read(field[at[0]:end]) {
			case word:
				oddity, abbreviations = max(0, oddity-(end-at[0]-2)), 0
			case abbreviation:
				oddity++
				abbreviations += min(1, (end-at[0])/maxCode)
			case jumble:
				oddity += 2
				abbreviations++
			case opaque:
				return false
			}
			if oddity > maxOddity || abbreviations > maxAbbreviations {
				return false
			}
		}
		if oddity+symbolsIn(field[end:]) > maxOddity {
			return false
		}
	}
	return true
}

// symbolsIn counts the different inner symbols in a text, up to two. A row of symbols can be a frame or an operator.
func symbolsIn(text string) int {
	count := 0
	for _, symbol := range innerSymbols {
		if strings.ContainsRune(text, symbol) {
			count++
		}
	}
	return min(count, 2)
}

func (v Vocabulary) has(lower string) bool {
	return slices.Contains(terms, lower) || v != nil && v(lower)
}

// ending matches the number at the end of a name such as web01, sha256 or DHCPv6.
var ending = lazy.Regexp(`^(\pL{1,4})\d{3}$|^(\p{Lu}+)v\d$|^(\pL+)\d{1,2}$`)

func (v Vocabulary) read(run string) reading {
	length := utf8.RuneCountInString(run)
	switch {
	case length == 1, length <= maxDigits && quantity().MatchString(run) && (length > 2 || isNumber(run)):
		return neutral
	case length > maxCode && v.has(strings.ToLower(run)):
		return word
	}
	stem := ending().ReplaceAllString(run, "$1$2$3")
	parts := split(stem)
	letters, misses, hasKnownWord := utf8.RuneCountInString(stem), 0, false
	for _, part := range parts {
		misses += v.misses(part)
		hasKnownWord = hasKnownWord || len(part) >= maxCode && v.has(strings.ToLower(part))
	}
	isRegular := len(parts) == 1 && !isNumber(stem)
	isShortWord := isRegular && (slices.Contains(terms, strings.ToLower(stem)) || misses == 0 && stem == run)
	switch hasDigits := slices.ContainsFunc(parts, isNumber); {
	case !hasDigits && letters >= maxCode && misses <= allowedMisses(letters, hasKnownWord), isShortWord:
		return word
	case isRegular && letters <= maxAbbreviation && length <= maxAbbreviation+1:
		return abbreviation
	case length <= maxCode:
		return jumble
	}
	return opaque
}

// allowedMisses returns how many uncommon sequences a word may have. Two arise where words are joined, as in backupdir.
func allowedMisses(letters int, hasKnownWord bool) int {
	if letters <= maxAbbreviation && !hasKnownWord {
		return letters / maxAbbreviation
	}
	return 2
}

// misses counts the uncommon sequences in a word.
func (v Vocabulary) misses(part string) int {
	lower := strings.ToLower(part)
	letters := []rune(lower)
	switch {
	case slices.Contains(terms, lower), len(letters) > 3 && v.has(lower):
		return 0
	case len(letters) < 3:
		return 2
	case len(letters) > maxWord:
		return len(letters)
	}
	for i := len(letters) - 2; i >= 2; i-- { // it can be a known word with another one, or with a short prefix
		first, second := string(letters[:i]), string(letters[i:])
		if i >= maxCode && v.has(first) {
			return v.misses(second)
		}
		if i < maxCode && len(letters)-i >= maxCode && v.has(second) {
			return 2
		}
	}
	return uncommonSequences(lower)
}

func uncommonSequences(lower string) (misses int) {
	letters := []rune(lower)
	for i := range len(letters) - 2 {
		sequence := string(letters[i : i+3])
		isASCII := len(sequence) == 3
		if isASCII && !trigrams()[sequence] {
			misses++
		}
	}
	return misses
}

// split returns the words and the numbers in a name such as HTTPServer2.
func split(run string) (parts []string) {
	for _, part := range humps().FindAllString(run, -1) {
		letters := []rune(part)
		lower := slices.IndexFunc(letters, func(r rune) bool { return !unicode.IsUpper(r) })
		if lower > 1 {
			parts = append(parts, string(letters[:lower-1]))
			part = string(letters[lower-1:])
		}
		parts = append(parts, part)
	}
	return parts
}

func isNumber(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsNumber(r) })
}

// IsOrdinary reports whether a password could also occur by chance: it is short, a number or a single word.
func IsOrdinary(password string) bool {
	const shortest = 6
	isOneRun := alphanumeric().FindString(password) == password && len(split(password)) == 1
	return len(password) < shortest || isOneRun && Vocabulary(nil).IsPlain(password)
}
