package rebuild

import (
	"context"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/pem"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
)

// use is a place where a resource refers to a secret.
type use struct {
	resource *drift.Resource
	field    string
}

// resolveSecrets reads the secrets on this machine, since the fresh system has neither its key nor its files.
func (r *run) resolveSecrets(ctx context.Context, resources []drift.Resource) error {
	uses := map[drift.SecretRef][]use{}
	for i := range resources {
		for _, field := range slices.Sorted(maps.Keys(resources[i].Secrets)) {
			ref := resources[i].Secrets[field]
			uses[ref] = append(uses[ref], use{&resources[i], field})
		}
	}
	r.secrets = map[string][]byte{}
	g := &standIns{host: r.host, resources: resources}
	for _, ref := range slices.SortedFunc(maps.Keys(uses), func(a, b drift.SecretRef) int { return strings.Compare(a.String(), b.String()) }) {
		switch value, err := r.Engine.Secret(ctx, ref); {
		case err == nil:
			if r.secrets[ref.String()] = value.Bytes(); r.Live && ref.Provider != "age" {
				r.report.LocalSecrets = append(r.report.LocalSecrets, ref.String())
			}
		case r.Live && ref.Provider == "age":
			return err
		case r.Live: // a role may create it; otherwise, the apply fails as it would on this machine
		default:
			value, kind, err := g.generate(ref, uses[ref])
			if err != nil {
				return fmt.Errorf("generate a stand-in for %s: %w", ref, err)
			}
			r.secrets[ref.String()] = value
			r.report.StandIns = append(r.report.StandIns, Remark{ref.String(), kind})
		}
	}
	return nil
}

// standIns generates values of the kind that the use of a secret suggests.
type standIns struct {
	host      string
	resources []drift.Resource
	// All stand-ins share one pair, so that any key fits any certificate.
	key, certificate []byte
}

func (g *standIns) generate(ref drift.SecretRef, uses []use) (value []byte, kind string, err error) {
	for _, u := range uses {
		owned, file := u.resource.Owned()
		names := strings.ToLower(path.Base(file) + "\n" + path.Base(strings.TrimSuffix(ref.Name, ".age")))
		named := func(pattern string) bool { return regexp.MustCompile("(?m)" + pattern).MatchString(names) }
		switch {
		case owned == drift.User:
			return []byte("$6$standin$" + strings.Repeat(rand.Text(), 4)[:86]), "a password hash", nil
		case u.field != "content":
		case strings.HasPrefix(file, "/etc/wireguard/") && named(`key`):
			return []byte(strings.Repeat(rand.Text(), 2)[:42] + "A=\n"), "a WireGuard key", nil
		case named(`\.key$|key.*\.pem$|^ssh_host_\w+_key$|^id_(rsa|ecdsa|ed25519)$`):
			if key, of := g.keyOfCertificate(file); key != nil {
				return key, "a key that fits " + of + ", but cannot sign", nil
			}
			err = g.pair()
			return g.key, "a private key", err
		case named(`\.(crt|cer|cert)$|(cert|chain).*\.pem$`):
			err = g.pair()
			return g.certificate, "a self-signed certificate", err
		case named(`\.pem$`):
			err = g.pair()
			return slices.Concat(g.certificate, g.key), "a self-signed certificate with its key", err
		}
	}
	return []byte(strings.Repeat(rand.Text(), 2)[:32]), "random text", nil
}

func (g *standIns) pair() error {
	if g.key != nil {
		return nil
	}
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		return err
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "gyrum stand-in"}, DNSNames: []string{g.host, "localhost"},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(1, 0, 0), IsCA: true, BasicConstraintsValid: true}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	g.key, g.certificate = encode("RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key)), encode("CERTIFICATE", certificate)
	return err
}

func encode(kind string, der []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: der})
}

// keyOfCertificate returns a stand-in for a key whose certificate is in the catalog in plain text, and the path of that certificate. It
// takes the one with the same name, or else one in the same directory. It returns nil if that is a secret too.
func (g *standIns) keyOfCertificate(keyPath string) (key []byte, certificatePath string) {
	stem := func(p string) string {
		return regexp.MustCompile(`[-_.]?(privkey|key|fullchain|cert|crt|cer|pem)\b`).ReplaceAllString(path.Base(p), "")
	}
	best := 0
	for _, res := range g.resources {
		kind, p := res.Owned()
		score := 0
		if stem(p) == stem(keyPath) {
			score += 2
		}
		if path.Dir(p) == path.Dir(keyPath) {
			score++
		}
		if kind != drift.File || p == keyPath || score <= best || !slices.Contains([]string{".pem", ".crt", ".cer", ".cert"}, path.Ext(p)) {
			continue
		}
		if res.Content == nil {
			best, key = score, nil
		} else if raw, err := res.Content.Open(); err == nil {
			if fitting := fittingKey(raw); fitting != nil {
				best, key, certificatePath = score, fitting, p
			}
		}
	}
	return key, certificatePath
}

// fittingKey returns a key file with the public part of a certificate and a meaningless private part, or nil. OpenSSL compares only the
// public parts when a server loads the pair, and health probes use no TLS.
func fittingKey(certificate []byte) []byte {
	block, _ := pem.Decode(certificate)
	if block == nil {
		return nil
	}
	c, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return nil
	}
	switch public := c.PublicKey.(type) {
	case *rsa.PublicKey: // RFC 8017, A.1.2
		if der, err := asn1.Marshal([]any{0, public.N, public.E, 3, 5, 7, 3, 3, 3}); err == nil {
			return encode("RSA PRIVATE KEY", der)
		}
	case *ecdsa.PublicKey: // RFC 5915
		var info struct {
			Algorithm struct{ ID, Curve asn1.ObjectIdentifier }
			Point     asn1.BitString
		}
		if _, err := asn1.Unmarshal(c.RawSubjectPublicKeyInfo, &info); err != nil {
			return nil
		}
		der, err := asn1.Marshal(struct {
			Version int
			Private []byte
			Curve   asn1.ObjectIdentifier `asn1:"explicit,tag:0"`
			Point   asn1.BitString        `asn1:"explicit,tag:1"`
		}{1, []byte{1}, info.Algorithm.Curve, info.Point})
		if err == nil {
			return encode("EC PRIVATE KEY", der)
		}
	}
	return nil
}
