package main

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"gyrum.ai/app/protocol/view"
)

// visit opens a page as a browser does, and returns where that ends.
func (c *client) visit(path string) (status int, at, page string) {
	c.t.Helper()
	request, err := http.NewRequest(http.MethodGet, c.f.address+path, nil)
	noError(c.t, err)
	request.Header.Set("Accept", "text/html")

	r, page := c.read(c.Do(request))
	return r.StatusCode, strings.TrimPrefix(r.Request.URL.String(), c.f.address), page
}

// onlyHub keeps the client from following a redirect that leaves the hub, and fails the test then.
func (c *client) onlyHub() *client {
	c.CheckRedirect = func(r *http.Request, via []*http.Request) error {
		if !strings.HasPrefix(r.URL.String(), c.f.address+"/") || len(via) > 5 {
			c.t.Errorf("a redirect leads to %s", r.URL)
			return http.ErrUseLastResponse
		}
		return nil
	}
	return c
}

func TestASignInLeadsToTheWantedPage(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	f.publish()
	useLink := func(c *client) (link, at string) {
		var answer view.Link // as gyrum fleet open gets it
		f.must(http.MethodPost, "/infra/links", nil, &answer)
		c.visit(answer.Path)
		parsed, err := url.Parse(answer.Path)
		noError(t, err)
		r, _ := c.post("/signin", parsed.Query())
		return answer.Path, r.Request.URL.RequestURI()
	}

	const wanted = "/infra/hosts?q=role%3Aweb+state:new"
	c := f.client(t).onlyHub()
	_, firstTab, _ := c.visit(wanted)
	link, at := useLink(c)
	if at != wanted {
		t.Errorf("the link leads to %s", at)
	}
	if _, at, _ := c.visit(firstTab); at != wanted {
		t.Errorf("a reload of the first tab leads to %s", at)
	}
	if _, at, _ := c.visit(link); at != "/infra" {
		t.Errorf("the used link leads somebody who is signed in to %s", at)
	}
	if _, at := useLink(c); at != "/infra" {
		t.Errorf("the next link leads to %s", at)
	}

	for _, to := range []string{"https://other.invalid", "//other.invalid", `/\other.invalid`, "/signin"} {
		c, page := f.client(t).onlyHub(), "/signin?to="+url.QueryEscape(to)
		c.visit(page)
		_, byLink := useLink(c)
		if _, byReload, _ := c.visit(page); byLink != "/infra" || byReload != "/infra" {
			t.Errorf("%s leads to %s and %s", to, byLink, byReload)
		}
	}
}

func TestAddressesWithoutARoute(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	f.publish()
	c := f.client(t).onlyHub()
	c.signIn(view.Viewer)

	for path, want := range map[string]string{
		"/infra/": "/infra", "/infra/hosts/?q=web": "/infra/hosts?q=web", "/infra/hosts/web-1/": "/infra/hosts/web-1",
		"//infra/events//": "/infra/events", "/infra/hosts.json/": "/infra/hosts.json",
	} {
		if status, at, _ := c.visit(path); status != http.StatusOK || at != want {
			t.Errorf("%s leads to %s with status %d", path, at, status)
		}
	}
	unknown := []string{"/nothing", "/infra/changes/", "/infra/hosts/web-1/x", "/signout", "//other.invalid/"}
	for _, path := range unknown {
		status, _, page := c.visit(path)
		if status != http.StatusNotFound || !strings.Contains(page, "no page at") || !strings.Contains(page, "<nav") {
			t.Errorf("%s: %d: %s", path, status, page)
		}
	}

	// Programs get what they got before.
	if r, body := c.get("/nothing"); r.StatusCode != http.StatusNotFound || strings.Contains(body, "<") {
		t.Errorf("%s: %s", r.Status, body)
	}
	if r, _ := c.post("/infra/hosts", nil); r.StatusCode != http.StatusMethodNotAllowed {
		t.Errorf("a wrong method: %s", r.Status)
	}
}
