package undo

import (
	"encoding/json"
	"slices"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/history"
)

// Cleanup says what a cleanup removes and what it leaves.
type Cleanup struct {
	*Result
	on *facts
	// Changed, InUse and Never list what no manifest declares any more and what stays, each with its reason: somebody changed it,
	// something needs it, or gyrum never removes it.
	Changed, InUse, Never Stays
	// Adopted lists the adopted resources that the user has not named. Unmatched has those of
	// Applied.Named that are no dropped adopted resource, each with the reason.
	Adopted   Stays
	Unmatched map[string]string

	// planned is what the catalog removes. leftovers are what gyrum created and only a person may remove.
	planned, leftovers []*thing
	edited             []*thing // files that were there before gyrum wrote to them, and dropped lines
	kept               []*thing // what a manifest still declares
	adopted            []string // the ids of the adopted resources that no manifest declares
	staying            []*thing // the units and directories that stay

	// inUse has the dropped resources that stay because something needs them.
	inUse []drift.Resource

	// prunes is set if the catalog has prune: true, with which more goes. inApply is set for the
	// part that an apply prunes.
	prunes     bool
	inApply    bool
	successors *successors
	resources  []drift.Resource // those of the host, if they are known
	declared   func(drift.ThingKind, string) bool
	// matchesLast is Applied.IsAsLastDeclared.
	matchesLast func(last drift.Resource, written json.RawMessage) bool
	// loginFile is Applied.LoginFile.
	loginFile func(typ string) string
	// lastRecords, unless nil, is the result of Applied.lastRecords.
	lastRecords func() map[string]baseline.Record
	// lastWayIn has what stays because an administrator may need it, and awaitsKeys what would if an apply added no declared key.
	lastWayIn, awaitsKeys map[*thing]bool
}

// noOtherAdministrator is why a thing in Cleanup.lastWayIn stays.
const noOtherAdministrator = "no administrator is known who could log in without it"

// writeCatalog judges what the runs have left, and the adopted things that the user has named.
func (c *Cleanup) writeCatalog(dir string, logs []*journal.Log, types []drift.Type, named []*thing,
	declared func(drift.ThingKind, string) bool, unchanged Unchanged,
) error {
	things, readers := c.undeclared(logs, types, declared)
	things, lines := withNamed(things, c.droppedLines(logs, types, declared), named)
	c.judge(things, lines, declared, unchanged)

	if len(named) > 0 {
		readers = c.withDeclaredUnits(readers)
	}
	for _, t := range c.staying {
		if c.prunes && t.Kind == drift.Unit {
			readers = append(readers, t)
		}
	}
	planned, err := c.on.withAddOns(c.planned)
	if err != nil {
		return err
	}
	return c.write(c.on, dir, "What gyrum created and no manifest declares any more.", planned, readers, nil, unchanged)
}

// judge plans the removal of those things and lines that can go, and lists the others.
func (c *Cleanup) judge(things, lines []*thing, declared func(drift.ThingKind, string) bool, unchanged Unchanged) {
	going := slices.DeleteFunc(slices.Concat(things, lines), func(t *thing) bool { return !t.created })
	if len(going) > 0 {
		c.awaitsKeys = c.on.logins().lastWayIn(going, c.resources, false)
		c.lastWayIn = c.awaitsKeys
	}
	isKey := func(r drift.Resource) bool { return history.KindOf(&r) == history.SSHKey }
	if len(going) > 0 && c.inApply && slices.ContainsFunc(c.resources, isKey) {
		c.lastWayIn = c.on.logins().lastWayIn(going, c.resources, true)
	}

	c.planned = c.removable(things, declared, unchanged)
	c.judgeLines(lines)
}

// undeclared returns what the runs have left and no manifest declares, and the units that are still declared.
func (c *Cleanup) undeclared(logs []*journal.Log, types []drift.Type, declared func(drift.ThingKind, string) bool) (things, readers []*thing) {
	things = slices.DeleteFunc(c.on.managed(logs, types), func(t *thing) bool {
		stays := isDeclared(declared, indexed{Kind: t.Kind, Name: t.Name, ID: t.id}, t.key())
		if kind, name := t.resource().Owned(); t.Kind == "" && name != "" && !t.traits.Shared {
			stays = stays || declared(kind, name) // a resource of another type has taken it over
		}
		if t.spelled != "" {
			stays = stays || declared(t.Kind, t.spelled) // an earlier release behind a link keeps its files
		}
		if t.Kind == drift.Unit && !t.gone && stays {
			readers = append(readers, t)
		}
		if stays && !t.gone {
			c.kept = append(c.kept, t)
		}
		wasNeverDeclared := t.byUndo && t.declaredAs == "" && !t.created
		return t.gone || stays || wasNeverDeclared
	})
	return things, readers
}
