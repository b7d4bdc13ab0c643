package journal

import (
	"fmt"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/canonical"
)

// Damage is one place where the journal differs from what was written.
type Damage struct {
	RunID string `json:"run_id"`
	// Line counts from 1; 0 means the run as a whole.
	Line int    `json:"line"`
	Text string `json:"text"`
}

// String returns the damage as one line for people.
func (d Damage) String() string {
	if d.Line == 0 {
		return fmt.Sprintf("run %s: %s", d.RunID, d.Text)
	}
	return fmt.Sprintf("run %s, line %d: %s", d.RunID, d.Line, d.Text)
}

// Verdict is the result of Verify.
type Verdict struct {
	// Runs and Records count what is in the chain.
	Runs    int `json:"runs"`
	Records int `json:"records"`
	// Removed counts the runs that the retention removed.
	Removed int `json:"removed"`
	// Head is the digest of the newest record. Keep it elsewhere and give it to a later Verify as the anchor: it
	// proves that everything up to here is unchanged.
	Head string `json:"head"`
	// Anchored is set if the given anchor was found in the chain.
	Anchored bool `json:"anchored"`
	// Cut counts the unfinished lines that a power cut or a full disk left at the end of a run. They are not damage.
	Cut    int      `json:"cut"`
	Damage []Damage `json:"damage"`

	newest  head   // what the head file names
	found   bool   // whether that record is in the chain
	last    string // the newest run
	version int    // of its records
}

// Verify follows the chain through all runs. It finds records that were changed, removed or reordered, and runs that
// were removed. The head file shows whether the newest part was removed. But whoever can write all files can make a journal that
// fits together. To find that too, give an anchor: the Head of an earlier Verify that was kept elsewhere. Do not verify while an
// apply runs.
func Verify(system fsys.ReadFS, dir, anchor string) (*Verdict, error) {
	v := &Verdict{Damage: []Damage{}}
	runs, names, err := openRuns(system, dir, nil)
	if err != nil {
		return nil, err
	}
	if runs == nil {
		return v, nil
	}
	defer runs.Close()
	before, err := loadAnchor(runs)
	if err != nil {
		return nil, fmt.Errorf("state directory: %s: %w", dir, err)
	}
	if v.newest, err = loadHead(runs); err != nil {
		return nil, fmt.Errorf("state directory: %s: %w", dir, err)
	}
	v.Removed, v.Head, v.found = before.Runs, before.Hash, v.newest.Run <= before.LastRun // a power cut can leave such an old head
	v.Anchored = anchor != "" && anchor == before.Hash
	for _, name := range names {
		id, isRun := runID(name)
		if !isRun || id <= before.LastRun { // the retention was interrupted before it removed this run
			continue
		}
		raw, err := readAll(runs, name)
		if err != nil {
			return nil, fmt.Errorf("run %s: %w", id, err)
		}
		v.checkRun(id, decodeRun(raw), anchor)
	}
	if err := drift.CheckVersion(v.version, Version); err != nil && len(v.Damage) == 0 {
		return nil, fmt.Errorf("run %s: %w", v.last, err)
	}
	if !v.found && v.newest.Hash != "" {
		v.Damage = append(v.Damage, Damage{v.newest.Run, 0, fmt.Sprintf("its record %d (%s) was removed or changed, and all after it could be missing",
			v.newest.Seq, short(v.newest.Hash))})
	} else if v.newest.Hash == "" && v.version > 1 {
		v.Damage = append(v.Damage, Damage{v.last, 0, fmt.Sprintf("%s/%s is missing or damaged, so the newest records could be missing too",
			runsName, headName)})
	}
	return v, nil
}

// checkRun checks one run against the chain so far.
//
// A line that is not a record was left by a full disk or a power cut. It was not durable, or the next record would
// continue it. If a record does not continue the line before it, a power cut explains that only if the missing
// records were not durable yet.
//
// loose is the number of the last line if it is complete and not a record, and 0 otherwise.
func (v *Verdict) checkRun(id string, run decodedRun, anchor string) (loose int) {
	if run.torn {
		v.Cut++
	}
	next := 0 // the number that the next record must have
	for i, line := range run.lines {
		rec, ok := line.Record, line.ok
		if loose = 0; !ok {
			loose = i + 1
		}
		chained := ok && rec.Prev == v.Head && rec.Run == id && rec.Seq == next
		if !ok || !chained && next > 0 && rec.Run == id && rec.Seq > next && rec.Synced <= next {
			v.Cut++
			continue
		}
		if !chained {
			text := fmt.Sprintf("it continues record %s, but the record before it is %s: a record was changed, removed or moved",
				short(rec.Prev), short(v.Head))
			v.Damage = append(v.Damage, Damage{id, i + 1, text})
		}
		next = rec.Seq + 1
		v.Head = canonical.Digest(line.raw)
		v.Records++
		v.found = v.found || v.Head == v.newest.Hash
		if rec.Start != nil {
			v.last, v.version = id, rec.Start.Version
		}
		v.Anchored = v.Anchored || anchor == v.Head
	}
	if next > 0 {
		v.Runs++
	}
	return loose
}

// damageOf checks the records of one run among themselves.
func damageOf(id string, run decodedRun) []Damage {
	v := &Verdict{}
	for _, line := range run.lines {
		if line.ok {
			v.Head = line.Prev // the runs before may be as they like
			break
		}
	}
	if loose := v.checkRun(id, run, ""); loose > 0 {
		v.Damage = append(v.Damage, Damage{id, loose, "it is not a record"})
	}
	return v.Damage
}

// short returns the beginning of a digest, for messages.
func short(hash string) string {
	if hash == "" {
		return "(none)"
	}
	return hash[:min(len(hash), len("sha256:")+12)]
}
