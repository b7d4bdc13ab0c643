package doctor

import (
	"crypto/x509"
	"testing"
	"time"
)

func TestACertificateIsJudgedByItsLifetime(t *testing.T) {
	now := time.Date(2027, 3, 1, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct {
		lifetime, left int
		isReported     bool
	}{
		{365, 22, false}, {365, 20, true}, {90, 10, true}, {64, 20, false}, {64, 15, true},
		{45, 19, false}, {45, 11, true}, {6, 2, false}, {6, 1, true}, {6, -1, true}, {-8, -1, true},
	} {
		end := now.AddDate(0, 0, c.left)
		got := endOf(&x509.Certificate{NotBefore: end.AddDate(0, 0, -c.lifetime), NotAfter: end}, now)
		if (got != "") != c.isReported {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestAMissingCommonNameMakesNoRenewal(t *testing.T) {
	presented := &x509.Certificate{Raw: []byte("old"), DNSNames: []string{"shop"}, NotAfter: time.Unix(1, 0)}
	for name, want := range map[string]string{"shop": "/new.pem", "blog": ""} {
		later := &x509.Certificate{Raw: []byte("new"), DNSNames: []string{name}, NotAfter: time.Unix(2, 0)}
		s := tlsService{onDisk: map[string]*x509.Certificate{"/new.pem": later}}
		if got := s.renewalOf(presented); got != want {
			t.Errorf("with a certificate for %s, the renewal is %q", name, got)
		}
	}
}
