// Package secret resolves references to secrets and keeps their values from being printed. Every way to print a Value
// shows [secret] instead. What gyrum stores of a secret is a keyed digest.
//
//	value, err := resolver.Resolve(ctx, resource.SecretRef{Provider: "file", Name: "/etc/gyrum/token"})
//	fmt.Println(value) // [secret]
//
// The package knows no resources and no plugins.
package secret

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/subtle"
	"encoding/hex"
	"fmt"
	"hash"
	"strings"
)

// redacted is printed instead of a value.
const redacted = "[secret]"

// Value is the value of a secret. It cannot be printed by accident, not even from an unexported field of another
// type: there package fmt calls no method, but prints only the address of the function.
type Value struct{ reveal func() []byte }

// NewValue returns a value with these bytes.
func NewValue(raw []byte) Value { return Value{func() []byte { return raw }} }

// Bytes returns the exact bytes, for writing them to a file. The zero value has none.
func (v Value) Bytes() []byte {
	if v.reveal == nil {
		return nil
	}
	return v.reveal()
}

// Variable returns the value for an environment variable: without the one line end that editors and echo add.
func (v Value) Variable() string {
	s := strings.TrimSuffix(string(v.Bytes()), "\n")
	return strings.TrimSuffix(s, "\r")
}

// Equal reports whether the value is other. The time it takes does not depend on where they differ.
func (v Value) Equal(other []byte) bool { return subtle.ConstantTimeCompare(v.Bytes(), other) == 1 }

// String returns [secret].
func (Value) String() string { return redacted }

// Format prints [secret] for every verb.
func (Value) Format(s fmt.State, _ rune) { fmt.Fprint(s, redacted) }

// MarshalJSON returns "[secret]".
func (Value) MarshalJSON() ([]byte, error) { return []byte(`"` + redacted + `"`), nil }

// MarshalText returns [secret].
func (Value) MarshalText() ([]byte, error) { return []byte(redacted), nil }

// keySize is the size of a key in bytes.
const keySize = 32

// Key is the key for the digests of files that contain a secret. Without it, a short secret could be guessed from its
// digest. It does not print either.
type Key struct{ raw Value }

// NewHash returns a new keyed hash.
func (k Key) NewHash() hash.Hash { return hmac.New(sha256.New, k.raw.Bytes()) }

// Digest returns the keyed digest of the bytes.
func (k Key) Digest(raw []byte) string {
	h := k.NewHash()
	h.Write(raw)
	return Sum(h)
}

// Sum returns the digest of a hash from NewHash, in the form that is stored.
func Sum(h hash.Hash) string { return "hmac-sha256:" + hex.EncodeToString(h.Sum(nil)) }
