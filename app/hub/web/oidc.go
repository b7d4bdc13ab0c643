package web

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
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

	"gyrum.ai/app/protocol/view"
)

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
			return nil, nil, err
		}
		if at := provider.Endpoint(); !strings.HasPrefix(at.AuthURL, "http") {
			return nil, nil, fmt.Errorf("the discovery document has the authorization_endpoint %q", at.AuthURL)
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
		s.signInPage(w, r)
		return
	}
	_, config, err := s.oidc.reach(r.Context())
	if err != nil {
		s.notSignedIn(w, r, err, inside(r.FormValue("to")))
		return
	}
	a := attempt{oauth2.GenerateVerifier(), oauth2.GenerateVerifier(), oauth2.GenerateVerifier(), inside(r.FormValue("to"))}
	raw, _ := json.Marshal(a)
	http.SetCookie(w, &http.Cookie{Name: attemptCookie, Value: base64.RawURLEncoding.EncodeToString(raw), Path: "/signin", MaxAge: int(linkValid.Seconds()), Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, config.AuthCodeURL(a.State, oidc.Nonce(a.Nonce), oauth2.S256ChallengeOption(a.Verifier)), http.StatusSeeOther)
}

// attemptOf returns the attempt that a request answers. It is nil if this browser has begun none, or another one.
func attemptOf(r *http.Request) *attempt {
	c, err := r.Cookie(attemptCookie)
	if err != nil {
		return nil
	}

	var a attempt
	raw, err := base64.RawURLEncoding.DecodeString(c.Value)
	if err != nil || json.Unmarshal(raw, &a) != nil || a.State == "" || r.FormValue("state") != a.State {
		return nil
	}
	return &a
}

func (s *Server) fromProvider(w http.ResponseWriter, r *http.Request) {
	a := attemptOf(r)
	if s.oidc == nil || a == nil {
		const problem = "This sign-in did not begin here, or it took too long. Try again."
		s.offerSignIn(w, r, http.StatusForbidden, problem, destination(r))
		return
	}

	name, role, err := s.identify(r, a)
	if err != nil {
		s.notSignedIn(w, r, err, inside(a.To))
		return
	}
	http.SetCookie(w, &http.Cookie{Name: attemptCookie, Path: "/signin", MaxAge: -1, Secure: true, HttpOnly: true})
	s.begin(w, r, view.Session{Name: name, Role: role, Until: time.Now().Add(signedIn)}, a.To)
}

// notSignedIn says why a sign-in at the provider has ended. A refusal is written for the person.
// Any other error can quote addresses and answers of the provider, so only the log has it.
func (s *Server) notSignedIn(w http.ResponseWriter, r *http.Request, err error, to string) {
	if refusal, is := errors.AsType[*failure](err); is {
		s.offerSignIn(w, r, refusal.status, refusal.Error()+".", to)
		return
	}

	s.Log(fmt.Sprintf("a sign-in with %s failed: %.500q", s.oidc.Name, err))
	what := "gave an answer that the hub cannot use"
	if _, is := errors.AsType[*url.Error](err); is {
		what = "cannot be reached"
	}
	s.offerSignIn(w, r, http.StatusBadGateway, s.oidc.Name+" "+what+
		". Try again later, or sign in from a terminal. An admin finds the cause in the hub's log.", to)
}

// verifiedBy maps the claims that users can set themselves to the claim with which a provider vouches for the value.
var verifiedBy = map[string]string{"email": "email_verified", "phone_number": "phone_number_verified"}

// identify returns who comes back from the provider.
func (s *Server) identify(r *http.Request, a *attempt) (name string, role view.Role, err error) {
	switch code, why := r.FormValue("error"), r.FormValue("error_description"); code {
	case "":
	case "access_denied":
		return "", "", refuse(http.StatusForbidden,
			"%s has refused the sign-in (%.200s). Try again, or ask its admin for access", s.oidc.Name, cmp.Or(why, code))
	default:
		return "", "", fmt.Errorf("the authorization request ended with %s: %s", code, why)
	}
	ctx := oidc.ClientContext(r.Context(), providerClient)
	provider, config, err := s.oidc.reach(ctx)
	if err != nil {
		return "", "", err
	}
	token, err := config.Exchange(ctx, r.FormValue("code"), oauth2.VerifierOption(a.Verifier))
	if err != nil {
		return "", "", err
	}
	raw, _ := token.Extra("id_token").(string)
	id, err := provider.Verifier(&oidc.Config{ClientID: s.oidc.ClientID}).Verify(ctx, raw)
	if err != nil {
		return "", "", err
	}
	claims := map[string]any{}
	if err := id.Claims(&claims); err != nil || id.Nonce != a.Nonce {
		return "", "", errors.New("the ID token is for another sign-in")
	}
	// Many providers tell the groups and the address only here.
	info, infoErr := provider.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if infoErr == nil && info.Subject == id.Subject {
		more := map[string]any{}
		if err := info.Claims(&more); err != nil {
			return "", "", err
		}
		for claim, flag := range verifiedBy {
			if value, has := more[claim]; has && !reflect.DeepEqual(value, claims[claim]) { // the token vouches for another value
				delete(claims, flag)
			}
		}
		maps.Copy(claims, more)
	}
	if claim := s.oidc.missingClaim(claims); claim != "" && infoErr != nil && provider.UserInfoEndpoint() != "" {
		return "", "", fmt.Errorf("the ID token has no claim %s, and the UserInfo request for it failed: %w",
			claim, infoErr)
	}
	if flag := verifiedBy[s.oidc.Claim]; flag != "" && claims[flag] != true && claims[flag] != "true" {
		return "", "", refuse(http.StatusForbidden,
			"%s has not verified your %s (%s is not true), so it cannot give you a role", s.oidc.Name, s.oidc.Claim, flag)
	}
	if name, err = s.oidc.userName(claims); err != nil {
		return "", "", err
	}
	if role = s.oidc.role(claimAt(claims, s.oidc.Claim)); role == "" {
		return "", "", refuse(http.StatusForbidden, "%s has no role here: %s", name, s.oidc.whyNoRole(claims))
	}
	return name, role, nil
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
