package lock

import (
	"bytes"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"strings"

	"golang.org/x/crypto/blake2b"
)

// Key is a minisign public key: an Ed25519 key with eight bytes by which signatures name it.
type Key struct {
	ID     [8]byte
	Public ed25519.PublicKey
}

// String returns the key ID as minisign prints it.
func (k Key) String() string { return keyID(k.ID) }

func keyID(id [8]byte) string {
	return fmt.Sprintf("%016X", binary.LittleEndian.Uint64(id[:]))
}

// ParseKey reads the second line of a minisign.pub.
func ParseKey(text string) (Key, error) {
	var k Key
	raw, err := base64.StdEncoding.Strict().DecodeString(text)
	if err != nil || strings.ContainsAny(text, "\r\n") || len(raw) != 42 || string(raw[:2]) != "Ed" {
		return k, fmt.Errorf("%.60q is not a minisign public key: use the second line of minisign.pub", text)
	}
	copy(k.ID[:], raw[2:10])
	k.Public = ed25519.PublicKey(raw[10:])
	return k, nil
}

// ErrUnsigned is wrapped by the error for a signature that no key of the lock has made.
var ErrUnsigned = errors.New("not signed by a key of " + Name)

// Verify checks a detached minisign signature of content against the keys, and returns its trusted comment. It accepts both
// forms: Ed signs the content, ED its BLAKE2b-512 digest (minisign's file format).
func Verify(keys []Key, content, signature []byte) (comment string, by Key, err error) {
	lines := strings.Split(strings.TrimSuffix(strings.ReplaceAll(string(signature), "\r\n", "\n"), "\n"), "\n")
	const untrusted, trusted = "untrusted comment: ", "trusted comment: "
	if len(lines) != 4 || !strings.HasPrefix(lines[0], untrusted) || !strings.HasPrefix(lines[2], trusted) {
		return "", by, errors.New("it is not a minisign signature, which has four lines with comments in the first and third")
	}
	raw, err := base64.StdEncoding.Strict().DecodeString(lines[1])
	if err != nil || len(raw) != 74 {
		return "", by, errors.New("it is not a minisign signature: line 2 is invalid")
	}
	global, err := base64.StdEncoding.Strict().DecodeString(lines[3])
	if err != nil || len(global) != ed25519.SignatureSize {
		return "", by, errors.New("it is not a minisign signature: line 4 is invalid")
	}
	var message []byte
	switch string(raw[:2]) {
	case "Ed":
		message = content
	case "ED":
		sum := blake2b.Sum512(content)
		message = sum[:]
	default:
		return "", by, fmt.Errorf("its algorithm %.2q is neither Ed nor ED", raw[:2])
	}
	comment = strings.TrimPrefix(lines[2], trusted)
	for _, k := range keys {
		if !bytes.Equal(k.ID[:], raw[2:10]) {
			continue
		}
		if !ed25519.Verify(k.Public, message, raw[10:]) {
			return "", k, errors.New("the signature is not that of these bytes")
		}
		if !ed25519.Verify(k.Public, append(bytes.Clone(raw[10:]), comment...), global) {
			return "", k, errors.New("its trusted comment was changed")
		}
		return comment, k, nil
	}
	return "", by, fmt.Errorf("key %s: %w", keyID([8]byte(raw[2:10])), ErrUnsigned)
}
