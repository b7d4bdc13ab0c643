package health

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"

	"gyrum.ai/engine/host"
)

func TestProbe(t *testing.T) {
	other := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { t.Error("a redirect or a proxy was used") }))
	defer other.Close()
	t.Setenv("HTTP_PROXY", other.URL)
	hanging, giveUp := context.WithCancel(t.Context())
	defer giveUp()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch r.RequestURI {
		case "/", "/a%20b?c=d":
		case "/hints":
			w.WriteHeader(http.StatusEarlyHints)
			w.WriteHeader(http.StatusNoContent)
		case "/moved":
			http.Redirect(w, r, other.URL, http.StatusFound)
		case "/abort":
			panic(http.ErrAbortHandler)
		case "/hang":
			giveUp()
			<-r.Context().Done()
		default:
			http.Error(w, "private", http.StatusServiceUnavailable)
		}
	}))
	defer server.Close()
	port := uint16(server.Listener.Addr().(*net.TCPAddr).Port)
	for path, want := range map[string]string{
		"": "<nil>", "/a%20b?c=d": "<nil>", "/hints": "<nil>", "/moved": "give the final URL", "/down": "status 503", "/abort": errNotHTTP.Error(),
	} {
		err := new(Prober).Probe(t.Context(), host.UnitHealth{TCP: port, HTTP: fmt.Sprint("http://localhost:", port, path)}, nil)
		if !strings.HasSuffix(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %s", path, err, want)
		}
	}
	for path, want := range map[string]string{"/moved": "<nil>", "/": "status 200, expected 302", "/down": "status 503, expected 302"} {
		if err := new(Prober).Probe(t.Context(), host.UnitHealth{HTTP: server.URL + path, Status: 302}, nil); !strings.HasSuffix(fmt.Sprint(err), want) {
			t.Errorf("%q: %v, want %s", path, err, want)
		}
	}
	if err := new(Prober).Probe(hanging, host.UnitHealth{HTTP: server.URL + "/hang"}, nil); !strings.Contains(fmt.Sprint(err), "no answer") {
		t.Errorf("a service that hangs: %v", err)
	}
}

// Security claim: A health probe reaches only the host's addresses, follows no redirect and reports
// only the status code. Another unit on the port cannot pass it.
func TestOnlyURLsThatAHostCanHave(t *testing.T) {
	for url, want := range map[string]bool{
		"http://127.0.0.2": true, "http://[::1]:8/": true, "http://192.0.2.1/": true, "http://localhost.example/": false, "http://0.0.0.0/": false,
		"http://[fd00::1]/": true, "http://169.254.0.1/": false, "http://[fe80::1%25lo]/": false, "http://224.0.0.1/": false, "http://[::]/": false,
		"http://127.0.0.1@a.example/": false, "https://localhost/": false, "http://localhost:65536": false, "http://localhost/\r\nA: b": false,
	} {
		if _, _, _, err := parseURL(url); (err == nil) != want {
			t.Errorf("%q: %v", url, err)
		}
	}
}

func TestServing(t *testing.T) {
	at := netip.MustParseAddrPort
	all := []listener{{at("0.0.0.0:1"), false, 1}, {at("127.0.0.1:1"), false, 2}, {at("[::]:2"), false, 3}, {at("[::]:2"), false, 4}, {at("[::]:3"), true, 5}}
	for to, want := range map[string]string{"127.0.0.1:1": "2", "127.0.0.2:1": "1", "[::1]:1": "", "127.0.0.1:2": "34", "127.0.0.1:3": "", "[::1]:3": "5"} {
		got := ""
		for _, l := range serving(all, at(to)) {
			got += fmt.Sprint(l.cgroup)
		}
		if got != want {
			t.Errorf("%s: %q, want %q", to, got, want)
		}
	}
}

func FuzzReadStatus(f *testing.F) {
	for _, seed := range []string{"HTTP/1.1 200 OK\r\n\r\n", "HTTP/1.1 100\n\nHTTP/1.0 500\n\n", "SSH-2.0 200\n\n", "HTTP/1.1 200 OK\r\n"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		status, err := readStatus(strings.NewReader(text))
		if err == nil && (status < 200 || !strings.HasPrefix(text, "HTTP/1.") || !strings.Contains(text, fmt.Sprint(" ", status)) || strings.Count(text, "\n") < 2) {
			t.Errorf("status %d", status)
		}
	})
}
