package web

import (
	"fmt"
	"net/http"
	"time"

	"gyrum.ai/app/protocol/view"
)

// revision names what the pages show. It changes with each start of the hub, with the fleet, and
// with each renewal. That comes at the same moment for all viewers, so that they share the pages.
func (s *Server) revision() string {
	n, _ := s.Fleet.News()
	return fmt.Sprintf("%x-%d-%x", s.started.UnixMilli(), n, time.Now().Truncate(renewal).Unix())
}

// isLive reports whether a request is from an open page that brings itself up to date.
func isLive(r *http.Request) bool { return r.Header.Get("Gyrum-Live") != "" }

// live tells a page when the revision has changed. A page that was not shown for a while gets the
// newest one at once, and fetches itself again if that is not what it has.
func (s *Server) live(w http.ResponseWriter, r *http.Request) {
	if who := s.session(r); !who.May(view.Viewer) {
		s.answer(w, nil, s.forbid(who, view.Viewer))
		return
	}
	w.Header().Set("Content-Type", "text/event-stream")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would hold the events back
	w.Header().Set("Cache-Control", "no-store")
	if r.Method == http.MethodHead { // somebody asks whether the session still counts
		return
	}
	out := http.NewResponseController(w)
	for {
		_, next := s.Fleet.News()
		sent := time.Now()
		if _, err := fmt.Fprintf(w, "retry: 3000\ndata: %s\n\n", s.revision()); err != nil || out.Flush() != nil {
			return
		}
		select {
		case <-r.Context().Done():
			return
		case <-s.stopped:
			return
		case <-next:
			time.Sleep(together - time.Since(sent)) // the first change at once, and then some together
		case <-time.After(time.Until(sent.Truncate(renewal).Add(renewal))):
		}
	}
}

const (
	together = 250 * time.Millisecond
	// renewal is how often the revision changes without news. Heartbeats and checks that find nothing
	// new renew times, and pages then show them. The events also keep proxies from closing the
	// connection, and hub.js takes 45 seconds without one for a lost connection.
	renewal = 20 * time.Second
)
