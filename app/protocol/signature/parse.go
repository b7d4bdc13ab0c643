package signature

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"time"

	"gyrum.ai/internal/manifest/document"
)

// ParseSigners reads a file with a line for each key, as ssh-keygen(1) describes it under ALLOWED SIGNERS:
//
//	alice namespaces="approval@gyrum.ai",valid-before="20280101Z" ssh-ed25519 AAAAC3…
//
// It refuses malformed lines and what gyrum does not support: certificates, DSA keys, and anything that gives one key several names,
// because its owner could sign as several people.
func ParseSigners(file []byte) (Signers, error) { return parseSigners(file, false) }

// ParseStored reads signers that a host or a hub has already accepted, perhaps under an earlier version of gyrum. It allows
// namespaces without quotes, and skips unusable lines as ssh-keygen does, so that the other keys can still replace the file.
func ParseStored(file []byte) (Signers, error) { return parseSigners(file, true) }

func parseSigners(file []byte, stored bool) (Signers, error) {
	var signers Signers
	var first error
	names := map[string]string{}
	for i, line := range strings.Split(string(file), "\n") {
		if line = strings.Trim(line, " \t\r"); line == "" || line[0] == '#' {
			continue
		}
		s, err := parseSigner(line, stored)
		if err != nil && strings.ContainsRune(line, 0) {
			err = document.ErrNUL
		}
		if err != nil {
			first = cmp.Or(first, fmt.Errorf("line %d: %w", i+1, err))
			continue
		}
		if other := names[string(s.Key)]; other != "" && other != s.Name {
			return nil, fmt.Errorf("line %d: %s and %s have the same key; name it once", i+1, other, s.Name)
		}
		names[string(s.Key)] = s.Name
		signers = append(signers, s)
	}
	if first != nil && (!stored || len(signers) == 0) {
		return nil, first
	}
	return signers, nil
}

func parseSigner(line string, stored bool) (s Signer, err error) {
	next := func() (word string) {
		word, line, _ = cutUnquoted(strings.TrimLeft(line, " \t"), " \t")
		return word
	}
	if s.Name = next(); strings.ContainsAny(s.Name, `,*?!"`) {
		return s, fmt.Errorf("%.40s: write the name of one person or program, without patterns or quotes", s.Name)
	}
	kind := next()
	if kind != "" && !isKeyType(kind) {
		if list, found := strings.CutPrefix(kind, "namespaces="); stored && found && !strings.ContainsAny(list, `"=`) {
			kind = `namespaces="` + list + `"`
		}
		if err := s.setOptions(kind); err != nil {
			return s, err
		}
		if kind = next(); kind != "" && !isKeyType(kind) {
			return s, fmt.Errorf("%.40s: expected a key type; join options with commas, without spaces", kind)
		}
	}
	encoded := next()
	if encoded == "" {
		return s, errors.New("write the name, then the public key from the file that ends in .pub")
	}
	raw, err := base64.StdEncoding.DecodeString(encoded)
	if err != nil {
		return s, errDamagedKey
	}
	key, err := parseKey(raw)
	if err != nil {
		return s, err
	}
	if key.Type() != kind {
		return s, errDamagedKey
	}
	s.Key = key.Marshal() // an RSA key has several encodings
	return s, nil
}

func isKeyType(word string) bool {
	family, _, _ := strings.Cut(word, "-")
	return family == "ssh" || family == "ecdsa" || family == "sk"
}

// cutUnquoted cuts text at the first of the separators that is outside double quotes.
func cutUnquoted(text, separators string) (before, after string, found bool) {
	quoted := false
	for i, c := range text {
		if c == '"' {
			quoted = !quoted
		} else if !quoted && strings.ContainsRune(separators, c) {
			return text[:i], text[i+1:], true
		}
	}
	return text, "", false
}

func (s *Signer) setOptions(list string) error {
	seen := map[string]bool{}
	for more := true; more; {
		var option string
		option, list, more = cutUnquoted(list, ",")
		name, quoted, _ := strings.Cut(option, "=")
		name, value := strings.ToLower(name), strings.Trim(quoted, `"`)
		var err error
		switch name {
		case "namespaces":
			s.Namespaces = strings.Split(value, ",")
		case "valid-after":
			s.ValidAfter, err = parseTime(value)
		case "valid-before":
			s.ValidBefore, err = parseTime(value)
		case "":
			return errors.New("an option is empty; join options with one comma, without spaces")
		default:
			return fmt.Errorf("the option %.40s is not supported; the options are namespaces, valid-after and valid-before", name)
		}
		switch {
		case quoted != `"`+value+`"` || strings.ContainsAny(value, `"\`):
			return fmt.Errorf(`%s: put the value in double quotes, without escapes: %[1]s="…"`, name)
		case err != nil:
			return fmt.Errorf("%s: %w", name, err)
		case seen[name]:
			return fmt.Errorf("%s occurs twice", name)
		}
		seen[name] = true
	}
	if !s.ValidBefore.IsZero() && !s.ValidBefore.After(s.ValidAfter) {
		return errors.New("valid-before must be later than valid-after")
	}
	return nil
}

// parseTime parses YYYYMMDD[HHMM[SS]], which is in the local time zone unless Z or UTC follows.
func parseTime(text string) (time.Time, error) {
	const layout = "20060102150405"
	digits, zone := text, time.Local
	for _, suffix := range []string{"Z", "UTC"} {
		if rest, found := strings.CutSuffix(strings.ToUpper(text), suffix); found {
			digits, zone = rest, time.UTC
		}
	}
	if n := len(digits); n == 8 || n == 12 || n == 14 {
		if at, err := time.ParseInLocation(layout[:n], digits, zone); err == nil && at.Unix() > 0 {
			return at, nil
		}
	}
	return time.Time{}, fmt.Errorf("%.40q is not a time after 1970; write YYYYMMDD or YYYYMMDDHHMM[SS], followed by Z for UTC", text)
}
