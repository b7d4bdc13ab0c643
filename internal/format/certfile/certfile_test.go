package certfile

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"testing"

	"gyrum.ai/internal/format/certfile/certtest"
)

func TestACertificateAndItsKeyAreAPair(t *testing.T) {
	key := certtest.NewKey(t)
	certificate := key.Certificate("a.example", 90)
	pair := Pair([]byte(certificate))
	if pair == "" || pair != Pair([]byte(key.PEM)) || pair != Pair([]byte(key.PEM+certificate)) {
		t.Error("the certificate does not match its key")
	}

	old, err := rsa.GenerateKey(rand.Reader, 1024)
	if err != nil {
		t.Fatal(err)
	}
	other := Pair(pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(old)}))
	if other == "" || other == pair {
		t.Errorf("another key has the pair %q", other)
	}

	const encrypted = "-----BEGIN ENCRYPTED PRIVATE KEY-----\nAAAA\n-----END ENCRYPTED PRIVATE KEY-----\n"
	bundle := certificate + key.Certificate("b.example", 90)
	for _, text := range []string{"", "listen 443;", encrypted, bundle} {
		if Pair([]byte(text)) != "" {
			t.Errorf("%q belongs to a pair", text)
		}
	}
}
