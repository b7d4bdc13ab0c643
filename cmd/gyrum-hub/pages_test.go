package main

import (
	"crypto/tls"
	"io"
	"net"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/santhosh-tekuri/jsonschema/v6"
	"github.com/zitadel/oidc/v3/example/server/exampleop"
	"github.com/zitadel/oidc/v3/example/server/storage"

	"gyrum.ai/app/hub/web"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

// client is a browser without scripts.
type client struct {
	t *testing.T
	*http.Client
	f *testFleet
}

func (f *testFleet) client(t *testing.T) *client {
	jar, _ := cookiejar.New(nil)
	return &client{t, &http.Client{Jar: jar, Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}}, f}
}

// get returns a page. A path is on the hub.
func (c *client) get(address string) (*http.Response, string) {
	c.t.Helper()
	if strings.HasPrefix(address, "/") {
		address = c.f.address + address
	}
	r, err := c.Get(address)
	return c.read(r, err)
}

func (c *client) post(path string, form url.Values, header ...string) (*http.Response, string) {
	c.t.Helper()
	r, err := http.NewRequest(http.MethodPost, c.f.address+path, strings.NewReader(form.Encode()))
	if err != nil {
		c.t.Fatal(err)
	}
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Accept", "text/html")
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	return c.read(c.Do(r))
}

func (c *client) read(r *http.Response, err error) (*http.Response, string) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
	defer r.Body.Close()
	body, err := io.ReadAll(r.Body)
	if err != nil {
		c.t.Fatal(err)
	}
	return r, string(body)
}

func (c *client) signIn(role view.Role) {
	c.t.Helper()
	link, _ := url.Parse(c.f.signInLink(role, "/infra"))
	if r, body := c.post("/signin", link.Query()); r.StatusCode != http.StatusOK {
		c.t.Fatalf("%s: %s", r.Status, body)
	}
}

func TestWhoMaySeeAndDoWhat(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	f.publish()
	c := f.client(t)
	if r, body := c.get("/infra/hosts?q=web"); !strings.Contains(body, "Sign in") || r.Request.URL.Query().Get("to") != "/infra/hosts?q=web" {
		t.Errorf("without a session: %s", r.Request.URL)
	}
	if r, _ := c.get("/infra/hosts.json"); r.StatusCode != http.StatusUnauthorized {
		t.Errorf("JSON without a session: %s", r.Status)
	}
	for _, tt := range []struct {
		role view.Role
		path string
		want int
	}{
		{view.Viewer, "/infra/hosts/web-1/check", http.StatusForbidden}, {view.Viewer, "/infra/invites", http.StatusForbidden}, {view.Viewer, "/infra/rollouts/x/stop", http.StatusForbidden},
		{view.Approver, "/infra/invites", http.StatusForbidden}, {view.Approver, "/infra/rollouts/x/stop", http.StatusNotFound}, {view.Admin, "/infra/invites", http.StatusBadRequest},
	} {
		c := f.client(t)
		c.signIn(tt.role)
		if r, body := c.post(tt.path, nil); r.StatusCode != tt.want {
			t.Errorf("%s %s: %s: %s", tt.role, tt.path, r.Status, body)
		}
	}
}

// Others could bring somebody to press a button, or to follow a link.
func TestAttacksOnASession(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	f.publish()
	c := f.client(t)

	// Session fixation: a cookie that somebody else has set is worth nothing afterwards.
	here, _ := url.Parse(f.address)
	c.Jar.SetCookies(here, []*http.Cookie{{Name: "__Host-gyrum", Value: "known", Path: "/", Secure: true}})
	c.signIn(view.Admin)
	if cookies := c.Jar.Cookies(here); len(cookies) != 1 || cookies[0].Value == "known" {
		t.Errorf("the cookie did not change: %v", cookies)
	}
	for name, header := range map[string][]string{
		"another site": {"Sec-Fetch-Site", "cross-site"}, "another site, old browser": {"Origin", "https://evil.example"},
	} {
		if r, _ := c.post("/infra/hosts/web-1/check", nil, header...); r.StatusCode != http.StatusForbidden {
			t.Errorf("%s can press a button: %s", name, r.Status)
		}
	}
	// Open redirects.
	for _, to := range []string{"https://evil.example", "//evil.example", "/\\evil.example", "/infra\r\nSet-Cookie: a=b", "javascript:alert(1)"} {
		link, _ := url.Parse(f.signInLink(view.Viewer, to))
		other := f.client(t)
		if r, _ := other.post("/signin", link.Query()); r.Request.URL.Host != here.Host || r.Request.URL.Path != "/infra" {
			t.Errorf("%q leads to %s", to, r.Request.URL)
		}
	}
	// A link works once, and loading it does not use it.
	link := f.signInLink(view.Viewer, "/infra")
	values, _ := url.Parse(link)
	for range 2 {
		if _, body := f.client(t).get(link); !strings.Contains(body, "Sign in as alice") {
			t.Errorf("the link does not work: %s", body)
		}
	}
	f.client(t).post("/signin", values.Query())
	for _, more := range []string{"", "\n", "\r", "="} {
		again := values.Query()
		again.Set("link", again.Get("link")+more)
		if r, body := f.client(t).post("/signin", again); r.StatusCode != http.StatusForbidden || !strings.Contains(body, "This link was used") {
			t.Errorf("the link works twice with %q: %s", more, r.Status)
		}
	}
	// Whoever has copied the cookie loses it when the session ends.
	stolen := f.client(t)
	stolen.Jar.SetCookies(here, c.Jar.Cookies(here))
	c.post("/signout", nil)
	if r, _ := stolen.get("/infra/hosts.json"); r.StatusCode != http.StatusUnauthorized {
		t.Errorf("the cookie works after the session has ended: %s", r.Status)
	}
}

// signInLink returns the path of a link with which alice signs in.
func (f *testFleet) signInLink(role view.Role, to string) string {
	f.t.Helper()
	link, err := f.server.Link(f.t.Context(), view.Session{Name: "alice", Role: role, Until: time.Now().Add(time.Hour)}, to)
	if err != nil {
		f.t.Fatal(err)
	}
	return link
}

// A host that was broken into can report whatever it likes.
func TestHostileTexts(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	s := f.simulate(3)
	evil := "</script><script>alert(1)</script><img src=x onerror=alert(1)>\x1b[2J\u202egnp.exe\x00"
	r := s.report(0)
	r.Number = 2
	it := item("</title>"+evil, "file", "/etc/"+evil, drift.Write, drift.Reason{Code: "content-differs", Text: evil}, drift.Change{What: evil, From: evil, To: evil})
	it.Note = evil
	r.Items = []drift.Item{it}
	r.Changes, r.Change = map[string]string{it.Resource.ID: "sha256:" + strings.Repeat("a", 64)}, "sha256:x"
	r.Diffs = map[string]string{it.Resource.ID: "@@\n-" + evil + "\n+" + evil}
	r.Problem, r.Gyrum, r.Machine.OS = evil, evil, evil
	publish(t, f.broker.Conn, r)
	f.await("it is there", func(v *view.Fleet) bool { return v.States[filter.Error] == 1 })
	c := f.client(t)
	c.signIn(view.Admin)
	_, first := c.get("/infra")
	pages := []string{"/infra", "/infra/hosts", "/infra/hosts/web-1", "/infra/health", "/infra/rollouts", "/infra/events"}
	for _, m := range regexp.MustCompile(`href="(/infra/changes/[^"]+)"`).FindAllStringSubmatch(first, -1) {
		if !slices.Contains(pages, m[1]) {
			pages = append(pages, m[1])
		}
	}
	_, host := c.get("/infra/hosts/web-1")
	for _, m := range regexp.MustCompile(`href="(/infra/reports/[^"]+)"`).FindAllStringSubmatch(host, -1) {
		pages = append(pages, m[1])
	}
	if len(pages) != 8 {
		t.Errorf("the pages should lead to the change and the item: %v", pages)
	}
	for _, path := range pages {
		r, body := c.get(path)
		if r.StatusCode != http.StatusOK {
			t.Errorf("%s: %s", path, r.Status)
		}
		for _, bad := range []string{"<script>alert", "<img src=x", "\x1b", "\u202e", "\x00"} {
			if strings.Contains(body, bad) {
				t.Errorf("%s contains %q", path, bad)
			}
		}
		if csp := r.Header.Get("Content-Security-Policy"); !strings.Contains(csp, "script-src 'self'") || strings.Contains(csp, "unsafe") {
			t.Errorf("%s: %s", path, csp)
		}
		r, body = c.get(path + ".json")
		if r.StatusCode != http.StatusOK {
			t.Errorf("%s.json: %s", path, r.Status)
		}
		conforms(t, path, body)
	}
	for path, lines := range map[string]int{"/infra.csv": 2, "/infra/hosts.csv": 4, "/infra/events.csv": 2} {
		r, table := c.get(path)
		if r.Header.Get("Content-Type") != "text/csv; charset=utf-8" || strings.Count(strings.TrimSpace(table), "\r\n")+strings.Count(strings.TrimSpace(table), "\n")+1 < lines {
			t.Errorf("%s should have %d lines: %s", path, lines, table)
		}
		if strings.ContainsAny(table, "\x1b\u202e\x00") {
			t.Errorf("%s has hidden characters: %q", path, table)
		}
	}
}

// A spreadsheet would run a formula that a host has reported.
func TestTablesHaveNoFormulas(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	s := f.simulate(3)
	r := s.report(0)
	r.Number, r.Gyrum, r.Machine.OS, r.Problem = 2, "=cmd|calc", "+1", "@x"
	publish(t, f.broker.Conn, r)
	f.await("it is there", func(v *view.Fleet) bool { return v.States[filter.Error] == 1 })
	c := f.client(t)
	c.signIn(view.Viewer)
	if _, table := c.get("/infra/hosts.csv"); !strings.Contains(table, ",'=cmd|calc,'+1,'@x") {
		t.Errorf("the table: %s", table)
	}
}

// A browser asks for the files of pages again and again.
func TestFilesOfPages(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	c := f.client(t)
	r, _ := c.get("/assets/hub.css")
	again, err := http.NewRequest(http.MethodGet, f.address+"/assets/hub.css", nil)
	if err != nil {
		t.Fatal(err)
	}
	again.Header.Set("If-None-Match", r.Header.Get("ETag"))
	if r, _ := c.read(c.Do(again)); r.StatusCode != http.StatusNotModified {
		t.Errorf("the same file again: %s", r.Status)
	}
	if r, _ := c.get("/assets/"); r.StatusCode != http.StatusNotFound {
		t.Errorf("a list of the files: %s", r.Status)
	}
	if r, body := c.get("/schemas/fleet.v1.json"); r.StatusCode != http.StatusOK || !strings.Contains(body, "infra-hosts") {
		t.Errorf("the schema: %s", r.Status)
	}
}

// definitions has the definition of the schema for each kind of page.
var definitions = map[string]*regexp.Regexp{
	"infra": regexp.MustCompile(`^/infra$`), "infra-changes-CHANGE": regexp.MustCompile(`^/infra/changes/`), "infra-hosts": regexp.MustCompile(`^/infra/hosts$`),
	"infra-hosts-HOST": regexp.MustCompile(`^/infra/hosts/`), "infra-reports-REPORT-items-ITEM": regexp.MustCompile(`^/infra/reports/`),
	"infra-rollouts": regexp.MustCompile(`^/infra/rollouts$`), "infra-rollouts-ID": regexp.MustCompile(`^/infra/rollouts/`), "infra-events": regexp.MustCompile(`^/infra/events$`), "infra-health": regexp.MustCompile(`^/infra/health$`),
}

// conforms checks the JSON of a page against the published schema.
func conforms(t *testing.T, path, body string) {
	t.Helper()
	for name, match := range definitions {
		if !match.MatchString(path) {
			continue
		}
		schema, err := jsonschema.NewCompiler().Compile("../../schemas/fleet.v1.json#/$defs/" + name)
		if err != nil {
			t.Fatal(err)
		}
		doc, err := jsonschema.UnmarshalJSON(strings.NewReader(body))
		if err == nil {
			err = schema.Validate(doc)
		}
		if err != nil {
			t.Errorf("%s.json: %v", path, err)
		}
		return
	}
	t.Errorf("%s has no schema", path)
}

// The provider is a certified one, which runs in this process.
func TestSignInAtAProvider(t *testing.T) {
	t.Parallel()
	f := newTestFleet(t, small)
	listener, err := net.Listen("tcp", "localhost:0")
	if err != nil {
		t.Fatal(err)
	}
	defer listener.Close()
	issuer := "http://localhost:" + itoa(listener.Addr().(*net.TCPAddr).Port) + "/"
	storage.RegisterClients(storage.WebClient("gyrum-hub", "secret", f.address+"/signin/back"))
	provider := exampleop.SetupServer(issuer, storage.NewStorage(storage.NewUserStore(issuer)), quiet, false)
	go http.Serve(listener, provider)
	secret := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(secret, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	use := func(roles map[string]view.Role) {
		t.Helper()
		if err := f.server.UseOIDC(web.OIDC{Name: "example.org", Issuer: issuer, ClientID: "gyrum-hub", SecretFile: secret, Claim: "email", Roles: roles}, f.address); err != nil {
			t.Fatal(err)
		}
	}
	// signIn goes through the pages of the provider, as a person would.
	signIn := func() (*client, string) {
		t.Helper()
		c := f.client(t)
		if _, body := c.get("/signin"); !strings.Contains(body, "Sign in with example.org") {
			t.Fatalf("the page does not offer it: %s", body)
		}
		r, form := c.get("/signin/oidc?to=/infra/hosts")
		id := regexp.MustCompile(`name="id" value="([^"]+)"`).FindStringSubmatch(form)
		if id == nil {
			t.Fatalf("the provider shows no form: %s %s", r.Request.URL, form)
		}
		action, _ := r.Request.URL.Parse("/login/username")
		answer, err := c.PostForm(action.String(), url.Values{"id": {id[1]}, "username": {"test-user@localhost"}, "password": {"verysecure"}})
		_, body := c.read(answer, err)
		return c, body
	}
	use(map[string]view.Role{"test-user@zitadel.ch": view.Approver})
	c, body := signIn()
	if !strings.Contains(body, "approver") {
		t.Errorf("signed in: %s", body)
	}
	if r, _ := c.post("/infra/invites", nil); r.StatusCode != http.StatusForbidden {
		t.Errorf("an approver may invite: %s", r.Status)
	}
	use(map[string]view.Role{"somebody-else": view.Admin})
	if _, body := signIn(); !strings.Contains(body, "has no role here") {
		t.Errorf("without a role: %s", body)
	}
	if r, _ := f.client(t).get("/signin/back?code=x&state=y"); r.StatusCode != http.StatusForbidden {
		t.Errorf("an answer that nobody asked for: %s", r.Status)
	}
}
