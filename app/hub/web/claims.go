package web

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
)

// scopes returns the scopes to request. Providers reject those that they do not know, and groups is not a standard one.
func (o *oidcLogin) scopes(provider *oidc.Provider) []string {
	scopes := o.Scopes
	if scopes == nil {
		scopes = []string{"profile", "email"}
		var discovery struct {
			Scopes []string `json:"scopes_supported"`
		}
		if provider.Claims(&discovery) == nil && slices.Contains(discovery.Scopes, "groups") {
			scopes = append(scopes, "groups")
		}
	}
	if slices.Contains(scopes, oidc.ScopeOpenID) {
		return scopes
	}
	return append([]string{oidc.ScopeOpenID}, scopes...)
}

// claimAt returns the claim at a dotted path, or nil. Names can contain dots, as URLs and client IDs do; the longest name wins.
func claimAt(claims map[string]any, path string) any {
	if value, has := claims[path]; has {
		return value
	}
	for i := strings.LastIndex(path, "."); i >= 0; i = strings.LastIndex(path[:i], ".") {
		if inner, is := claims[path[:i]].(map[string]any); is {
			if value := claimAt(inner, path[i+1:]); value != nil {
				return value
			}
		}
	}
	return nil
}

// userName returns the name for pages and events.
func (o *oidcLogin) userName(claims map[string]any) (string, error) {
	text := func(path string) string { s, _ := claimAt(claims, path).(string); return s }
	if o.NameClaim == "" {
		return cmp.Or(text("preferred_username"), text("email"), text("sub")), nil
	}
	if name := text(o.NameClaim); name != "" {
		return name, nil
	}
	return "", refuse(http.StatusForbidden,
		"%s sent no string in the claim %s; an admin must check oidc.name_claim and oidc.scopes", o.Name, o.NameClaim)
}

// missingClaim returns a claim that a sign-in needs and that the provider has not left out on purpose, or "".
func (o *oidcLogin) missingClaim(claims map[string]any) string {
	for _, claim := range []string{o.Claim, verifiedBy[o.Claim], o.NameClaim} {
		if claim != "" && claimAt(claims, claim) == nil && !o.leftOut(claims) {
			return claim
		}
	}
	return ""
}

// leftOut reports whether the provider says that the role claim is too large to send.
func (o *oidcLogin) leftOut(claims map[string]any) bool {
	return claimAt(claims, "_claim_names."+o.Claim) != nil || o.Claim == "groups" && claims["hasgroups"] != nil
}

// whyNoRole explains why claims give no role.
func (o *oidcLogin) whyNoRole(claims map[string]any) string {
	switch {
	case claimAt(claims, o.Claim) != nil:
		return fmt.Sprintf("no value of the claim %s is listed under oidc.roles", o.Claim)
	case o.leftOut(claims):
		return fmt.Sprintf("%s left out the claim %s, usually because you are in too many groups; an admin can limit it to the application's groups, or use application roles", o.Name, o.Claim)
	}
	return fmt.Sprintf("%s sent no claim %s, only %s; an admin must check oidc.claim and oidc.scopes", o.Name, o.Claim, strings.Join(slices.Sorted(maps.Keys(claims)), ", "))
}
