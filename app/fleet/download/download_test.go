package download

import (
	"cmp"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"os/exec"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

func content(t *testing.T, s *settings, address string) string {
	var out strings.Builder
	if err := s.get(t.Context(), address, &out, time.Millisecond); err != nil {
		return "error: " + err.Error()
	}
	return out.String()
}

func clearProxies(t *testing.T) {
	for _, name := range []string{"http_proxy", "https_proxy", "no_proxy"} {
		t.Setenv(name, "")
	}
}

func TestServers(t *testing.T) {
	clearProxies(t)
	var requests atomic.Int32
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		first := requests.Add(1) == 1
		location := map[string]string{"/relative": "f", "/no-scheme": "//" + r.Host + "/f", "/loop": "loop"}[r.RequestURI]
		switch p := r.RequestURI; {
		case location != "":
			w.Header().Set("Location", location)
			w.WriteHeader(http.StatusFound)
		case p == "/busy" && first, p == "/down":
			w.WriteHeader(http.StatusServiceUnavailable)
		case strings.HasPrefix(p, "/cut") && first:
			w.Header().Set("Content-Length", "7")
			io.WriteString(w, "con")
		case p == "/cut-ranges":
			http.ServeContent(w, r, "", time.Time{}, strings.NewReader("content"))
		case p == "/f", p == "/busy", p == "/cut":
			w.Header().Set("Last-Modified", "Mon, 01 Jan 2024 00:00:00 +0100")
			w.Header().Set("Content-Encoding", "gzip")
			io.WriteString(w, "content")
		default:
			http.NotFound(w, r)
		}
	}))
	defer server.Close()
	answered := "error: " + server.Listener.Addr().String() + " answered "
	for p, want := range map[string]string{
		"/f#part": "1 content", "/relative": "2 content", "/no-scheme": "2 content", "/busy": "2 content", "/cut": "2 content", "/cut-ranges": "2 content",
		"/loop": "11 error: more than 10 redirects", "/down": "4 " + answered + "503 Service Unavailable", "/missing": "1 " + answered + "404 Not Found",
	} {
		requests.Store(0)
		if got := content(t, &settings{}, server.URL+p); fmt.Sprint(requests.Load(), " ", got) != want {
			t.Errorf("%s: got %d %s, want %s", p, requests.Load(), got, want)
		}
	}
}

// Each setting must have the effect that it has on apt's own client.
func TestSettingsAgreeWithApt(t *testing.T) {
	const helper = "/usr/lib/apt/apt-helper"
	if _, err := os.Stat(helper); err != nil {
		t.Skip("needs apt:", err)
	}
	start := func(name string, start func(*httptest.Server)) *httptest.Server {
		s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if to := r.FormValue("to"); to != "" {
				http.Redirect(w, r, to, http.StatusFound)
				return
			}
			fmt.Fprint(w, name, r.Header["Authorization"], r.Header["Proxy-Authorization"])
		}))
		s.Config.ErrorLog = log.New(io.Discard, "", 0)
		start(s)
		t.Cleanup(s.Close)
		return s
	}
	plain, proxy, secure := start("plain", (*httptest.Server).Start).URL, start("proxy", (*httptest.Server).Start).URL, start("tls", (*httptest.Server).StartTLS)
	dir := t.TempDir()
	write := func(name, text string) {
		if err := os.WriteFile(dir+"/"+name, []byte(text), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	write("ca", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: secure.Certificate().Raw})))
	write("detect", "#!/bin/sh\necho "+proxy+"\n")
	t.Setenv("APT_CONFIG", dir+"/config")
	via, ca := `Acquire::http::Proxy "`+proxy+`";`, `Acquire::https::CAInfo "`+dir+`/ca";`
	otherName := strings.Replace(secure.URL, "127.0.0.1", "localhost", 1)
	for _, c := range []struct{ url, config, machine, env, want string }{
		{plain, via, "", "", "proxy[] []"},
		{plain, "", "", "http_proxy=" + proxy, "proxy[] []"},
		{plain, via, "", "http_proxy=" + plain, "proxy[] []"},
		{plain, via, "", "no_proxy=a,127.0.0.1", "plain[] []"},
		{plain, via + `Acquire::http::Proxy::127.0.0.1 "DIRECT";`, "", "", "plain[] []"},
		{plain, `Acquire::http::Proxy-Auto-Detect "` + dir + `/detect";`, "", "", "proxy[] []"},
		{plain, via, proxy, "", "proxy[] [Basic dTpw]"},
		{plain, "", "http://127.0.0.1", "", "plain[Basic dTpw] []"},
		{plain, "", "http://127.0.0.1/", "", "plain[] []"},
		{plain, "", "127.0.0.1", "", "plain[] []"},
		{plain, "", plain + "/other", "", "plain[] []"},
		{plain + "/?to=" + proxy, "", plain, "", "proxy[] []"},
		{secure.URL, ca, "127.0.0.1", "", "tls[Basic dTpw] []"},
		{secure.URL, "", "", "", "error"},
		{secure.URL + "/?to=" + plain, ca, "", "", "error"},
		{secure.URL, `Acquire::https::127.0.0.1::Verify-Peer "false";`, "", "", "tls[] []"},
		{otherName, ca, "", "", "error"},
		{otherName, ca + `Acquire::https::Verify-Host "false";`, "", "", "tls[] []"},
		{otherName, `Acquire::https::Verify-Host "false";`, "", "", "error"},
	} {
		clearProxies(t)
		if name, value, found := strings.Cut(c.env, "="); found {
			t.Setenv(name, value)
		}
		write("config", `Dir::Etc "`+dir+`"; APT::Sandbox::User "root"; Acquire::Retries "0";`+c.config+"\n")
		write("auth.conf", "machine "+cmp.Or(c.machine, "none")+" login u\npassword p\n")
		s, err := loadSettings(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		file, apt := t.TempDir()+"/f", []byte("error")
		if exec.Command(helper, "download-file", c.url+"/f", file).Run() == nil {
			apt, _ = os.ReadFile(file)
		}
		if got := content(t, s, c.url+"/f"); !strings.HasPrefix(got, c.want) || string(apt) != c.want {
			t.Errorf("%+v: got %s, apt got %s", c, got, apt)
		}
	}
}

func FuzzLogins(f *testing.F) {
	f.Add("machine h/a login u password p\nmachine http://h login machine")
	f.Fuzz(func(t *testing.T, text string) {
		s := settings{logins: parseLogins(text)}
		if s.credentials(&url.URL{Scheme: "http", Host: "h", Path: "/a"}) != nil && !strings.Contains(text, "http://") {
			t.Error("a password would be sent unencrypted")
		}
	})
}
