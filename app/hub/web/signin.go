package web

import (
	"net/http"
	"net/url"
	"strings"
	"time"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
)

// inside returns a path of this hub. Anything else could lead people elsewhere after they have signed in.
func inside(to string) string {
	u, err := url.Parse(to)
	if err != nil || u.IsAbs() || u.Host != "" || !strings.HasPrefix(to, "/infra") || strings.ContainsAny(to, "\\\r\n") {
		return "/infra"
	}
	return to
}

type signInPage struct {
	page
	Error, Link, Name, To, OIDC string
}

const (
	// wantedCookie has the page that sent somebody to sign in. A link from the command line cannot know it.
	wantedCookie = "__Host-gyrum-to"
	wantedFor    = time.Hour

	linkUsed = "This link was used or has expired. Request a new one."
)

// destination returns the page to show after a sign-in: the one that the request names, or else the
// one that this browser wanted last.
func destination(r *http.Request) string {
	to := inside(r.FormValue("to"))
	if c, err := r.Cookie(wantedCookie); err == nil && to == "/infra" {
		wanted, _ := url.QueryUnescape(c.Value)
		return inside(wanted)
	}
	return to
}

// want sets wantedCookie. A negative age removes it.
func want(w http.ResponseWriter, to string, age time.Duration) {
	http.SetCookie(w, &http.Cookie{Name: wantedCookie, Value: url.QueryEscape(to), Path: "/",
		MaxAge: int(age.Seconds()), Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
}

// offerSignIn shows the ways to sign in, below the problem with the last attempt. Somebody who has
// signed in meanwhile, as in another tab, goes on to the page.
func (s *Server) offerSignIn(w http.ResponseWriter, r *http.Request, status int, problem, to string) {
	if s.session(r).May(view.Viewer) {
		http.Redirect(w, r, to, http.StatusSeeOther)
		return
	}

	p := &signInPage{page: page{Title: "Sign in", Path: r.URL.Path}, To: to, Error: problem}
	if s.oidc != nil {
		p.OIDC = s.oidc.Name
	}
	want(w, to, wantedFor)
	s.render(w, r, status, "signin", p)
}

func (s *Server) signInPage(w http.ResponseWriter, r *http.Request) {
	word := r.FormValue("link")
	if word == "" {
		s.offerSignIn(w, r, http.StatusOK, "", inside(r.FormValue("to")))
		return
	}

	session, _ := s.readLink(r.Context(), word)
	if session == nil {
		s.offerSignIn(w, r, http.StatusForbidden, linkUsed, destination(r))
		return
	}

	// A program that looks at the links in a message only loads them. So the link works with a button.
	p := &signInPage{page: page{Title: "Sign in", Path: r.URL.Path}, To: destination(r), Link: word, Name: session.Name}
	s.render(w, r, http.StatusOK, "signin", p)
}

func (s *Server) signInByLink(w http.ResponseWriter, r *http.Request) {
	session, err := s.useLink(r.Context(), r.PostFormValue("link"))
	if err != nil {
		s.fail(w, r, nil, err)
		return
	}
	if session == nil {
		s.offerSignIn(w, r, http.StatusForbidden, linkUsed, destination(r))
		return
	}
	s.begin(w, r, *session, destination(r))
}

// begin signs somebody in. The word in the cookie is new each time, so nobody can know it beforehand.
func (s *Server) begin(w http.ResponseWriter, r *http.Request, session view.Session, to string) {
	word, err := s.Begin(r.Context(), session)
	if err != nil {
		s.fail(w, r, nil, err)
		return
	}
	http.SetCookie(w, &http.Cookie{Name: cookie, Value: word, Path: "/", Expires: session.Until, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	want(w, "", -wantedFor)
	http.Redirect(w, r, inside(to), http.StatusSeeOther)
}

func (s *Server) signOut(w http.ResponseWriter, r *http.Request) {
	if word := wordOf(r); word != "" {
		if err := s.Store.Delete(r.Context(), message.Sessions, word); err != nil {
			s.fail(w, r, nil, err)
			return
		}
	}
	http.SetCookie(w, &http.Cookie{Name: cookie, Path: "/", MaxAge: -1, Secure: true, HttpOnly: true, SameSite: http.SameSiteLaxMode})
	http.Redirect(w, r, "/signin", http.StatusSeeOther)
}
