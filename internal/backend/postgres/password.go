package postgres

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode"

	"gyrum.ai/internal/util/lazy"
)

const (
	scramPrefix = "SCRAM-SHA-256$"
	// defaultIterations applies to servers without the setting scram_iterations.
	defaultIterations = 4096
	// maxIterations bounds the time of a check, since a role can store any verifier for itself.
	maxIterations = 1 << 20
)

// unchangedByClients has characters that SASLprep, which clients apply to a password, leaves as they are in any combination.
var unchangedByClients = &unicode.RangeTable{R16: []unicode.Range16{
	{Lo: 0x20, Hi: 0x7e, Stride: 1}, {Lo: 0xa1, Hi: 0xa7, Stride: 1}, {Lo: 0xbf, Hi: 0x131, Stride: 1}, {Lo: 0x141, Hi: 0x148, Stride: 1},
	{Lo: 0x14a, Hi: 0x17e, Stride: 1}, {Lo: 0x391, Hi: 0x3ce, Stride: 1}, {Lo: 0x400, Hi: 0x45f, Stride: 1}, {Lo: 0x20ac, Hi: 0x20ac, Stride: 1},
	{Lo: 0x3041, Hi: 0x3096, Stride: 1}, {Lo: 0x30a1, Hi: 0x30fc, Stride: 1}, {Lo: 0x4e00, Hi: 0x9fa5, Stride: 1}, {Lo: 0xac00, Hi: 0xd7a3, Stride: 1},
}}

var (
	md5Hash   = lazy.Regexp(`(?i)^\s*md5[0-9a-f]{32}\s*$`)
	cryptHash = lazy.Regexp(`^\$(1|2[abxy]|5|6|7|g?y|argon2id?)\$.+\$[./+0-9A-Za-z]{22,}$`)
)

// CheckPassword returns an error unless a secret is a usable password or a SCRAM verifier. The error quotes nothing of it.
func CheckPassword(secret string) error {
	switch _, _, isVerifier := parseVerifier(secret); {
	case secret == "":
		return errors.New("it is empty")
	case strings.Contains(strings.ToUpper(secret), scramPrefix) && !isVerifier:
		return errors.New("it is a malformed SCRAM verifier")
	case md5Hash().MatchString(secret):
		return errors.New("it is an MD5 hash, which SCRAM logins cannot use; store the password or its SCRAM verifier")
	case cryptHash().MatchString(secret):
		return errors.New("it is a crypt(3) hash, which PostgreSQL cannot use; store the password or its SCRAM verifier")
	case strings.ContainsFunc(secret, func(r rune) bool { return !unicode.Is(unchangedByClients, r) }):
		return errors.New("it has a control character or one that clients may normalize; use printable ASCII, or store the SCRAM verifier")
	}
	return nil
}

// HasPassword reports whether the role's stored verifier is that of the secret.
func (r *Role) HasPassword(secret string) bool {
	rounds, salt, ok := parseVerifier(r.Verifier)
	if !ok {
		return false
	}
	want, err := verifier(secret, salt, rounds)
	return err == nil && hmac.Equal([]byte(want), []byte(r.Verifier))
}

func parseVerifier(text string) (rounds int, salt []byte, ok bool) {
	parts := strings.Split(text, "$")
	if len(parts) != 3 || !strings.HasPrefix(text, scramPrefix) {
		return 0, nil, false
	}
	count, encodedSalt, _ := strings.Cut(parts[1], ":")
	stored, server, _ := strings.Cut(parts[2], ":")
	for _, key := range []string{stored, server} {
		if raw, err := base64.StdEncoding.DecodeString(key); err != nil || len(raw) != sha256.Size {
			return 0, nil, false
		}
	}
	rounds, _ = strconv.Atoi(count)
	salt, err := base64.StdEncoding.DecodeString(encodedSalt)
	return rounds, salt, err == nil && rounds > 0 && rounds <= maxIterations
}

// newVerifier returns a verifier with the number of iterations that the server would use.
func (c *Conn) newVerifier(secret string) (string, error) {
	iterations := defaultIterations
	if err := c.query(&iterations, `SELECT to_json(current_setting('scram_iterations', true)::int)`); err != nil {
		return "", err
	}
	if iterations > maxIterations && !strings.HasPrefix(secret, scramPrefix) {
		return "", fmt.Errorf("scram_iterations is %d, and a check verifies at most %d; lower the setting", iterations, maxIterations)
	}
	salt := make([]byte, 16)
	rand.Read(salt)
	return verifier(secret, salt, iterations)
}

// verifier returns what pg_authid stores for a secret.
func verifier(secret string, salt []byte, rounds int) (string, error) {
	if strings.HasPrefix(secret, scramPrefix) {
		return secret, nil
	}
	clientKey, serverKey, err := scramKeys(secret, salt, rounds)
	if err != nil {
		return "", err
	}
	stored, encode := sha256.Sum256(clientKey), base64.StdEncoding.EncodeToString
	return fmt.Sprintf("%s%d:%s$%s:%s", scramPrefix, rounds, encode(salt), encode(stored[:]), encode(serverKey)), nil
}
