package rollback

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/plugins"
)

// Checkout is a catalog with its commits, which it reads only when it needs them.
type Checkout struct {
	dir, cacheDir string
	history       func() *catalog.History
	// commits and plans have nil for what cannot be read.
	commits  map[string]*engine.Catalog
	plans    map[hostAt]map[string]*drift.Resource
	cleanups []func()
}

type hostAt struct{ host, commit string }

// Open returns the checkout of the catalog in a directory. cacheDir is that of the plugins.
func Open(dir, cacheDir string) *Checkout {
	return &Checkout{dir: dir, cacheDir: cacheDir, commits: map[string]*engine.Catalog{},
		plans:   map[hostAt]map[string]*drift.Resource{},
		history: sync.OnceValue(func() *catalog.History { return catalog.HistoryOf(dir) })}
}

// Close removes the copies of the commits.
func (c *Checkout) Close() {
	for _, cleanup := range slices.Backward(c.cleanups) {
		cleanup()
	}
}

// open returns nil for a commit without a usable catalog.
func (c *Checkout) open(commit string) *engine.Catalog {
	isObjectID := commit != "" && strings.Trim(commit, "0123456789abcdef") == ""
	if !isObjectID { // a host has named it
		return nil
	}
	store, err := engine.OpenPlugins(plugins.Modules(), c.cacheDir, nil) // each commit has its own custom types
	if err != nil {
		return nil
	}
	c.cleanups = append(c.cleanups, func() { store.Close() })
	opened, done, err := filediff.OpenVersion(c.dir, commit, store)
	if err != nil {
		return nil
	}
	c.cleanups = append(c.cleanups, done)
	opened.LeavePatternsToHosts()
	return opened
}

// version returns a host's resource as a commit declares it. A commit with errors has the empty version, which proves nothing.
func (c *Checkout) version(commit, host, id string) catalog.Version {
	if _, isOpen := c.commits[commit]; !isOpen {
		c.commits[commit] = c.open(commit)
	}
	key := hostAt{host: host, commit: commit}
	if _, isRead := c.plans[key]; !isRead && c.commits[commit] != nil {
		plan, _ := c.commits[commit].Host(host)
		c.plans[key] = resourcesOf(plan)
	}

	declared := c.plans[key]
	if declared == nil {
		return catalog.Version{}
	}
	return catalog.Version{ID: declarationOf(declared[id]), Lines: linesOf(declared[id])}
}

// resourcesOf returns the resources of a plan by their ids, or nil if there is no plan.
func resourcesOf(plan *catalog.HostPlan) map[string]*drift.Resource {
	if plan == nil {
		return nil
	}

	byID := make(map[string]*drift.Resource, len(plan.Resources))
	for i := range slices.Backward(plan.Resources) { // the first with an id counts
		byID[plan.Resources[i].ID] = &plan.Resources[i]
	}
	return byID
}

func declarationOf(r *drift.Resource) string {
	if r == nil {
		return ledger.Undeclared
	}
	return ledger.Declaration(r.Declared, r.Ciphertexts)
}

// linesOf counts the lines of a resource's fields and of its content. It returns nil if it cannot read them.
func linesOf(r *drift.Resource) map[string]int {
	if r == nil {
		return map[string]int{ledger.Undeclared: 1}
	}
	var text bytes.Buffer
	fields := r.View
	if r.Content != nil { // its lines stand for its digest
		fields = bytes.Replace(fields, fmt.Appendf(nil, `{"sha256":%q,"size":%d}`, r.Content.SHA256, r.Content.Size), []byte("{}"), 1)
	}
	err := json.Indent(&text, fields, "", "")
	fmt.Fprintln(&text, "\n", r.Ciphertexts)
	if err != nil || r.Content != nil && r.Content.CopyTo(&text) != nil {
		return nil
	}
	lines := map[string]int{}
	for line := range strings.Lines(text.String()) {
		lines[strings.TrimRight(line, ",\n")]++
	}
	return lines
}
