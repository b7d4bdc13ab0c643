package discover

import (
	"os"
	"testing"

	"gyrum.ai/internal/format/certfile/certtest"
)

func TestACertificateIsAdoptedWithTheKeyThatAScriptNames(t *testing.T) {
	key := certtest.NewKey(t)
	m := serverWithHistory(t, map[string]string{
		"/var/log/dpkg.log":                 "",
		"/var/log/dpkg.log.1":               "",
		"/var/lib/dpkg/info/alpha.postinst": "test -f /etc/alpha/control.key -a -f /etc/alpha/other.key || setup\n",
		"/etc/alpha/control.pem":            key.Certificate("control", 900),
		"/etc/alpha/control.key":            key.PEM,
		"/etc/alpha/other.key":              certtest.NewKey(t).PEM,
	})
	for _, name := range []string{"control.key", "other.key"} {
		err := os.Chmod(m.host.path("/etc/alpha/"+name), 0o600)
		if err != nil {
			t.Fatal(err)
		}
	}

	alpha := roleNamed(t, adoptAll(t, m, Declared{}), "alpha")
	expectParts(t, string(alpha.YAML()), "/etc/alpha/control.pem", "/etc/alpha/control.key", "!other.key", "!once")
}

func TestOnlyCopiesOfCertbotsFilesAreLeftToTheHost(t *testing.T) {
	key := certtest.NewKey(t)
	issued := key.Certificate("a.example", 90)
	m := serverWithHistory(t, map[string]string{
		"/etc/letsencrypt/archive/a/cert1.pem": issued,
		"/etc/alpha/copy.pem":                  issued,
		"/etc/alpha/own.pem":                   key.Certificate("b.example", 90),
	})

	alpha := roleNamed(t, adoptAll(t, m, Declared{}), "alpha")
	expectParts(t, string(alpha.YAML()), "source: copy.pem, once: true}", "source: own.pem}")
}
