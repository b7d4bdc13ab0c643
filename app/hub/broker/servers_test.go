package broker_test

import (
	"crypto/tls"
	"encoding/pem"
	"fmt"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"gyrum.ai/app/hub/broker"
	"gyrum.ai/app/hub/keys"
)

// external starts a server with the output of nats-config, and returns its URL. change may be nil.
func external(t *testing.T, k *keys.Keys, change func(*server.Options)) string {
	t.Helper()
	dir := k.Dir()
	text, err := k.ServerConfig()
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "nats.conf")
	text = strings.Replace(text, "./accounts", filepath.Join(dir, "accounts"), 1) + fmt.Sprintf("listen: 127.0.0.1:-1\njetstream: {store_dir: %q}\n", dir)
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	o, err := server.ProcessConfigFile(file)
	if err != nil {
		t.Fatal(err)
	}
	o.NoSigs, o.NoLog = true, true
	if change != nil {
		change(o)
	}
	s, err := server.NewServer(o)
	if err != nil {
		t.Fatal(err)
	}
	s.Start()
	t.Cleanup(func() { s.Shutdown(); s.WaitForShutdown() })
	if !s.ReadyForConnections(time.Minute) {
		t.Fatal("the server does not start")
	}
	return s.ClientURL()
}

func connectHub(t *testing.T, k *keys.Keys, url string) *broker.Broker {
	t.Helper()
	b, err := broker.Start(broker.Config{Keys: k, URL: url})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)
	return b
}

func TestMinimumVersion(t *testing.T) {
	for version, ok := range map[string]bool{"1.14.0": false, "2.9.10": false, "": false, "2.10.0": true, "2.11.0-RC.1": true, "3.0.0": true} {
		if err := (broker.Server{Version: version}).CheckVersion(); (err == nil) != ok {
			t.Errorf("%q: %v", version, err)
		}
	}
}

func TestServersReportWhetherTheySync(t *testing.T) {
	for lazy, change := range map[bool]func(*server.Options){false: nil, true: func(o *server.Options) { o.SyncAlways = false }} {
		k, _ := newKeys(t)
		servers, err := connectHub(t, k, external(t, k, change)).Servers(t.Context())
		if err != nil || len(servers) != 1 || servers[0].Lazy != lazy || servers[0].Version != server.VERSION {
			t.Errorf("got %+v, %v; want lazy: %v", servers, err, lazy)
		}
	}
}

func TestCertificateMustMatchTheIPAddress(t *testing.T) {
	donor := httptest.NewTLSServer(nil) // its certificate is for 127.0.0.1
	donor.Close()
	roots := filepath.Join(t.TempDir(), "roots.pem")
	if err := os.WriteFile(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: donor.Certificate().Raw}), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv("SSL_CERT_FILE", roots)
	serve := func(ip string) (*keys.Keys, string) {
		k, _ := newKeys(t)
		return k, external(t, k, func(o *server.Options) {
			o.Host, o.TLSTimeout, o.TLSConfig = ip, 30, &tls.Config{Certificates: donor.TLS.Certificates}
		})
	}
	k, url := serve("127.0.0.1")
	connectHub(t, k, url)
	k, url = serve("127.0.0.2")
	if _, err := broker.Start(broker.Config{Keys: k, URL: url}); err == nil || !strings.Contains(err.Error(), "not 127.0.0.2") {
		t.Errorf("got %v", err)
	}
}

func TestHubWithOtherKeys(t *testing.T) {
	k, _ := newKeys(t)
	other, _ := newKeys(t)
	if _, err := broker.Start(broker.Config{Keys: other, URL: external(t, k, nil)}); err == nil || !strings.Contains(err.Error(), "Every hub needs the keys.json") {
		t.Errorf("got %v", err)
	}
}

func TestRefusedRevocationNamesTheReason(t *testing.T) {
	k, dir := newKeys(t)
	url := external(t, k, nil)
	b := connectHub(t, k, url)
	_, _, key := host(t, k, url, "web-1")
	claims, err := k.Claims()
	if err != nil {
		t.Fatal(err)
	}
	// The server can read the account, but not replace it.
	file := filepath.Join(dir, "accounts", claims.Members.ID+".jwt")
	if err := syscall.Mount(file, file, "", syscall.MS_BIND, ""); err != nil {
		t.Skipf("only root can mount: %v", err)
	}
	t.Cleanup(func() { _ = syscall.Unmount(file, syscall.MNT_DETACH) })
	if err := syscall.Mount("", file, "", syscall.MS_BIND|syscall.MS_REMOUNT|syscall.MS_RDONLY, ""); err != nil {
		t.Fatal(err)
	}
	if err := b.Revoke(t.Context(), key); err == nil || !strings.Contains(err.Error(), file) {
		t.Errorf("got %v", err)
	}
}
