package main

import (
	"crypto/rand"
	"crypto/rsa"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"gyrum.ai/app/hub/web"
	"gyrum.ai/app/protocol/view"
)

// mockProvider signs everybody in, with these JSON members in the ID token and in the user info.
type mockProvider struct {
	key         *rsa.PrivateKey
	token, info string
}

// outage as the user info makes its request fail.
const outage = "outage"

func (p mockProvider) handler(t *testing.T) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		issuer := "http://" + r.Host
		w.Header().Set("Content-Type", "application/json")
		switch r.URL.Path {
		case "/auth": // the code carries the nonce
			http.Redirect(w, r, r.FormValue("redirect_uri")+"?"+url.Values{"state": {r.FormValue("state")}, "code": {r.FormValue("nonce")}}.Encode(), http.StatusFound)
		case "/token":
			claims := fmt.Sprintf(`{%s "iss":%q,"aud":["hub","gyrum-hub"],"sub":"ann","exp":%d,"nonce":%q}`, p.token, issuer, time.Now().Add(time.Hour).Unix(), r.FormValue("code"))
			if err := json.NewEncoder(w).Encode(map[string]string{"access_token": "x", "id_token": oidctest.SignIDToken(p.key, "k", oidc.RS256, claims)}); err != nil {
				t.Error(err)
			}
		case "/info":
			if p.info == outage {
				http.Error(w, "maintenance", http.StatusServiceUnavailable)
				return
			}
			fmt.Fprintf(w, `{%s "sub":"ann"}`, p.info)
		case "/keys":
			(&oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: p.key.Public(), KeyID: "k", Algorithm: oidc.RS256}}}).ServeHTTP(w, r)
		default:
			fmt.Fprintf(w, `{"issuer":"%s","authorization_endpoint":"%[1]s/auth","token_endpoint":"%[1]s/token","userinfo_endpoint":"%[1]s/info","jwks_uri":"%[1]s/keys"}`, issuer)
		}
	}
}

func (f *testFleet) useProvider(claim string, handler http.HandlerFunc) {
	provider, secret := httptest.NewServer(handler), filepath.Join(f.t.TempDir(), "secret")
	f.t.Cleanup(provider.Close)
	noError(f.t, os.WriteFile(secret, []byte("secret"), 0o600))
	noError(f.t, f.server.UseOIDC(web.OIDC{Name: "mock", Issuer: provider.URL, ClientID: "hub", SecretFile: secret, Claim: claim,
		Roles: map[string]view.Role{"sre": view.Admin, "Platform Team": view.Approver, "ann@example.org": view.Admin}}, f.address))
}

func TestRoleClaims(t *testing.T) {
	t.Parallel()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	noError(t, err)
	const ann = `"email":"ann@example.org",`
	for _, c := range []struct{ claim, token, info, want string }{
		{"groups", `"groups":"former sre staff",`, "", "has no role"},
		{"groups", `"groups":"Platform Team",`, "", "ann, approver"},
		{"groups", "", `"groups":["Platform Team","sre"],`, "ann, admin"},
		{"realm_access.roles", `"realm_access":{"roles":["sre"]},`, "", "ann, admin"},
		{"access.hub.example.roles", "", `"access":{"hub.example":{"roles":["sre"]}},`, "ann, admin"},
		{"https://example.org/roles", `"https://example.org/roles":["sre"],`, "", "ann, admin"},
		{"realm_access.roles", `"realm_access":"sre",`, "", "sent no claim realm_access.roles, only aud"},
		{"groups", `"_claim_names":{"groups":"src1"},"_claim_sources":{"src1":{}},`, "", "too many groups"},
		{"groups", "", outage, "gave an answer that the hub cannot use"},
		{"groups", `"groups":["sre"],`, outage, "ann, admin"},
		{"email", ann, outage, "gave an answer that the hub cannot use"},
		{"email", ann, "", "has not verified"},
		{"email", ann + `"email_verified":false,`, "", "has not verified"},
		{"email", ann + `"email_verified":true,`, ann, "example.org, admin"},
		{"email", "", ann + `"email_verified":"true",`, "example.org, admin"},
		{"email", `"email":"bob@example.org","email_verified":true,`, ann, "has not verified"},
	} {
		f := newTestFleet(t, small)
		f.useProvider(c.claim, mockProvider{key, c.token, c.info}.handler(t))
		if _, page := f.client(t).get("/signin/oidc"); !strings.Contains(page, c.want) {
			t.Errorf("%+v: %s", c, page)
		}
	}
}

func TestRequestedScopes(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	for _, c := range []struct {
		supported, want string
		scopes          []string
	}{
		{`null`, "openid profile email", nil}, {`["openid","email"]`, "openid profile email", nil}, {`["groups"]`, "openid profile email groups", nil},
		{`["groups"]`, "openid", []string{}}, {`["groups"]`, "roles openid", []string{"roles", "openid"}},
	} {
		provider := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprintf(w, `{"issuer":"http://%s","authorization_endpoint":"http://%[1]s/auth","scopes_supported":%s}`, r.Host, c.supported)
		}))
		defer provider.Close()
		noError(t, f.server.UseOIDC(web.OIDC{Issuer: provider.URL, SecretFile: os.DevNull, Scopes: c.scopes}, f.address))
		if r, _ := f.client(t).get("/signin/oidc"); r.Request.URL.Query().Get("scope") != c.want {
			t.Errorf("%+v: %s", c, r.Request.URL)
		}
	}
}

func TestStalledDiscoveryBlocksNoOtherSignIn(t *testing.T) {
	t.Parallel()
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	noError(t, err)
	f, stalled := newTestFleet(t, small), make(chan *http.Request)
	var requests atomic.Int64
	f.useProvider("groups", func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1) == 1 {
			stalled <- r
			<-t.Context().Done()
			return
		}
		mockProvider{key: key, token: `"groups":["sre"],`}.handler(t)(w, r)
	})
	go func() { _ = f.call(http.MethodGet, "/signin/oidc", nil, nil) }()
	first := <-stalled
	browser := f.client(t)
	browser.Timeout = patience
	if _, page := browser.get("/signin/oidc"); !strings.Contains(page, "ann, admin") || first.Context().Err() != nil {
		t.Errorf("the second sign-in failed, or waited for the first: %s", page)
	}
}
