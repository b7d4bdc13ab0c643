package web

import (
	"cmp"
	"compress/gzip"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/nats-io/nkeys"

	"gyrum.ai/app/fleet/member"
	"gyrum.ai/app/hub/fleet"
	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/engine/catalog"
)

// maxBody is the largest document that the hub reads. A release for 10,000 hosts has about 20 MB.
const maxBody = 512 << 20

// smallBody is the largest document from somebody who has not signed in. It can have the file with the signers.
const smallBody = 256 << 10

// read reads a document, which may be compressed.
func read(w http.ResponseWriter, r *http.Request, limit int64, v any) error {
	body := io.Reader(http.MaxBytesReader(w, r.Body, limit))
	if r.Header.Get("Content-Encoding") == "gzip" {
		unpacked, err := gzip.NewReader(body)
		if err != nil {
			return refuse(http.StatusBadRequest, "the request: %w", err)
		}
		body = io.LimitReader(unpacked, limit)
	}
	if err := json.NewDecoder(body).Decode(v); err != nil {
		return refuse(http.StatusBadRequest, "the request: %w", err)
	}
	return nil
}

// join lets a host join with an invitation.
func (s *Server) join(r *http.Request, _ *view.Session, in invite.Request) (any, error) {
	ctx := r.Context()
	var entry invite.Entry
	revision, err := s.Store.Get(ctx, message.Invites, in.ID, &entry)
	if errors.Is(err, store.ErrNone) {
		return nil, refuse(http.StatusForbidden, "the hub does not know this invitation; it may have been used already. Make a new one with gyrum fleet invite")
	}
	if err != nil {
		return nil, err
	}
	if err := entry.Check(in, s.Pin, time.Now()); err != nil {
		return nil, &failure{http.StatusForbidden, err}
	}
	if !nkeys.IsValidPublicUserKey(in.Key) {
		return nil, refuse(http.StatusBadRequest, "the host's key is damaged")
	}
	if entry.Pool != "" {
		return s.joinPool(ctx, &entry, in)
	}
	if err := s.mayJoin(ctx, in.Host, entry.Replace); err != nil {
		return nil, err
	}
	// Whoever comes second with the same invitation fails here.
	if err := s.Store.Update(ctx, message.Invites, in.ID, invite.Entry{}, revision); err != nil {
		return nil, err
	}
	if in.Recipient != nil {
		in.Recipient.Voucher = entry.Voucher
	}
	reply, err := s.register(ctx, in.Host, fleet.Registration{Key: in.Key, Recipient: in.Recipient})
	if err != nil {
		return nil, err
	}
	entry.Sign(reply, in.Key)
	return reply, s.Store.Delete(ctx, message.Invites, in.ID)
}

// mayJoin returns an error if no host can join with a name now.
func (s *Server) mayJoin(ctx context.Context, host string, replace bool) error {
	for _, h := range s.Health(ctx) {
		if !h.Good {
			return refuse(http.StatusServiceUnavailable, "the hub takes no new hosts now: %s", h.Text)
		}
	}
	var old fleet.Registration
	if _, err := s.Store.Get(ctx, message.Hosts, host, &old); errors.Is(err, store.ErrNone) {
		return nil
	} else if err != nil {
		return err
	}
	if !replace {
		return refuse(http.StatusConflict, "another machine has joined as %s; if this one takes its place, use gyrum fleet invite --replace %[1]s", host)
	}
	return s.Revoke(ctx, old.Key)
}

// register makes a host a member and returns its credentials.
func (s *Server) register(ctx context.Context, host string, r fleet.Registration) (*invite.Reply, error) {
	credentials, until, err := s.Keys.Credentials(host, r.Key, time.Now())
	if err != nil {
		return nil, err
	}
	r.JoinedAt, r.Until = time.Now().UTC(), until
	if err := s.Store.Put(ctx, message.Hosts, host, r); err != nil {
		return nil, err
	}
	return &invite.Reply{Credentials: credentials, Until: until, URLs: s.URLs, MessagesPin: s.MessagesPin},
		s.Store.Record(ctx, view.Event{Kind: "host-joined", Host: host, Text: host + " has joined"})
}

// askPrefix begins the names under which hosts wait that have no invitation.
const askPrefix = "ask-"

// ask lets a host wait until somebody admits it.
func (s *Server) ask(r *http.Request, _ *view.Session, in invite.Asking) (any, error) {
	ctx := r.Context()
	if !catalog.IsHostName(in.Host) || !nkeys.IsValidPublicUserKey(in.Key) {
		return nil, refuse(http.StatusBadRequest, "a host's name is a DNS name, and its key is one of gyrum join")
	}
	var signers []byte
	if _, err := s.Store.Get(ctx, message.Files, signersKey, &signers); err != nil {
		return nil, refuse(http.StatusConflict, "publish the catalog first: gyrum fleet publish")
	}
	if h, _, _ := s.Fleet.Host(in.Host, time.Now()); h.Release == nil { // anybody could ask with any number of names
		return nil, refuse(http.StatusNotFound, "the hub's catalog has no host %s; add it and run gyrum fleet publish", in.Host)
	}
	var asked invite.Asked
	revision, err := s.Store.Get(ctx, message.Invites, askPrefix+in.Host, &asked)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return nil, err
	}
	if asked.Key == in.Key && asked.Admitted != "" {
		if err := s.Store.Update(ctx, message.Invites, askPrefix+in.Host, invite.Asked{}, revision); err != nil {
			return nil, err
		}
		reply, err := s.register(ctx, in.Host, fleet.Registration{Key: in.Key})
		if err != nil {
			return nil, err
		}
		reply.Signers = string(signers)
		return reply, nil
	}
	if asked.Key != in.Key { // the newest one counts
		if err := s.mayJoin(ctx, in.Host, false); err != nil {
			return nil, err
		}
		if err := s.Store.Put(ctx, message.Invites, askPrefix+in.Host, invite.Asked{Asking: in, At: time.Now().UTC()}); err != nil {
			return nil, err
		}
	}
	return invite.Reply{Signers: string(signers)}, nil
}

// admit lets a host in that asks for it. The operator has compared the code that the host shows with the one that belongs to its key.
func (s *Server) admit(r *http.Request, who *view.Session, in view.Admission) (any, error) {
	ctx, host := r.Context(), r.PathValue("host")
	key := cmp.Or(in.Key, r.PostFormValue("key"))
	var asked invite.Asked
	revision, err := s.Store.Get(ctx, message.Invites, askPrefix+host, &asked)
	var joined fleet.Registration
	_, _ = s.Store.Get(ctx, message.Hosts, host, &joined) // most hosts that ask have not joined

	isSecondClick := key != "" && (joined.Key == key || asked.Key == key && asked.Admitted != "")
	if isSecondClick {
		return struct{}{}, nil
	}

	if err != nil || asked.Key == "" {
		return nil, refuse(http.StatusNotFound, "%s does not ask to join; run there: gyrum join https://…", host)
	}
	if asked.Key != key {
		return nil, refuse(http.StatusConflict, "another machine asks to join as %s now; check its code", host)
	}

	asked.Admitted = who.Name
	err = s.Store.Update(ctx, message.Invites, askPrefix+host, asked, revision)
	if errors.Is(err, store.ErrChanged) {
		return s.admit(r, who, in)
	}
	if err != nil {
		return nil, err
	}
	event := view.Event{Kind: "host-admitted", Who: who.Name, Host: host, Text: who.Name + " has let " + host + " in"}
	return struct{}{}, s.Store.Record(ctx, event)
}

// asking returns the key of a host that asks to join.
func (s *Server) asking(r *http.Request, _ *view.Session, _ struct{}) (any, error) {
	key, _ := s.asks(r.Context(), r.PathValue("host"))
	if key == "" {
		return nil, refuse(http.StatusNotFound, "%s does not ask to join; run there: gyrum join https://…", r.PathValue("host"))
	}
	return view.Admission{Key: key}, nil
}

// asks returns the key and the code of a host that asks to join. Both are empty if it does not.
func (s *Server) asks(ctx context.Context, host string) (key, code string) {
	var asked invite.Asked
	var signers []byte
	if _, err := s.Store.Get(ctx, message.Invites, askPrefix+host, &asked); err != nil || asked.Key == "" || asked.Admitted != "" {
		return "", ""
	}
	if _, err := s.Store.Get(ctx, message.Files, signersKey, &signers); err != nil {
		return "", ""
	}
	return asked.Key, invite.Code(s.Pin, asked.Key, string(signers))
}

// renew gives a host new credentials.
func (s *Server) renew(r *http.Request, _ *view.Session, in member.Renewal) (any, error) {
	ctx := r.Context()
	var known fleet.Registration
	revision, err := s.Store.Get(ctx, message.Hosts, in.Host, &known)
	if errors.Is(err, store.ErrNone) {
		return nil, refuse(http.StatusForbidden, "the hub does not know %s; let it join again", in.Host)
	}
	if err != nil {
		return nil, err
	}
	key, err := nkeys.FromPublicKey(known.Key)
	if err != nil {
		return nil, err
	}
	signed, err := base64.StdEncoding.DecodeString(in.Signature)
	if err != nil || key.Verify(in.Signed(), signed) != nil || time.Since(in.At).Abs() > time.Hour {
		return nil, refuse(http.StatusForbidden, "the signature does not match the key of %s, or the host's clock is wrong", in.Host)
	}
	if known.Locked != "" {
		return nil, refuse(http.StatusForbidden, "%s is locked: %s", in.Host, known.Locked)
	}
	if in.Number <= known.Renewal {
		known.Locked = "two machines use its key, for example because its disk was copied; let the right one join again"
		if err := errors.Join(s.Store.Update(ctx, message.Hosts, in.Host, known, revision), s.Revoke(ctx, known.Key),
			s.Store.Record(ctx, view.Event{Kind: "host-locked", Host: in.Host, Text: in.Host + " is locked: " + known.Locked})); err != nil {
			return nil, err
		}
		return nil, refuse(http.StatusForbidden, "%s is locked: %s", in.Host, known.Locked)
	}
	credentials, until, err := s.Keys.Credentials(in.Host, known.Key, time.Now())
	if err != nil {
		return nil, err
	}
	known.Renewal, known.Until = in.Number, until
	if err := s.Store.Update(ctx, message.Hosts, in.Host, known, revision); err != nil {
		return nil, err
	}
	return invite.Reply{Credentials: credentials, Until: until, URLs: s.URLs, MessagesPin: s.MessagesPin}, nil
}

// isDigest matches a SHA-256.
var isDigest = regexp.MustCompile(`^[0-9a-f]{64}$`)

// signersKey is where the file with the signers is, among the files of releases.
const signersKey = "signers"

// recordsKey is where release.Bundle.Records is, also among those files.
const recordsKey = "records"

// rolesKey is the same for release.Bundle.RoleDescriptions.
const rolesKey = "role-descriptions"

// announce lets somebody send a release whose signature counts. Other signers need an admin, or the signatures of approvers.
func (s *Server) announce(r *http.Request, who *view.Session, in release.Bundle) (any, error) {
	ctx := r.Context()
	status, _, err := s.policy(ctx)
	if err != nil {
		return nil, err
	}
	if in.Recover && !who.May(view.Admin) {
		return nil, refuse(http.StatusForbidden, "only an admin of the hub can use --recover")
	}
	if status.Current.Signers != in.Signers && !who.May(view.Admin) && !slices.Contains(s.agreedSigners(status), in.Signers) {
		return nil, refuse(http.StatusForbidden, "the file with the signers has changed, or the hub has none yet: an admin has to publish it once, or approvers run gyrum fleet cosign first")
	}
	signers, err := signature.ParseStored([]byte(in.Signers))
	if err != nil {
		return nil, refuse(http.StatusBadRequest, "signers: %w", err)
	}
	by, err := signers.Verify(signature.Catalog, []byte(in.Text), []byte(in.Signature))
	if err != nil {
		return nil, refuse(http.StatusForbidden, "the release: %w", err)
	}
	var text release.Text
	if err := json.Unmarshal([]byte(in.Text), &text); err != nil {
		return nil, refuse(http.StatusBadRequest, "the release: %w", err)
	}
	if text.Schema != release.Schema {
		return nil, refuse(http.StatusBadRequest, "the release has the unknown format %.80q; upgrade gyrum-hub", text.Schema)
	}
	if text.At.After(time.Now().Add(5 * time.Minute)) { // hosts would refuse all later ones
		return nil, refuse(http.StatusBadRequest, "the release is from the future, from %s: set the clock of this machine", text.At.Format(time.DateTime))
	}
	if newest := s.Fleet.Newest(); newest != nil {
		if text.At.Before(newest.At) {
			return nil, refuse(http.StatusConflict, "the hub has a newer release, from %s; publish again if this one is the right one", newest.At.Format(time.DateTime))
		}
	}
	word, err := s.Begin(ctx, view.Session{Name: by, Role: uploader, Release: announced(&in), Until: time.Now().Add(time.Hour)})
	return view.SignedIn{Token: word, Revision: status.Published}, err
}

// announced identifies what an announcement has of a release.
func announced(b *release.Bundle) string {
	sum := sha256.Sum256([]byte(b.Text + "\x00" + b.Signature + "\x00" + b.Signers + "\x00" + fmt.Sprint(b.Recover)))
	return hex.EncodeToString(sum[:])
}

// release takes the parts of a release that was announced. It counts when the hub has all files.
func (s *Server) release(r *http.Request, who *view.Session, in release.Bundle) (any, error) {
	ctx := r.Context()
	if who == nil || who.Role != uploader || who.Release != announced(&in) {
		return nil, refuse(http.StatusForbidden, "announce this release first")
	}
	text, tickets, err := in.Tickets()
	if err != nil {
		return nil, &failure{http.StatusBadRequest, err}
	}
	has, err := s.Store.Keys(ctx, message.Files)
	if err != nil {
		return nil, err
	}
	stored, needed, out := map[string]bool{}, map[string]bool{}, view.Released{Missing: []string{}, Hosts: len(tickets)}
	for _, digest := range has {
		stored[digest] = true
	}
	for _, e := range in.Entries {
		if h, _, _ := s.Fleet.Host(e.Host, time.Now()); h.Pool() != "" {
			return nil, refuse(http.StatusConflict, "%s is a member of pool %s; rename the host record, or run gyrum fleet remove %[1]s", e.Host, h.Pool())
		}
		for _, digest := range e.Files {
			if digest != "" && !stored[digest] && !needed[digest] {
				out.Missing = append(out.Missing, digest)
			}
			needed[digest] = true
		}
	}
	if len(out.Missing) > 0 {
		return out, nil
	}
	if err := s.acceptPolicy(ctx, who.Name, &in, text); err != nil {
		return nil, err
	}
	if err := s.keepCommit(ctx, text.Revision, in.CommitMessage); err != nil {
		return nil, err
	}
	if err := s.keepUndoOn(ctx, text, in.UndoOn); err != nil {
		return nil, err
	}
	if text.Stage == "" && (len(in.Records) > 0 || stored[recordsKey]) {
		if err := s.Store.Put(ctx, message.Files, recordsKey, in.Records); err != nil {
			s.Log("the hosts' descriptions and addresses: " + err.Error()) // the release does not depend on them
		}
	}
	if text.Stage == "" && (len(in.RoleDescriptions) > 0 || stored[rolesKey]) {
		if err := s.Store.Put(ctx, message.Files, rolesKey, in.RoleDescriptions); err != nil {
			s.Log("the roles' descriptions: " + err.Error())
		}
	}
	if err := s.publish(r, who.Name, text, tickets, in.Signers, stored, needed); err != nil || text.Stage != "" {
		return out, err
	}

	published := &view.Published{Released: out}
	return published, s.addUnrecorded(ctx, published, tickets)
}

// publish gives each host its part of a release. Unless the release is staged, it removes hosts that the release does not have, and files that nobody needs any more.
func (s *Server) publish(r *http.Request, by string, text *release.Text, tickets map[string]*release.Ticket, signers string, stored, needed map[string]bool) error {
	ctx := r.Context()
	if err := s.Store.Put(ctx, message.Files, signersKey, []byte(signers)); err != nil {
		return err
	}
	if err := s.Fleet.Distribute(ctx, s.Store, text, tickets); err != nil {
		return err
	}
	s.Fleet.MarkPoolFiles(needed)
	for _, key := range slices.Sorted(maps.Keys(stored)) { // a file goes before its parts
		if digest, _, _ := strings.Cut(key, "."); text.Stage == "" && !needed[digest] && isDigest.MatchString(digest) {
			if err := s.Store.Delete(ctx, message.Files, key); err != nil {
				return err
			}
		}
	}
	if err := s.Tell(message.NewsAll); err != nil {
		return err
	}
	scope := fmt.Sprintf(" for %d hosts", len(tickets))
	if text.Stage != "" {
		scope += ", staged to " + text.Stage
	}
	return s.Store.Record(ctx, view.Event{Kind: "catalog-released", Who: by, Text: strings.TrimSpace(fmt.Sprintf("catalog %.12s", text.Revision)) + scope})
}

// uploader is the role of whoever sends the files of a release that was signed.
const uploader view.Role = "uploader"
