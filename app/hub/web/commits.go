package web

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/app/rollout/filter"
)

// maxCommitMessage and maxDiffs limit what the hub keeps of a commit and of a rollout, in bytes.
const maxCommitMessage, maxDiffs = 4 << 10, 1 << 20

// commit is a revision of the catalog. Subject is empty if the publisher sent no message.
type commit struct{ Revision, Subject, Body string }

func commitKey(revision string) string {
	return fmt.Sprintf("commit-%.16x", sha256.Sum256([]byte(revision)))
}

func (s *Server) keepCommit(ctx context.Context, revision, text string) error {
	if text == "" {
		return nil
	}
	return s.Store.Put(ctx, message.Files, commitKey(revision), text[:min(len(text), maxCommitMessage)])
}

func (s *Server) commit(ctx context.Context, revision string) commit {
	var text string
	if revision != "" {
		_ = s.Store.Peek(ctx, message.Files, commitKey(revision), &text) // pages do without it
	}
	subject, body, _ := strings.Cut(text, "\n")
	return commit{revision, subject, strings.TrimSpace(body)}
}

// commitsOf returns the commits whose catalogs some hosts have checked against. They differ while a release is staged.
func (s *Server) commitsOf(ctx context.Context, hosts []string) (all []commit) {
	for _, name := range hosts {
		h, row, _ := s.Fleet.Host(name, time.Now())
		if h.Release != nil && h.Digest == row.Digest {
			row.Revision = h.Release.Revision
		}
		if row.Revision != "" && len(all) < shownHosts && !slices.ContainsFunc(all, func(c commit) bool { return c.Revision == row.Revision }) {
			all = append(all, s.commit(ctx, row.Revision))
		}
	}
	return all
}

// reviewed is what the pages showed when a rollout was approved. Hosts stop reporting a diff once they have applied it.
type reviewed struct {
	// Diffs and Unshown are keyed by view.Change.Key.
	Diffs   map[string]string
	Unshown map[string]message.Unshown `json:",omitempty"`
	Commits []commit
}

// ReviewedDiff returns the diff of the change with a key.
func (r reviewed) ReviewedDiff(key string) view.Diff {
	return view.NewDiff(r.Diffs[key], r.Unshown[key])
}

// keep stores the diff of a change, or only its size if it has more bytes than room. It returns
// the room that is left.
func (r reviewed) keep(c *view.Change, room int) int {
	if len(c.Diff) > room {
		r.Unshown[c.Key] = message.Unshown{Reason: message.DiffNotKept, Lines: c.ChangedLines}
		return room
	}

	r.Diffs[c.Key] = c.Diff
	if c.Unshown.Reason != "" {
		r.Unshown[c.Key] = c.Unshown
	}
	return room - len(c.Diff)
}

const reviewedPrefix = "reviewed."

// keepReviewed stores the diffs and commits of an approval. The rollout does not depend on that.
func (s *Server) keepReviewed(ctx context.Context, v *approval.Valid) {
	selected, _ := filter.Parse(v.Hosts) // approval.Read has checked it
	kept := reviewed{Diffs: map[string]string{}, Unshown: map[string]message.Unshown{}}
	room := maxDiffs
	var hosts []string
	for _, c := range s.Fleet.View(selected, time.Now()).Changes {
		if !(&view.Rollout{Text: v.Text}).Includes(c) {
			continue
		}
		hosts = append(hosts, c.Hosts...)
		room = kept.keep(&c, room)
	}
	kept.Commits = s.commitsOf(ctx, hosts)
	if err := s.Store.Put(ctx, message.Progress, reviewedPrefix+v.ID, kept); err != nil {
		s.Log("the diffs of rollout " + v.ID + ": " + err.Error())
	}
}
