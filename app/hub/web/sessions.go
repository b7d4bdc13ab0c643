package web

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

const (
	// signedIn is how long a session lasts, and linkValid how long a sign-in link works.
	signedIn, linkValid = 12 * time.Hour, 15 * time.Minute
	// cookie is a name that browsers accept only from this hub itself.
	cookie = "__Host-gyrum"
	// linkPrefix begins the names of sign-in links among the invitations.
	linkPrefix = "link-"
)

// Begin begins a session and returns the word that proves it. It can be ended at any time, because the hub has it, and not the browser.
func (s *Server) Begin(ctx context.Context, session view.Session) (word string, err error) {
	word = rand.Text()
	return word, s.Store.Put(ctx, message.Sessions, word, session)
}

// wordOf returns what a request sends to prove who it is from.
func wordOf(r *http.Request) string {
	if word, bearer := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); bearer {
		return word
	}
	c, err := r.Cookie(cookie)
	if err != nil {
		return ""
	}
	return c.Value
}

// session returns who sends a request. It is nil for somebody who has not signed in.
func (s *Server) session(r *http.Request) *view.Session {
	word, session := wordOf(r), &view.Session{}
	if word == "" {
		return nil
	}
	if err := s.readSession(r, word, session); err != nil || time.Now().After(session.Until) {
		return nil
	}
	if session.Listed { // the configuration may have changed since
		i := slices.IndexFunc(s.People, func(p Person) bool { return p.Name == session.Name })
		if i < 0 {
			return nil
		}
		session.Role = s.People[i].Role
	}
	return session
}

// Link returns the path of a page with which somebody signs in once.
func (s *Server) Link(ctx context.Context, session view.Session, to string) (string, error) {
	word := rand.Text()
	return "/signin?" + url.Values{"link": {word}, "to": {to}}.Encode(), s.Store.Put(ctx, message.Invites, linkPrefix+word, linked{session, time.Now().Add(linkValid)})
}

// linked is what the hub keeps of a sign-in link.
type linked struct {
	Session view.Session `json:"session"`
	Until   time.Time    `json:"until"`
}

// readLink returns for whom a link is, and its revision. The session is nil if the link does not work, or no longer.
func (s *Server) readLink(ctx context.Context, word string) (*view.Session, uint64) {
	var l linked
	revision, err := s.Store.Get(ctx, message.Invites, linkPrefix+word, &l)
	if err != nil || time.Now().After(l.Until) {
		return nil, 0
	}
	return &l.Session, revision
}

// useLink does what readLink does, and lets nobody use the link again.
func (s *Server) useLink(ctx context.Context, word string) (*view.Session, error) {
	session, revision := s.readLink(ctx, word)
	if session == nil {
		return nil, nil
	}
	err := s.Store.Update(ctx, message.Invites, linkPrefix+word, linked{}, revision)
	if errors.Is(err, store.ErrChanged) { // somebody else was faster
		return nil, nil
	}
	return session, err
}
