package release

import (
	"encoding/json"
	"maps"
	"slices"
	"time"

	"gyrum.ai/app/rollout/filter"
	"gyrum.ai/engine/catalog"
)

// Staged is the newest release of a hub, if that is for some hosts only.
type Staged struct {
	Text Text `json:"text"`
	// Unready has the reasons why its hosts do not show yet that it works.
	Unready []string `json:"unready,omitempty"`
}

// Stage limits a packed release to the hosts and pools that match a filter, and returns their names. Nothing is signed for the others,
// so a hub cannot promote the release by itself.
func (b *Builder) Stage(to filter.Filter) (names []string) {
	b.text.Stage, b.text.Whole = to.String(), b.Whole()
	b.entries = slices.DeleteFunc(b.entries, func(e Entry) bool { return !to.Match(e.About(), b.text.At) })
	for _, e := range b.entries {
		names = append(names, e.Host)
	}
	slices.Sort(names)
	return names
}

// Whole identifies what a packed catalog has for all its hosts, whenever it was packed.
func (b *Builder) Whole() string {
	raw, _ := json.Marshal(slices.Sorted(slices.Values(b.parts)))
	return sum(raw)
}

// timeless identifies a host's part of a catalog. Its catalog.yaml omits the rules that have expired, so all rules count in its place.
func timeless(p *catalog.HostPlan, e Entry) string {
	files := maps.Clone(e.Files)
	files[settingsFile] = string(p.Settings(time.Time{}))
	raw, _ := json.Marshal(files)
	return sum(raw)
}

// About returns what a filter can ask about the entry.
func (e *Entry) About() *filter.Host {
	h := &filter.Host{Name: e.Host, Roles: e.Roles, Labels: e.Labels}
	if e.ExpireAfter != "" {
		h.Pool = e.Host
	}
	return h
}

// CatalogFiles returns the entry's files without the fleet's policy.
func (e *Entry) CatalogFiles() map[string]string {
	files := maps.Clone(e.Files)
	delete(files, HistoryFile)
	delete(files, GuardsFile)
	return files
}

// Staged returns the hub's staged release, or nil.
func (d *Draft) Staged() *Staged { return d.status.Staged }

// ChangesSigners reports whether the draft changes who signs, or how many have to. Such a change must reach all hosts at once.
func (d *Draft) ChangesSigners() bool {
	return d.policy.Signers != d.status.Current.Signers || d.policy.People != d.status.Current.People
}
