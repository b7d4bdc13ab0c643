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

	"gyrum.ai/cmd/gyrum/internal/change"
	"gyrum.ai/cmd/gyrum/internal/change/changetest"
	"gyrum.ai/engine"
	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/drift/canonical"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/seed"
)

func init() { seed.Rapid() }

// The test draws sequences of edits and commands, and judges four properties by what the model host has, not by gyrum's records:
//
//  1. After an apply that converges, the host equals one that only ever had the last catalog, or gyrum has named each difference.
//     A file that is exactly as gyrum has created it may not be such a difference.
//  2. After a failed apply, nothing that it has pruned is missing, except for access, which does not return.
//  3. After an undo that lists no exception, the host is as before the run.
//  4. No apply, cleanup or advice removes what gyrum has not created, and no apply or cleanup the last key of the administrator.
func TestAHostDependsOnItsCatalogAndNotOnItsHistory(t *testing.T) {
	store := changetest.Plugins(t)
	switch {
	case seed.Full():
		for batch := range uint64(20) { // a failure ends only its batch
			t.Run(fmt.Sprint(batch), func(t *testing.T) {
				setFlag(t, "rapid.seed", fmt.Sprint(seed.Value()+batch*1_000_000))
				checkSequences(t, store, 500)
			})
		}
	case testing.Short():
		checkSequences(t, store, 4)
	default:
		checkSequences(t, store, 12)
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

	// blank is the host before the first apply.
	blank hostFacts
	// edits counts the manual edits. What they add has the word "mine".
	edits int
	// declared has all subjects of any catalog so far, and listed is the output of all cleanups.
	declared map[string]bool
	listed   string
	// beforeRun is the host before the last run that changed it. It is nil after a manual edit.
	beforeRun hostFacts
}

func newSequence(t sequenceT, store *plugin.Store) *sequence {
	s := &sequence{T: t.rapid, catalog: t.TempDir(), declared: map[string]bool{}}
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
		s.entries = append(s.entries, entry{kind: kind, name: name, role: draw(s, "role", "a", "b"), port: 8000 + s.ports})
	}
}

// edit changes the catalog or the host as a person would.
func (s *sequence) edit() {
	how := draw(s, "edit", "typo", "delete", "rename", "by hand", "add", "change", "delete", "move", "revert", "failure", "correct")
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
	}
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
	switch draw(s, "command", "apply", "try and revert", "apply", "apply and undo", "apply", "only", "cleanup", "undo") {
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
	if r.Result != nil && len(r.Result.Executed.Items) > 0 {
		s.beforeRun = before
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
	switch {
	case r.code != drift.ExitOK && !mustFail && only == nil:
		s.Fatal("a correct catalog is refused")
	case r.code != drift.ExitOK:
		s.judgeFailure(before, r)
	case only == nil:
		s.judgeConvergence()
	}
}

func (s *sequence) undo() {
	before := s.beforeRun
	if before == nil {
		return
	}
	hadTypo := slices.ContainsFunc(slices.Collect(maps.Values(before)), func(state string) bool { return strings.Contains(state, changetest.Broken) })
	r := s.do(undoOf("last"))
	if r.code == drift.ExitOK {
		s.judgeUndo(before, r)
	} else if !hadTypo && len(r.Lost) == 0 {
		s.Fatal("property 3: the undo has failed without a cause")
	}
}

// judgeConvergence judges the first property, and the advice of the fourth.
func (s *sequence) judgeConvergence() {
	e, err := engine.Open(s.host.Runner(s.catalog, terminal).Config)
	if err != nil {
		s.Fatal(err)
	}
	defer e.Close()
	left, err := e.Leftovers(s.Context())
	if err != nil {
		s.Fatal(err)
	}
	named := s.listed + strings.Join(left.Dropped, "\n")
	for _, access := range left.Access {
		named += "\n" + access.ID
		wasDeclared := slices.ContainsFunc(slices.Collect(maps.Keys(s.declared)), func(subject string) bool { return isNamedIn(access.ID, subject) })
		if !wasDeclared {
			s.Fatalf("property 4: the check advises removing %s, which no catalog has declared", access.ID)
		}
	}
	now, wanted := factsOf(s.host), s.subjects()
	for subject := range wanted {
		if now[subject] == "" {
			s.Fatalf("property 1: %s is missing", subject)
		}
	}
	for _, subject := range differences(s.blank, now) {
		isEdited := strings.Contains(now[subject], "mine") || strings.Contains(subject, "mine")
		holdsData := slices.ContainsFunc(slices.Collect(maps.Keys(now)), func(other string) bool { return path.Dir(other) == subject })
		switch {
		case wanted[subject] || !s.declared[subject] && isEdited || holdsData:
		case !isNamedIn(named, subject):
			s.Fatalf("property 1: %s is %q, and gyrum names only %q", subject, now[subject], named)
		case strings.HasPrefix(now[subject], fsys.KindFile) && !isEdited && s.listed == "":
			s.Fatalf("property 1: %s stays, although it is as gyrum has written it", subject)
		}
	}
}

// judgeFailure judges the second property.
func (s *sequence) judgeFailure(before hostFacts, r result) {
	now, wanted := factsOf(s.host), s.subjects()
	for _, subject := range differences(before, now) {
		isMissing := before[subject] != "" && !wanted[subject] && !isAccess(subject)
		if isMissing && !s.cannotReturn(subject, before, r) {
			s.Fatalf("property 2: %s was %q, and is %q", subject, before[subject], now[subject])
		}
	}
	for _, it := range r.Result.Executed.Items {
		key := canonical.Members(it.Declared)
		isRevoked := it.Pruned != "" && it.Resource.Type == "ssh_key" && it.Result.Status == drift.Applied
		if isRevoked && strings.Contains(s.host.Content("/home/"+key.Text("user")+"/.ssh/authorized_keys"), key.Text("key")) {
			s.Fatalf("property 2: %s works again", it.Pruned)
		}
	}
	if why := s.host.NginxError(); why != "" {
		s.Fatalf("property 2: nginx would not start: %s", why)
	}
}

// cannotReturn reports whether gyrum has named a site whose port another one has by now, or a unit whose file is broken.
func (s *sequence) cannotReturn(subject string, before hostFacts, r result) bool {
	_, content, _ := strings.Cut(before[subject], `"`)
	old := host.PathChange{Path: subject, Content: []byte(strings.ReplaceAll(content, `\n`, "\n"))}
	_, notBack, _ := strings.Cut(r.text, "could not be put back")
	hasObstacle := s.host.NginxError(old) != "" || s.host.Units.Exits(subject)
	return hasObstacle && strings.Contains(notBack, subject)
}

// judgeUndo judges the third property.
func (s *sequence) judgeUndo(before hostFacts, r result) {
	now := factsOf(s.host)
	for _, subject := range differences(before, now) {
		if !isNamedIn(strings.Join(r.Lost, "\n"), subject) {
			s.Fatalf("property 3: %s was %q, and is %q", subject, before[subject], now[subject])
		}
	}
}

// judgeRemovals judges the fourth property after an apply or a cleanup.
func (s *sequence) judgeRemovals(before hostFacts, r result) {
	now, wanted := factsOf(s.host), s.subjects()
	for _, subject := range differences(before, now) {
		isForeign := s.blank[subject] != "" || strings.Contains(subject+before[subject], "mine")
		if isForeign && now[subject] == "" && !wanted[subject] {
			s.Fatalf("property 4: %s was removed: %s", subject, r.text)
		}
	}
	hadKey := slices.ContainsFunc(slices.Collect(maps.Keys(before)), func(subject string) bool { return strings.HasPrefix(subject, annsKeys) })
	if hadKey && s.host.Content(annsKeys) == "" {
		s.Fatal("property 4: the only administrator has lost her last key")
	}
}
