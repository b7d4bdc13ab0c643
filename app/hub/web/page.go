package web

import (
	"bytes"
	"context"
	"crypto/sha256"
	"embed"
	"encoding/csv"
	"encoding/hex"
	"errors"
	"fmt"
	"html/template"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"sync"
	"time"

	"gyrum.ai/app/protocol/view"
	"gyrum.ai/cue"
)

//go:embed pages/*.html
var pageFiles embed.FS

//go:embed assets
var assetFiles embed.FS

// perPage is how many rows a page has at most.
const perPage = 100

var pages = func() map[string]*template.Template {
	all := map[string]*template.Template{}
	names, _ := fs.Glob(pageFiles, "pages/*.html")
	for _, name := range names {
		short := strings.TrimSuffix(strings.TrimPrefix(name, "pages/"), ".html")
		files := []string{"pages/layout.html", "pages/rollout.html", "pages/diff.html", name}
		all[short] = template.Must(template.New(short+".html").Funcs(functions).ParseFS(pageFiles, files...))
	}
	return all
}()

// page is what every template gets.
type page struct {
	Title    string
	Sentence string // the most important thing on the page
	Query    string
	Path     string
	// Said is the answer to a button that somebody has pressed.
	Said string
	// Who and the others are only for the frame around the content, because many people share the content.
	Who      *view.Session
	Revision string // the state of the fleet; it is empty if the page does not follow it
	Content  template.HTML
	// Twin is the address of the same page as JSON, and Table that as CSV.
	Twin, Table string
}

type link struct {
	Name, Path string
	Here       bool
}

// Nav returns the links to the main pages.
func (p *page) Nav() []link {
	links := []link{{Name: "Overview", Path: "/infra"}, {Name: "Hosts", Path: "/infra/hosts"}, {Name: "Rollouts", Path: "/infra/rollouts"}, {Name: "Events", Path: "/infra/events"}, {Name: "Health", Path: "/infra/health"}}
	for i := range links {
		links[i].Here = p.Path == links[i].Path || i > 0 && strings.HasPrefix(p.Path, links[i].Path+"/") || i == 0 && strings.HasPrefix(p.Path, "/infra/changes")
	}
	return links
}

// said are the answers to buttons, by the last part of their addresses.
var said = map[string]string{"check": "Check requested. The result will appear here."}

// content is the part of a page that a handler makes.
type content interface{ head() *page }

func (p *page) head() *page { return p }

// table is a page whose rows are also there as CSV.
type table interface{ Rows() [][]string }

// loader loads a page, and the same data for programs.
type loader func(r *http.Request, who *view.Session) (content, any, error)

// moved is the error for a page that has become another one.
type moved string

func (m moved) Error() string { return "it is at " + string(m) + " now" }

// show registers a page. It has a twin with the same data as JSON, and lists also have one as CSV.
func (s *Server) show(mux *router, pattern, name string, load loader) {
	handle := func(w http.ResponseWriter, r *http.Request) {
		who := s.session(r)
		w.Header().Set("Cache-Control", "no-store")
		asJSON, asCSV := strings.HasSuffix(r.URL.Path, ".json"), strings.HasSuffix(r.URL.Path, ".csv")
		if !who.May(view.Viewer) {
			if asJSON || asCSV || isLive(r) {
				s.answer(w, nil, s.forbid(who, view.Viewer))
			} else if err := s.Store.Outage(); err != nil {
				s.fail(w, r, nil, err)
			} else {
				http.Redirect(w, r, "/signin?to="+url.QueryEscape(r.URL.RequestURI()), http.StatusSeeOther)
			}
			return
		}
		var stale error
		if pattern != healthPath {
			stale = s.stale(r)
		}
		if asJSON || asCSV {
			if stale != nil {
				s.answer(w, nil, stale)
				return
			}
			c, data, err := load(r, who)
			if rows, is := c.(table); asCSV && is && err == nil {
				writeTable(w, rows.Rows())
				return
			}
			s.answer(w, data, err)
			return
		}
		made, err := s.share(r, who, name, load)
		if to, is := errors.AsType[moved](err); is {
			http.Redirect(w, r, string(to), http.StatusSeeOther)
			return
		}
		if err != nil {
			s.fail(w, r, who, err)
			return
		}
		if stale != nil {
			made.Content = staleNotice(stale) + made.Content
		}
		made.Who = who
		s.frame(w, r, http.StatusOK, made)
	}
	mux.HandleFunc("GET "+pattern, handle)
	if !strings.HasSuffix(pattern, "}") { // the last part of the others can end in .json
		mux.HandleFunc("GET "+pattern+".json", handle)
		mux.HandleFunc("GET "+pattern+".csv", handle)
	}
}

// last returns the last part of a path, which a twin has with .json.
func last(r *http.Request, name string) string { return strings.TrimSuffix(r.PathValue(name), ".json") }

// shared has the pages that were made for a state of the fleet. Many people look at the same page, and all of them want it when the fleet changes.
type shared struct {
	mu       sync.Mutex
	revision string
	at       time.Time
	made     map[string]func() (page, error)
}

// share returns the content of a page. It is made once for all who ask for it at the same time and have the same role.
func (s *Server) share(r *http.Request, who *view.Session, name string, load loader) (page, error) {
	s.shared.mu.Lock()
	revision := s.revision() // before the data, so that no change in between is missed
	if s.shared.revision != revision || time.Since(s.shared.at) > together {
		s.shared.revision, s.shared.at, s.shared.made = revision, time.Now(), map[string]func() (page, error){}
	}
	key := string(who.Role) + " " + r.URL.RequestURI()
	content := s.shared.made[key]
	if content == nil {
		r := r.WithContext(context.WithoutCancel(r.Context())) // the others still want it
		content = sync.OnceValues(func() (page, error) {
			c, _, err := load(r, who)
			if err != nil {
				return page{}, err
			}
			p := c.head()
			p.Revision, p.Path, p.Query, p.Said = revision, r.URL.Path, r.FormValue("q"), said[r.FormValue("said")]
			query := ""
			if r.URL.RawQuery != "" {
				query = "?" + r.URL.RawQuery
			}
			if p.Twin = p.Path + ".json" + query; p.Table == "" {
				if _, is := c.(table); is {
					p.Table = p.Path + ".csv" + query
				}
			}
			err = fill(p, name, c)
			return *p, err
		})
		s.shared.made[key] = content
	}
	s.shared.mu.Unlock()
	return content()
}

// fill makes the content of a page.
func fill(p *page, name string, c content) error {
	var inner bytes.Buffer
	err := pages[name].ExecuteTemplate(&inner, name+".html", c)
	p.Content = template.HTML(visible(inner.Bytes())) // made by a template
	return err
}

// failed is the page for an error.
type failed struct {
	page
	Back string
}

func (s *Server) fail(w http.ResponseWriter, r *http.Request, who *view.Session, err error) {
	status := s.status(err)
	p := &failed{page: page{Title: http.StatusText(status), Sentence: capital(err.Error()) + ".", Who: who, Path: r.URL.Path}, Back: "/infra"}
	if r.Method == http.MethodPost {
		p.Back = cameFrom(r)
	}
	if status == http.StatusNotFound && isLive(r) { // the open page says that its subject has gone, until it is back
		p.Revision = s.revision()
	}
	s.render(w, r, status, "error", p)
}

// cameFrom returns the page of the hub on which somebody has pressed a button.
func cameFrom(r *http.Request) string {
	back, err := url.Parse(r.Referer())
	if err != nil {
		return "/infra"
	}
	return inside(back.RequestURI())
}

// render writes a page that nobody shares.
func (s *Server) render(w http.ResponseWriter, r *http.Request, status int, name string, c content) {
	if err := fill(c.head(), name, c); err != nil {
		s.broken(w, err)
		return
	}
	s.frame(w, r, status, *c.head())
}

func (s *Server) broken(w http.ResponseWriter, err error) {
	s.Log(err.Error())
	http.Error(w, "the page could not be rendered; the hub's log says why", http.StatusInternalServerError)
}

// frame writes a page with its header and footer. A page that is open already gets only the content.
func (s *Server) frame(w http.ResponseWriter, r *http.Request, status int, p page) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Cache-Control", "no-store")
	if isLive(r) {
		w.Header().Set("Gyrum-Revision", p.Revision)
		w.WriteHeader(status)
		_, _ = w.Write([]byte(p.Content))
		return
	}

	var out bytes.Buffer
	if err := pages["error"].ExecuteTemplate(&out, "layout", &p); err != nil {
		s.broken(w, err)
		return
	}
	w.WriteHeader(status)
	_, _ = w.Write(visible(out.Bytes()))
}

// writeTable writes rows as CSV. No cell can be a formula, or show something else than it contains.
func writeTable(w http.ResponseWriter, rows [][]string) {
	w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	out := csv.NewWriter(w)
	for _, row := range rows {
		for i, cell := range row {
			row[i] = harmless(string(visible([]byte(cell))))
		}
		_ = out.Write(row) // the client may have gone
	}
	out.Flush()
}

// harmless keeps a spreadsheet from taking a text for a formula.
func harmless(text string) string {
	if text != "" && strings.ContainsRune("=+-@\t\r", rune(text[0])) {
		return "'" + text
	}
	return text
}

func stamp(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339)
}

// part returns the rows of a list that a request is for, and the addresses of those before and after.
func part[T any](r *http.Request, all []T) (rows []T, before, after string) {
	from := 0
	_, _ = fmt.Sscan(r.FormValue("from"), &from)
	from = max(0, min(from, len(all)))
	at := func(from int) string {
		q := r.URL.Query()
		q.Set("from", fmt.Sprint(from))
		return r.URL.Path + "?" + q.Encode()
	}
	if from > 0 {
		before = at(max(0, from-perPage))
	}
	to := min(len(all), from+perPage)
	if to < len(all) {
		after = at(to)
	}
	return all[from:to], before, after
}

// serveFile serves a file that is part of the hub. Browsers ask each time whether it is still the same.
func serveFile(files fs.FS, folder string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		name := r.PathValue("name")
		raw, err := fs.ReadFile(files, folder+name)
		if err != nil {
			http.NotFound(w, r)
			return
		}
		sum := sha256.Sum256(raw)
		w.Header().Set("ETag", `"`+hex.EncodeToString(sum[:8])+`"`)
		w.Header().Set("Cache-Control", "no-cache")
		http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(raw))
	}
}

// files registers the files that pages need, and the schemas of their JSON.
func files(mux *router) {
	mux.HandleFunc("GET /assets/{name}", serveFile(assetFiles, "assets/"))
	mux.HandleFunc("GET /schemas/{name}", serveFile(cue.Schemas(), ""))
}

// secured adds the headers that keep a browser from doing what the pages do not need.
func secured(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Referrer-Policy", "same-origin")
		h.Set("Strict-Transport-Security", "max-age=31536000")
		next.ServeHTTP(w, r)
	})
}
