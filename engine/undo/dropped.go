package undo

import (
	"cmp"
	"encoding/json"
	"errors"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/util/canonical"
)

// Applied finds what applies have left on a host. It caches an index of the journal, so that a check usually reads no run.
type Applied struct {
	// CacheDir may be empty.
	StateDir, CacheDir string
	// Types returns all known types. It is called only if runs are read.
	Types func() []drift.Type
	// Prunes is set if the catalog has prune: true.
	Prunes bool
	// EndsLockout is set if an undo must make sshd read the restored files.
	EndsLockout bool
	// Machine is the host. The default is this machine.
	Machine Machine
	// Baseline, unless nil, is the reader of baseline.json that the caller uses too.
	Baseline *baseline.File
	// IsAsLastDeclared, unless nil, reports whether the path of a dropped resource has what that
	// resource declared last. written is the declaration with which gyrum last wrote it.
	IsAsLastDeclared func(last drift.Resource, written json.RawMessage) bool
	// LoginFile, unless nil, returns the file with the password that a type uses, or "".
	LoginFile func(typ string) string
	// Named has the ids of the adopted resources that a cleanup treats as if gyrum had created
	// them.
	Named []string
	// Obstacles gets the last declarations of adopted resources, and returns by id what forbids
	// their removal. Only a cleanup needs it.
	Obstacles func(last []drift.Resource) map[string]Obstacle
}

// indexEdition changes when the index gets a field that must be filled from all runs.
const indexEdition = 6

// appliedIndex is the cached index.
type appliedIndex struct {
	Edition int
	// Last is the newest indexed run, and Host the name that the machine had in it.
	Last, Host string
	// Changing lists the runs that changed something, and Things what they have not removed again, by thing.indexKey.
	Changing []string
	Things   map[string]indexed
	// Removed has the ids of the resources whose things are gone.
	Removed map[string]bool
	// Generated has the digests of the resources with which undos have restored access. Release 0.6.0 recorded them as declarations.
	Generated map[string]bool
	// Dropped is the result of Applied.Dropped for the runs, candidates and resources whose digest
	// is Judged. Removable has the baseline.KeyOf of those that a cleanup would change.
	Judged             string
	Dropped, Removable []string

	modified bool
}

type indexed struct {
	Kind     drift.ThingKind `json:",omitempty"`
	Name, ID string
	// DeclaredAs is that of the thing. Access is its declaration, if baseline.AccessOf accepts that.
	DeclaredAs, Access string `json:",omitempty"`
	// HasSecrets is set if the declaration had a secret. Delivers is the path of a download or a checkout.
	HasSecrets bool   `json:",omitempty"`
	Delivers   string `json:",omitempty"`
	// PrunedBy is the run that has removed it. An undo of that run brings it back.
	PrunedBy string `json:",omitempty"`
	// LostLogin is set for an account whose login gyrum has ended, and Listed once a cleanup has dealt with the thing.
	LostLogin, Listed bool `json:",omitempty"`
	// IsRestored is set if an undo has changed it last.
	IsRestored bool `json:",omitempty"`
}

func (t *thing) indexKey() string { return string(t.Kind) + ":" + t.key() }

// Dropped lists what gyrum created, the catalog no longer declares, and nothing else needs. A cleanup removes these, except for accounts
// and what somebody has changed. Those count until a cleanup has listed them, as do adopted resources and
// files that gyrum has only edited. declared returns the function for WriteCleanup, and is called only if the IDs of the resources
// leave a doubt.
func (a Applied) Dropped(hostName string, resources []drift.Resource, declared func() func(drift.ThingKind, string) bool) ([]string, error) {
	left, err := a.Leftovers(hostName, resources, declared)
	return left.Dropped, err
}

// Left is what the catalog has dropped and the host still has.
type Left struct {
	// Dropped is the result of Applied.Dropped. Removable has those that a cleanup would change, in
	// the form of Remains.Key.
	Dropped, Removable []string
	// HasAdopted is set if one of them is adopted, and of a kind that a cleanup can remove.
	HasAdopted bool
}

// Leftovers is like Dropped, with more details.
func (a Applied) Leftovers(hostName string, resources []drift.Resource, declared func() func(drift.ThingKind, string) bool) (Left, error) {
	defer journal.Remember()()
	adopted, err := a.droppedAdopted(hostName, hasID(resources), declared)
	if err != nil {
		return Left{}, err
	}
	left := a.adoptedLeftovers(adopted, resources, declared)
	spared := sync.OnceValue(func() func(drift.ThingKind, string) bool { return sparing(adopted, declared()) })
	x, err := a.index()
	if err != nil {
		return left, err
	}
	defer a.save(x)
	f := a.facts()
	defer f.hold()()
	candidates := x.candidates(f, hasID(resources), spared)
	if x.Host != hostName || len(candidates) == 0 { // the journal may be about another host record
		return left, nil
	}
	if err := a.judgeCandidates(x, candidates, resources, spared); err != nil {
		return left, err
	}
	left.Dropped, left.Removable = slices.Concat(x.Dropped, left.Dropped), x.Removable
	return left, nil
}

// judgeCandidates brings Dropped and Removable of the index up to date.
func (a Applied) judgeCandidates(x *appliedIndex, candidates []string, resources []drift.Resource, declared func() func(drift.ThingKind, string) bool) error {
	premises := slices.Concat(x.Changing, candidates, []string{strconv.FormatBool(a.Prunes)})
	for i := range resources { // any of them may take a candidate over
		premises = append(premises, string(resources[i].View))
	}
	digest := canonical.Digest([]byte(strings.Join(premises, "\x00")))
	if digest == x.Judged {
		return nil
	}
	logs, err := a.changingRuns(x)
	if err != nil {
		return err
	}
	c := a.newCleanup(a.facts(), resources)
	defer c.on.hold()()
	unchanged, done := host.ContentTest(c.on.system, a.StateDir)
	defer done()
	things, _ := c.undeclared(logs, a.Types(), declared())
	c.judge(things, c.droppedLines(logs, a.Types(), declared()), declared(), func(string, string) (bool, error) { return true, nil }) // a changed file counts too
	x.Judged, x.Dropped, x.Removable, x.modified = digest, nil, nil, true
	for i, t := range slices.Concat(c.planned, c.leftovers, c.edited) {
		_, isCandidate := slices.BinarySearch(candidates, t.indexKey())
		if !isCandidate || t.losesLogin && slices.Contains(x.Dropped, t.String()) {
			continue
		}
		x.Dropped = append(x.Dropped, t.String())
		isIntact := func() bool { return t.Kind != drift.File || !t.changedSince(unchanged) || c.isAsLastDeclared(t) }
		if i < len(c.planned) && isIntact() {
			x.Removable = append(x.Removable, t.declaredAs)
		}
	}
	return nil
}

// changingRuns reads the runs that changed something, the oldest first.
func (a Applied) changingRuns(x *appliedIndex) ([]*journal.Log, error) {
	var logs []*journal.Log
	for _, id := range x.Changing {
		log, err := journal.Read(a.facts().system, a.StateDir, id)
		if err != nil {
			return nil, err
		}
		logs = append(logs, log)
	}
	return logs, nil
}

// Forget ends the notes of checks about what a converged cleanup has listed. That includes what it has planned, since the journal does not
// show what was already gone. Access that still works is reported all the same.
func (a Applied) Forget(c *Cleanup) error {
	x, err := a.index()
	if err != nil {
		return err
	}

	release := c.on.hold()
	for _, t := range slices.Concat(c.planned, c.edited, c.leftovers, c.staying) {
		key := t.indexKey()
		if entry, found := x.Things[key]; found {
			entry.Listed = true
			x.Things[key] = entry
		}
	}
	release()

	for key, entry := range x.Things { // an apply may have restarted an adopted unit
		if entry.Kind == drift.Unit && slices.Contains(c.adopted, entry.ID) {
			entry.Listed = true
			x.Things[key] = entry
		}
	}
	x.Judged, x.modified = "", true // somebody may have removed a line by hand
	a.save(x)
	return errors.Join(a.markListed(c.adopted), a.forgetUnits(c))
}

// candidates returns the sorted keys of the things that are not declared and may still exist.
func (x *appliedIndex) candidates(f *facts, isPresent func(id string) bool, declared func() func(drift.ThingKind, string) bool) (keys []string) {
	for key, t := range x.Things {
		isSettled := t.PrunedBy != "" || t.Listed || t.LostLogin && t.Kind == drift.User // no cleanup removes a user
		isLine := key == ":"+t.DeclaredAs && t.DeclaredAs != t.ID
		isSame := isPresent(t.ID) && (t.Kind != "" || key == ":"+t.ID) || isLine && isPresent(t.DeclaredAs)
		if isSettled || isSame || !t.mayExist(f) {
			continue
		}
		if isLine && isPresent(t.ID) || !isDeclared(declared(), t, strings.TrimPrefix(key, string(t.Kind)+":")) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

func isDeclared(declared func(drift.ThingKind, string) bool, t indexed, key string) bool {
	return declared(t.Kind, key) || declared(t.Kind, t.Name) || declared("", t.ID)
}

func (t indexed) mayExist(f *facts) bool {
	switch {
	case t.Kind.IsPath():
		return f.mayExist(t.Name)
	case t.Kind == drift.User || t.Kind == drift.AccountGroup:
		return f.mayHaveAccount(t.Kind, t.Name)
	}
	return true
}

var lastIndex state.Memo[appliedIndex]

// cachedIndex returns a copy of the index in the cache. It is empty if that cannot be read.
func (a Applied) cachedIndex() *appliedIndex {
	if a.CacheDir == "" {
		return &appliedIndex{}
	}
	cached, _ := lastIndex.Read(a.file(), cacheTree(), a.CacheDir)
	x := *cached
	x.Changing = slices.Clone(x.Changing)
	x.Things = maps.Clone(x.Things)
	x.Removed = maps.Clone(x.Removed)
	x.Generated = maps.Clone(x.Generated)
	return &x
}

// ReadAhead decodes the records that every check needs, so that the later calls find them ready.
func (a Applied) ReadAhead() {
	_, _ = baseline.ReadDeclared(a.facts().system, a.StateDir, "") // the later calls report errors
	a.cachedIndex()
}

// index returns the cached index with the runs that have been added or pruned since.
func (a Applied) index() (*appliedIndex, error) {
	f := a.facts()
	ids, err := journal.Applies(f.system, a.StateDir)
	if err != nil || len(ids) == 0 {
		return &appliedIndex{}, err
	}
	x := a.cachedIndex()
	last, known := slices.BinarySearch(ids, x.Last)
	var outdated map[string]indexed
	if known && x.Edition != indexEdition {
		outdated = x.Things
	}
	if !known || x.Things == nil || x.Removed == nil || x.Generated == nil || x.Edition != indexEdition {
		x, last = &appliedIndex{Edition: indexEdition, Things: map[string]indexed{}, Removed: map[string]bool{}, Generated: map[string]bool{}}, -1
	}
	x.Changing = slices.DeleteFunc(x.Changing, func(id string) bool { return id < ids[0] })
	defer f.hold()()
	for i := last + 1; i < len(ids); i++ {
		log, err := journal.Read(f.system, a.StateDir, ids[i])
		if err != nil {
			return nil, err
		}
		var types []drift.Type
		if len(log.Items) > 0 { // a run that has only begun has none, and the types take long to read
			types = a.Types()
		}
		x.add(f, log, types)
		if log.End != nil || i < len(ids)-1 { // otherwise it may still be running, and is read again
			x.Last, x.modified = ids[i], true
		}
	}
	for key, was := range outdated { // no run says what a cleanup has listed
		if entry, found := x.Things[key]; found && was.Listed {
			entry.Listed = true
			x.Things[key] = entry
		}
	}
	return x, nil
}

// add may be repeated for the newest run.
func (x *appliedIndex) add(f *facts, log *journal.Log, types []drift.Type) {
	if log.Start != nil {
		x.Host = log.Start.Host
	}
	things := f.managed([]*journal.Log{log}, types)
	if len(things) > 0 && !slices.Contains(x.Changing, log.RunID) {
		x.Changing = append(x.Changing, log.RunID)
	}
	if run := takesBack(log); run != "" {
		x.unprune(run)
	}
	for _, t := range append(things, f.linesOf(log, types)...) {
		key := t.indexKey()
		was, isKnown := x.Things[key]
		if t.gone {
			x.Removed[cmp.Or(t.declaredID, t.id)] = true
		}
		switch {
		case t.gone && isKnown:
			was.PrunedBy = log.RunID
			x.Things[key] = was
		case !t.gone:
			x.Things[key] = t.indexEntry(was)
		}
		isOnlyGenerated := t.declaredAs == "" && was.DeclaredAs != t.id
		if isOnlyGenerated && baseline.AccessOf(t.builtIn()) != baseline.NoAccess {
			x.Generated[canonical.Digest(t.Declared)] = true
		}
	}
}

// indexEntry returns the entry of a thing that is there. was is its earlier one, if any.
func (t *thing) indexEntry(was indexed) indexed {
	entry := indexed{Kind: t.Kind, Name: t.Name, ID: t.id, DeclaredAs: cmp.Or(t.declaredAs, was.DeclaredAs)}
	isOwnDoing := t.pruned || t.declaredAs == ""
	entry.LostLogin = isOwnDoing && t.hasEnded()
	entry.IsRestored = t.byUndo
	if t.declaredAs == "" { // what gyrum generates for an undo or a cleanup is no declaration
		entry.Access, entry.HasSecrets, entry.Delivers = was.Access, was.HasSecrets, was.Delivers
		return entry
	}
	if baseline.AccessOf(t.builtIn()) != baseline.NoAccess {
		entry.Access = string(t.Declared)
	}
	entry.HasSecrets = t.hasSecrets()
	if t.isDownload() || t.isCheckout() {
		entry.Delivers = path.Clean(t.resource().Text("path"))
	}
	return entry
}

// unprune notes that an undo of a run may have restored the keys, lines and settings that this run
// or a later one has pruned. It restores those with their files, so it has no record of them.
func (x *appliedIndex) unprune(run string) {
	for key, t := range x.Things {
		mayBeInFile := t.Kind == "" || t.Kind == drift.File
		if mayBeInFile && t.PrunedBy >= run {
			t.PrunedBy = ""
			x.Things[key] = t
		}
	}
}

func (a Applied) file() state.File { return state.AppliedIndex.Of(a.StateDir) }

func (a Applied) save(x *appliedIndex) {
	if x.modified && a.CacheDir != "" {
		_ = a.file().Write(baseline.CacheTree(), a.CacheDir, x) // without the cache, the next check reads the runs again
	}
}
