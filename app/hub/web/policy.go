package web

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/release"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/app/protocol/view"
)

const (
	// policyKey holds a policyRecord, among the files of releases.
	policyKey = "policy"
	// proposalLifetime and maxProposals limit the policies that wait for signatures.
	proposalLifetime = 7 * 24 * time.Hour
	maxProposals     = 20
)

// policyRecord is the stored part of release.PolicyStatus.
type policyRecord struct {
	History   release.History        `json:"history"`
	Proposals []release.SignedPolicy `json:"proposals,omitempty"`
}

// policy returns the fleet's policy and the revision of its record.
func (s *Server) policy(ctx context.Context) (*release.PolicyStatus, uint64, error) {
	var record policyRecord
	revision, err := s.Store.Get(ctx, message.Files, policyKey, &record)
	if err != nil && !errors.Is(err, store.ErrNone) {
		return nil, 0, err
	}
	status := &release.PolicyStatus{History: record.History, Published: s.Fleet.Published(), Staged: s.Fleet.Staged(time.Now())}
	status.Proposals = slices.DeleteFunc(record.Proposals, func(signed release.SignedPolicy) bool {
		p, err := signed.Read(s.Pin)
		return err != nil || time.Since(p.At) > proposalLifetime
	})
	if n := len(record.History); n > 0 {
		status.Current, err = record.History[n-1].Read(s.Pin)
		return status, revision, err
	}
	var signers []byte
	if _, err := s.Store.Get(ctx, message.Files, signersKey, &signers); err != nil && !errors.Is(err, store.ErrNone) {
		return nil, 0, err
	}
	status.Current.Signers = string(signers)
	if people := s.Fleet.People(); people > 1 { // a release also says 1 if approvals is not set
		status.Current.People = people
	}
	return status, revision, nil
}

// readPolicy shows the policy to the hub's users and to the catalog's signers.
func (s *Server) readPolicy(r *http.Request, who *view.Session, in release.PolicyQuery) (any, error) {
	status, _, err := s.policy(r.Context())
	if err != nil {
		return nil, err
	}
	status.Versions = s.Fleet.Versions()
	if status.UndoOn, err = s.undoSettings(r.Context()); err != nil {
		return nil, err
	}
	if who.May(view.Viewer) {
		return status, nil
	}
	if status.Current.Signers == "" {
		return nil, refuse(http.StatusUnauthorized, "the hub has no signers yet: an admin has to publish once")
	}
	if in.Namespace != signature.Catalog && in.Namespace != signature.Approval {
		return nil, refuse(http.StatusForbidden, "sign in, or sign the request with a key from signers")
	}
	if time.Since(in.At).Abs() > 5*time.Minute {
		return nil, refuse(http.StatusForbidden, "your clock and the hub's are more than 5 minutes apart")
	}
	verify := func(file string) error {
		signers, err := signature.ParseStored([]byte(file))
		if err == nil {
			_, err = signers.Verify(in.Namespace, in.Signed(s.Pin), []byte(in.Signature))
		}
		return err
	}
	// A new publishing key may be the one that publishes its own admission.
	if err := verify(status.Current.Signers); err != nil && !slices.ContainsFunc(s.agreedSigners(status), func(file string) bool { return verify(file) == nil }) {
		return nil, &failure{http.StatusForbidden, err}
	}
	return status, nil
}

// agreedSigners returns the signers files of the proposals that enough approvers have signed.
func (s *Server) agreedSigners(status *release.PolicyStatus) []string {
	approvers := status.Current
	approvers.People = max(1, approvers.People)
	var files []string
	for _, signed := range status.Proposals {
		if _, err := approvers.Allows(signed, time.Now()); err == nil {
			p, _ := signed.Read(s.Pin) // policy has read it
			files = append(files, p.Signers)
		}
	}
	return files
}

// successor returns the policy if it could replace the current one, given enough signatures.
func (s *Server) successor(status *release.PolicyStatus, signed release.SignedPolicy) (release.Policy, error) {
	p, err := signed.Read(s.Pin)
	if err == nil {
		err = p.Check()
	}
	if err != nil {
		return p, &failure{http.StatusBadRequest, err}
	}
	if !p.At.After(status.Current.At) || time.Since(p.At) > proposalLifetime {
		return p, errStalePolicy
	}
	return p, nil
}

var errStalePolicy = refuse(http.StatusConflict, "the fleet's policy has changed in the meantime; run the command again")

// cosign adds one signature to a proposal and returns the proposal with all its signatures.
func (s *Server) cosign(r *http.Request, _ *view.Session, in release.SignedPolicy) (any, error) {
	if len(in.Signatures) != 1 {
		return nil, refuse(http.StatusBadRequest, "send exactly one signature")
	}
	for ctx := r.Context(); ; {
		status, revision, err := s.policy(ctx)
		if err != nil {
			return nil, err
		}
		name, err := status.Current.Signer(in.Text, in.Signatures[0], time.Now())
		if err != nil {
			return nil, &failure{http.StatusForbidden, err}
		}
		if _, err := s.successor(status, in); err != nil {
			return nil, err
		}
		all := status.Proposals
		i := slices.IndexFunc(all, func(p release.SignedPolicy) bool { return p.Text == in.Text })
		if i < 0 {
			all = append(all[max(0, len(all)+1-maxProposals):], release.SignedPolicy{Text: in.Text})
			i = len(all) - 1
		}
		if by, _ := status.Current.Allows(all[i], time.Now()); slices.Contains(by, name) {
			return all[i], nil
		}
		all[i].Signatures = append(all[i].Signatures, in.Signatures[0])
		err = s.Store.Update(ctx, message.Files, policyKey, policyRecord{status.History, all}, revision)
		if errors.Is(err, store.ErrChanged) {
			continue
		}
		if err != nil {
			return nil, err
		}
		return all[i], s.Store.Record(ctx, view.Event{Kind: "policy-signed", Who: name, Text: name + " signed a policy change"})
	}
}

// acceptPolicy checks the policy of a release and stores it if it is new. Hosts verify it again, and only they compare it with
// their catalogs.
func (s *Server) acceptPolicy(ctx context.Context, publisher string, in *release.Bundle, text *release.Text) error {
	status, revision, err := s.policy(ctx)
	if err != nil {
		return err
	}
	history, err := s.historyOf(ctx, in)
	if err != nil {
		return err
	}
	if text.Stage != "" && !describes(status.Current, in, text) {
		return refuse(http.StatusBadRequest, "a change of signers or approvals cannot be staged")
	}
	if len(history) == 0 {
		return withoutPolicy(status, in, text)
	}
	last := history[len(history)-1]
	next, err := last.Read(s.Pin)
	if err != nil {
		return &failure{http.StatusBadRequest, err}
	}
	if !describes(next, in, text) || in.Entries[0].Files[release.GuardsFile] != next.Guards {
		return refuse(http.StatusBadRequest, "the release does not match its policy")
	}
	if bytes.Equal(history.Encode(), status.History.Encode()) {
		return nil
	}
	if !bytes.Equal(history.Encode(), status.History.With(last, s.Pin).Encode()) {
		return errStalePolicy
	}
	if _, err := s.successor(status, last); err != nil {
		return err
	}
	by, err := status.Authority(next.Signers).Allows(last, time.Now())
	event := view.Event{Kind: "policy-changed", Who: publisher, Text: "the policy was changed, signed by " + strings.Join(by, ", ")}
	if err != nil {
		if !in.Recover {
			return &failure{http.StatusForbidden, err}
		}
		event.Kind, event.Text = "policy-recovered", publisher+" replaced the hub's policy without the required signatures"
	}
	if err := s.Store.Update(ctx, message.Files, policyKey, policyRecord{History: history}, revision); err != nil {
		return err
	}
	return s.Store.Record(ctx, event)
}

// describes reports whether a release names the signers and the number of approvers of a policy.
func describes(p release.Policy, in *release.Bundle, text *release.Text) bool {
	return in.Signers == p.Signers && text.People == max(1, p.People)
}

// withoutPolicy decides about a release from a gyrum that predates signed policies.
func withoutPolicy(status *release.PolicyStatus, in *release.Bundle, text *release.Text) error {
	signed, guarded := len(status.History) > 0, status.Current.People > 0
	if signed && guarded || (signed || guarded) && !describes(status.Current, in, text) {
		return refuse(http.StatusForbidden, "this release needs the fleet's signed policy; upgrade gyrum on the machine that publishes")
	}
	return nil
}

// historyOf returns the policies in a release whose files have been uploaded.
func (s *Server) historyOf(ctx context.Context, in *release.Bundle) (history release.History, err error) {
	if len(in.Entries) == 0 {
		return nil, refuse(http.StatusBadRequest, "the release has no host")
	}
	digest := in.Entries[0].Files[release.HistoryFile]
	if slices.ContainsFunc(in.Entries, func(e release.Entry) bool { return e.Files[release.HistoryFile] != digest }) {
		return nil, refuse(http.StatusBadRequest, "the hosts of the release have different policies")
	}
	if digest == "" {
		return nil, nil
	}
	var packed []byte
	if _, err := s.Store.Get(ctx, message.Files, digest, &packed); err != nil {
		return nil, err
	}
	var raw []byte
	unpacked, err := gzip.NewReader(bytes.NewReader(packed))
	if err == nil {
		raw, err = io.ReadAll(unpacked)
	}
	if err == nil {
		err = json.Unmarshal(raw, &history)
	}
	if err != nil {
		return nil, refuse(http.StatusBadRequest, "%s: %w", release.HistoryFile, err)
	}
	return history, nil
}
