package undo

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"

	"gyrum.ai/engine/drift"
)

// maxPEM is the size in bytes of the largest file that may be a key or a chain of certificates.
const maxPEM = 1 << 20

// keptKey is a private key that stays, because its old content was not kept.
type keptKey struct {
	file   string
	public interface{ Equal(crypto.PublicKey) bool }
}

// keptKeysOf returns the keys among some things that an undo cannot restore.
func keptKeysOf(things []*thing, contents Copies) (keys []keptKey) {
	for _, t := range things {
		if contents == nil || !t.hasSecrets() || t.OldContent() == "" {
			continue
		}
		if _, err := contents(t.OldContent(), io.Discard); err == nil {
			continue
		}

		for block, rest := pem.Decode(t.readPEM()); block != nil; block, rest = pem.Decode(rest) {
			if signer, ok := parseKey(block.Bytes).(crypto.Signer); ok {
				keys = append(keys, keptKey{t.Name, signer.Public().(interface{ Equal(crypto.PublicKey) bool })})
			}
		}
	}
	return keys
}

// parseKey returns a private key in any of its three formats, or nil.
func parseKey(der []byte) any {
	if key, err := x509.ParsePKCS8PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParsePKCS1PrivateKey(der); err == nil {
		return key
	}
	if key, err := x509.ParseECPrivateKey(der); err == nil {
		return key
	}
	return nil
}

// readPEM returns the present content of a small file, or nil.
func (t *thing) readPEM() []byte {
	info, _, err := t.on.tree().Follow(t.Name)
	if err != nil || t.Kind != drift.File || info.Size > maxPEM {
		return nil
	}
	content, _ := t.on.read(t.Name) // the test of its service still judges it
	return content
}

// keyInTheWay returns an error if the thing is the certificate of a key that stays.
func (t *thing) keyInTheWay(keys []keptKey) error {
	for _, key := range keys {
		if key.file != t.Name && key.belongsTo(t.readPEM()) {
			return fmt.Errorf("it stays, because it belongs to the key %s", key.file)
		}
	}
	return nil
}

// belongsTo reports whether a file has a certificate for the key.
func (k keptKey) belongsTo(content []byte) bool {
	for block, rest := pem.Decode(content); block != nil; block, rest = pem.Decode(rest) {
		certificate, err := x509.ParseCertificate(block.Bytes)
		if err == nil && k.public.Equal(certificate.PublicKey) {
			return true
		}
	}
	return false
}
