// Package signature makes and verifies the signatures that hosts trust. They are those of OpenSSH, so an approver needs no new key,
// and a key in an agent or on a security key works, too:
//
//	signed, err := signature.Sign(ctx, "~/.ssh/id_ed25519.pub", signature.Approval, text) // runs ssh-keygen
//	signers, err := signature.ParseSigners(allowed)                                       // ssh-keygen(1), ALLOWED SIGNERS
//	name, err := signers.Verify(signature.Approval, text, signed)
//
// ssh-keygen -Y verify verifies the same signatures by hand.
package signature

import (
	"bytes"
	"crypto/rsa"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/pem"
	"errors"
	"fmt"
	"hash"
	"strings"

	"golang.org/x/crypto/ssh"
)

// The namespaces say what a signature is for, so that a signature for one purpose is worthless for another.
const (
	// Catalog is for a release of a catalog.
	Catalog = "catalog@gyrum.ai"
	// Approval is for a change on hosts.
	Approval = "approval@gyrum.ai"
	// Request is for a request to a hub.
	Request = "request@gyrum.ai"
)

const (
	magic     = "SSHSIG"
	armor     = "SSH SIGNATURE"
	maxLength = 8192 // enough for RSA keys of 16384 bits
)

// signed is a parsed signature file.
type signed struct {
	key                  ssh.PublicKey
	namespace, algorithm string
	signature            ssh.Signature
}

// parse reads a signature file, as OpenSSH's PROTOCOL.sshsig describes it.
func parse(file []byte) (*signed, error) {
	block, rest := pem.Decode(file)
	if block == nil || block.Type != armor || len(bytes.TrimSpace(rest)) > 0 || len(file) > maxLength {
		return nil, errors.New("this is not a signature from ssh-keygen -Y sign")
	}
	var blob struct {
		Version                        uint32
		Key                            []byte
		Namespace, Reserved, Algorithm string
		Signature                      []byte
	}
	s := &signed{}
	body, found := bytes.CutPrefix(block.Bytes, []byte(magic))
	if !found || ssh.Unmarshal(body, &blob) != nil || blob.Version != 1 || ssh.Unmarshal(blob.Signature, &s.signature) != nil {
		return nil, errors.New("the signature is damaged, or of a newer version")
	}
	s.namespace, s.algorithm = blob.Namespace, blob.Algorithm
	var err error
	s.key, err = parseKey(blob.Key)
	return s, err
}

// minRSA is the length in bits of the shortest RSA key that OpenSSH accepts.
const minRSA = 1024

var errDamagedKey = errors.New("the public key is damaged; copy it again from the file that ends in .pub")

// parseKey parses a public key in wire format, and refuses unsupported types.
func parseKey(raw []byte) (ssh.PublicKey, error) {
	key, err := ssh.ParsePublicKey(raw)
	if err != nil {
		return nil, errDamagedKey
	}
	switch key.Type() {
	case ssh.KeyAlgoED25519, ssh.KeyAlgoSKED25519, ssh.KeyAlgoECDSA256, ssh.KeyAlgoECDSA384, ssh.KeyAlgoECDSA521, ssh.KeyAlgoSKECDSA256:
	case ssh.KeyAlgoRSA:
		if bits := key.(ssh.CryptoPublicKey).CryptoPublicKey().(*rsa.PublicKey).N.BitLen(); bits < minRSA {
			return nil, fmt.Errorf("the RSA key has %d bits; at least %d are required", bits, minRSA)
		}
	default:
		return nil, fmt.Errorf("the key type %s is not supported; use a plain Ed25519, ECDSA or RSA key", key.Type())
	}
	return key, nil
}

// verify compares the signature with a message. It does not say whether anybody trusts the key.
func (s *signed) verify(namespace string, message []byte) error {
	if s.namespace != namespace {
		return fmt.Errorf("the signature is for %q, not for %q", s.namespace, namespace)
	}
	var digest hash.Hash
	switch s.algorithm {
	case "sha512":
		digest = sha512.New()
	case "sha256":
		digest = sha256.New()
	default:
		return fmt.Errorf("the signature uses the digest %q; sha512 is expected", s.algorithm)
	}
	digest.Write(message)
	data := ssh.Marshal(struct{ Namespace, Reserved, Algorithm, Digest string }{namespace, "", s.algorithm, string(digest.Sum(nil))})
	// A security key appends flags and a counter. The lowest flag says that it was touched.
	flags, onToken := s.signature.Rest, strings.HasPrefix(s.key.Type(), "sk-")
	switch {
	case s.signature.Format == ssh.KeyAlgoRSA:
		return errors.New("RSA signatures with SHA-1 are not accepted")
	case onToken && (len(flags) == 0 || flags[0]&1 == 0):
		return errors.New("the security key was not touched")
	case !onToken && len(flags) > 0, s.key.Verify(append([]byte(magic), data...), &s.signature) != nil:
		return errors.New("the signature does not match the text")
	}
	return nil
}
