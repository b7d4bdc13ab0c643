package secrets

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"filippo.io/age"
	"filippo.io/age/armor"
)

// The limits of what hosts can read: the size of a value in bytes, and the stanzas in an age header, less ours.
const (
	MaxValue      = 1 << 20
	maxRecipients = 1023
)

// audienceStanza is the type of an extra stanza in the age header, which age ignores. X25519 stanzas do not reveal their recipients, and
// encrypting a file again without need would invalidate approvals.
const audienceStanza = "gyrum-recipients"

// audience is the digest of a set of public keys.
type audience string

func audienceOf(keys []string) audience {
	sum := sha256.Sum256([]byte(strings.Join(distinct(keys), "\n")))
	return audience(hex.EncodeToString(sum[:]))
}

func distinct(keys []string) []string { return slices.Compact(slices.Sorted(slices.Values(keys))) }

// Wrap implements age.Recipient. It does not use the file key.
func (a *audience) Wrap([]byte) ([]*age.Stanza, error) {
	return []*age.Stanza{{Type: audienceStanza, Args: []string{string(*a)}}}, nil
}

// Unwrap implements age.Identity. It only reads the digest.
func (a *audience) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	for _, s := range stanzas {
		if s.Type == audienceStanza && len(s.Args) == 1 {
			*a = audience(s.Args[0])
		}
	}
	return nil, age.ErrIncorrectIdentity
}

// audienceIn returns the audience of a file, or "" if gyrum has not written it.
func audienceIn(sealed []byte) (a audience) {
	_, _ = open(sealed, &a) // it always fails
	return a
}

func seal(value []byte, keys []string) ([]byte, error) {
	if keys = distinct(keys); len(keys) > maxRecipients {
		return nil, fmt.Errorf("%d keys would read it, and an age file has at most %d; use a pool, or one secret for each group of hosts", len(keys), maxRecipients)
	}
	a := audienceOf(keys)
	recipients := []age.Recipient{&a}
	for _, key := range keys {
		r, err := parseKey(key)
		if err != nil {
			return nil, err
		}
		recipients = append(recipients, r)
	}
	var out bytes.Buffer
	armored := armor.NewWriter(&out) // git could take a short binary file for text and convert its line endings
	w, err := age.Encrypt(armored, recipients...)
	if err != nil {
		return nil, err
	}
	_, err = w.Write(value)
	err = errors.Join(err, w.Close(), armored.Close())
	return out.Bytes(), err
}

// ErrOtherKey is the error for a file that is encrypted only for others.
var ErrOtherKey = errors.New("it is not encrypted for your key; name another with --identity, or have somebody who can read it run gyrum secret rekey")

// Decrypt returns the value in an age file.
func (id *Identity) Decrypt(sealed []byte) ([]byte, error) { return open(sealed, id.keys...) }

func open(sealed []byte, identities ...age.Identity) ([]byte, error) {
	var in io.Reader = bytes.NewReader(sealed)
	if bytes.HasPrefix(bytes.TrimSpace(sealed), []byte(armor.Header)) {
		in = armor.NewReader(in)
	}
	plain, err := age.Decrypt(in, identities...)
	if _, is := errors.AsType[*age.NoIdentityMatchError](err); is {
		return nil, ErrOtherKey
	}
	if err != nil { // the parser would quote a file that is not encrypted
		return nil, errors.New("it is not an intact age file, or the passphrase of your key is wrong or missing")
	}
	return io.ReadAll(plain)
}
