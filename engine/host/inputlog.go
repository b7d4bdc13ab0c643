package host

import (
	"cmp"
	"maps"
	"path"
	"slices"
	"sync"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/fsys"
)

// maxLoggedInputs is the number of entries above which the oldest undeclared ones are dropped.
const maxLoggedInputs = 20_000

// InputChange is the last change that an apply made to an input. The zero value means that none is recorded.
type InputChange struct {
	// At is the time just before the change, or just after a removal or a command, in nanoseconds
	// since the epoch. It also identifies the change.
	At int64 `json:"at"`
	// NeedsLoad is set if the change takes effect only after a daemon-reload. Loaded is when
	// gyrum's first one after it had ended.
	NeedsLoad bool  `json:"needs_load,omitempty"`
	Loaded    int64 `json:"loaded,omitempty"`
}

// inputLog records when an apply last changed each path and package. Digests cannot show that: after somebody edits a file and loads
// it, the apply that repairs the file restores the digest that its service was started with. The reader's copy is never modified.
type inputLog struct {
	// Changes is keyed by resolved path, or by the ID of a package or command. A path with a trailing slash is a tree that was removed.
	Changes map[string]InputChange `json:"changes"`
	// definitions are the keys that are unit files or drop-ins.
	definitions map[unitfile.Definition][]string
}

// inputLogCache holds the parsed log until it is written or the reader forgets its answers.
type inputLogCache struct {
	mu  sync.Mutex
	log *inputLog
}

func (c *inputLogCache) forget() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.log = nil
}

// inputLog returns the log. It is empty for a user who cannot read the state directory.
func (r *Reader) inputLog() (*inputLog, error) {
	r.logged.mu.Lock()
	defer r.logged.mu.Unlock()
	if r.logged.log != nil {
		return r.logged.log, nil
	}
	log, err := r.readInputLog()
	if err != nil && fault.Of(err).Code != fault.PermissionDenied {
		return nil, err
	}
	log.definitions = map[unitfile.Definition][]string{}
	for p := range log.Changes {
		if d, ok := unitfile.DefinitionAt(p); ok {
			log.definitions[d] = append(log.definitions[d], p)
		}
	}
	r.logged.log = &log
	return &log, nil
}

func (r *Reader) readInputLog() (log inputLog, err error) {
	_, err = state.InputChanges.Read(r.own, r.cfg.StateDir, &log)
	return log, err
}

// InspectInput returns the facts about an input of a unit or a command. It follows symlinks, as systemd does.
func (r *Reader) InspectInput(p string) (InputFact, error) {
	fact, err := r.inspectContent(p)
	if err != nil {
		return fact, err
	}
	declared := r.byPath[path.Clean(p)]
	fact.Once = fact.Kind == fsys.KindFile && declared != nil && declared.Enables("once")
	fact.Renewable = fact.Once && r.readers.IsRenewable(path.Clean(p))

	log, err := r.inputLog()
	if err != nil || len(log.Changes) == 0 {
		return fact, err
	}
	keys := []string{r.realPath(p), fact.LeadsTo}
	for dir := keys[0]; !fact.Exists && len(dir) > 1; dir = path.Dir(dir) {
		keys = append(keys, dir+"/")
	}
	for _, key := range keys {
		if c := log.Changes[key]; c.At > fact.Change.At {
			fact.Change = c
		}
	}
	return fact, nil
}

// definitionsOf returns the unit files and drop-ins of a unit that applies have changed, sorted.
func (l *inputLog) definitionsOf(unit string) []string {
	var paths []string
	for _, d := range unitfile.Definitions(unit) {
		paths = append(paths, l.definitions[d]...)
	}
	slices.Sort(paths)
	return paths
}

// editInputLog stores the log durably if edit changes it. The caller holds mu.
func (w *Writer) editInputLog(edit func(map[string]InputChange)) error {
	log, err := w.r.readInputLog()
	if err != nil {
		return err
	}
	changes := map[string]InputChange{}
	maps.Copy(changes, log.Changes)
	if edit(changes); maps.Equal(changes, log.Changes) {
		return nil
	}
	if extra := len(log.Changes) - maxLoggedInputs; extra > 0 {
		byAge := slices.SortedFunc(maps.Keys(changes), func(a, b string) int { return cmp.Compare(changes[a].At, changes[b].At) })
		for _, key := range byAge[:min(extra, len(byAge))] {
			if w.r.byPath[key] == nil && w.r.resources[key] == nil {
				delete(changes, key)
			}
		}
	}
	defer w.r.logged.forget()
	return state.InputChanges.Write(w.own, w.r.cfg.StateDir, inputLog{Changes: changes})
}
