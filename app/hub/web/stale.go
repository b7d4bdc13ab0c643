package web

import (
	"errors"
	"html/template"
	"net/http"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
)

// healthPath is the page that explains an outage, and so must answer during one.
const healthPath = "/infra/health"

// stale returns an error if what the hub knows of the fleet may be out of date. Programs get it instead of the data, so that none can
// overlook it. Pages show it above the last known state.
func (s *Server) stale(r *http.Request) error {
	if err := s.Current(r.Context()); err != nil {
		return refuse(http.StatusServiceUnavailable, "the current state of the fleet is unknown: %w", err)
	}
	return nil
}

// staleNotice returns the warning for an error of stale.
func staleNotice(err error) template.HTML {
	return template.HTML(`<p class="notice error" id="stale" role="alert">` + template.HTMLEscapeString(capital(err.Error())) +
		`. This page shows the last known state. <a href="` + healthPath + `">Health</a></p>`)
}

// readSession reads a stored session. During an outage, any replica is good enough for a request that changes nothing.
func (s *Server) readSession(r *http.Request, word string, session any) error {
	reads := r.Method == http.MethodGet || r.Method == http.MethodHead
	if !reads || s.Store.Outage() == nil {
		if _, err := s.Store.Get(r.Context(), message.Sessions, word, session); !reads || !errors.Is(err, store.ErrUnavailable) {
			return err
		}
	}
	return s.Store.Peek(r.Context(), message.Sessions, word, session)
}
