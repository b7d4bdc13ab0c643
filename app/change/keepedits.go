package change

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/engine"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/tool"
)

// ErrKeepEdits is the answer of a person who wants to see the plan with Selection.KeepEdits instead.
var ErrKeepEdits = errors.New("the manual edits are to be kept")

// KeptEdits is what Selection.KeepEdits means for one host.
type KeptEdits struct {
	// IDs are the resources that only the host has changed, and that the plan leaves out.
	IDs []string
	// Revoked are the edited resources that the plan still changes, because it removes or closes them.
	Revoked []string
	// conflicts describes the resources for which neither side can be preferred.
	conflicts []string
}

// Find adds the edits of a host to k and to the selection's Skip. It returns an error if the host
// must not be changed. check may return nil for a host without a plan.
func (k *KeptEdits) Find(s *Selection, check func() (*drift.Report, error)) error {
	s.KeepEdits = false
	for {
		report, err := check()
		if err != nil || report == nil {
			return err
		}

		found := editsIn(report.Items)
		k.IDs = append(k.IDs, found.IDs...)
		k.Revoked = found.Revoked
		s.Skip = slices.Concat(s.Skip, found.IDs)
		switch {
		case len(found.conflicts) > 0:
			return Refusal("--keep-edits cannot choose between the host and the catalog:\n" +
				strings.Join(found.conflicts, "\n") +
				"\nTo take the catalog's version instead, apply it with --only and without --keep-edits")
		case len(found.IDs) == 0: // an item may show its origin only once those before it are left out
			return nil
		}
	}
}

// FindHere is Find for this machine.
func (k *KeptEdits) FindHere(ctx context.Context, e *engine.Engine, s *Selection) error {
	return k.Find(s, func() (*drift.Report, error) {
		report, err := e.Check(ctx, engine.CheckOptions{Selection: s.Plan()})
		if err != nil {
			return nil, RunError(err, e.Target())
		}
		return report, nil
	})
}

// String returns a line about the kept edits and one about the others, as far as there are any.
func (k KeptEdits) String() string {
	var lines []string
	if len(k.IDs) > 0 {
		lines = append(lines, "kept as edited on the host, so checks still show them: "+strings.Join(k.IDs, ", "))
	}
	if len(k.Revoked) > 0 {
		lines = append(lines, "not kept, because the catalog removes or revokes them: "+strings.Join(k.Revoked, ", "))
	}
	return strings.Join(lines, "\n")
}

// HasEditsToKeep reports whether Selection.KeepEdits would make a plan smaller.
func HasEditsToKeep(items []drift.Item) bool { return len(editsIn(items).IDs) > 0 }

func editsIn(items []drift.Item) (k KeptEdits) {
	hasRecords := slices.ContainsFunc(items, func(it drift.Item) bool { return it.Origin != "" })
	for _, it := range items {
		id := it.Resource.ID
		from := it.Origin
		if !hasRecords && len(it.BecauseOf) == 0 {
			from = drift.OriginUnknown
		}

		closed := closedFields(it)
		isRevoked := removes(it) || len(closed) > 0 && !changesMore(it, closed)
		switch {
		case isRevoked && drift.IsManualEdit(from):
			k.Revoked = append(k.Revoked, id)
		case isRevoked:
		case len(closed) > 0 && drift.IsManualEdit(from): // another edit may be what keeps somebody out
			k.conflicts = append(k.conflicts, conflict(id, "reopened on the host, and edited in other ways too"))
		case from == drift.OriginHost:
			k.IDs = append(k.IDs, id)
		case from == drift.OriginBoth, from == drift.OriginUnknown && overwrites(it):
			k.conflicts = append(k.conflicts, conflict(id, drift.DescribeOrigin(from)))
		}
	}
	return k
}

// overwrites reports whether an item changes something that exists. Starting a service does not.
func overwrites(it drift.Item) bool {
	losesNothing := slices.Contains([]drift.Verb{drift.Noop, drift.Install, drift.Start, drift.Run}, it.Action.Verb)
	return !losesNothing && it.Severity == drift.SeverityDrift && it.Reason.Code != "missing"
}

func conflict(id, why string) string {
	return fmt.Sprintf("  %s: %s; to leave it, add --skip %s", id, why, tool.ShellQuote(id))
}

func removes(it drift.Item) bool {
	return canonical.Members(it.Declared).Text("state") == "absent" || it.Pruned != ""
}

// closedFields returns the fields with which an item takes an existing account's access away.
func closedFields(it drift.Item) (fields []string) {
	declared := canonical.Members(it.Declared)
	closing := map[string]string{"locked": "true", "login": "false", "privileges": "[]"}
	expires := declared.Text("expires")
	if expires != "" && expires <= time.Now().UTC().Format(time.RFC3339) { // "never" sorts after each date
		closing["expires"] = string(declared.Get("expires"))
	}

	observed := canonical.Members(it.Observed)
	for field, closed := range closing {
		isOpen := string(declared.Get(field)) == closed && string(observed.Get(field)) != closed
		if isOpen && it.Reason.Code != "missing" {
			fields = append(fields, field)
		}
	}
	return fields
}

// changesMore reports whether an item changes a declared field besides some and the password.
func changesMore(it drift.Item, fields []string) bool {
	for _, change := range it.Changes {
		isField := canonical.Members(it.Declared).Get(change.What) != nil
		if isField && change.What != "password" && !slices.Contains(fields, change.What) {
			return true
		}
	}
	return false
}
