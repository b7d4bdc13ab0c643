// Package certfile reads the certificates and private keys of servers from PEM files.
package certfile

import (
	"crypto"
	"crypto/x509"
	"encoding/pem"
	"path"
	"slices"
	"strings"
)

// MaxSize is the size in bytes of the largest file that is worth a look.
const MaxSize = 1 << 20

// HasUsualName reports whether a path has one of the extensions of certificates.
func HasUsualName(file string) bool {
	return slices.Contains([]string{".pem", ".crt", ".cer", ".cert"}, path.Ext(file))
}

// Blocks returns the PEM blocks of a text whose type ends with some words.
func Blocks(raw []byte, typ string) (blocks [][]byte) {
	for block, rest := pem.Decode(raw); block != nil; block, rest = pem.Decode(rest) {
		if strings.HasSuffix(block.Type, typ) {
			blocks = append(blocks, block.Bytes)
		}
	}
	return blocks
}

// First returns the first certificate in a text, or nil if there is none that can be parsed.
func First(raw []byte) *x509.Certificate {
	blocks := Blocks(raw, "CERTIFICATE")
	if len(blocks) == 0 {
		return nil
	}

	certificate, _ := x509.ParseCertificate(blocks[0]) // it is nil after an error
	return certificate
}

// OfServer is First, but returns nil for a bundle of authorities, whose order means nothing. A
// single certificate always counts, because a self-signed one often calls itself an authority.
func OfServer(raw []byte) *x509.Certificate {
	first := First(raw)
	isBundle := first != nil && first.IsCA && len(Blocks(raw, "CERTIFICATE")) > 1
	if isBundle {
		return nil
	}
	return first
}

// Pair returns a value that is the same for a server's certificate and its private key. It returns
// "" for any other text, also for an encrypted key.
func Pair(raw []byte) string {
	var public crypto.PublicKey
	certificate := OfServer(raw)
	keys := Blocks(raw, "PRIVATE KEY")
	switch {
	case certificate != nil:
		public = certificate.PublicKey
	case len(keys) > 0:
		public = publicKeyOf(keys[0])
	}

	encoded, _ := x509.MarshalPKIXPublicKey(public) // it is empty without a key
	return string(encoded)
}

// publicKeyOf returns nil unless a private key has one of the three usual encodings.
func publicKeyOf(der []byte) crypto.PublicKey {
	key, err := x509.ParsePKCS8PrivateKey(der)
	if err != nil {
		key, err = x509.ParsePKCS1PrivateKey(der)
	}
	if err != nil {
		key, err = x509.ParseECPrivateKey(der)
	}

	signer, ok := key.(crypto.Signer)
	if err != nil || !ok {
		return nil
	}
	return signer.Public()
}
