package passwd

import "gyrum.ai/internal/util/lazy"

// HashPattern is an expression for a password hash that names its method, as in $6$… or {SSHA}…. Its dollar signs may be doubled, as
// they are in a Compose file.
const HashPattern = `(?:(?:\$\$?(?:\d[a-z]?|g?y|[PHS]|apr1|md5|sha1|[bs]crypt[\w-]*|argon2\w*|pbkdf2[\w-]*)|\bpbkdf2_\w+|\bSCRAM-SHA-256\$\d+:[\w+/=]+)\$` +
	`|\{[A-Z-]*(?:SHA|MD5|CRYPT|PBKDF2|NTLM)[\w.-]*\}[\w./+])(?:[./\w$=+-]|,[a-z]=){12,}`

var (
	hash = lazy.Regexp(`^` + HashPattern)
	// method matches the part of a hash that names its method, and ofSystem the methods that crypt(3) tells apart by itself.
	method   = lazy.Regexp(`^(\{[^}]+\}|\$?[^$]+\$)`)
	ofSystem = lazy.Regexp(`^\$(1|2[aby]|5|6|g?y)\$`)
	// ofWebServer matches the methods of web servers, which know those of crypt(3) too.
	ofWebServer = lazy.Whole(`\$apr1\$`, `\{SHA\}`)
	// schemeOfHash matches a scheme in front of a hash that names its method itself.
	schemeOfHash = lazy.Regexp(`^\{[\w.-]+\}\$`)
)

// HashMethod returns the beginning of a password hash, such as $6$, or "" if the value is no hash.
func HashMethod(value string) string {
	scheme := ""
	if found := schemeOfHash().FindString(value); found != "" {
		scheme, value = found[:len(found)-1], value[len(found)-1:]
	}
	if !hash().MatchString(value) {
		return ""
	}
	return scheme + method().FindString(value)
}

// CanReplaceHash reports whether a program that verifies one hash is likely to verify another.
func CanReplaceHash(old, value string) bool {
	before, now := HashMethod(old), HashMethod(value)
	if ofWebServer().MatchString(before) {
		return ofWebServer().MatchString(now) || ofSystem().MatchString(now)
	}
	return before == now || ofSystem().MatchString(before) && ofSystem().MatchString(now)
}
