package journal

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"strconv"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/own"
	"gyrum.ai/internal/util/canonical"
)

// ErrNewer is wrapped by the error for a journal in a format that this version of gyrum does not know.
var ErrNewer = drift.ErrNewer

// State is what the next run has to know from the journal.
type State struct {
	// Number is how many applies of this host executed an action.
	Number int
	// Host and Machine are those of the newest run: which host of a catalog this machine is.
	Host, Machine string
	// LastRun is the id of the newest run, LastHash the digest of its last complete record.
	LastRun, LastHash string
	// Interrupted are the actions whose intent has no outcome.
	Interrupted []drift.Interrupted

	last  head   // the newest record that was found
	size  int    // of the newest run's file
	saved string // the id of the newest saved check
}

// NextID returns the id of the next run or saved check. It sorts after all others, even if the clock was set back.
func (s *State) NextID(now time.Time, random io.Reader) (string, error) {
	return NewID(now, random, max(s.LastRun, s.saved))
}

// IsCurrent reports whether no run was recorded since the state was loaded. It reads no run.
func (s *State) IsCurrent(system fsys.ReadFS, dir string) bool {
	runs, names, err := openRuns(system, dir, own.Gyrum())
	if runs == nil {
		return err == nil && s.LastRun == ""
	}
	defer runs.Close()
	id := newestID(names, runSuffix)
	if id == "" || id != s.LastRun {
		return false
	}
	info, err := runs.Lstat(id + runSuffix)
	return err == nil && info.Size == int64(s.size)
}

// Load reads the state. If the state folder does not exist, the host has seen no apply. Load ignores what an
// interruption leaves behind, such as a torn line or a run without a record. It does not check for damage, which
// would stop applies: Verify does.
func Load(system fsys.ReadFS, dir string) (State, error) {
	if err := checkBeforeApply(system, dir); err != nil {
		return State{}, err
	}
	runs, names, err := openRuns(system, dir, own.Gyrum())
	if runs == nil {
		return State{}, err
	}
	defer runs.Close()
	newest, unread := loadHead(runs)
	state, err := loadRuns(runs, names, newest)
	if err != nil {
		return State{}, fmt.Errorf("state directory: %s/%s: %w", dir, runsName, err)
	}
	state.saved = newestID(names, savedSuffix)
	if unread == nil && newest.Hash != "" && newest.Hash != state.last.Hash && !state.last.after(newest) {
		// Somebody changed the newest record or removed it. The next run continues the old one, so that Verify always finds the gap.
		state.LastRun, state.LastHash = max(state.LastRun, newest.Run), newest.Hash
		state.Number++ // an approval that was used must not become valid again
	}
	return state, nil
}

// LastApply returns the id of the newest apply, and "" if there is none. It reads no record, so it is fast.
func LastApply(system fsys.ReadFS, dir string) (string, error) {
	runs, names, err := openRuns(system, dir, own.Gyrum())
	if runs == nil {
		return "", err
	}
	defer runs.Close()
	return newestID(names, runSuffix), nil
}

// newestID returns the id of the last of the sorted names that has the suffix, or "" if there is none.
func newestID(names []string, suffix string) string {
	for _, name := range slices.Backward(names) {
		if id, ok := idBefore(suffix, name); ok {
			return id
		}
	}
	return ""
}

func loadRuns(runs fsys.ReadDir, names []string, newestRecord head) (State, error) {
	var state State
	unread := 0 // runs newer than the newest whose start can be read
	for i := len(names) - 1; i >= 0; i-- {
		id, isRun := runID(names[i])
		if !isRun {
			continue
		}
		raw, err := readOwn(runs, names[i])
		if err != nil {
			return State{}, fmt.Errorf("%s: %w", names[i], err)
		}
		if state.LastRun == "" {
			state.LastRun, state.size = id, len(raw)
		}
		seen, ended := scanEnded(id, raw, newestRecord)
		if !ended {
			seen = scanRun(id, raw)
		}
		if seen.hash == "" {
			continue
		}
		newest := state.LastHash == ""
		if newest {
			state.LastHash, state.Interrupted = seen.hash, seen.open
			state.last = head{id, seen.records - 1, seen.hash}
		}
		if seen.start == nil {
			unread++
			continue
		}
		if v := seen.start.Version; v > Version {
			return State{}, fmt.Errorf("%s: %w, in format %d, and this one knows the formats up to %d: install the newer one again",
				names[i], ErrNewer, v, Version)
		}
		state.Number = seen.start.Number + unread
		state.Host, state.Machine = seen.start.Host, seen.start.Machine
		if seen.executed {
			state.Number++
		}
		if newest {
			state.Interrupted = append(seen.pending(), seen.open...)
		}
		return state, nil
	}
	anchor, err := loadAnchor(runs)
	if err != nil {
		return State{}, err
	}
	state.Number = anchor.Number + unread
	if state.LastHash == "" {
		state.LastHash, state.last = anchor.Hash, head{anchor.LastRun, math.MaxInt, anchor.Hash}
	}
	state.LastRun = max(state.LastRun, anchor.LastRun)
	return state, nil
}

// readOwn returns the content of a file that no other user can have written.
func readOwn(runs fsys.ReadDir, name string) ([]byte, error) {
	info, err := runs.Lstat(name)
	if err == nil {
		err = own.Gyrum().CheckFile(name, info)
	}
	if err != nil {
		return nil, err
	}
	return readAll(runs, name)
}

// runScan is what the next run has to know of an earlier run.
type runScan struct {
	hash     string // of the last record in the chain, empty when there is none
	records  int    // how many are in the chain
	start    *Start // nil if it cannot be read
	executed bool
	open     []drift.Interrupted // intents without an outcome
	// handled are the resources that the run acted on or found in sync. untouched are those that it had to leave as
	// they were.
	handled, untouched map[string]bool
	ended              bool
}

// pending lists interrupted actions of earlier runs that this run got as its task and did not handle: it did not
// observe the resource, it had to leave the resource as it was, or it was interrupted itself before it came to the
// resource. Without this list, a second interruption would hide the first.
func (s *runScan) pending() []drift.Interrupted {
	pending := slices.Clone(s.start.Carried)
	for _, cut := range s.start.Interrupted {
		id := cut.Resource
		if !s.handled[id] && (s.untouched[id] || !s.ended) && !slices.Contains(pending, cut) {
			pending = append(pending, cut)
		}
	}
	return pending
}

// itemOf returns the number of the item that a record is about.
func itemOf(record canonical.Object) int {
	n, _ := strconv.Atoi(string(record.Get("item"))) // the number is whole
	return n
}

// scanEnded returns what scanRun does, and false if that needs all records. If the head names a run's end, all its records were on disk
// before, and each intent has an outcome. Then the first record and the last one tell the rest.
func scanEnded(run string, raw []byte, newest head) (seen runScan, ok bool) {
	first, rest, _ := bytes.Cut(raw, []byte{'\n'})
	complete := bytes.TrimSuffix(rest, []byte{'\n'})
	last := complete[bytes.LastIndexByte(complete, '\n')+1:]
	if newest.Run != run || !bytes.HasPrefix(last, []byte(`{"end":`)) || canonical.Digest(last) != newest.Hash {
		return seen, false
	}
	seen = runScan{hash: newest.Hash, records: newest.Seq + 1, ended: true, executed: bytes.Contains(raw, []byte("\n{\"intent\":"))}
	if json.Unmarshal(canonical.Members(first).Get("start"), &seen.start) != nil || seen.start == nil {
		return seen, false
	}
	return seen, len(seen.start.Interrupted)+len(seen.start.Carried) == 0 // otherwise the state depends on what the run handled
}

// scanRun follows the chain through a run. It ignores lines outside the chain. A full disk or a power cut left them,
// and they were never durable.
func scanRun(run string, raw []byte) runScan {
	seen := runScan{handled: map[string]bool{}, untouched: map[string]bool{}}
	begun := map[int]drift.Interrupted{}
	complete, _ := lines(raw)
	for _, line := range complete {
		if seen.hash != "" && !bytes.Contains(line, []byte(`,"prev":"`+seen.hash+`",`)) {
			continue
		}
		if line[0] != '{' || line[len(line)-1] != '}' {
			continue
		}
		seen.hash = canonical.Digest(line)
		seen.records++
		if bytes.HasPrefix(line, []byte(`{"end":`)) {
			seen.ended = true
			continue
		}
		record := canonical.Members(line)
		if raw := record.Get("start"); raw != nil && seen.start == nil {
			if json.Unmarshal(raw, &seen.start) != nil {
				seen.start = nil
			}
			continue
		}
		if intent := canonical.Members(record.Get("intent")); intent != nil {
			id := intent.Text("resource")
			seen.executed, seen.handled[id] = true, true
			begun[itemOf(intent)] = drift.Interrupted{RunID: run, Resource: id, Verb: drift.Verb(canonical.Members(intent.Get("action")).Text("verb"))}
		}
		if outcome := canonical.Members(record.Get("outcome")); outcome != nil {
			if id := outcome.Text("resource"); string(outcome.Get("left")) == "true" {
				seen.untouched[id] = true
			} else {
				seen.handled[id] = true
			}
			delete(begun, itemOf(outcome))
		}
	}
	for _, item := range slices.Sorted(maps.Keys(begun)) {
		seen.open = append(seen.open, begun[item])
	}
	return seen
}
