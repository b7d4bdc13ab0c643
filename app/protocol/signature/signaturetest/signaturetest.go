// Package signaturetest makes keys and signatures for tests, without ssh-keygen and without files:
//
//	alice := signaturetest.New("alice")
//	signed := alice.Sign(signature.Approval, text)
//	name, err := alice.Signers().Verify(signature.Approval, text, signed)
package signaturetest

import (
	"crypto/ed25519"
	"crypto/sha512"
	"encoding/base64"
	"encoding/binary"
	"encoding/pem"

	"gyrum.ai/app/protocol/signature"
)

// Key is the key of a person or a program.
type Key struct {
	Name    string
	private ed25519.PrivateKey
}

// New returns a new key.
func New(name string) *Key {
	_, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		panic(err)
	}
	return &Key{name, private}
}

func (k *Key) public() []byte {
	return texts("ssh-ed25519", string(k.private.Public().(ed25519.PublicKey)))
}

// Public returns the public key, as it stands in a file that ends in .pub.
func (k *Key) Public() string { return "ssh-ed25519 " + base64.StdEncoding.EncodeToString(k.public()) }

// Signers returns the signers that accept this key for everything.
func (k *Key) Signers() signature.Signers { return signature.Signers{{Name: k.Name, Key: k.public()}} }

// Sign signs a message as ssh-keygen -Y sign does.
func (k *Key) Sign(namespace string, message []byte) []byte {
	digest := sha512.Sum512(message)
	data := append([]byte("SSHSIG"), texts(namespace, "", "sha512", string(digest[:]))...)
	made := texts("ssh-ed25519", string(ed25519.Sign(k.private, data)))
	file := append([]byte("SSHSIG\x00\x00\x00\x01"), texts(string(k.public()), namespace, "", "sha512", string(made))...)
	return pem.EncodeToMemory(&pem.Block{Type: "SSH SIGNATURE", Bytes: file})
}

// File returns the private key, as it stands in a file of OpenSSH without a passphrase.
func (k *Key) File() []byte {
	check := "same" // whoever reads the file compares the two
	secret := []byte(check + check)
	secret = append(secret, texts("ssh-ed25519", string(k.private.Public().(ed25519.PublicKey)), string(k.private), k.Name)...)
	for i := byte(1); len(secret)%8 != 0; i++ {
		secret = append(secret, i)
	}
	file := append([]byte("openssh-key-v1\x00"), texts("none", "none", "")...)
	file = append(binary.BigEndian.AppendUint32(file, 1), texts(string(k.public()), string(secret))...)
	return pem.EncodeToMemory(&pem.Block{Type: "OPENSSH PRIVATE KEY", Bytes: file})
}

func texts(parts ...string) (out []byte) {
	for _, p := range parts {
		out = append(binary.BigEndian.AppendUint32(out, uint32(len(p))), p...)
	}
	return out
}
