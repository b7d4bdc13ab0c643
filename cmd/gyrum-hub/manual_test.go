package main

import (
	"bufio"
	"crypto/rand"
	"crypto/rsa"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/pipe"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// TestOperationsManual follows docs/hub/operations.md and docs/hub/alerts.md. The host can reach only nginx: the embedded NATS server
// is on another IP address, and the host does not trust the cluster's CA.
func TestOperationsManual(t *testing.T) {
	clusterTest(t)
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	noError(t, err)
	provider := httptest.NewServer(mockProvider{key: key, token: `"realm_access":{"roles":["sre"]},"nick":"annie",`}.handler(t))
	defer provider.Close()
	hook, ports := newReceiver(t), spareAddresses(t, 10)
	public, first, second := ports[0], ports[1], ports[2]
	names := []string{"server_name hub.example.org", "server_name _", "hub.example.org", public, "listen 443", "listen " + public, "127.0.0.1:8443", first,
		"https://login.example.org", provider.URL, "https://alerts.example.org", hook.URL, "proxy.example.org:3128", connectProxy(t, public)}
	for i := 1; i <= 3; i++ {
		names = append(names, fmt.Sprintf("nats-%d.example.org:4222", i), ports[2+i], fmt.Sprintf("nats-%d.example.org:6222", i), ports[5+i])
	}
	s := newSite(t, names...)
	s.add("/etc/gyrum-hub/config.yaml", s.block("listen:")+s.block("oidc:")+"  name_claim: nick\n"+s.block("metrics:")+s.block("webhook:")+
		"disk: 1\nheartbeat: 3s\nmessages: "+strings.Replace(ports[9], "127.0.0.2", "127.0.0.3", 1)+"\n")
	s.shell("systemctl start gyrum-hub")
	s.startNginx()
	s.awaitHealthz(public, http.StatusOK)
	f := s.signIn("https://" + public)
	f.publish()
	h := f.join("web-1")
	f.approve(f.await("the host differs", func(v *view.Fleet) bool { return v.States[filter.Drift] == 1 }), "", nil, nil)
	f.awaitRollout("a rollout passes through nginx", func(r view.Rollout) bool { return r.Record.Ended() && results(r) == "web-1 good" })
	s.checkPinning(f)
	s.checkHTTPProxy(f)
	s.checkPrometheus(f)

	reports := func(when, motd string, state filter.State) {
		s.awaitHealthz(public, http.StatusOK)
		h.restartAgent() // skips the backoff
		h.FS.AddFile("/etc/motd", motd, 0o644)
		h.check(t.Context())
		f.await("the host reports after "+when, func(v *view.Fleet) bool { return v.States[state] == 1 })
	}
	s.shell(s.block("gyrum-hub backup /srv/backup/before-upgrade"))
	eventually(t, "the host reconnects", func() error { return f.call(http.MethodPost, "/infra/hosts/web-1/check", nil, nil) })
	s.shell(s.block("gyrum-hub backup /srv/backup/hub.tar") + s.block("systemctl stop"))
	s.awaitHealthz(public, http.StatusOK)
	f.token = s.session(f)
	reports("a restore", "changed", filter.Drift)

	killNATS := s.startCluster()
	s.shell(s.block("gyrum-hub backup /srv/backup/hub.tar"))
	s.add("/etc/gyrum-hub/config.yaml", s.block("nats:"))
	s.shell(s.block("systemctl stop"))
	s.awaitHealthz(public, http.StatusOK)
	f.token = s.session(f)
	reports("the move to a cluster", "hello", filter.InSync)
	s.shell("mkdir second; cp /var/lib/gyrum-hub/keys.json second; sed s/" + first + "/" + second + "/ /etc/gyrum-hub/config.yaml >second.yaml")
	s.daemon("exec gyrum-hub --config second.yaml --state-dir second")
	s.awaitHealthz(second, http.StatusOK)
	checkPresenceEvents(f, hook)

	killNATS[0]()
	killNATS[1]()
	s.awaitHealthz(public, http.StatusServiceUnavailable)
	f.token = testSecret
	if metrics := f.get("/metrics"); strings.Contains(metrics, "gyrum_hub_hosts") || !strings.Contains(metrics, `{check="storage"} 0`) {
		t.Errorf("without a quorum: %s", metrics)
	}
}

func (h *testHost) restartAgent() {
	h.stop()
	h.stopped()
	h.start(h.joined)
}

func (s *site) awaitHealthz(address string, status int) {
	s.t.Helper()
	c := (&testFleet{}).client(s.t)
	eventually(s.t, fmt.Sprint("/healthz answers ", status), func() error {
		r, err := c.Get("https://" + address + "/healthz")
		if err != nil {
			return err
		}
		if r.Body.Close(); r.StatusCode != status {
			return errors.New(r.Status)
		}
		return nil
	})
}

// signIn returns a fleet that uses the site's hub.
func (s *site) signIn(address string) *testFleet {
	f := newTestFleet(s.t, small)
	f.stop()
	<-f.end
	k, err := keys.Open(s.dir + "/var/lib/gyrum-hub")
	noError(s.t, err)
	own, err := k.Certificate()
	noError(s.t, err)
	f.hub = &hub{address: address, pin: keys.Pin(own.Leaf), keys: k}
	f.token = s.session(f)
	return f
}

// session signs in with OIDC, uses a form and the live updates as a browser does, and returns the token.
func (s *site) session(f *testFleet) string {
	browser := f.client(s.t)
	browser.Timeout = patience
	r, page := browser.get("/signin/oidc")
	if r.Request.URL.String() != f.address+"/infra" || !strings.Contains(page, "annie, admin") {
		s.t.Fatalf("sign-in ends at %s: %s", r.Request.URL, page)
	}
	if r, body := browser.post("/infra/check", url.Values{}, "Origin", f.address); r.StatusCode != http.StatusOK {
		s.t.Errorf("a form: %s", body)
	}
	live, err := browser.Get(f.address + "/infra/live")
	noError(s.t, err)
	defer live.Body.Close()
	_, err = bufio.NewReader(live.Body).ReadString('\n')
	noError(s.t, err)
	return browser.Jar.Cookies(r.Request.URL)[0].Value
}

func (s *site) checkPinning(f *testFleet) {
	get := func(pin string) (pipe.Reply, error) {
		return f.link.HTTP(s.t.Context(), pipe.HTTP{Hub: pipe.Hub{Address: f.address, Pin: pin}, Method: pipe.Get, Path: "/hub.json", Limit: 1000})
	}
	if r, err := get(pipe.AnyPin); err != nil || r.Pin != f.pin {
		s.t.Errorf("a host without an invitation sees the key %s: %v", r.Pin, err)
	}
	for pin, want := range map[string]string{"wrong": "this is another hub", "": "unknown authority"} {
		_, err := get(pin)
		noError(s.t, wantError(err, want))
	}
}

// connectProxy starts an HTTP proxy with a password. It alone knows that hub.test is at target.
func connectProxy(t *testing.T, target string) string {
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Host != "hub.test:443" || r.Header.Get("Proxy-Authorization") != "Basic "+base64.StdEncoding.EncodeToString([]byte("user:password")) {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		server, err := net.Dial("tcp", target)
		if err != nil {
			w.WriteHeader(http.StatusBadGateway)
			return
		}
		client, _, _ := http.NewResponseController(w).Hijack() // HTTP/1 allows it
		defer client.Close()
		fmt.Fprint(client, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(server, client); server.Close() }()
		_, _ = io.Copy(client, server)
	}))
	t.Cleanup(proxy.Close)
	return proxy.Listener.Addr().String()
}

func (s *site) checkHTTPProxy(f *testFleet) {
	near, far := net.Pipe()
	cmd := s.command("export " + s.block("HTTPS_PROXY") + "exec " + pipe.Program)
	cmd.Stdin, cmd.Stdout = far, far
	noError(s.t, cmd.Start())
	link := pipe.New(near, nil)
	defer func() { link.Close(); _ = cmd.Wait() }()
	route := pipe.Login{Hub: pipe.Hub{Address: "https://hub.test", Pin: f.pin}, URLs: f.hosts["web-1"].joined.URLs, Pin: f.pin}
	noError(s.t, logIn(s.t.Context(), link, f.keys, "proxied", route))
	noError(s.t, storeReport(s.t.Context(), link, "proxied", make([]byte, message.MaxReport)))
}

func (s *site) checkPrometheus(f *testFleet) {
	for _, name := range []string{"alerts.yml", "alerts_test.yml"} {
		raw, err := os.ReadFile("../../packaging/hub/" + name)
		noError(s.t, err)
		s.add("/etc/prometheus/"+name, string(raw))
		wantText(s.t, s.manual, regexp.MustCompile(`gyrum_hub_\w+`).FindAllString(string(raw), -1)...)
	}
	s.add("/etc/prometheus/prometheus.yml", s.block("rule_files:"))
	s.add("/srv/metrics", f.get("/metrics"))
	s.shell("promtool check config /etc/prometheus/prometheus.yml\npromtool test rules /etc/prometheus/alerts_test.yml\npromtool check metrics </srv/metrics")
}

// checkPresenceEvents silences a host under two hubs, and expects one event ID for that and one for its return.
func checkPresenceEvents(f *testFleet, hook *receiver) {
	h := f.hosts["web-1"]
	f.await("the host is heard", func(v *view.Fleet) bool { return v.States[filter.Silent] == 0 })
	h.stop()
	h.stopped()
	since, seen := time.Now(), map[string]bool{}
	for _, want := range []string{"host-silent", "host-back"} {
		for fresh := false; !fresh; {
			select {
			case e := <-hook.accepted:
				if fresh = e.At.After(since) && !seen[e.ID] && (len(seen) > 0 || e.Kind == want); !fresh { // the restarts may have caused others
					continue
				}
				if seen[e.ID] = true; e.Kind != want || e.URL != f.address+"/infra/hosts/web-1" {
					f.t.Fatalf("got %+v, want %s", e, want)
				}
			case <-time.After(patience):
				f.t.Fatalf("no %s", want)
			}
		}
		if want == "host-silent" {
			eventually(f.t, "the metrics name the host", func() error {
				return wantError(errors.New(f.get("/metrics")), `gyrum_hub_host_problem{host="web-1",problem="silent"} 1`)
			})
			h.start(h.joined)
		}
	}
}
