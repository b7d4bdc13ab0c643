package web

import (
	"net/http"
	"net/url"
	"path"
	"strings"
)

// router is a ServeMux that can list its patterns.
type router struct {
	mux      http.ServeMux
	patterns []string
}

func (r *router) HandleFunc(pattern string, handle http.HandlerFunc) {
	r.patterns = append(r.patterns, pattern)
	r.mux.HandleFunc(pattern, handle)
}

// Routes returns the patterns of all routes, which the OpenAPI description must match.
func (s *Server) Routes() []string { return s.routes().patterns }

// Handler returns the handler for all routes.
func (s *Server) Handler() http.Handler {
	protection := http.NewCrossOriginProtection()
	_ = protection.AddTrustedOrigin(s.PublicURL) // a proxy may rewrite Host; without a public URL, nothing is added
	return secured(protection.Handler(s.guide(&s.routes().mux)))
}

// guide helps with a GET request for which mux has no route. A slash at the end is dropped if that
// leads to one, and a browser gets a page instead of a bare error.
func (s *Server) guide(mux *http.ServeMux) http.Handler {
	routed := func(method, path string) bool {
		_, pattern := mux.Handler(&http.Request{Method: method, URL: &url.URL{Path: path}})
		return pattern != ""
	}

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		clean := url.URL{Path: path.Clean(r.URL.Path), RawQuery: r.URL.RawQuery}
		_, pattern := mux.Handler(r)
		switch {
		case pattern != "" || r.Method != http.MethodGet && r.Method != http.MethodHead:
			mux.ServeHTTP(w, r)
		case clean.Path != r.URL.Path && routed(r.Method, clean.Path):
			http.Redirect(w, r, clean.RequestURI(), http.StatusTemporaryRedirect)
		case strings.Contains(r.Header.Get("Accept"), "text/html"):
			s.fail(w, r, s.session(r), refuse(http.StatusNotFound, "the hub has no page at this address"))
		default:
			mux.ServeHTTP(w, r)
		}
	})
}
