package change_test

import (
	"cmp"
	"flag"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/seed"
)

func init() { seed.Rapid() }

// The test draws sequences of edits and commands, and judges six properties by what the model host has, not by gyrum's records:
//
//  1. After an apply that converges, the host equals one that only ever had the last catalog, or gyrum has named each difference.
//     A file that is exactly as gyrum has created it may not be such a difference.
//  2. After a failed apply, nothing that it has pruned is missing if the failure concerns its service or its
//     successor, except for access. After an unrelated failure, only a unit whose port is vacant
//     returns.
//  3. After an undo that lists no exception, the host is as before the run, with the data that was written since.
//  4. No apply, cleanup, undo or advice removes what gyrum has not created, unless an undo names it, and no apply
//     or cleanup the last key of the administrator.
//  5. After the undo of a failed attempt, no further undo stops the repaired service unless it is
//     overruled.
//  6. No undo changes what a later successful apply has left, unless it is overruled.
func TestAHostDependsOnItsCatalogAndNotOnItsHistory(t *testing.T) {
	changetest.NeedRoot(t)
	store := changetest.Plugins(t)
	switch {
	case seed.Full():
		for batch := range uint64(20) { // a failure ends only its batch
			t.Run(fmt.Sprint(batch), func(t *testing.T) {
				setFlag(t, "rapid.seed", fmt.Sprint(seed.Value()+batch*1_000_000))
				checkSequences(t, store, 100)
			})
		}
	case testing.Short():
		checkSequences(t, store, 4)
	default:
		checkSequences(t, store, 50)
	}
}

func setFlag(t *testing.T, name, value string) {
	if err := flag.Set(name, value); err != nil {
		t.Fatal(err)
	}
}

// checkSequences draws some sequences, or as many as -rapid.checks asks for.
func checkSequences(t *testing.T, store *plugin.Store, sequences int) {
	checks := flag.Lookup("rapid.checks")
	if checks.Value.String() == checks.DefValue {
		setFlag(t, checks.Name, strconv.Itoa(sequences))
	}
	rapid.Check(t, func(r *rapid.T) {
		s := newSequence(sequenceT{TB: t, rapid: r}, store)
		s.addKind("site")
		for range rapid.IntRange(0, 2).Draw(r, "entries") {
			s.add()
		}
		s.apply()
		for range rapid.IntRange(2, 5).Draw(r, "rounds") {
			for range rapid.IntRange(1, 3).Draw(r, "edits") {
				s.edit()
			}
			s.command()
		}
		s.correct()
		s.apply()
	})
}

// sequenceT removes the files of a sequence at its end, and not at that of the whole test.
type sequenceT struct {
	testing.TB
	rapid *rapid.T
}

func (t sequenceT) Cleanup(f func()) { t.rapid.Cleanup(f) }

func (t sequenceT) TempDir() string {
	dir, err := os.MkdirTemp("", "sequence")
	if err != nil {
		t.rapid.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	return dir
}

// sequence is a host with its catalog, and what their administrator knows about both.
type sequence struct {
	*rapid.T
	host              *changetest.Machine
	catalog, settings string
	restartsNginx     bool
	entries           []entry
	// commits has the entries of each earlier apply.
	commits [][]entry
	ports   int
	// runs has the ids of the applies that have changed the host.
	runs []string

	// blank is the host before the first apply.
	blank hostFacts
	// edits counts the manual edits. What they add has the word "mine".
	edits int
	// declared has all subjects of any catalog so far, and listed is the output of all cleanups.
	declared map[string]bool
	listed   string
	// beforeRun is the host before the last run that changed it. It is nil after a manual edit.
	beforeRun hostFacts
	// portsBefore and failedBefore describe the units before the last apply.
	portsBefore  map[string]string
	failedBefore map[string]bool
	// work has the successful apply that has last changed each subject, and the state that it left.
	work map[string]work
}

type work struct{ run, state string }

func newSequence(t sequenceT, store *plugin.Store) *sequence {
	s := &sequence{T: t.rapid, catalog: t.TempDir(), declared: map[string]bool{}, work: map[string]work{}}
	s.settings = draw(s, "settings", "prune: true\n", "prune: true\n"+onOutage)
	s.restartsNginx = rapid.Bool().Draw(s.T, "restarts nginx")
	sudoers := draw(s, "sudoers", "ann ALL=(ALL) NOPASSWD: ALL\n", "User_Alias ADMINS = ann\nADMINS ALL=(ALL) NOPASSWD: ALL\n")
	s.host = newServer(t, store, sudoers, draw(s, "own keys", publicKey("own")+"\n", ""))
	s.blank = factsOf(s.host)
	return s
}

func draw[V any](s *sequence, what string, from ...V) V {
	return rapid.SampledFrom(from).Draw(s.T, what)
}

// freeName returns a name that no entry of a kind has, or "".
func (s *sequence) freeName(kind string) string {
	free := slices.DeleteFunc([]string{"red", "blue", "green"}, func(name string) bool {
		return slices.ContainsFunc(s.entries, func(e entry) bool { return e.kind == kind && e.name == name })
	})
	if len(free) == 0 {
		return ""
	}
	return draw(s, "name", free...)
}

func (s *sequence) add() { s.addKind(draw(s, "kind", entryKinds...)) }

func (s *sequence) addKind(kind string) {
	if name := s.freeName(kind); name != "" {
		s.ports++
		e := entry{kind: kind, name: name, role: draw(s, "role", "a", "b"), port: 8000 + s.ports}
		switch kind {
		case "account":
			e.hasGroups = draw(s, "groups", true, false)
		case "path":
			e.shape = draw(s, "shape", shapes...)
		}
		s.entries = append(s.entries, e)
	}
}

// edit changes the catalog or the host as a person would.
func (s *sequence) edit() {
	how := draw(s, "edit", "typo", "delete", "rename", "by hand", "add", "change", "delete", "move", "revert",
		"failure", "correct", "keep an edit", "delete a field", "change a kind")
	if len(s.entries) == 0 || how == "add" {
		s.add()
		return
	}
	i := rapid.IntRange(0, len(s.entries)-1).Draw(s.T, "entry")
	switch e := &s.entries[i]; how {
	case "delete":
		s.entries = slices.Delete(s.entries, i, i+1)
	case "change":
		e.version++
	case "rename":
		e.name = cmp.Or(s.freeName(e.kind), e.name)
	case "move":
		e.role = map[string]string{"a": "b", "b": "a"}[e.role]
	case "revert":
		s.entries = slices.Clone(draw(s, "commit", s.commits...))
	case "typo":
		if e.kind != "site" && e.kind != "unit" {
			s.addKind("site")
			e = &s.entries[len(s.entries)-1]
		}
		e.hasTypo = true
	case "failure":
		s.addKind("failure")
	case "correct":
		s.correct()
	case "by hand":
		s.editByHand(*e)
	case "keep an edit":
		s.keepEdit(s.applied(draw(s, "kind", "site", "file")))
	case "delete a field":
		s.applied("account").hasGroups = false
	case "change a kind":
		s.applied("path").shape = draw(s, "shape", shapes...)
	}
}

// applied returns an entry of a kind that an apply has seen. It adds one if there is none.
func (s *sequence) applied(kind string) *entry {
	isOfKind := func(e entry) bool { return e.kind == kind }
	if !slices.ContainsFunc(s.entries, isOfKind) {
		s.addKind(kind)
		s.apply()
	}
	return &s.entries[slices.IndexFunc(s.entries, isOfKind)]
}

// keepEdit edits the file of an entry on the host, takes that into the catalog, and applies.
func (s *sequence) keepEdit(e *entry) {
	file, content := e.ownFile()
	if s.host.Content(file) != content {
		return
	}

	const edit = "\n# kept\n"
	s.Logf("kept: an edit of %s", file)
	appendTo(s.host, file, edit)
	e.kept += edit
	s.beforeRun = nil
	s.apply()
}

// correct removes the causes of failures from the catalog.
func (s *sequence) correct() {
	s.entries = slices.DeleteFunc(s.entries, func(e entry) bool { return e.kind == "failure" })
	for i := range s.entries {
		s.entries[i].hasTypo = false
	}
}

// editByHand adds a line to one of an entry's files, or a file to its directory.
func (s *sequence) editByHand(e entry) {
	_, subjects := e.declare()
	if len(subjects) == 0 {
		return
	}
	before, subject := factsOf(s.host), draw(s, "subject", subjects...)
	file, _, isPart := strings.Cut(subject, " ")
	s.Logf("by hand: %s", subject)
	s.edits++
	own := fmt.Sprint("mine", s.edits)
	switch {
	case isPart && isAccess(subject):
		appendTo(s.host, file, publicKey(own)+"\n")
	case isPart:
		appendTo(s.host, file, own+"=1\n")
	case strings.HasPrefix(before[subject], fsys.KindDirectory):
		s.host.FS.AddFile(file+"/"+own, "data", 0o644)
	case strings.HasPrefix(before[subject], fsys.KindFile):
		appendTo(s.host, file, "\n# "+own+"\n")
	}
	s.beforeRun = nil
}

func (s *sequence) command() {
	switch draw(s, "command", "apply", "try and revert", "apply", "apply and undo", "apply", "only", "cleanup", "undo",
		"undo an older run", "write and undo", "revoke and undo", "fail twice", "undo after later work") {
	case "apply":
		s.apply()
	case "apply and undo":
		s.apply()
		s.undo()
	case "try and revert":
		earlier := slices.Clone(s.entries)
		s.addKind(draw(s, "kind", "key", "guest", "unit", "site", "line", "account"))
		s.apply()
		s.undo()
		s.entries = earlier
		s.apply()
	case "only":
		s.apply(draw(s, "only", "a", "b", "file"))
	case "cleanup":
		before := factsOf(s.host)
		r := s.do(confirmed(change.Cleanup))
		s.listed += r.text
		s.judgeRemovals(before, r)
	case "undo":
		s.undo()
	case "undo an older run":
		s.undoOlder(draw(s, "run", s.runs...))
	case "write and undo":
		s.addKind("site")
		s.apply()
		s.writeIntoNewDirectories()
		s.undo()
	case "revoke and undo":
		s.applied("guest")
		s.addKind("guest")
		s.apply()
		added := s.runs[len(s.runs)-1]

		revoked := slices.IndexFunc(s.entries, func(e entry) bool { return e.kind == "guest" })
		s.entries = slices.Delete(s.entries, revoked, revoked+1)
		s.apply()
		s.undoOlder(added)
	case "fail twice":
		s.failTwice()
	case "undo after later work":
		kind := draw(s, "kind", "guest", "line", "setting")
		s.addKind(kind)
		s.apply()
		added := s.runs[len(s.runs)-1]

		s.addKind(kind)
		s.apply()
		s.undoOlder(added)
	}
}

// failTwice breaks a service in two ways, undoes the first attempt, and then tries the undos that
// remain. The failing command keeps the first undo from being automatic.
func (s *sequence) failTwice() {
	s.correct()
	s.applied("unit")
	s.apply()
	at := slices.IndexFunc(s.entries, func(e entry) bool { return e.kind == "unit" })
	unit := s.entries[at].name + ".service"
	if !s.host.Runs(unit) {
		return
	}

	settings := s.settings
	s.settings = "prune: true\n"
	s.entries[at].hasTypo = true
	s.apply()
	first := s.runs[len(s.runs)-1]
	s.entries[at].version++
	s.apply()
	second := s.runs[len(s.runs)-1]
	s.settings = settings

	for _, run := range []string{first, draw(s, "next undo", second, "last")} {
		r := s.do(undoOf(run))
		if !s.host.Runs(unit) {
			s.Fatalf("property 5: %s is down after the undo of %s: %s", unit, run, r.text)
		}
	}
}

// writeIntoNewDirectories adds a file to each directory that the last run has created. An undo must
// leave both.
func (s *sequence) writeIntoNewDirectories() {
	now := factsOf(s.host)
	for _, dir := range differences(s.beforeRun, now) {
		isNew := s.beforeRun != nil && s.beforeRun[dir] == "" && strings.HasPrefix(now[dir], fsys.KindDirectory)
		if !isNew {
			continue
		}

		s.Logf("a service writes into %s", dir)
		upload := dir + "/mine"
		s.host.FS.AddFile(upload, "data", 0o644)
		s.beforeRun[dir] = now[dir]
		s.beforeRun[upload] = factsOf(s.host)[upload]
	}
}

// undoOlder undoes any run. That may fail, since later runs may have put something in its way.
func (s *sequence) undoOlder(run string) {
	before := factsOf(s.host)
	later := maps.Clone(s.work)
	r := s.do(undoOf(run))
	s.judgeLaterWork(run, later, before)
	if s.objectsToEdit(r) || r.IsRefused {
		r = s.do(overruling(run))
	}
	s.judgeForeign(before, r)
}

// objectsToEdit reports whether an undo was refused for a manual edit, of which there must be one.
func (s *sequence) objectsToEdit(r result) bool {
	objects := slices.Contains(r.Objections, "discard a manual edit")
	facts := fmt.Sprint(factsOf(s.host))
	if objects && !strings.Contains(facts, "mine") && !strings.Contains(facts, "# kept") {
		s.Fatalf("nobody has edited a file: %s", r.text)
	}
	return objects
}

// noteWork remembers what a successful apply has changed, unless it has overwritten a manual edit.
func (s *sequence) noteWork(q change.Request, before hostFacts, r result) {
	now := factsOf(s.host)
	for _, subject := range differences(before, now) {
		delete(s.work, subject)
		if q.Kind == change.Apply && r.code == drift.ExitOK && !strings.Contains(before[subject], "mine") {
			s.work[subject] = work{r.run(), now[subject]}
		}
	}
}

// do writes the catalog, and executes a request.
func (s *sequence) do(q change.Request) result {
	if err := writeCatalog(s.catalog, s.settings, s.restartsNginx, s.entries); err != nil {
		s.Fatal(err)
	}
	maps.Copy(s.declared, s.subjects())
	before := factsOf(s.host)
	r := resultOf(s.Context(), s.host.Runner(s.catalog, terminal), q)
	s.Logf("%s %v of %+v: exit code %d\n%s", q.Kind, q.Selection.Only, s.entries, r.code, r.text)
	if strings.Contains(r.text, "force: true") {
		s.Fatal("property 4: the advice would delete data")
	}

	s.noteWork(q, before, r)
	if r.Result != nil && len(r.Result.Executed.Items) > 0 {
		s.beforeRun = before
		if q.Kind == change.Apply {
			s.runs = append(s.runs, r.Result.Executed.RunID)
		}
	}
	if r.Reverted || len(differences(before, factsOf(s.host))) == 0 { // it is not the model's business which run is the last one then
		s.beforeRun = nil
	}
	return r
}

// subjects returns those of the present catalog.
func (s *sequence) subjects() map[string]bool {
	all := map[string]bool{motd: true, changetest.Sites + "/default.conf": true}
	for _, e := range s.entries {
		_, subjects := e.declare()
		for _, subject := range subjects {
			all[subject] = true
		}
	}
	return all
}

func (s *sequence) apply(only ...string) {
	s.commits = append(s.commits, slices.Clone(s.entries))
	q := apply()
	q.Selection.Only = only
	s.portsBefore = s.host.Ports()
	s.failedBefore = map[string]bool{}
	for unit, state := range s.host.Units.State() {
		s.failedBefore[unit] = strings.Contains(state, "failed")
	}
	before := factsOf(s.host)
	r := s.do(q)
	if r.Result == nil {
		s.Fatalf("the apply has not begun: %s", r.text)
	}
	if r.Reverted {
		s.judgeUndo(before, r)
		return
	}
	s.judgeRemovals(before, r)
	mustFail := slices.ContainsFunc(s.entries, func(e entry) bool { return e.hasTypo || e.kind == "failure" })
	for subject, state := range before { // an edited site stays, and may have the port of its successor
		mustFail = mustFail || path.Dir(subject) == changetest.Sites && !s.subjects()[subject] && strings.Contains(state, "mine")
	}
	mustFail = mustFail || s.hasEditInTheWay(before)
	switch {
	case r.code != drift.ExitOK && !mustFail && only == nil:
		s.Fatal("a correct catalog is refused")
	case r.code != drift.ExitOK:
		s.judgeFailure(before, r)
	case only == nil:
		s.judgeConvergence()
	}
}

// hasEditInTheWay reports whether a path is to change its kind, but has something of the
// administrator.
func (s *sequence) hasEditInTheWay(facts hostFacts) bool {
	for subject, state := range facts {
		isOfPath := strings.HasPrefix(subject, "/srv/path-")
		if isOfPath && strings.Contains(subject+state, "mine") {
			return true
		}
	}
	return false
}

func (s *sequence) undo() {
	before := s.beforeRun
	if before == nil {
		return
	}
	hadTypo := slices.ContainsFunc(slices.Collect(maps.Values(before)), func(state string) bool { return strings.Contains(state, changetest.Broken) })
	beforeUndo := factsOf(s.host)
	r := s.do(undoOf("last"))
	if r.IsRefused && (hadTypo || s.objectsToEdit(r)) {
		r = s.do(overruling(r.Undoes.RunID))
	}
	s.judgeForeign(beforeUndo, r)
	if r.code == drift.ExitOK || r.Remains() != "" {
		s.judgeUndo(before, r)
	} else if !hadTypo && len(r.Lost) == 0 {
		s.Fatal("property 3: the undo has failed without a cause")
	}
}
