package main

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nkeys"

	"gyrum.ai/app/fleet/network"
	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/internal/util/poll"
)

// natsLink is gyrum-link, in this process or in another.
type natsLink interface {
	Login(context.Context, pipe.Login) error
	Request(context.Context, pipe.Message) ([]byte, error)
}

// logIn connects a new host over a route, and waits until the hub answers.
func logIn(ctx context.Context, link natsLink, k *keys.Keys, host string, route pipe.Login) error {
	key, err := nkeys.CreateUser()
	if err != nil {
		return err
	}
	public, _ := key.PublicKey()
	seed, _ := key.Seed()
	route.Host, route.Seed, route.Subjects = host, string(seed), message.Subscriptions(host)
	if route.Credentials, _, err = k.Credentials(host, public, time.Now()); err != nil {
		return err
	}
	if err := link.Login(ctx, route); err != nil {
		return err
	}
	if !poll.Until(func() bool {
		attempt, cancel := context.WithTimeout(ctx, 5*time.Second)
		defer cancel()
		_, err = link.Request(attempt, pipe.Message{Subject: message.DesiredSubject(host)})
		return err == nil
	}) {
		return err
	}
	return nil
}

func storeReport(ctx context.Context, link natsLink, host string, body []byte) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	ack, err := link.Request(ctx, pipe.Message{Subject: message.ReportPrefix + host, Body: body})
	if err == nil && (bytes.Contains(ack, []byte("error")) || !bytes.Contains(ack, []byte("seq"))) {
		return fmt.Errorf("not stored: %s", ack)
	}
	return err
}

func (f *testFleet) restartWith(settings func(*config)) {
	f.stop()
	<-f.end
	f.settings = settings
	f.start(f.state)
}

func TestEachTransportCarriesLargeMessages(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	old := httptest.NewUnstartedServer(http.NotFoundHandler())
	old.TLS = &tls.Config{Certificates: []tls.Certificate{f.own}}
	old.StartTLS()
	defer old.Close()
	for host, route := range map[string]pipe.Login{
		"one-port": {Hub: pipe.Hub{Address: f.address, Pin: f.pin}, URLs: []string{"tls://" + spareAddresses(t, 1)[0]}},
		"old-host": {URLs: f.server.URLs},
		"old-hub":  {Hub: pipe.Hub{Address: old.URL, Pin: f.pin}, URLs: f.server.URLs},
	} {
		link := network.New(func(pipe.Event) {})
		defer link.Close()
		route.Pin = f.pin
		noError(t, logIn(t.Context(), link, f.keys, host, route))
		body := make([]byte, message.MaxReport-3)
		_, _ = rand.Read(body)
		noError(t, storeReport(t.Context(), link, host, body))
		stored, err := f.hub.store.Last(t.Context(), message.Reports, message.ReportPrefix+host)
		noError(t, errors.Join(err, f.hub.store.Put(t.Context(), message.Desired, host, stored.Body)))
		if back, err := link.Request(t.Context(), pipe.Message{Subject: message.DesiredSubject(host)}); err != nil || !bytes.Equal(back, body) {
			t.Errorf("%s: %d bytes came back: %v", host, len(back), err)
		}
	}
}

func TestStandardWebSocketClientNeedsCredentials(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	url, secure := strings.Replace(f.address, "https", "wss", 1)+message.NATSPath, nats.Secure(&tls.Config{InsecureSkipVerify: true})
	eventually(t, "NATS says why it refuses", func() error { // the client may notice the closed connection first
		_, err := nats.Connect(url, secure, nats.Timeout(patience))
		if err == nil {
			t.Fatal("connected without credentials")
		}
		return wantError(err, "Authorization Violation")
	})
	credentials, key, err := f.keys.Hub()
	noError(t, err)
	conn, err := nats.Connect(url, secure, nats.Timeout(patience), nats.UserJWT(func() (string, error) { return credentials, nil }, key.Sign))
	noError(t, err)
	defer conn.Close()
	noError(t, conn.Flush())
}

func TestAServerWithoutTheHubsKeyGetsNoRequest(t *testing.T) {
	t.Parallel()
	other := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); r.URL.Path != message.TunnelPath || r.Header.Get("Authorization") != "" || len(body) > 0 {
			t.Errorf("it got %s %v %s", r.URL, r.Header, body)
		}
	}))
	defer other.Close()
	f := &testFleet{t: t, hub: &hub{address: other.URL, pin: "pin"}, link: network.New(nil), token: "secret"}
	noError(t, wantError(f.call(http.MethodPost, "/infra/invites", "secret", nil), "must forward WebSocket upgrades"))
}

// newCertificate returns a self-signed certificate for loopback addresses, followed by its key.
func newCertificate(t *testing.T, name string) []byte {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	noError(t, err)
	c := &x509.Certificate{NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().AddDate(0, 3, 0), IPAddresses: []net.IP{{127, 0, 0, 1}, {127, 0, 0, 2}}, IsCA: true, BasicConstraintsValid: true}
	c.Subject.CommonName = name
	der, err := x509.CreateCertificate(rand.Reader, c, c, key.Public(), key)
	noError(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	noError(t, err)
	return append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})...)
}

func TestHubURLWithoutFingerprint(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and runs the programs")
	}
	t.Parallel()
	f, file := newTestFleet(t, small), filepath.Join(t.TempDir(), "tls.pem")
	noError(t, os.WriteFile(file, newCertificate(t, "hub"), 0o600))
	f.restartWith(func(c *config) { c.Certificate, c.Key = file, file })
	// As root, gyrum drops SSL_CERT_FILE, so a wrapper stands in for installing the CA.
	out, _ := f.run(`export GYRUM_HUB=` + f.address + `; gyrum fleet open; echo trusted; link=${PATH%%:*}/gyrum-link; mv $link $link.real
		printf '#!/bin/sh\nSSL_CERT_FILE=` + file + ` exec $0.real' >$link; chmod +x $link; gyrum fleet open`)
	before, after, _ := strings.Cut(out, "trusted\n")
	wantText(t, before, "unknown authority", "#KEY")
	wantText(t, after, f.address+"/signin?link=")
}

func TestCertificateReload(t *testing.T) {
	if testing.Short() {
		t.Skip("waits for the hub to read the files")
	}
	t.Parallel()
	f, first, second := newTestFleet(t, small), newCertificate(t, "first"), newCertificate(t, "second")
	certificate, key := filepath.Join(t.TempDir(), "cert.pem"), filepath.Join(t.TempDir(), "key.pem")
	noError(t, errors.Join(os.WriteFile(certificate, first, 0o600), os.WriteFile(key, first, 0o600)))
	f.restartWith(func(c *config) { c.Certificate, c.Key = certificate, key })
	for _, step := range []struct{ renewed, health, served string }{{certificate, "cannot be reloaded", "first"}, {key, "valid until", "second"}} {
		noError(t, os.WriteFile(step.renewed, second, 0o600))
		f.awaitHealth("Certificate", step.renewed == key, step.health)
		if r, _ := f.client(t).get("/healthz"); r.TLS.PeerCertificates[0].Subject.CommonName != step.served {
			t.Errorf("%+v: got %s", step, r.TLS.PeerCertificates[0].Subject)
		}
	}
}
