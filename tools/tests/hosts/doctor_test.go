package hosts

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"encoding/pem"
	"math/big"
	"strings"
	"testing"
	"time"
)

func TestDoctorFindsWhatDoesNotWork(t *testing.T) {
	t.Parallel()
	m := boot(t)
	m.unit("web.service", "[Service]\nExecStart=/usr/bin/perl -MIO::Socket::INET -e '$$s = IO::Socket::INET->new(LocalPort => 8080, Listen => 1); sleep 9999'\n")
	m.unit("bad.service", "[Service]\nExecStart=/bin/sh -c 'echo password is $(cat /etc/gyrum/secrets/p); exit 3'\n")
	m.unit("loop.service", "[Service]\nExecStart=/bin/false\nRestart=always\nRestartSec=1\n[Unit]\nStartLimitIntervalSec=0\n")
	m.unit("flaps.service", "[Service]\nExecStart=/bin/sh -c 'echo db_password=tiger99tiger; sleep 0.5; exit 1'\nRestart=always\n[Unit]\nStartLimitIntervalSec=0\n")
	m.Shell("mkdir -p -m 700 /etc/gyrum/secrets; echo -n hunter2hunter2 > /etc/gyrum/secrets/p; chmod 600 /etc/gyrum/secrets/p")
	m.put("host-roles/t/files/web.crt", certificate(t, 48*time.Hour))
	m.resources(`
		- {type: file, path: /etc/web.crt, mode: "0644", source: web.crt}
		- {type: file, path: /etc/p, mode: "0600", content: {secret_ref: "file:/etc/gyrum/secrets/p"}}
		- {type: systemd_unit, name: web.service, state: started}
	`)
	doctor := command("doctor")
	m.converge()
	healthy := m.Run(doctor...)
	for _, wrong := range []string{"web.service", "bad.service", "loop.service", "flaps.service", "cannot be read", "cannot read"} {
		if strings.Contains(healthy.Stdout, wrong) {
			t.Errorf("before anything broke: %s", healthy)
		}
	}
	asUser := m.Try("runuser -u nobody -- " + strings.Join(doctor, " "))
	m.exits(1, asUser, "the certificate /etc/web.crt expires")
	m.saysNot(asUser.Stdout, "whether a check finds problems")

	m.Shell("systemctl stop web.service") // it is not enabled, so systemd unloads it
	m.exits(1, m.Run(doctor...), "web.service is declared as started, but is not running")
	m.Shell("systemctl start bad.service loop.service flaps.service; mkdir -p /run/systemd/system/web.service.d")
	m.Shell("printf '[Service]\\nExecStart=\\nExecStart=/bin/sleep 9999\\n' > /run/systemd/system/web.service.d/x.conf; systemctl daemon-reload; systemctl restart web.service")
	m.awaitState("bad.service", "failed")
	m.await("journalctl -u bad.service | grep 'password is'")
	m.await("test $(systemctl show -P NRestarts loop.service) -ge 3 -a $(systemctl show -P NRestarts flaps.service) -ge 3")
	m.Shell("mkdir /data; mount -t tmpfs -o size=64k /dev/data /data; head -c 64k /dev/zero >/data/file")
	m.Write("/etc/apt/sources.list.d/bad.list", "deb nothing\n")
	r := m.Run(doctor...)
	if r.Code != 1 || strings.Contains(r.Stdout+r.Stderr, "hunter2") || strings.Contains(r.Stdout, "tiger99") {
		t.Errorf("exit code or a secret: %s", r)
	}
	for _, want := range []string{
		"bad.service has failed (exit-code)", "password is [secret]", "next: journalctl -u bad.service",
		"loop.service crashes repeatedly", "flaps.service crashes repeatedly", "the disk of /data has used 100 % of its space", "web.service does not listen on tcp 8080 any more", "the certificate /etc/web.crt expires on",
		"apt cannot read its sources", "Malformed entry 1 in list file /etc/apt/sources.list.d/bad.list",
	} {
		if !strings.Contains(r.Stdout, want) {
			t.Errorf("no %q in %s", want, r)
		}
	}
	m.put("host-roles/t.yaml", "role: [")
	if r := m.Run(doctor...); !strings.Contains(r.Stdout, "password is [secret]") || !strings.Contains(r.Stdout, "the catalog cannot be used") {
		t.Errorf("with a broken catalog: %s", r)
	}
}

// certificate returns a certificate of 90 days that expires after some time.
func certificate(t *testing.T, within time.Duration) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	end := time.Now().Add(within)
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: end.AddDate(0, 0, -90), NotAfter: end}
	raw, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw}))
}
