package catalog

import (
	"cmp"
	"slices"
	"strconv"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/manifest/schema"
)

// The keys of catalog.yaml that stand for a setting in a catalog that gyrum has derived from
// another one or from the journal. Released versions refuse unknown keys, except those with x-.
const (
	// strictKey stands for strict, but makes no finding an error.
	strictKey = "x-gyrum-strict"
	// undoKey stands for an undo_on that undoes less than the default.
	undoKey = "x-gyrum-undo-on"
)

// DerivedSettings is the catalog.yaml of an undo or a cleanup, which declares what was on the host.
const DerivedSettings = strictKey + ": false\n"

// protections are the settings that are on unless catalog.yaml turns them off. The fields have what
// is written, so that a default changes no file of a release.
type protections struct {
	strict, derivedStrict, failOnProblems *document.Node
	undoOn                                string
	// isDerived is set for a host's part, an installed release, a stored catalog, an undo and a
	// cleanup. Nobody can edit these, so they must stay valid.
	isDerived bool
}

// readProtections reads the settings, which are nil without catalog.yaml. Every version has given
// an installed release a RevisionFile.
func (c *Catalog) readProtections(settings *document.Node) protections {
	_, err := c.dir.Root.Lstat(RevisionFile)
	return protections{
		strict:         settings.Get("strict"),
		derivedStrict:  settings.Get(strictKey),
		failOnProblems: settings.Get("fail_on_problems"),
		undoOn:         cmp.Or(settings.Str("undo_on"), settings.Str(undoKey)),
		isDerived:      err == nil || settings.Get(strictKey) != nil,
	}
}

// MarkDerived is for a stored catalog that has no sign of that: an earlier commit, or a part that
// an earlier version has sent over SSH. Call it before any host is read.
func (c *Catalog) MarkDerived() {
	rec, _ := c.catalog() // Host reports the findings
	rec.isDerived = true
}

// isOn returns the value of a setting whose default is true.
func isOn(setting *document.Node) bool { return setting == nil || isTrue(setting) }

// refusesPitfalls reports whether a pitfall is an error.
func (p protections) refusesPitfalls() bool {
	return isTrue(p.strict) || (p.strict == nil && !p.isDerived)
}

// Strict reports whether the catalog lacks strict: false. The result is the same on a host that got
// its part over SSH or from a hub.
func (p *HostPlan) Strict() bool {
	rec, _ := p.catalog.catalog()
	return isOn(cmp.Or(rec.strict, rec.derivedStrict))
}

// UndoOn returns the setting undo_on, or its default.
func (c *Catalog) UndoOn() string {
	rec, _ := c.catalog() // Host reports the findings
	return cmp.Or(rec.undoOn, "unhealthy")
}

// addTo adds to a host's settings what the host cannot assume.
func (p protections) addTo(settings *document.Node) {
	written := cmp.Or(p.strict, p.derivedStrict)
	if written != nil {
		settings.Add("strict", boolNode(isTrue(written)))
	}
	if slices.Contains([]string{"never", "lockout", "outage"}, p.undoOn) {
		settings.Add(undoKey, document.StringNode(p.undoOn))
	}
}

// withoutStrict returns a host's settings as they are published, with strictKey for strict.
func withoutStrict(settings *document.Node) *document.Node {
	return settings.Without("strict").Add(strictKey, settings.Get("strict"))
}

func boolNode(value bool) *document.Node {
	return &document.Node{Kind: schema.Bool, Text: strconv.FormatBool(value)}
}
