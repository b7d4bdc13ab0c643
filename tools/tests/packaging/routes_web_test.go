package packaging

import (
	"crypto/tls"
	"net/http"
	"net/http/cgi"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// webNames are the servers that the examples name. In a test host, they are addresses of its
// loopback interface.
var webNames = []string{"download.docker.com", "example.org", "git.example.org", "github.com"}

// webContent is a script that writes what the servers offer, into a directory for each. The
// packages are there already.
const webContent = `
cd download.docker.com/linux/debian
gpg -q --batch --passphrase '' --quick-generate-key packages@example.org ed25519 sign never
gpg --armor --export >gpg
install -D -m 644 Packages dists/bookworm/stable/binary-$ARCH/Packages
cd dists/bookworm
apt-ftparchive -o APT::FTPArchive::Release::Codename=bookworm release . | gpg --clearsign >../InRelease
mv ../InRelease .

cd "$WEB"
name=node_exporter-1.8.2.linux-amd64 release=github.com/prometheus/node_exporter/releases/download/v1.8.2
mkdir -p $name $release
printf '#!/bin/sh\nexec sleep infinity\n' >$name/node_exporter
chmod 755 $name/node_exporter
tar -czf $release/$name.tar.gz $name

git init -q -b main git.example.org/app.git
cd git.example.org/app.git
for version in 1.4.0 1.5.0; do
	echo $version >VERSION
	git add VERSION
	git -c user.name=t -c user.email=t@example.org commit -qm $version
	git tag v$version
done

cd "$WEB"
request="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -noenc"
$request -subj /CN=authority -keyout authority.key -out authority.crt
$request -subj /CN=server -keyout server.key -out server.crt -CA authority.crt -CAkey authority.key \
	-addext basicConstraints=CA:FALSE -addext "subjectAltName=$NAMES"
`

// web stands in for the servers on the internet that the examples name.
type web struct {
	dir string
	// authority has signed certificate. Both are in PEM format.
	authority, certificate string
	handler                http.Handler
}

func newWeb(t *testing.T) *web {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	w := &web{dir: t.TempDir()}

	for dir, deb := range map[string]realhost.Deb{
		"download.docker.com/linux/debian": {Name: "docker-model-plugin", Version: "1"},
		"example.org":                      {Name: "tool", Version: "1.4.0"},
	} {
		must(os.MkdirAll(filepath.Join(w.dir, dir), 0o755))
		must(realhost.WriteRepository(t.Context(), filepath.Join(w.dir, dir), deb))
	}
	must(os.Rename(w.dir+"/example.org/tool_1.4.0_all.deb", w.dir+"/example.org/tool_1.4.0_amd64.deb"))
	env := []string{"WEB=" + w.dir, "ARCH=" + architecture, "NAMES=DNS:" + strings.Join(webNames, ",DNS:"),
		"GNUPGHOME=" + string(newKeyring(t)), "GIT_CONFIG_GLOBAL=/dev/null"}
	must(command(w.dir, append(env, realhost.QuietGit...), "sh", "-ec", webContent))

	authority, err := os.ReadFile(w.dir + "/authority.crt")
	must(err)
	w.authority = string(authority)
	certificate, err := os.ReadFile(w.dir + "/server.crt")
	must(err)
	w.certificate = string(certificate)

	git, err := exec.LookPath("git")
	must(err)
	mux := http.NewServeMux()
	mux.Handle("git.example.org/", &cgi.Handler{Path: git, Args: []string{"http-backend"},
		Env: []string{"GIT_PROJECT_ROOT=" + w.dir + "/git.example.org", "GIT_HTTP_EXPORT_ALL=1"}})
	mux.HandleFunc("/", func(answer http.ResponseWriter, r *http.Request) {
		http.FileServer(http.Dir(filepath.Join(w.dir, r.Host))).ServeHTTP(answer, r)
	})
	w.handler = mux
	return w
}

// serve lets a host reach and trust the servers.
func (w *web) serve(t *testing.T, h *realhost.Host) {
	pair, err := tls.LoadX509KeyPair(w.dir+"/server.crt", w.dir+"/server.key")
	if err != nil {
		t.Fatal(err)
	}
	config := &tls.Config{Certificates: []tls.Certificate{pair}}
	go http.Serve(tls.NewListener(h.Listen("127.0.0.1:443"), config), w.handler)

	h.Write("/usr/local/share/ca-certificates/test.crt", w.authority)
	h.Shell(`cat /usr/local/share/ca-certificates/test.crt >>/etc/ssl/certs/ca-certificates.crt
		echo 127.0.0.1 localhost ` + strings.Join(webNames, " ") + ` >/etc/hosts
		echo 127.0.1.1 $(hostname) >>/etc/hosts`)
}
