// Package web serves the pages of a hub, the same data as JSON, and what hosts need before they have credentials.
package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"path"
	"strings"
	"sync"
	"time"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/keys"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
)

// Person is somebody who may use the hub.
type Person struct {
	Name string    `yaml:"name" doc:"Required. A unique name, which events record."`
	Role view.Role `yaml:"role" doc:"Required. A viewer reads. An approver also requests checks, submits signed approvals and stops rollouts. An admin also invites and removes hosts."`
	Key  string    `yaml:"key" doc:"The SSH public key with which gyrum fleet signs in."`
}

// Config configures the web server.
type Config struct {
	Fleet *fleet.Fleet
	Store *store.Store
	Keys  *keys.Keys
	// Pin is the fingerprint of the hub's key.
	Pin, Version string
	// URLs are where hosts reach the messages, and MessagesPin is the key that they expect there.
	URLs        []string
	MessagesPin string
	People      []Person
	// Revoke ends the connections of a host's key.
	Revoke func(ctx context.Context, key string) error
	// Tell asks hosts for something. Ask does the same and returns the first answer.
	Tell func(subject string) error
	Ask  func(ctx context.Context, subject, body string) ([]byte, error)
	// Health returns what the hub needs, and whether it has that.
	Health func(ctx context.Context) []view.Health
	// Warnings returns further checks, which do not keep hosts from joining.
	Warnings func(ctx context.Context) []view.Health
	// Current returns an error if Fleet may be out of date.
	Current func(ctx context.Context) error
	// Serving reports whether the hub works, without asking the store.
	Serving func() bool
	// PublicURL is the origin that browsers see, if one is configured.
	PublicURL string
	// MetricsToken gives access to the metrics. With PublicMetrics, none is needed.
	MetricsToken  string
	PublicMetrics bool
	// NATS and Tunnel serve the WebSocket routes.
	NATS, Tunnel http.HandlerFunc
	Log          func(text string)
}

// Server answers requests.
type Server struct {
	Config
	signers signature.Signers
	started time.Time
	// stopped is closed when the hub stops.
	stopped chan struct{}
	oidc    *oidcLogin
	shared  shared
	// approving lets each approval see the rollout of the one before.
	approving sync.Mutex
}

// New returns a server.
func New(c Config) (*Server, error) {
	s := &Server{Config: c, started: time.Now(), stopped: make(chan struct{})}
	for _, p := range c.People {
		if p.Key == "" {
			continue
		}
		signer, err := signature.ParseSigners([]byte("name " + p.Key)) // the format has no names with spaces
		if err != nil {
			return nil, fmt.Errorf("people: %s: %w", p.Name, err)
		}
		signer[0].Name = p.Name
		s.signers = append(s.signers, signer...)
	}
	return s, nil
}

// Stop ends the connections over which pages follow what happens.
func (s *Server) Stop() { close(s.stopped) }

// failure is an error with the status of its answer.
type failure struct {
	status int
	err    error
}

func (f *failure) Error() string { return f.err.Error() }
func (f *failure) Unwrap() error { return f.err }

func refuse(status int, format string, args ...any) error {
	return &failure{status, fmt.Errorf(format, args...)}
}

// status returns the status of an answer with an error. What the hub itself is to blame for is logged.
func (s *Server) status(err error) int {
	if f, is := errors.AsType[*failure](err); is {
		return f.status
	}
	switch {
	case errors.Is(err, store.ErrNone):
		return http.StatusNotFound
	case errors.Is(err, store.ErrChanged):
		return http.StatusConflict
	case errors.Is(err, store.ErrUnavailable):
		return http.StatusServiceUnavailable
	}
	s.Log(err.Error())
	return http.StatusInternalServerError
}

// answer writes what a handler returns.
func (s *Server) answer(w http.ResponseWriter, v any, err error) {
	if err != nil {
		http.Error(w, err.Error(), s.status(err))
		return
	}
	raw, err := json.Marshal(v)
	if err != nil {
		s.broken(w, err)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_, _ = w.Write(append(escaped(raw), '\n')) // the client may have gone
}

// api returns a handler that reads a document of the type T and answers with another one. Only people with the role may call it.
func api[T any](s *Server, role view.Role, do func(r *http.Request, who *view.Session, in T) (any, error)) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		who := s.session(r)
		if role != "" && !who.May(role) {
			s.answer(w, nil, s.forbid(who, role))
			return
		}
		var in T
		form := strings.HasPrefix(r.Header.Get("Content-Type"), "application/x-www-form-urlencoded")
		if r.Method != http.MethodGet && r.ContentLength != 0 && !form {
			limit := int64(smallBody)
			if who != nil { // nobody else sends anything large
				limit = maxBody
			}
			if err := read(w, r, limit, &in); err != nil {
				s.answer(w, nil, err)
				return
			}
		}
		out, err := do(r, who, in)
		if strings.Contains(r.Header.Get("Accept"), "text/html") { // a button on a page
			if err != nil {
				s.fail(w, r, who, err)
				return
			}
			to, _ := url.Parse(cameFrom(r)) // it was parsed before
			if button := path.Base(r.URL.Path); said[button] != "" {
				to.RawQuery = withWord(to.Query(), "said", button)
			}
			http.Redirect(w, r, to.String(), http.StatusSeeOther)
			return
		}
		s.answer(w, out, err)
	}
}

func (s *Server) forbid(who *view.Session, role view.Role) error {
	if who == nil {
		if err := s.Store.Outage(); err != nil { // the session could not be read, and signing in would fail
			return err
		}
		return refuse(http.StatusUnauthorized, "sign in first")
	}
	return refuse(http.StatusForbidden, "%s has the role %s, and this needs the role %s", who.Name, who.Role, role)
}

// withWord returns a query in which a word has another value.
func withWord(q url.Values, word, value string) string {
	q.Set(word, value)
	return q.Encode()
}
