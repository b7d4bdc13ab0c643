package web

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/internal/drift"
)

func (s *Server) signIn(r *http.Request, _ *view.Session, in view.SignIn) (any, error) {
	if time.Since(in.At).Abs() > 5*time.Minute {
		return nil, refuse(http.StatusForbidden, "your clock and the hub's are more than 5 minutes apart")
	}
	name, err := s.signers.Verify(signature.Request, in.Signed(s.Pin), []byte(in.Signature))
	if err != nil {
		return nil, refuse(http.StatusForbidden, "%w; an admin adds your public key under people in the hub's configuration", err)
	}
	i := slices.IndexFunc(s.People, func(p Person) bool { return p.Name == name })
	session := view.Session{Name: name, Role: s.People[i].Role, Listed: true, Until: time.Now().Add(signedIn).UTC().Truncate(time.Second)}
	word, err := s.Begin(r.Context(), session)
	return view.SignedIn{Token: word, Session: session}, err
}

// filterOf returns the filter of a request, from its parameter q.
func filterOf(r *http.Request) (filter.Filter, error) {
	f, err := filter.Parse(r.FormValue("q"))
	if err != nil {
		return f, &failure{http.StatusBadRequest, err}
	}
	return f, nil
}

// tapesAtOnce is how many tapes an answer has.
const tapesAtOnce = 200

// tapes returns the tapes of the selected hosts, some at a time.
func (s *Server) tapes(r *http.Request, _ *view.Session, _ struct{}) (any, error) {
	f, err := filterOf(r)
	if err != nil {
		return nil, err
	}
	hosts := s.Fleet.View(f, time.Now()).Hosts
	from, _ := strconv.Atoi(r.FormValue("from"))
	from = max(0, min(from, len(hosts)))
	to := min(len(hosts), from+tapesAtOnce)
	out := view.Tapes{Tapes: []view.Tape{}}
	for _, h := range hosts[from:to] {
		m, err := s.Store.Last(r.Context(), message.Tapes, message.TapePrefix+message.Token(h.Name))
		if errors.Is(err, store.ErrNone) {
			continue
		}
		if err != nil {
			return nil, err
		}
		tape := view.Tape{Host: h.Name, Tape: m.Body}
		if known, _, _ := s.Fleet.Host(h.Name, time.Now()); known.Found != nil {
			tape.Ciphertexts = known.Found.Ciphertexts
		}
		out.Tapes = append(out.Tapes, tape)
	}
	if to < len(hosts) {
		out.From = to
	}
	return out, nil
}

// items returns an item of a host's plan for each change of the selected hosts. Approvers compute the digests anew from them.
func (s *Server) items(r *http.Request, _ *view.Session, _ struct{}) (any, error) {
	f, err := filterOf(r)
	if err != nil {
		return nil, err
	}
	now := time.Now()
	items, reports := []drift.Item{}, map[string]*message.Report{}
	for _, c := range s.Fleet.View(f, now).Changes {
		if c.Digest == "" {
			continue
		}
		report := reports[c.Hosts[0]]
		if report == nil {
			h, _, _ := s.Fleet.Host(c.Hosts[0], now)
			if report, err = s.reportOf(r.Context(), &h); err != nil {
				return nil, err
			}
			if report == nil {
				continue
			}
			reports[c.Hosts[0]] = report
		}
		for _, it := range report.Items {
			if it.Resource == c.Resource {
				items = append(items, it)
			}
		}
	}
	return items, nil
}

func (s *Server) invite(r *http.Request, who *view.Session, in invite.Entry) (any, error) {
	if in.ID == "" || in.Host == "" || len(in.Secret) < 16 || time.Until(in.Until) > 7*24*time.Hour {
		return nil, refuse(http.StatusBadRequest, "an invitation is valid for 7 days at most")
	}
	if err := s.checkInvitation(&in); err != nil {
		return nil, err
	}
	if err := s.Store.Update(r.Context(), message.Invites, in.ID, in, 0); err != nil {
		return nil, err
	}
	return struct{}{}, s.Store.Record(r.Context(), view.Event{Kind: "host-invited", Who: who.Name, Host: in.Host, Text: who.Name + " has invited " + in.Host})
}

// remove ends the membership of a host at once.
func (s *Server) remove(r *http.Request, who *view.Session, _ struct{}) (any, error) {
	name := r.PathValue("host")
	var known fleet.Registration
	if _, err := s.Store.Get(r.Context(), message.Hosts, name, &known); errors.Is(err, store.ErrNone) {
		return nil, refuse(http.StatusNotFound, "%s has not joined", name)
	} else if err != nil {
		return nil, err
	}
	if err := s.Revoke(r.Context(), known.Key); err != nil { // the host stays listed, so that the command can be repeated
		return nil, err
	}
	return struct{}{}, errors.Join(s.Store.Delete(r.Context(), message.Hosts, name), s.Store.Forget(r.Context(), name),
		s.Store.Record(r.Context(), view.Event{Kind: "host-removed", Who: who.Name, Host: name, Text: who.Name + " has removed " + name}))
}

// check asks one host for a check. It returns when the host has begun.
func (s *Server) check(r *http.Request, _ *view.Session, _ struct{}) (any, error) {
	name := r.PathValue("host")
	ctx, cancel := context.WithTimeout(r.Context(), 5*time.Second)
	defer cancel()
	if _, err := s.Ask(ctx, message.CheckPrefix+message.Token(name), message.FromHub); err != nil {
		if h, _, _ := s.Fleet.Host(name, time.Now()); h.Registration == nil && h.Found == nil {
			return nil, refuse(http.StatusBadGateway, "%s has not joined", name)
		}
		return nil, refuse(http.StatusBadGateway, "%s does not answer; see systemctl status gyrum-agent on it (%w)", name, err)
	}
	return struct{}{}, nil
}

// checkAll asks the selected hosts for a check, and does not wait for them.
func (s *Server) checkAll(r *http.Request, _ *view.Session, _ struct{}) (any, error) {
	f, err := filterOf(r)
	if err != nil {
		return nil, err
	}
	if f.String() == "" {
		return struct{}{}, s.Tell(message.CheckAll)
	}
	for _, h := range s.Fleet.View(f, time.Now()).Hosts {
		if err := s.Tell(message.CheckPrefix + message.Token(h.Name)); err != nil {
			return nil, err
		}
	}
	return struct{}{}, nil
}

// catalogSigners returns the people and programs whose signatures the hosts accept, as the newest release has them.
func (s *Server) catalogSigners(ctx context.Context) (signature.Signers, error) {
	var known []byte
	if _, err := s.Store.Get(ctx, message.Files, signersKey, &known); errors.Is(err, store.ErrNone) {
		return nil, refuse(http.StatusConflict, "publish the catalog first: gyrum fleet publish")
	} else if err != nil {
		return nil, err
	}
	return signature.ParseStored(known)
}

// signedBy returns who has signed an approval.
func signedBy(signers signature.Signers, signed []approval.Signed) []string {
	people := []string{}
	for _, one := range signed {
		if by, err := signers.Verify(signature.Approval, []byte(one.Text), []byte(one.Signature)); err == nil && !slices.Contains(people, by) {
			people = append(people, by)
		}
	}
	return people
}

// approve takes the signature of an approver. The hosts verify it again, with the signers that they know.
func (s *Server) approve(r *http.Request, _ *view.Session, in approval.Signed) (any, error) {
	ctx := r.Context()
	signers, err := s.catalogSigners(ctx)
	if err != nil {
		return nil, err
	}
	one, err := approval.Read([]approval.Signed{in})
	if err != nil {
		return nil, &failure{http.StatusBadRequest, err}
	}
	s.approving.Lock()
	defer s.approving.Unlock()
	if err := s.Store.Sync(ctx); err != nil {
		return nil, err
	}
	record := approval.Record{State: approval.Waiting}
	revision, err := s.Store.Get(ctx, message.Approvals, one.ID, &record)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return nil, err
	}
	if record.State != approval.Waiting {
		return nil, refuse(http.StatusConflict, "the rollout is already %s", record.State)
	}
	record.Signed = append(record.Signed, in)
	by, err := signers.Verify(signature.Approval, []byte(in.Text), []byte(in.Signature))
	if err != nil {
		return nil, &failure{http.StatusForbidden, err}
	}
	_, err = approval.Verify(record.Signed, signers, s.Fleet.People())
	switch {
	case err == nil:
		record.State = approval.Running
	case !errors.Is(err, approval.ErrMoreSignatures):
		return nil, &failure{http.StatusForbidden, err}
	}
	s.keepReviewed(ctx, one)
	record.People = signedBy(signers, record.Signed)
	record.Since = time.Now().UTC().Truncate(time.Second)
	if err := s.prepareRollout(ctx, one, record); err != nil {
		return nil, err
	}
	if err := s.Fleet.KeepLeftOut(ctx, s.Store, one); err != nil {
		return nil, err
	}
	if err := s.Store.Update(ctx, message.Approvals, one.ID, record, revision); err != nil {
		return nil, err
	}
	if err := fleet.Offer(ctx, s.Store, one.ID); err != nil {
		return nil, err
	}
	return record, errors.Join(s.Tell(message.NewsAll),
		s.Store.Record(ctx, view.Event{Kind: "change-approved", Who: by, Approval: one.ID, Text: by + " has approved " + fleet.Name(one.ID, one.Why)}),
		s.recordWaiting(ctx, one, record))
}

// recordWaiting records an event if an approval needs more signatures.
func (s *Server) recordWaiting(ctx context.Context, v *approval.Valid, record approval.Record) error {
	if record.State != approval.Waiting {
		return nil
	}
	text := fmt.Sprintf("%s: waiting for approval (%d of %d signatures)", fleet.Name(v.ID, v.Why), len(record.People), s.Fleet.People())
	return s.Store.Record(ctx, view.Event{Kind: "approval-waiting", Approval: v.ID, Text: text})
}

// stop keeps all hosts from beginning that have not begun.
func (s *Server) stop(r *http.Request, who *view.Session, _ struct{}) (any, error) {
	ctx, id := r.Context(), r.PathValue("id")
	record, err := s.Fleet.Stop(ctx, s.Store, id, who.Name)
	switch {
	case errors.Is(err, fleet.ErrEnded) && strings.Contains(r.Header.Get("Accept"), "text/html"):
		return record, nil // the button's page shows how the rollout has ended
	case errors.Is(err, fleet.ErrEnded) && record.State == approval.Done:
		return nil, refuse(http.StatusConflict, "the rollout is done, and its approval has ended")
	case errors.Is(err, fleet.ErrEnded):
		return nil, refuse(http.StatusConflict, "the rollout was already stopped: %s", record.Note)
	case err != nil:
		return nil, err
	}
	return record, errors.Join(s.Tell(message.NewsAll),
		s.Store.Record(ctx, view.Event{Kind: "rollout-stopped", Who: who.Name, Approval: id, Text: who.Name + " has stopped " + fleet.Name(id, "")}))
}

// routes registers all routes. tools/viewschema/routes.go describes them.
func (s *Server) routes() *router {
	mux := &router{}
	mux.HandleFunc("GET /healthz", s.healthz)
	mux.HandleFunc("GET /metrics", s.metrics)
	mux.HandleFunc("GET "+message.NATSPath, func(w http.ResponseWriter, r *http.Request) { s.NATS(w, r) })
	mux.HandleFunc("GET "+message.TunnelPath, func(w http.ResponseWriter, r *http.Request) { s.Tunnel(w, r) })
	mux.HandleFunc("GET /hub.json", api(s, "", func(*http.Request, *view.Session, struct{}) (any, error) {
		return view.Hub{Pin: s.Pin, Version: s.Version}, nil
	}))
	mux.HandleFunc("GET "+message.EndpointPath, api(s, "", func(*http.Request, *view.Session, struct{}) (any, error) {
		return message.Endpoint{URLs: s.URLs, Pin: s.MessagesPin}, nil
	}))
	mux.HandleFunc("POST /join", api(s, "", s.join))
	mux.HandleFunc("POST /ask", api(s, "", s.ask))
	mux.HandleFunc("GET /infra/asking/{host}", api(s, view.Admin, s.asking))
	mux.HandleFunc("POST /infra/asking/{host}", api(s, view.Admin, s.admit))
	mux.HandleFunc("POST /renew", api(s, "", s.renew))
	mux.HandleFunc("GET /files/{digest}", s.file)
	mux.HandleFunc("PUT /files/{digest}", s.upload)
	mux.HandleFunc("POST /releases/announce", api(s, "", s.announce))
	mux.HandleFunc("POST /releases", api(s, "", s.release))
	mux.HandleFunc("POST /policy", api(s, "", s.readPolicy))
	mux.HandleFunc("POST /policy/signatures", api(s, "", s.cosign))
	mux.HandleFunc("POST /session", api(s, "", s.signIn))

	s.show(mux, "/infra", "changes", s.changesPage)
	s.show(mux, "/infra/changes/{change}", "change", s.changePage)
	s.show(mux, "/infra/hosts", "hosts", s.hostsPage)
	s.show(mux, "/infra/hosts/{host}", "host", s.hostPage)
	s.show(mux, "/infra/reports/{report}/items/{item}", "change", s.itemPage)
	s.show(mux, "/infra/rollouts", "rollouts", s.rolloutsPage)
	s.show(mux, "/infra/rollouts/{id}", "onerollout", s.rolloutPage)
	s.show(mux, "/infra/events", "events", s.eventsPage)
	s.show(mux, "/infra/health", "health", s.healthPage)
	mux.HandleFunc("GET /infra/tapes.json", api(s, view.Viewer, s.tapes))
	mux.HandleFunc("GET /infra/items.json", api(s, view.Viewer, s.items))
	mux.HandleFunc("GET /infra/live", s.live)
	files(mux)
	mux.HandleFunc("GET /{$}", http.RedirectHandler("/infra", http.StatusSeeOther).ServeHTTP)

	mux.HandleFunc("GET /signin", s.signInPage)
	mux.HandleFunc("POST /signin", s.signInByLink)
	mux.HandleFunc("POST /signout", s.signOut)
	mux.HandleFunc("GET /signin/oidc", s.toProvider)
	mux.HandleFunc("GET /signin/back", s.fromProvider)

	mux.HandleFunc("POST /infra/links", api(s, view.Viewer, func(r *http.Request, who *view.Session, _ struct{}) (any, error) {
		path, err := s.Link(r.Context(), *who, "/infra")
		return view.Link{Path: path}, err
	}))
	mux.HandleFunc("POST /infra/invites", api(s, view.Admin, s.invite))
	mux.HandleFunc("DELETE /infra/hosts/{host}", api(s, view.Admin, s.remove))
	mux.HandleFunc("POST /infra/hosts/{host}/check", api(s, view.Approver, s.check))
	mux.HandleFunc("POST /infra/check", api(s, view.Approver, s.checkAll))
	mux.HandleFunc("POST /infra/approvals", api(s, view.Approver, s.approve))
	mux.HandleFunc("POST /infra/hosts/{host}/patch-plan", api(s, view.Approver, s.planPatch))
	mux.HandleFunc("POST /infra/rollouts/{id}/undo/{host}", api(s, view.Approver, s.planUndo))
	mux.HandleFunc("GET /infra/pools/{pool}", api(s, view.Approver, s.poolStates))
	mux.HandleFunc("DELETE /infra/pools/{pool}/invites", api(s, view.Admin, s.revokeInvitations))
	mux.HandleFunc("GET /infra/recipients.json", api(s, view.Viewer, s.recipients))
	mux.HandleFunc("POST /infra/rollouts/{id}/stop", api(s, view.Approver, s.stop))
	return mux
}
