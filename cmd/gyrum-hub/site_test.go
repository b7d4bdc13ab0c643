package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"testing"

	"gyrum.ai/app/fleet/network"
	"gyrum.ai/app/protocol/pipe"
)

// serveAsProgram makes the test binary act as the program whose name it was called by.
func serveAsProgram() {
	switch filepath.Base(os.Args[0]) {
	case "gyrum-hub":
		main()
	case pipe.Program:
		_ = pipe.Serve(context.Background(), os.Stdin, os.Stdout, func(event func(pipe.Event)) pipe.Network { return network.New(event) })
	default:
		return
	}
	os.Exit(0)
}

// site executes the blocks of the manual, with its paths in a temporary directory and its servers on loopback ports.
type site struct {
	t   *testing.T
	dir string
	// local translates the manual's paths and addresses.
	local   *strings.Replacer
	manual  string
	stopHub func()
}

const hubCommand = "gyrum-hub --config /etc/gyrum-hub/config.yaml --state-dir /var/lib/gyrum-hub"

func newSite(t *testing.T, replacements ...string) *site {
	for _, program := range []string{"/usr/sbin/nginx", "promtool", "curl"} {
		if _, err := exec.LookPath(program); err != nil {
			t.Skipf("needs nginx, promtool and curl: %v", err)
		}
	}
	s := &site{t: t, dir: t.TempDir()}
	for _, dir := range []string{"/etc/", "/var/lib/", "/srv/"} {
		replacements = append(replacements, dir, s.dir+dir)
	}
	s.local = strings.NewReplacer(append(replacements, "-o gyrum-hub -g gyrum-hub", "")...)
	for _, page := range []string{"hub/operations.md", "hub/alerts.md"} {
		raw, err := os.ReadFile("../../docs/" + page)
		noError(t, err)
		s.manual += string(raw)
	}
	self, err := os.Executable()
	noError(t, err)
	for _, name := range []string{"gyrum-hub", pipe.Program, "nats-server"} {
		noError(t, os.Symlink(self, filepath.Join(s.dir, name)))
	}
	certificate := string(newCertificate(t, "site"))
	for _, name := range []string{"ca.pem", "nginx/cert.pem", "nginx/key.pem", "nats/cert.pem", "nats/key.pem", "nats/route.pem", "nats/route.key", "nats/route-ca.pem"} {
		s.add("/etc/"+name, certificate)
	}
	for _, name := range []string{"gyrum-hub/oidc-secret", "gyrum-hub/metrics-token", "gyrum-hub/webhook-secret", "prometheus/metrics-token"} {
		s.add("/etc/"+name, testSecret)
	}
	s.shell("mkdir -p /srv/backup")
	return s
}

// block returns the code block of the manual that starts with a prefix.
func (s *site) block(prefix string) string {
	s.t.Helper()
	m := regexp.MustCompile("(?s)```\\w*\n( *)(" + regexp.QuoteMeta(prefix) + ".*?)```").FindStringSubmatch(s.manual)
	if m == nil {
		s.t.Fatalf("the manual has no block that starts with %q", prefix)
	}
	return strings.ReplaceAll(m[2], "\n"+m[1], "\n")
}

// add appends to a file.
func (s *site) add(path, text string) {
	if !strings.HasPrefix(text, "-----BEGIN") {
		text = s.local.Replace(text)
	}
	old, _ := os.ReadFile(s.dir + path)
	noError(s.t, os.MkdirAll(filepath.Dir(s.dir+path), 0o700))
	noError(s.t, os.WriteFile(s.dir+path, append(old, text...), 0o600))
}

func (s *site) command(line string) *exec.Cmd {
	cmd := exec.Command("sh", "-ec", s.local.Replace(line))
	cmd.Dir, cmd.SysProcAttr = s.dir, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	cmd.Env = []string{"PATH=" + s.dir + ":/usr/sbin:" + os.Getenv("PATH"), "SSL_CERT_FILE=" + s.dir + "/etc/ca.pem"}
	return cmd
}

func (s *site) try(line string) error {
	if arguments, is := strings.CutPrefix(line, "gyrum-hub"); is {
		line = hubCommand + arguments
	}
	if out, err := s.command(line).CombinedOutput(); err != nil {
		return fmt.Errorf("%s: %w: %s", line, err, out)
	}
	return nil
}

// shell runs commands. It stands in for systemd and apt, which the tests of the package cover.
func (s *site) shell(script string) {
	s.t.Helper()
	for line := range strings.Lines(script) {
		switch line = strings.TrimSpace(line); {
		case line == "systemctl stop gyrum-hub":
			s.stopHub()
		case line == "systemctl start gyrum-hub":
			s.stopHub = s.daemon("exec " + hubCommand)
		case line == "apt-get install gyrum-hub":
			s.shell("systemctl stop gyrum-hub\nsystemctl start gyrum-hub")
		case strings.Contains(line, "systemctl") || strings.Contains(line, "apt"):
			s.t.Fatalf("%q must not run on this machine", line)
		default:
			noError(s.t, s.try(line))
		}
	}
}

// daemon starts a server and returns the function that kills it.
func (s *site) daemon(line string) (kill func()) {
	var log strings.Builder
	cmd := s.command(line)
	cmd.Stderr = &log
	noError(s.t, cmd.Start())
	kill = sync.OnceFunc(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	s.t.Cleanup(func() {
		if kill(); s.t.Failed() {
			s.t.Logf("%s: %s", line, log.String()[max(0, log.Len()-1000):])
		}
	})
	return kill
}

func (s *site) startNginx() {
	s.add("/etc/nginx/nginx.conf", `daemon off; master_process off; pid nginx.pid; events {}
http { access_log off; client_body_temp_path tmp; proxy_temp_path tmp; fastcgi_temp_path tmp; uwsgi_temp_path tmp; scgi_temp_path tmp;
`+s.block("map $http_upgrade")+"}\n")
	s.daemon("exec nginx -e stderr -p /srv/ -c /etc/nginx/nginx.conf")
}

// startCluster starts three NATS servers, and returns the functions that kill them.
func (s *site) startCluster() (kill []func()) {
	for _, name := range []string{"nats-1", "nats-2", "nats-3"} {
		own := strings.NewReplacer("name: nats-1", "name: "+name, "0.0.0.0", name+".example.org", "/var/lib/nats", "/var/lib/"+name)
		s.add("/etc/"+name+"/nats.conf", own.Replace(s.block("server_name:"))+"log_file: nats.log\n")
		s.shell("gyrum-hub nats-config >/etc/" + name + "/gyrum.conf")
		kill = append(kill, s.daemon("cd /etc/"+name+"; exec env "+natsEnv+"=nats.conf nats-server"))
	}
	eventually(s.t, "all servers know their leader", func() error {
		return s.try("for log in /etc/nats-?/nats.log; do grep 'new.* metadata leader' $log; done")
	})
	return kill
}
