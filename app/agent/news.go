package agent

import (
	"context"
	"fmt"
	"time"

	"gyrum.ai/engine"
	"gyrum.ai/engine/plan"
	"gyrum.ai/engine/plugin/tape"
	"gyrum.ai/internal/drift"
)

// newsAtOnce and newsEvery keep a resource that changes all the time from flooding a hub. Its first
// changes are passed on at once, and in the long run one within each period.
const (
	newsAtOnce = 20
	newsEvery  = 2 * time.Minute
)

// finding is what a hub shows of a resource besides its status. It leaves out the observed fields
// that no plan binds, because they change by themselves.
type finding struct {
	state drift.State
	// digest is the change digest of its item, and changes are the item's words for that change.
	digest, changes string
}

// hasNews reports whether the last check, which was of these resources, has something to pass on.
func (m *thisMachine) hasNews(checked []string, edited map[string]bool) bool {
	return m.news.isDue(m.findings(checked), edited, m.due)
}

// passOn calls Found with all that the checks have found.
func (m *thisMachine) passOn(ctx context.Context, recorded *tape.Tape) {
	all := make([]string, len(m.watched))
	for i, w := range m.watched {
		all[i] = w.ID
	}

	m.news.told = m.findings(all)
	m.found(ctx, m.Engine, m.differ, recorded)
}

// findings returns what the checks have found of some resources.
func (m *thisMachine) findings(ids []string) map[string]finding {
	// The check has computed the same digests, and would have returned the error.
	digests, _, _ := plan.ChangeDigests(engine.Types(m.Plugins()), m.differ)
	changes := map[string]string{}
	for _, it := range m.differ {
		changes[it.Resource.ID] = fmt.Sprint(it.Changes)
	}

	findings := make(map[string]finding, len(ids))
	for _, id := range ids {
		findings[id] = finding{state: m.Observed.StateOf(id), digest: digests[id], changes: changes[id]}
	}
	return findings
}

// news decides whether a partial check that leaves the status as it is has found something to pass
// on, such as a second edit of a file, or a unit that has stopped without causing drift.
type news struct {
	// told has the findings that were last passed on, by the ids of their resources.
	told map[string]finding
	// spent has the time until which the changes of a resource have used up its allowance.
	spent map[string]time.Time
	// waiting has the resources that will be checked again when their allowance permits.
	waiting map[string]bool
}

func newNews() *news {
	return &news{spent: map[string]time.Time{}, waiting: map[string]bool{}}
}

// isDue reports whether something has to be passed on now. edited has the resources that differ and
// whose files were written to. No change digest covers a private content or a blocked item.
// A resource that has changed too often is added to due once it is its turn.
func (n *news) isDue(findings map[string]finding, edited map[string]bool, due *Due) bool {
	now, isDue := time.Now(), false
	for id, found := range findings {
		if found == n.told[id] && !edited[id] {
			continue
		}

		spent := n.spent[id]
		if spent.Before(now) {
			spent = now
		}

		wait := spent.Sub(now) - (newsAtOnce-1)*newsEvery
		switch {
		case wait <= 0:
			n.spent[id], isDue = spent.Add(newsEvery), true
			delete(n.waiting, id)
		case !n.waiting[id]:
			n.waiting[id] = true
			time.AfterFunc(wait, func() { due.Resource(id) })
		}
	}
	return isDue
}
