package main

import (
	"context"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"
	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"
	"github.com/zitadel/oidc/v3/pkg/oidc"
	"github.com/zitadel/oidc/v3/pkg/op"

	"gyrum.ai/app/hub/web"
	"gyrum.ai/app/protocol/view"
)

// The users of a realProvider. The first is in the group sre, and the second only in sales.
const (
	sreUser, salesUser = "test-user@localhost", "test-user2"
	providerPassword   = "verysecure"
)

// realProvider is ZITADEL's implementation of an OpenID provider, with its login form, on loopback.
type realProvider struct {
	*storage.Storage
	server *httptest.Server
	// denies makes it refuse everybody. brokenPath is answered with a proxy's page instead.
	denies     atomic.Bool
	brokenPath atomic.Value
	// logged has the lines of the hub's log.
	logged sync.Map
}

func (p *realProvider) CreateAuthRequest(ctx context.Context, r *oidc.AuthRequest, id string) (op.AuthRequest, error) {
	if p.denies.Load() {
		return nil, oidc.ErrAccessDenied().WithDescription("not assigned to this application")
	}
	return p.Storage.CreateAuthRequest(ctx, r, id)
}

func (p *realProvider) SetUserinfoFromToken(ctx context.Context, info *oidc.UserInfo, token, id, origin string) error {
	info.AppendClaims("groups", map[string][]string{"id1": {"staff", "sre"}, "id2": {"sales"}}[id])
	return p.Storage.SetUserinfoFromToken(ctx, info, token, id, origin)
}

// useRealProvider starts a provider, and gives the hub this client secret for it. The right one is "secret".
func (f *testFleet) useRealProvider(secret string) *realProvider {
	p := &realProvider{server: httptest.NewUnstartedServer(nil)}
	// For a browser, localhost is another site than the hub, so the rules for cookies apply.
	issuer := "http://" + strings.Replace(p.server.Listener.Addr().String(), "127.0.0.1", "localhost", 1) + "/"
	p.Storage = storage.NewStorageWithClients(storage.NewUserStore(issuer),
		map[string]*storage.Client{"hub": storage.WebClient("hub", "secret", f.address+"/signin/back")})

	provider := exampleop.SetupServer(issuer, p, quiet, false)
	p.server.Config.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == p.brokenPath.Load() {
			_, _ = io.WriteString(w, "<html>Down for maintenance</html>")
			return
		}
		provider.ServeHTTP(w, r)
	})
	p.server.Start()
	f.t.Cleanup(p.server.Close)

	file := filepath.Join(f.t.TempDir(), "secret")
	noError(f.t, os.WriteFile(file, []byte(secret), 0o600))
	noError(f.t, f.server.UseOIDC(web.OIDC{Name: "Example ID", Issuer: issuer, ClientID: "hub", SecretFile: file,
		Roles: map[string]view.Role{"staff": view.Viewer, "sre": view.Approver}}, f.address))
	f.server.Log = func(text string) { p.logged.Store(text, nil) }
	return p
}

func (p *realProvider) log() string {
	var all strings.Builder
	for line := range p.logged.Range {
		all.WriteString(line.(string) + "\n")
	}
	return all.String()
}

// signInAt goes through the provider's form if it gets that far, and returns the last page. Before
// the browser returns to the hub with a code, it calls returning.
func (c *client) signInAt(user, to string, returning func()) (*http.Response, string) {
	c.t.Helper()
	c.CheckRedirect = func(r *http.Request, _ []*http.Request) error {
		if r.URL.Path == "/signin/back" && r.URL.Query().Has("code") {
			returning()
		}
		return nil
	}

	r, page := c.get("/signin/oidc?to=" + url.QueryEscape(to))
	if r.Request.URL.Path != "/login/username" {
		return r, page
	}
	form := url.Values{"id": {r.Request.FormValue("authRequestID")}, "username": {user}, "password": {providerPassword}}
	return c.read(c.PostForm(r.Request.URL.String(), form))
}

func TestAProviderRefusesOrFails(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	const down = "Example ID cannot be reached. Try again later"
	const nonsense = "Example ID gave an answer that the hub cannot use."
	stop := func(p *realProvider) { p.server.Close() }
	breaks := func(path string) func(*realProvider) { return func(p *realProvider) { p.brokenPath.Store(path) } }
	nothing := func(*realProvider) {}

	for _, c := range []struct {
		name, user, secret string
		before, returning  func(*realProvider)
		status             int
		page, log          string
	}{
		{"no role", salesUser, "secret", nothing, nothing, 403, "test-user2 has no role here", ""},
		{"refused", sreUser, "secret", func(p *realProvider) { p.denies.Store(true) }, nothing, 403,
			"Example ID has refused the sign-in (not assigned to this application)", ""},
		{"wrong secret", sreUser, "wrong", nothing, nothing, 502, nonsense, "invalid_client"},
		{"down", sreUser, "secret", stop, nothing, 502, down, "connection refused"},
		{"down after the login", sreUser, "secret", nothing, stop, 502, down, "/oauth/token"},
		{"no discovery", sreUser, "secret", breaks("/.well-known/openid-configuration"),
			nothing, 502, nonsense, "discovery"},
		{"no token", sreUser, "secret", breaks("/oauth/token"), nothing, 502, nonsense, "oauth2:"},
		{"no keys", sreUser, "secret", breaks("/keys"), nothing, 502, nonsense, "keys"},
		{"no user info", sreUser, "secret", breaks("/userinfo"), nothing, 502, nonsense, "no claim groups"},
	} {
		t.Run(c.name, func(t *testing.T) {
			p, browser := f.useRealProvider(c.secret), f.client(t)
			c.before(p)
			r, page := browser.signInAt(c.user, "/infra/events", func() { c.returning(p) })
			if r.StatusCode != c.status {
				t.Errorf("the status is %s", r.Status)
			}
			wantText(t, page, c.page, "/signin/oidc?to=%2finfra%2fevents", "gyrum fleet open")
			wantText(t, p.log(), c.log)
			for _, detail := range []string{"oauth2:", "oidc:", "dial tcp", "localhost:", "maintenance"} {
				if strings.Contains(page, detail) {
					t.Errorf("the page has %q: %s", detail, page)
				}
			}
			if r, _ := browser.get("/infra.json"); r.StatusCode != http.StatusUnauthorized {
				t.Errorf("there is a session: %s", r.Status)
			}

			if p.brokenPath.Swap("") != nil { // the hub remembers no failure
				_, page := browser.signInAt(c.user, "/infra/events", func() {})
				wantText(t, page, sreUser+", approver")
			}
		})
	}
}

func TestThePagesInABrowserAfterASignInAtAProvider(t *testing.T) {
	b := browseEmptyHub(t)
	p := b.f.useRealProvider("secret")
	b.do(click(`[action="/signout"] button`))
	b.says("h1", "Sign in")

	const wanted = "/infra/events?text=x"
	b.open(wanted)
	firstTab := b.eval[string](`location.href`)
	p.denies.Store(true)
	b.do(click("main a.button"))
	b.says("main", "has refused the sign-in")
	b.accessible("a refused sign-in")

	p.denies.Store(false)
	b.do(click("main a.button"))
	b.shows("#username")
	b.do(typeInto("#username", sreUser), typeInto("#password", providerPassword+kb.Enter))
	b.says("footer", sreUser+", approver")
	b.want(`location.pathname + location.search`, wanted)

	b.do(chromedp.Navigate(firstTab))
	b.shows("nav")
	b.want(`location.pathname + location.search`, wanted)
}
