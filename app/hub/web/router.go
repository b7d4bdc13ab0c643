package web

import "net/http"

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
	return secured(protection.Handler(&s.routes().mux))
}
