package web

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

// inside returns a path of this hub. Anything else could lead people elsewhere after they have signed in.
func inside(to string) string {
	u, err := url.Parse(to)
	if err != nil || u.IsAbs() || u.Host != "" || !strings.HasPrefix(to, "/infra") || strings.ContainsAny(to, "\\\r\n") {
		return "/infra"
	}
	return to
}

type signInPage struct {
	page
	Error, Link, Name, To, OIDC string
}

func (s *Server) signInPage(w http.ResponseWriter, r *http.Request) {
	p := &signInPage{page: page{Title: "Sign in", Path: r.URL.Path}, To: inside(r.FormValue("to"))}
	if s.oidc != nil {
		p.OIDC = s.oidc.Name
	}
	status := http.StatusOK
	if word := r.FormValue("link"); word != "" {
		// A program that looks at the links in a message only loads them. So the link works with a button.
		if session, _ := s.readLink(r.Context(), word); session != nil {
			p.Link, p.Name = word, session.Name
		} else {
			p.Error, status = "This link was used or has expired. Request a new one.", http.StatusForbidden
		}
	}
	s.render(w, status, "signin", p)
}

func (s *Server) signInByLink(w http.ResponseWriter, r *http.Request) {
	session, err := s.useLink(r.Context(), r.PostFormValue("link"))
	if err != nil {
		s.fail(w, r, nil, err)
		return
	}
	if session == nil {
		p := &signInPage{page: page{Title: "Sign in", Path: r.URL.Path}, To: "/infra", Error: "This link was used or has expired. Request a new one."}
		s.render(w, http.StatusForbidden, "signin", p)
		return
	}
	s.begin(w, r, *session, r.PostFormValue("to"))
}

// begin signs somebody in. The word in the cookie is new each time, so nobody can know it beforehand.
func (s *Server) begin(w http.ResponseWriter, r *http.Request, session view.Session, to string) {
	word, err := s.Begin(r.Context(), session)
	if err != nil {
		s.fail(w, r, nil, err)
		return
	}
	http.SetCookie(w, &http.Cookie{Name: cookie, Value: word, Path: "/", Expires: session.Until, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, inside(to), http.StatusSeeOther)
}

func (s *Server) signOut(w http.ResponseWriter, r *http.Request) {
	if word := wordOf(r); word != "" {
		if err := s.Store.Delete(r.Context(), message.Sessions, word); err != nil {
			s.fail(w, r, nil, err)
			return
		}
	}
	http.SetCookie(w, &http.Cookie{Name: cookie, Path: "/", MaxAge: -1, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, "/signin", http.StatusSeeOther)
}

// OIDC is a provider that knows the people of an organisation.
type OIDC struct {
	Name       string               `yaml:"name" doc:"The provider's name on the sign-in button. Default: the issuer."`
	Issuer     string               `yaml:"issuer" doc:"Required. The provider's issuer URL, exactly as its discovery document has it."`
	ClientID   string               `yaml:"client_id" doc:"Required. The hub's client ID."`
	SecretFile string               `yaml:"secret_file" doc:"Required. File with the client secret."`
	Scopes     []string             `yaml:"scopes" doc:"Scopes to request besides openid. Default: profile and email, and groups if the provider's discovery document lists it."`
	Claim      string               `yaml:"claim" doc:"The claim whose values select a role: a string or a list, by name or dotted path. email and phone_number count only if verified. Default: groups."`
	NameClaim  string               `yaml:"name_claim" doc:"The claim with the user's name. Default: the first of preferred_username, email and sub."`
	Roles      map[string]view.Role `yaml:"roles" doc:"The role (viewer, approver or admin) for each value of claim. The highest wins; a user without one is refused."`
}

type oidcLogin struct {
	OIDC
	config oauth2.Config
	// provider is nil until somebody signs in.
	provider atomic.Pointer[oidc.Provider]
}

// providerClient limits each request to a provider.
var providerClient = &http.Client{Timeout: 15 * time.Second}

// reach returns the provider and the client configuration for it. The hub does not need the provider to start, so discovery runs at the
// first sign-in. Concurrent sign-ins do not wait for each other.
func (o *oidcLogin) reach(ctx context.Context) (*oidc.Provider, *oauth2.Config, error) {
	provider := o.provider.Load()
	if provider == nil {
		var err error
		if provider, err = oidc.NewProvider(oidc.ClientContext(ctx, providerClient), o.Issuer); err != nil {
			return nil, nil, refuse(http.StatusBadGateway, "%s cannot be reached: %w", o.Name, err)
		}
		o.provider.Store(provider)
	}
	config := o.config
	config.Endpoint, config.Scopes = provider.Endpoint(), o.scopes(provider)
	return provider, &config, nil
}

// UseOIDC lets people sign in at a provider. address is where browsers reach the hub.
func (s *Server) UseOIDC(c OIDC, address string) error {
	secret, err := os.ReadFile(c.SecretFile)
	if err != nil {
		return err
	}
	c.Name, c.Claim = cmp.Or(c.Name, c.Issuer), cmp.Or(c.Claim, "groups")
	s.oidc = &oidcLogin{OIDC: c, config: oauth2.Config{
		ClientID: c.ClientID, ClientSecret: strings.TrimSpace(string(secret)), RedirectURL: address + "/signin/back",
	}}
	return nil
}

// attempt is what the hub has to know when somebody comes back from the provider. The browser keeps it.
type attempt struct {
	State, Nonce, Verifier, To string
}

const attemptCookie = "gyrum-signin"

func (s *Server) toProvider(w http.ResponseWriter, r *http.Request) {
	if s.oidc == nil {
		http.NotFound(w, r)
		return
	}
	_, config, err := s.oidc.reach(r.Context())
	if err != nil {
		s.fail(w, r, nil, err)
		return
	}
	a := attempt{oauth2.GenerateVerifier(), oauth2.GenerateVerifier(), oauth2.GenerateVerifier(), inside(r.FormValue("to"))}
	raw, _ := json.Marshal(a)
	http.SetCookie(w, &http.Cookie{Name: attemptCookie, Value: base64.RawURLEncoding.EncodeToString(raw), Path: "/signin", MaxAge: int(linkValid.Seconds()), Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, config.AuthCodeURL(a.State, oidc.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier)), http.StatusSeeOther)
}

func (s *Server) fromProvider(w http.ResponseWriter, r *http.Request) {
	name, role, to, err := s.identify(r)
	if err != nil {
		p := &signInPage{page: page{Title: "Sign in", Path: r.URL.Path}, To: "/infra", Error: err.Error()}
		if s.oidc != nil {
			p.OIDC = s.oidc.Name
		}
		s.render(w, http.StatusForbidden, "signin", p)
		return
	}
	http.SetCookie(w, &http.Cookie{Name: attemptCookie, Path: "/signin", MaxAge: -1, Secure: true, HttpOnly: true})
	s.begin(w, r, view.Session{Name: name, Role: role, Until: time.Now().Add(signedIn)}, to)
}

// verifiedBy maps the claims that users can set themselves to the claim with which a provider vouches for the value.
var verifiedBy = map[string]string{"email": "email_verified", "phone_number": "phone_number_verified"}

// identify returns who comes back from the provider.
func (s *Server) identify(r *http.Request) (name string, role view.Role, to string, err error) {
	var a attempt
	c, err := r.Cookie(attemptCookie)
	if s.oidc != nil && err == nil {
		var raw []byte
		if raw, err = base64.RawURLEncoding.DecodeString(c.Value); err == nil {
			err = json.Unmarshal(raw, &a)
		}
	}
	if s.oidc == nil || err != nil || a.State == "" || r.FormValue("state") != a.State {
		return "", "", "", refuse(http.StatusForbidden, "this sign-in did not begin here, or it took too long: try it again")
	}
	if text := r.FormValue("error"); text != "" {
		return "", "", "", refuse(http.StatusForbidden, "%s refuses: %s %s", s.oidc.Name, text, r.FormValue("error_description"))
	}
	ctx := oidc.ClientContext(r.Context(), providerClient)
	provider, config, err := s.oidc.reach(ctx)
	if err != nil {
		return "", "", "", err
	}
	token, err := config.Exchange(ctx, r.FormValue("code"), oauth2.VerifierOption(a.Verifier))
	if err != nil {
		return "", "", "", err
	}
	raw, _ := token.Extra("id_token").(string)
	id, err := provider.Verifier(&oidc.Config{ClientID: s.oidc.ClientID}).Verify(ctx, raw)
	if err != nil {
		return "", "", "", err
	}
	claims := map[string]any{}
	if err := id.Claims(&claims); err != nil || id.Nonce != a.Nonce {
		return "", "", "", refuse(http.StatusForbidden, "the answer of %s is for another sign-in", s.oidc.Name)
	}
	// Many providers tell the groups and the address only here.
	info, infoErr := provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if infoErr == nil && info.Subject == id.Subject {
		more := map[string]any{}
		if err := info.Claims(&more); err != nil {
			return "", "", "", err
		}
		for claim, flag := range verifiedBy {
			if value, has := more[claim]; has && !reflect.DeepEqual(value, claims[claim]) { // the token vouches for another value
				delete(claims, flag)
			}
		}
		maps.Copy(claims, more)
	}
	if claim := s.oidc.missingClaim(claims); claim != "" && infoErr != nil && provider.UserInfoEndpoint() != "" {
		return "", "", "", fmt.Errorf("the ID token of %s has no claim %s, and the UserInfo request for it failed: %.200v; try again later", s.oidc.Name, claim, infoErr)
	}
	if flag := verifiedBy[s.oidc.Claim]; flag != "" && claims[flag] != true && claims[flag] != "true" {
		return "", "", "", refuse(http.StatusForbidden, "%s has not verified your %s (%s is not true), so it cannot give you a role", s.oidc.Name, s.oidc.Claim, flag)
	}
	if name, err = s.oidc.userName(claims); err != nil {
		return "", "", "", err
	}
	if role = s.oidc.role(claimAt(claims, s.oidc.Claim)); role == "" {
		return "", "", "", refuse(http.StatusForbidden, "%s has no role here: %s", name, s.oidc.whyNoRole(claims))
	}
	return name, role, a.To, nil
}

// role returns the highest role that one of somebody's groups has.
func (o *oidcLogin) role(groups any) view.Role {
	var names []string
	switch g := groups.(type) {
	case string:
		names = []string{g}
	case []any:
		for _, one := range g {
			if text, is := one.(string); is {
				names = append(names, text)
			}
		}
	}
	best := -1
	for _, name := range names {
		if role, has := o.Roles[name]; has {
			best = max(best, slices.Index(view.Roles(), role))
		}
	}
	if best < 0 {
		return ""
	}
	return view.Roles()[best]
}
