package webhook

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/hub/store"
	"gyrum.ai/app/protocol/approval"
)

// Kinds returns the kinds of events that a webhook can receive.
func Kinds() []string {
	return []string{"host-silent", "host-back", "host-error", "host-degraded", "host-recovered", "rollout-done", "rollout-failed", "approval-waiting"}
}

// Event is the body of a request.
type Event struct {
	// ID derives from the stored event, so it is the same on each hub and in each attempt.
	ID      string    `json:"id"`
	Kind    string    `json:"kind"`
	At      time.Time `json:"at"`
	Text    string    `json:"text"`
	URL     string    `json:"url"`
	Hosts   []string  `json:"hosts,omitempty"`
	Rollout string    `json:"rollout,omitempty"`
	// Cause is what the first failed host has reported.
	Cause string `json:"cause,omitempty"`
}

// describe returns what to send for a stored event, or nil.
func (s *Sender) describe(ctx context.Context, raw []byte) (*Event, error) {
	var stored store.Event
	if json.Unmarshal(raw, &stored) != nil {
		return nil, nil
	}
	e := &Event{ID: fmt.Sprintf("%.16x", sha256.Sum256(raw)), Kind: stored.Kind, At: stored.At, Text: stored.Text, Hosts: stored.Hosts, Rollout: stored.Approval, URL: s.Hub + "/infra/hosts"}
	if e.Kind == "rollout-stopped" && stored.Who == "" {
		e.Kind = "rollout-failed"
	}
	if !slices.Contains(Kinds(), e.Kind) || len(s.Events) > 0 && !slices.Contains(s.Events, e.Kind) {
		return nil, nil
	}
	if stored.Host != "" {
		e.Hosts, e.URL = []string{stored.Host}, e.URL+"/"+stored.Host
	}
	if e.Rollout == "" {
		return e, nil
	}
	if e.URL = s.Hub + "/infra/rollouts/" + e.Rollout; !strings.Contains(e.Text, e.Rollout) { // an older hub has recorded it
		e.Text = "rollout " + e.Rollout + " " + e.Text
	}
	if e.Kind != "rollout-failed" {
		return e, nil
	}
	return e, s.addFailures(ctx, e)
}

func (s *Sender) addFailures(ctx context.Context, e *Event) error {
	if err := s.Store.Sync(ctx); err != nil { // another hub may have ended the rollout
		return err
	}
	for _, r := range s.Fleet.Rollouts() {
		if r.ID != e.Rollout {
			continue
		}
		for _, p := range s.Fleet.Progress(r, time.Now()) {
			if p.Result != approval.Failed {
				continue
			}
			if e.Hosts = append(e.Hosts, p.Host); e.Cause == "" {
				e.Cause = p.Why
			}
		}
	}
	return nil
}
