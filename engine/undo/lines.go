package undo

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/lines"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/util/canonical"
)

// linesOf returns the lines and blocks that a run has written or pruned. Everything else in a cleanup knows only their file.
func (f *facts) linesOf(log *journal.Log, types []drift.Type) (found []*thing) {
	takenBack := takenBackIn(log)
	types = withRecorded(types, log)
	for _, rec := range log.Records {
		e := rec.Effect
		if e == nil || e.Item < 0 || e.Item >= len(log.Items) || takenBack[e.Target] {
			continue
		}
		mayBeWritten := e.Name == "line_write" && e.Phase == "before"
		isPruned := e.Name == "line_remove" && e.Phase == "after" && e.Error == "" && log.Items[e.Item].Pruned != ""
		if !mayBeWritten && !isPruned {
			continue
		}
		if t := f.thingOf(log.Items[e.Item], types, true); t.traits != nil && t.traits.Render == drift.RenderLines {
			t.Kind, t.Name, t.gone = "", t.id, t.resource().Text("state") == "absent"
			found = append(found, t)
		}
	}
	return found
}

// droppedLines returns the lines that no manifest declares any more. Without the setting prune, a cleanup knows only their file, unless a
// manifest still declares something else of it.
func (c *Cleanup) droppedLines(logs []*journal.Log, types []drift.Type, declared func(drift.ThingKind, string) bool) (dropped []*thing) {
	known := c.on.knownLines(logs, types)
	present := map[string]*drift.Resource{}
	for i := range c.resources {
		present[c.resources[i].ID] = &c.resources[i]
	}

	for _, t := range known {
		c.followKeptEdit(t, known)
		res := t.builtIn()
		file, line := res.Text("path"), res.Text("line")
		isOwnThing := c.prunes || declared(drift.File, file)
		if t.gone || !isOwnThing || !t.isInFile() {
			continue
		}
		isEdited := present[t.id] != nil && c.on.abandons(present[t.id], res)
		isTakenOver := declared("", "the content of "+c.on.realPath(file)) || declared("", "the line "+line+" in "+c.on.realPath(file))
		if declared("", t.id) && !isEdited || isTakenOver || c.on.isDeclaredKey(res, declared) {
			continue
		}
		if isEdited {
			t.Name = fmt.Sprintf("the earlier line %q of %s", line, t.id)
		}
		dropped = append(dropped, t)
	}

	slices.SortFunc(dropped, func(a, b *thing) int {
		if a.id != b.id {
			return strings.Compare(a.id, b.id)
		}
		return strings.Compare(a.key(), b.key())
	})
	return dropped
}

// isDeclaredKey reports whether a resource is a line with an SSH key that an ssh_key declares.
func (f *facts) isDeclaredKey(r *drift.Resource, declared func(drift.ThingKind, string) bool) bool {
	line := r.Text("line")
	return sshdconfig.KeyBlob(line) != "" && hasDeclaredKey(f.logins().ownersOfKeys(r.Text("path")), line, declared)
}

// followKeptEdit gives a line or a block that has left its file the last declaration of its resource.
// After an edit that the catalog has taken over, gyrum has never written that text.
func (c *Cleanup) followKeptEdit(t *thing, known map[string]*thing) {
	if t.gone || c.lastRecords == nil || t.isInFile() {
		return
	}

	record, ok := c.lastRecords()[t.id]
	last := record.Resource(t.id)
	wasWritten := baseline.KeyOf(&last) != t.key() && known[baseline.KeyOf(&last)] != nil
	if ok && !wasWritten && last.Text("state") != "absent" && last.Text("path") == t.resource().Text("path") {
		t.Declared = last.Declared
		t.declaredAs = baseline.KeyOf(&last)
	}
}

func (a Applied) readBaseline() (*baseline.Baseline, error) {
	return cmp.Or(a.Baseline, new(baseline.File)).Read(a.facts().system, a.StateDir)
}

// lastRecords returns a function that reads the declarations which the host has last matched.
func (a Applied) lastRecords() func() map[string]baseline.Record {
	return sync.OnceValue(func() map[string]baseline.Record {
		b, err := a.readBaseline()
		if err != nil {
			return nil // gyrum then knows only what it has written
		}
		maps.Copy(b.Records, baseline.Seen{CacheDir: a.CacheDir, StateDir: a.StateDir}.Read(b))
		return b.Records
	})
}

// knownLines returns the lines and blocks that the runs have written, by thing.key.
func (f *facts) knownLines(logs []*journal.Log, types []drift.Type) map[string]*thing {
	known, latest, undone := map[string]*thing{}, map[string]*thing{}, undoneRuns(logs)
	for _, log := range logs {
		for _, t := range f.linesOf(log, types) {
			if t.pruned && undone[log.RunID] {
				continue
			}
			was := known[t.key()]
			if earlier := latest[t.id]; earlier != nil && !earlier.gone && !t.isNew() && f.overlapInFile(earlier.builtIn(), t.builtIn()) {
				replaced := *earlier
				was, earlier.gone = &replaced, !undone[log.RunID]
			}
			t.follow(was, false)
			known[t.key()], latest[t.id] = t, t
		}
	}
	return known
}

// abandons reports whether a resource no longer finds the line that it had in an earlier declaration.
func (f *facts) abandons(r, earlier *drift.Resource) bool {
	return earlier.Text("line") != "" && !f.overlapInFile(earlier, r)
}

// judgeLines plans the removal of dropped lines, or lists them.
func (c *Cleanup) judgeLines(dropped []*thing) {
	goingFiles, isPlanned := map[string]bool{}, map[string]bool{}
	for _, t := range c.planned {
		isPlanned[t.id] = true
		if t.Kind == drift.File {
			goingFiles[t.key()] = true
		}
	}

	isDeclared := hasID(c.resources)
	for _, t := range dropped {
		goesWithFile := goingFiles[c.on.realPath(t.resource().Text("path"))]
		if !goesWithFile && c.successors.of(t) == "" && c.judgeLine(t) {
			c.planLine(t, isDeclared(t.id) || isPlanned[t.id])
			isPlanned[t.id] = true
		}
	}
}

// judgeLine reports whether a dropped line can go. Otherwise, it lists the line.
func (c *Cleanup) judgeLine(t *thing) bool {
	why := ""
	switch {
	case !c.prunes && !t.isAdopted:
		why = "its file is still managed"
	case c.lastWayIn[t]:
		c.InUse.add(t.Name, noOtherAdministrator)
		c.edited = append(c.edited, t)
		return false
	case t.isCustom() || !t.isIntactLine():
		why = "gyrum cannot prove that nobody has changed it"
	}
	if why != "" {
		why += "; declare the line absent, and an apply removes it"
	}
	if !t.created {
		why = "it has replaced a line that was there before, and its value stays; to get the old value back, declare that"
	}
	if why != "" {
		c.Never.add(t.Name, why)
		c.edited = append(c.edited, t)
	}
	return why == ""
}

// planLine plans the removal of a line. isTaken is set if another resource has its id.
func (c *Cleanup) planLine(t *thing, isTaken bool) {
	declared := fieldsOf(t.Declared)
	for _, field := range []string{"match", "after", "before", "create", "validate"} { // match could find the lines of others
		delete(declared, field)
	}
	if line := t.resource().Text("line"); line != "" && isTaken {
		delete(declared, "id")
		declared["key"] = fmt.Sprintf("%.50s-old-%.8s", declared["key"], strings.TrimPrefix(canonical.Digest([]byte(line)), "sha256:"))
	}
	t.Declared, _ = canonical.Marshal(declared) // it was decoded from JSON
	t.strategy = drift.Redeclare
	c.planned = append(c.planned, t)
}

// isIntactLine reports whether the file has the line or the block exactly once, as gyrum wrote it. Of one with secrets, that is unknown.
func (t *thing) isIntactLine() bool {
	r := t.resource()
	text, err := t.on.sharedText(r.Text("path"))
	state := partOf(r).Inspect(text)
	return err == nil && r.Field("secrets") == nil && state.Managed == 1 && state.Same == 1
}

// isInFile reports whether the file may have the text of the line or the block. Another block with the same text does not count.
func (t *thing) isInFile() bool {
	r := t.resource()
	text, err := t.on.sharedText(r.Text("path"))
	if err != nil {
		return true
	}
	hasMarkers := r.Text("block") == "" || partOf(r).Inspect(text).Managed > 0
	return hasMarkers && containsLines(string(text), r.Text("line")+r.Text("block"))
}

func partOf(r *drift.Resource) lines.AfterBOM {
	if r.Text("block") != "" {
		return lines.AfterBOM{Part: lines.Block{Name: r.Text("key"), Comment: cmp.Or(r.Text("comment"), "#"), Text: r.Text("block")}}
	}
	return lines.AfterBOM{Part: lines.Rule{Line: r.Text("line")}}
}
