package change_test

import (
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/change"
	"gyrum.ai/app/change/changetest"
	"gyrum.ai/app/ui/exit"
	"gyrum.ai/engine"
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/seed"
)

// site is a host whose resources are in a temporary directory. In its texts, @ stands for that directory.
type site struct {
	t                          *testing.T
	store                      *plugin.Store
	root, catalog, state, host string
	roles                      map[string]string
	lastRun                    string
}

func newSite(t *testing.T, store *plugin.Store) *site {
	dir, err := os.MkdirTemp("", "site") // t.TempDir is private, and has the punctuation of the test's name
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { os.RemoveAll(dir) })
	s := &site{t: t, store: store, root: dir + "/root", catalog: dir + "/catalog", state: dir + "/state", host: "web", roles: map[string]string{}}
	s.must(os.Chmod(dir, 0o755))
	s.must(os.Mkdir(s.root, 0o755))
	s.write(s.catalog+"/catalog.yaml", "prune: true\n")
	s.do("role base: file keep")
	return s
}

func (s *site) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *site) write(file, content string) {
	s.must(os.MkdirAll(filepath.Dir(file), 0o755))
	s.must(os.WriteFile(file, []byte(content), 0o644))
}

// resource expands a short form, such as "file a" or "line conf one".
func (s *site) resource(short string) string {
	words := strings.Fields(short)
	owned := fmt.Sprintf(`owner: "%d", group: "%d"`, os.Getuid(), os.Getgid())
	switch words[0] {
	case "file":
		return fmt.Sprintf("{type: file, path: @/%s, content: declared, %s}", words[1], owned)
	case "empty":
		return fmt.Sprintf("{type: file, path: @/%s, content: '', %s}", words[1], owned)
	case "env":
		return fmt.Sprintf("{type: env, path: @/%s, vars: {A: b}, mode: '0644', %s}", words[1], owned)
	case "dir":
		return fmt.Sprintf("{type: directory, path: @/%s, %s}", words[1], owned)
	case "link":
		return fmt.Sprintf("{type: symlink, path: @/%s, target: %s, %s}", words[1], words[2], owned)
	case "line":
		return fmt.Sprintf("{type: line, path: @/%s, key: %s, line: %[2]s=1}", words[1], words[2])
	case "setting":
		return fmt.Sprintf(`{type: setting, path: @/%s, format: ini, key: %s, value: "1"}`, words[1], words[2])
	}
	return short
}

// do executes one step of a story.
func (s *site) do(step string) {
	s.t.Helper()
	verb, rest, _ := strings.Cut(step, " ")
	name, content, _ := strings.Cut(rest, " ")
	switch verb {
	case "role":
		s.declare(strings.TrimSuffix(name, ":"), content)
	case "leave":
		delete(s.roles, name)
		s.writeRecord()
	case "catalog":
		s.write(s.catalog+"/"+name, content)
	case "put":
		s.write(s.root+"/"+name, strings.ReplaceAll(content, "|", "\n"))
	case "rm":
		s.must(os.Remove(s.root + "/" + name))
	case "host":
		s.host = name
		s.writeRecord()
	case "adopt":
		adoptAll(s.t, s.config())
	case "forget":
		_, err := journal.Prune(fsys.System("/"), s.state, journal.Retention{MaxRuns: 1}, time.Now())
		s.must(err)
	case "is":
		if got := s.disk()[name]; got != strings.ReplaceAll(content, "|", "\n") {
			s.t.Fatalf("%s: it has %q", step, got)
		}
	case "has":
		s.wantPaths(rest)
	case "left":
		s.wantLeft(rest)
	default:
		s.change(verb, strings.Fields(strings.ReplaceAll(rest, "@", s.root)))
	}
}

func (s *site) declare(role, resources string) {
	manifest := "role: " + role + "\nversion: 1\nresources: [\n"
	for short := range strings.SplitSeq(resources, ";") {
		if strings.TrimSpace(short) != "" {
			manifest += "  " + s.resource(strings.TrimSpace(short)) + ",\n"
		}
	}
	s.roles[role] = resources
	s.write(s.catalog+"/host-roles/"+role+".yaml", strings.ReplaceAll(manifest, "@", s.root)+"]\n")
	s.writeRecord()
}

func (s *site) writeRecord() {
	roles := strings.Join(slices.Sorted(maps.Keys(s.roles)), ", ")
	s.write(s.catalog+"/hosts/"+s.host+".yaml", "name: "+s.host+"\nroles: ["+roles+"]\n")
}

func (s *site) config() engine.Config {
	return engine.Config{Catalog: s.catalog, Host: s.host, StateDir: s.state, Store: s.store, Endpoints: &host.Endpoints{}}
}

// change runs apply, undo or cleanup, and returns how many actions it executed. "refused" is an apply that must fail.
func (s *site) change(verb string, flags []string) int {
	s.t.Helper()
	q := map[string]change.Request{"apply": apply(), "refused": apply(), "undo": undoOf(s.lastRun), "cleanup": confirmed(change.Cleanup)}[verb]
	if verb == "failed-undo" {
		q = undoOf(s.lastRun)
	}
	q.Rename = true
	for _, flag := range flags {
		if term, isOnly := strings.CutPrefix(flag, "--only="); isOnly {
			q.Selection.Only = append(q.Selection.Only, term)
		} else {
			q.Selection.Skip = append(q.Selection.Skip, strings.TrimPrefix(flag, "--skip="))
		}
	}
	transcript := &changetest.Transcript{}
	outcome, err := change.Runner{Config: s.config(), Observer: transcript}.Do(s.t.Context(), q)
	if code, _ := exit.Split(err); (code != drift.ExitOK) != (verb == "refused" || verb == "failed-undo") {
		s.t.Fatalf("%s: exit code %d: %v\n%s", verb, code, err, transcript)
	}
	if outcome.Result == nil || len(outcome.Result.Executed.Items) == 0 {
		return 0
	}
	s.lastRun = outcome.Result.Executed.RunID
	return len(outcome.Result.Executed.Items)
}

// disk returns the content of each path below the root.
func (s *site) disk() map[string]string {
	contents := map[string]string{}
	s.must(filepath.WalkDir(s.root, func(file string, entry fs.DirEntry, err error) error {
		name, _ := filepath.Rel(s.root, file)
		switch {
		case err != nil || name == "." || name == "keep":
		case entry.IsDir():
			contents[name] = "directory"
		case entry.Type() == fs.ModeSymlink:
			contents[name], err = os.Readlink(file)
		default:
			raw, unread := os.ReadFile(file)
			contents[name], err = string(raw), unread
		}
		return err
	}))
	return contents
}

func (s *site) wantPaths(want string) {
	s.t.Helper()
	if got := strings.Join(slices.Sorted(maps.Keys(s.disk())), " "); got != want {
		s.t.Fatalf("the host has %q, want %q", got, want)
	}
}

// wantLeft compares what a check would count as left to a cleanup.
func (s *site) wantLeft(want string) {
	s.t.Helper()
	e, err := engine.Open(s.config())
	s.must(err)
	defer e.Close()
	left, err := e.Pruner().Leftovers(s.t.Context())
	s.must(err)
	if got := strings.ReplaceAll(strings.Join(left.Dropped, ", "), s.root, "@"); got != want {
		s.t.Fatalf("%q is left, want %q", got, want)
	}
}

var pruneStories = map[string][]string{
	"files, links and directories": {"role a: dir d; dir d/e; file d/e/f; link l d; env v; empty z", "apply", "role a:", "left", "apply", "has", "left",
		"undo", "has d d/e d/e/f l v z", "apply", "has", "left"},
	"a rename":                   {"role a: file old", "apply", "role a: file new", "apply", "has new", "undo", "has old", "apply", "has new"},
	"without the setting":        {"catalog catalog.yaml prune: false", "role a: file f", "apply", "role a:", "apply", "has f", "left file @/f"},
	"dropped before the setting": {"catalog catalog.yaml prune: false", "role a: file f", "apply", "role a:", "apply", "catalog catalog.yaml prune: true", "apply", "apply", "has f", "cleanup", "has"},
	"created before the setting": {"catalog catalog.yaml prune: false", "role a: file f", "apply", "catalog catalog.yaml prune: true", "apply", "role a:", "apply", "has"},
	"dropped while it was off":   {"role a: file f", "apply", "catalog catalog.yaml prune: false", "role a:", "apply", "catalog catalog.yaml prune: true", "apply", "has f"},
	"a role has left":            {"role a: file f", "apply", "leave a", "apply", "has f", "left file @/f", "role a:", "apply", "has f", "cleanup", "has"},
	"moved to another role":      {"role a: file f", "role b:", "apply", "role a:", "role b: file f", "apply", "has f", "role b:", "apply", "has"},
	"moved, and that role left":  {"role a: file f", "role b:", "apply", "role a:", "role b: file f", "apply", "leave b", "apply", "has f"},
	"one of two roles has left":  {"role a: file f", "role b: file f", "apply", "role a:", "leave b", "apply", "has f"},
	"another host":               {"role a: file f", "apply", "host db", "role a:", "apply", "apply", "has f"},
	"another catalog":            {"role a: file f", "apply", "leave base", "role other: file g", "role a: file h", "apply", "apply", "has f g h"},
	"an unreadable part": {"role a: file f", "apply", "role a:", "catalog hosts/other.yaml name: [", "apply", "has f",
		"catalog hosts/other.yaml {name: other, roles: []}", "apply", "has"},
	"--only and --skip": {"role a: file f; env v", "role b: file g", "apply", "role a:", "role b:", "apply --only=base", "has f g v",
		"apply --skip=env --skip=b", "has g v", "apply --skip=env:@/v", "has v", "apply --only=env:@/v", "has"},
	"a modified file":               {"role a: dir d; file d/f", "apply", "put d/f mine", "role a:", "apply", "has d d/f", "left directory @/d, file @/d/f", "cleanup", "left", "has d d/f"},
	"an edit that was overwritten":  {"role a: file f", "apply", "put f mine", "apply", "role a:", "apply", "has"},
	"an edit that an undo restored": {"role a: file f", "apply", "put f mine", "apply", "undo", "role a:", "apply", "is f mine"},
	"a file that was filled":        {"role a: empty log", "apply", "put log data", "role a:", "apply", "is log data"},
	"a file that was there":         {"put f mine", "put g declared", "role a: file f; file g", "apply", "role a:", "apply", "has f g"},
	"a directory with data":         {"role a: dir d", "apply", "put d/data mine", "role a:", "apply", "has d d/data"},
	"a directory gets a file":       {"role a: dir d", "apply", "role a: file d/f", "apply", "has d d/f", "left"},
	"a link on the way":             {"put d/x mine", "role a: link l d", "apply", "role a: file l/f", "refused", "has d d/x l"},
	"another spelling":              {"role a: dir d; link l d; file d/f", "apply", "role a: dir d; link l d; file l/f", "apply", "has d d/f l"},
	"another type":                  {"role a: env f", "apply", "role a: file f", "apply", "is f declared", "role a:", "apply", "has"},
	"the creating run is gone":      {"role a: file f", "apply", "role a: file f; file g", "apply", "forget", "role a:", "apply", "has f"},
	"lines": {"put c mine|", "role a: line c one; line c two", "apply", "role a: line c two", "apply", "is c mine|two=1|", "role a:", "apply", "is c mine|", "left",
		"undo", "is c mine|two=1|", "apply", "is c mine|"},
	"a line that was there":    {"put c one=1|", "role a: line c one", "apply", "role a:", "apply", "is c one=1|"},
	"a line that replaced one": {"put c one=0|", "role a: {type: line, path: @/c, key: k, line: one=1, match: ^one}", "apply", "role a:", "apply", "is c one=1|"},
	"a line and a similar one": {"put c ", "role a: {type: line, path: @/c, key: k, line: one=1, match: ^one}", "apply", "put c one=1|one=2|", "role a:", "apply", "is c one=2|"},
	"an edited line": {"put c mine|", "role a: " + keyed("a"), "apply", "role a: " + keyed("b"), "left", "apply", "is c mine|b|", "left", "undo", "is c mine|a|",
		"apply", "is c mine|b|", "role a: " + keyed("a"), "apply", "is c mine|a|", "put c mine|a|b|", "apply", "is c mine|a|b|", "role a:", "apply", "is c mine|b|"},
	"an edited line that was there": {"put c a|", "role a: " + keyed("a"), "apply", "role a: " + keyed("b"), "apply", "is c a|b|"},
	"an edited line with a match": {"put c ", "role a: " + keyed("a1, match: ^a"), "apply", "role a: " + keyed("a2, match: ^a"), "left", "apply", "is c a2|",
		"role a: " + keyed("b, match: ^b"), "apply", "is c b|", "role a: " + keyed("b2, match: ^b"), "apply", "role a:", "apply", "is c "},
	"a line edited without the setting": {"catalog catalog.yaml prune: false", "put c ", "role a: " + keyed("a"), "apply", "role a: " + keyed("b"), "apply", "is c a|b|",
		`left the earlier line "a" of line:@/c#k`, "catalog catalog.yaml prune: true", "role a:", "cleanup", "is c ", "left"},
	"a renamed block": {"put c ", "role a: {type: line, path: @/c, key: k, block: x}", "apply", "role a: {type: line, path: @/c, key: l, block: x}", "apply",
		"is c # BEGIN gyrum l|x|# END gyrum l|", "left"},
	"a modified block":          {"put c ", "role a: {type: line, path: @/c, key: k, block: x}", "apply", "put c # BEGIN gyrum k|x|y|# END gyrum k|", "role a:", "apply", "is c # BEGIN gyrum k|x|y|# END gyrum k|"},
	"a block":                   {"put c mine|", "role a: {type: line, path: @/c, key: k, block: x}", "apply", "role a:", "apply", "is c mine|"},
	"a line gets another key":   {"put c ", "role a: line c one", "apply", "role a: {type: line, path: @/c, key: k, line: one=1}", "apply", "is c one=1|"},
	"a line becomes a file":     {"put c ", "role a: line c one", "apply", `role a: {type: file, path: @/c, content: "one=1\n", owner: keep, group: keep}`, "apply", "is c one=1|"},
	"a line becomes a setting":  {"put c ", "role a: line c one", "apply", "role a: setting c one", "apply", "is c one=1|"},
	"a file that lines created": {`role a: {type: line, path: @/c, key: k, line: x, create: "0644"}; line c two`, "apply", `role a: {type: line, path: @/c, key: k, line: x, create: "0644"}`, "apply", "is c x|", "role a:", "apply", "has", "left"},
	"a setting":                 {"put c mine=1|", "role a: setting c one", "apply", "role a:", "apply", "is c mine=1|", "left", "undo", "is c mine=1|one=1|", "apply", "is c mine=1|"},
	"a modified setting":        {"put c mine=1|", "role a: setting c one", "apply", "put c one=2|", "role a:", "apply", "is c one=2|"},
	"a cleanup removes lines":   {"put c mine|", "role a: line c one", "apply", "leave a", "apply", "is c mine|one=1|", "cleanup", "is c mine|", "left"},
	"the last match of a pattern": {"catalog catalog.yaml {strict: true, prune: true}", "role a: file f.conf; " + countingCommand, "apply", "role a: " + countingCommand,
		"apply", "has runs", "is runs run|run|", "apply", "is runs run|run|"},
	"a directory becomes a link": {"put r/f declared", "role a: dir c; file c/f", "apply", "role a: link c r", "apply",
		"has c r r/f", "is c r", "left", "undo", "has c c/f r r/f", "apply", "is c r", "role a:", "apply", "has r r/f"},
	"a link becomes a parent": {"put r/x mine", "role a: link l r", "apply", "role a: " + withParents, "apply",
		"has l l/f r r/x", "put r/f mine", "undo", "is l r", "is r/f mine", "apply", "has l l/f r r/f r/x"},
	"a file becomes a link, and a file again": {"role a: file f", "apply", "role a: link f keep", "apply", "is f keep",
		"undo", "is f declared", "apply", "role a: file f", "apply", "is f declared", "role a:", "apply", "has"},
	"a directory with data does not make way": {"role a: dir c", "apply", "put c/data mine", "role a: link c keep",
		"refused", "has c c/data"},
	"an undo does not empty a directory for a link": {"put r/x mine", "role a: link l r", "apply", "role a: dir l",
		"apply", "put l/data mine", "failed-undo", "is l/data mine"},
	"a link that a selection leaves": {"put r/x mine", "role a: link l r", "apply", "role a: " + withParents,
		"refused --skip=symlink", "has l r r/x"},
	"a kept edit": {"role a: file f", "apply", "put f kept", "role a: " + keptEdit, "apply", "role a:", "apply", "has",
		"undo", "is f kept", "apply", "has"},
	"a kept edit of a role that has left": {"role a: file f", "apply", "put f kept", "role a: " + keptEdit, "apply",
		"leave a", "apply", "apply", "cleanup", "has"},
	"an edit after a kept edit": {"role a: file f", "apply", "put f kept", "role a: " + keptEdit, "apply", "put f mine",
		"role a:", "apply", "is f mine"},
	"an edit of a file that is written once": {"role a: file f", "apply", "put f mine",
		"role a: " + strings.Replace(keptEdit, "}", ", once: true}", 1), "apply", "role a:", "apply", "is f mine"},
	"a pattern that never matched": {"catalog catalog.yaml {strict: true, prune: true}", "apply", "role a: " + countingCommand, "refused"},
}

const (
	withParents = "{type: file, path: @/l/f, content: a, parents: true, owner: keep, group: keep}"
	keptEdit    = "{type: file, path: @/f, content: kept, owner: keep, group: keep}"
)

func keyed(line string) string { return "{type: line, path: @/c, key: k, line: " + line + "}" }

const countingCommand = `{type: command, id: "command:count", run: "echo run >>@/runs", run_on: ["file:@/*.conf"]}`

func TestPruning(t *testing.T) {
	store := changetest.Plugins(t)
	for _, name := range fewerIfShort(t, slices.Sorted(maps.Keys(pruneStories))) {
		t.Run(name, func(t *testing.T) {
			if slices.Contains(pruneStories[name], "role a: "+withParents) { // a new parent belongs to root
				changetest.NeedRoot(t)
			}

			s := newSite(t, store)
			for _, step := range pruneStories[name] {
				t.Log(step)
				s.do(step)
			}
		})
	}
}

// Whatever is declared, dropped and edited, an apply removes only what gyrum created, settles at once, and can be undone.
func TestPruningRemovesOnlyWhatGyrumCreated(t *testing.T) {
	store := changetest.Plugins(t)
	for _, number := range fewerIfShort(t, slices.Collect(seed.Cases(3))) {
		random, s := rand.New(rand.NewPCG(number, 0)), newSite(t, store)
		s.do("put conf mine=1|")
		s.do("put f0 mine")
		s.do("apply")
		foreign := map[string]bool{"conf": true, "f0": true}
		edited := map[string]bool{}
		for range 5 {
			declared := s.declareRandomly(random)
			before := s.disk()
			hasChanged := s.change("apply", nil) > 0
			after := s.disk()
			maps.DeleteFunc(foreign, func(name string, _ bool) bool { return edited[name] && declared[name] }) // it is gyrum's again
			for name := range foreign {
				if _, exists := after[name]; !exists {
					t.Fatalf("case %d: %s was removed", number, name)
				}
			}
			for name := range after {
				if !foreign[name] && !declared[name] {
					t.Fatalf("case %d: %s was not pruned: %v", number, name, s.roles)
				}
			}
			if !strings.HasPrefix(after["conf"], "mine=1\n") || s.change("apply", nil) > 0 {
				t.Fatalf("case %d: a foreign line is gone, or a second apply had something to do: %v", number, after)
			}
			if hasChanged && random.IntN(2) == 0 {
				s.do("undo")
				if undone := s.disk(); !maps.Equal(undone, before) {
					t.Fatalf("case %d: the undo left %v, want %v", number, undone, before)
				}
				s.do("apply")
			}
			if name := fmt.Sprint("f", random.IntN(4)); declared[name] && random.IntN(3) == 0 {
				s.do("put " + name + " edited")
				foreign[name], edited[name] = true, name != "f0"
			}
		}
	}
}

// declareRandomly spreads some resources over two roles, and returns their paths.
func (s *site) declareRandomly(random *rand.Rand) map[string]bool {
	paths := map[string]bool{}
	var roles [2][]string
	for _, short := range []string{"file f0", "file f1", "file f2", "env f3", "link l f1", "dir d; file d/f", "line conf one", "line conf two", "setting conf three"} {
		if random.IntN(2) == 0 {
			continue
		}
		role := random.IntN(2)
		roles[role] = append(roles[role], short)
		for part := range strings.SplitSeq(short, "; ") {
			paths[strings.Fields(part)[1]] = true
		}
	}
	s.declare("a", strings.Join(roles[0], ";"))
	s.declare("b", strings.Join(roles[1], ";"))
	return paths
}

func TestPruningStopsOnlyTheUnitsThatGyrumStarted(t *testing.T) {
	onMachine(t, func(b *bench) {
		b.FS.AddFile("/usr/lib/systemd/system/worker.service", "[Service]\nExecStart=/usr/sbin/daemon\n[Install]\nWantedBy=multi-user.target\n", 0o644)
		kept := changetest.File(motd, "hello")
		b.declareWith("prune: true", kept, changetest.Site(changetest.Working+"!"), "- {type: systemd_unit, name: worker.service, state: started, enabled: true}\n")
		b.do(apply()).want(drift.ExitOK)
		b.declareWith("prune: true", kept)
		run := b.do(apply()).want(drift.ExitOK).run()
		if b.Runs("worker.service") || !b.Runs(changetest.App) {
			b.t.Fatal("only worker.service must stop")
		}
		e, err := engine.Open(b.Runner(b.catalog, terminal).Config)
		if err != nil {
			b.t.Fatal(err)
		}
		defer e.Close()
		left, err := e.Pruner().Leftovers(b.t.Context())
		if err != nil || len(left.Access) != 1 || left.Access[0].ID != "systemd_unit:"+changetest.App {
			b.t.Errorf("a check must name the unit that still runs: %+v, %v", left, err)
		}
		b.do(undoOf(run)).want(drift.ExitOK)
		if !b.Runs("worker.service") {
			b.t.Error("the undo has not started worker.service")
		}
	})
}
