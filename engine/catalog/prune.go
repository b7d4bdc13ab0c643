package catalog

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"gyrum.ai/engine/catalog/internal/manifest"
	"gyrum.ai/engine/catalog/internal/tree"
	"gyrum.ai/internal/manifest/document"
)

// The keys of catalog.yaml with which gyrum ssh passes on what a hub's release must not have.
const (
	// pruneKey stands for prune, and pruneObstacleKey has the result of PruneObstacle.
	pruneKey         = "x-gyrum-prune"
	pruneObstacleKey = "x-gyrum-prune-obstacle"
	// idKey stands for id.
	idKey = "x-gyrum-id"
	// unprovenKey lists the patterns that are errors unless they have had a match on the host.
	unprovenKey = "x-gyrum-unproven-patterns"
)

// pruning is what catalog.yaml says about removals.
type pruning struct {
	id       string
	isOn     bool
	obstacle string
	unproven []string
}

func readPruning(settings *document.Node) pruning {
	return pruning{
		id:       cmp.Or(settings.Str("id"), settings.Str(idKey)),
		isOn:     isTrue(settings.Get("prune")) || isTrue(settings.Get(pruneKey)),
		obstacle: settings.Str(pruneObstacleKey),
		unproven: document.Texts(settings.Strings(unprovenKey)),
	}
}

// Prunes reports whether the catalog has prune: true. A host's part has the setting if it came over SSH, but not if it came from a hub.
func (c *Catalog) Prunes() bool {
	rec, _ := c.catalog() // Host reports the findings
	return rec.pruning.isOn
}

// ID returns the id of the catalog, or "". A host's part has it if it came over SSH.
func (c *Catalog) ID() string {
	rec, _ := c.catalog() // Host reports the findings
	return rec.pruning.id
}

// CatalogID returns the id of the plan's catalog, or "".
func (p *HostPlan) CatalogID() string { return p.catalog.ID() }

// PruneObstacle returns an error if any part of the catalog is invalid, even one that a host does not use. Nothing may be pruned then.
func (c *Catalog) PruneObstacle() error {
	c.obstacleOnce.Do(func() {
		rec, _ := c.catalog()
		c.obstacle = rec.pruning.obstacle
		found := c.Validate()
		i := slices.IndexFunc(found, func(f Finding) bool { return f.Rule != manifest.RulePattern })
		if i >= 0 {
			c.obstacle = found[i].String()
		}
	})
	if c.obstacle == "" {
		return nil
	}
	return errors.New(c.obstacle)
}

// ExcusePatterns makes Host accept a pattern of inputs without a match if hadMatch reports that it once had one on the host. A deletion is
// no typing error. Call it before Host.
func (c *Catalog) ExcusePatterns(hadMatch func(matches func(id string) bool) bool) {
	c.hadMatch = hadMatch
}

// LeavePatternsToHosts is ExcusePatterns for a controller, which does not know what its hosts have had. AddSSHSettings passes the patterns on.
func (c *Catalog) LeavePatternsToHosts() { c.leavesPatterns = true }

// excuses reports whether a pattern without a match is no finding here. It raises the severity of one that a controller has left to the host.
func (p *HostPlan) excuses(rec *catalogRecord, pit manifest.Pitfall, f *Finding) bool {
	c := p.catalog
	if slices.Contains(rec.pruning.unproven, pit.Pattern.Text) {
		f.Severity = SeverityError
	}
	if c.leavesPatterns && f.Severity == SeverityError {
		p.unproven = append(p.unproven, document.StringNode(pit.Pattern.Text))
		return true
	}
	return c.hadMatch != nil && c.hadMatch(pit.Pattern.Matches)
}

// AddSSHSettings adds the settings that only gyrum ssh passes on to the files that Alone has returned for the same time.
func (p *HostPlan) AddSSHSettings(files map[string][]byte, now time.Time) {
	c := p.catalog
	settings := withoutStrict(p.aloneSettings(now))

	// A part that has passed the strict test needs no sign that it is derived, and keeps its digest.
	rec, _ := c.catalog()
	mayHavePitfalls := rec.isDerived || len(p.unproven) > 0
	if mayHavePitfalls && settings.Get(strictKey) == nil {
		settings.Add(strictKey, boolNode(true))
	}

	settings.AddList(unprovenKey, p.unproven)
	if c.ID() != "" {
		settings.Add(idKey, document.StringNode(c.ID()))
	}
	if c.Prunes() {
		settings.Add(pruneKey, boolNode(true))
		if err := c.PruneObstacle(); err != nil {
			settings.Add(pruneObstacleKey, document.StringNode(err.Error()))
		}
	}
	if len(settings.Fields) > 0 {
		files[tree.CatalogFile] = settings.YAML()
	}
}
