package rollback

import (
	"crypto/rand"
	"errors"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"gyrum.ai/app/rollout/ledger"
	"gyrum.ai/engine"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/journal"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/plugins"
)

// team has the clones a and b of one repository, and a host with a real journal. The host's resources are only their declarations.
type team struct {
	t *testing.T
	// below is the catalog's directory in a clone.
	root, below string
	// clock is the date of the last git command, and tick what each one adds.
	clock, tick int64

	host map[string]string
	// runs are those that can be undone.
	runs []pastRun
}

type pastRun struct {
	id     string
	before map[string]string
}

// helpers are the shell functions of a step. The host has a file /NAME for each source NAME.
const helpers = `set -e
commit() { git add -A; git commit -qm "${1:-edit}" --allow-empty; }
amend() { git add -A; git commit -q --amend --no-edit --allow-empty; }
put() { echo "$2" >host-roles/r/files/$1; }
line() { sed -i "$1s/.*/$2/" host-roles/r/files/conf; }
add() { put $1 $1; echo "  - {type: file, path: /$1, source: $1}" >>host-roles/r.yaml; }
drop() { sed -i "\,path: /$1\,,d" host-roles/r.yaml; }
readme() { echo "$1" >>README.md; commit readme; }
push() { git push -q origin HEAD; }
pull() { git pull -q --no-edit --no-rebase origin main; }
topic() { git switch -qc topic; }
main() { git switch -q main; }
`

const firstCommit = `mkdir -p hosts host-roles/r/files
printf 'name: t\nroles: [r]\n' >hosts/t.yaml
printf 'role: r\nversion: 1\nresources:\n' >host-roles/r.yaml
add key; add motd; add conf; seq 20 >host-roles/r/files/conf
commit first; push`

func newTeam(t *testing.T, below string, tick int64) *team {
	t.Parallel()
	w := &team{t: t, root: t.TempDir(), below: below, clock: time.Now().Unix() - 1000, tick: tick, host: map[string]string{}}
	w.shell(w.root, "git init -q --bare -b main origin; git init -q -b main a; git -C a remote add origin $ROOT/origin; mkdir -p a/"+below)
	w.shell(w.dir("a"), firstCommit+"; git clone -q $ROOT/origin $ROOT/b")
	w.step("a apply")
	return w
}

func (w *team) dir(clone string) string { return filepath.Join(w.root, clone, w.below) }

func (w *team) shell(dir, script string) {
	w.t.Helper()
	w.clock += w.tick
	date := fmt.Sprintf("@%d +0000", w.clock)
	cmd := exec.Command("sh", "-c", helpers+script)
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "ROOT=" + w.root, "GIT_CONFIG_NOSYSTEM=1", "GIT_EDITOR=true", "GIT_ALLOW_PROTOCOL=file",
		"GIT_AUTHOR_NAME=a", "GIT_COMMITTER_NAME=a", "EMAIL=a@example.org", "GIT_AUTHOR_DATE=" + date, "GIT_COMMITTER_DATE=" + date}
	out, err := cmd.CombinedOutput()
	if err != nil {
		w.t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

func (w *team) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *team) follow(steps []string) {
	if len(steps) == 0 {
		w.t.Fatal("there is no such flow")
	}
	for _, step := range steps {
		w.t.Log(step)
		w.step(step)
	}
}

// step runs "CLONE: SCRIPT", or "CLONE COMMAND [LOSSES]". A command is executed even if it has the expected losses, except for check.
func (w *team) step(step string) {
	w.t.Helper()
	clone, rest, _ := strings.Cut(step, " ")
	if name, isScript := strings.CutSuffix(clone, ":"); isScript {
		w.shell(w.dir(name), rest)
		return
	}
	command, want, _ := strings.Cut(rest, " ")
	switch command {
	case "undo":
		last := w.runs[len(w.runs)-1]
		w.record(journal.Start{Origin: journal.Origin{Undoes: last.id}}, nil, nil, drift.Applied)
		w.host, w.runs = last.before, w.runs[:len(w.runs)-1]
	case "edit":
		w.host["file:/"+want] = "edited"
	default:
		w.change(w.dir(clone), command, want)
	}
}

// change plans and executes check, apply, cleanup, reject (an apply whose actions fail before they change anything), or these as release
// 0.5.0 records them, with the suffix -0.5.0.
func (w *team) change(dir, command, want string) {
	w.t.Helper()
	store, err := engine.OpenPlugins(plugins.Modules(), "", nil)
	w.must(err)
	defer store.Close()
	opened, err := engine.OpenCatalog(dir, store)
	w.must(err)
	defer opened.Close()
	plan, found := opened.Host("t")
	if plan == nil {
		w.t.Fatal(found)
	}
	command, isOld := strings.CutSuffix(command, "-0.5.0")
	items, changes := w.plan(plan, command == "cleanup")
	if got := w.losses(dir, plan, items, changes); got != want {
		w.t.Fatalf("%s in %s loses %q, want %q", command, strings.TrimPrefix(dir, w.root), got, want)
	}
	if command == "check" || len(items) == 0 {
		return
	}
	start := journal.Start{Origin: OriginOf(dir, opened.Commit().ID)}
	start.Catalog.Revision = plan.Revision(opened.Commit())
	if isOld {
		tree, err := exec.Command("git", "-C", dir, "rev-parse", "HEAD:./").Output()
		w.must(err)
		start.Origin = journal.Origin{Tree: strings.TrimSpace(string(tree)), Committed: start.Origin.Committed}
	}
	if isOld && command == "cleanup" {
		start = journal.Start{}
	}
	if command == "reject" {
		w.record(start, plan, items, drift.Failed)
		return
	}
	w.runs = append(w.runs, pastRun{id: w.record(start, plan, items, drift.Applied), before: maps.Clone(w.host)})
	maps.Copy(w.host, changes)
	maps.DeleteFunc(w.host, func(_, declaration string) bool { return declaration == ledger.Undeclared })
}

func (w *team) plan(plan *catalog.HostPlan, isCleanup bool) (items []drift.Item, changes map[string]string) {
	changes = map[string]string{}
	for _, r := range plan.Resources {
		if declaration := declarationOf(resourcesOf(plan)[r.ID]); !isCleanup && w.host[r.ID] != declaration {
			items = append(items, drift.Item{Role: r.Role, Resource: drift.ResourceRef{ID: r.ID}, Declared: r.Declared})
			changes[r.ID] = declaration
		}
	}
	for id := range w.host {
		if isCleanup && resourcesOf(plan)[id] == nil {
			items = append(items, drift.Item{Role: "cleanup-resources", Resource: drift.ResourceRef{ID: id}})
			changes[id] = ledger.Undeclared
		}
	}
	return items, changes
}

func (w *team) losses(dir string, plan *catalog.HostPlan, items []drift.Item, changes map[string]string) string {
	sources, err := ledger.Journal(w.root + "/state").Sources()
	w.must(err)
	checkout := Open(dir, "")
	defer checkout.Close()
	var words []string
	for _, loss := range checkout.Losses(plan, sources, ChangedBy(items, changes)) {
		kind := "lacks"
		switch {
		case errors.Is(loss.Doubt, catalog.ErrUncommitted):
			kind = "uncommitted"
		case loss.Doubt != nil:
			kind = "unknown"
		case strings.Contains(loss.Missing, "submodule"):
			kind = "submodule"
		case !strings.HasPrefix("commit "+sources[loss.Resource].Revision, loss.Missing):
			w.t.Errorf("%+v names another commit than %s", loss, sources[loss.Resource].Revision)
		}
		words = append(words, kind+":"+strings.TrimPrefix(loss.Resource, "file:/"))
	}
	slices.Sort(words)
	return strings.Join(words, " ")
}

// record adds a run to the host's journal, and returns its ID.
func (w *team) record(start journal.Start, plan *catalog.HostPlan, items []drift.Item, status drift.Status) string {
	system, dir := fsys.System("/"), w.root+"/state"
	w.must(journal.Prepare(system, dir))
	state, err := journal.Load(fsys.ReadOnly(system), dir)
	w.must(err)
	start.Host = "t"
	run, err := journal.Begin(system, dir, state, start, len(items), func() time.Time { return time.Unix(w.clock+w.tick/2, 0) }, rand.Reader)
	w.must(err)
	w.must(run.Plan(journal.Plan{Items: items}))
	for i, it := range items {
		intent := journal.Intent{Item: i, Resource: it.Resource.ID}
		if r := resourcesOf(plan)[it.Resource.ID]; r != nil {
			intent.Ciphertexts = r.Ciphertexts
		}
		w.must(run.Intents(intent))
		w.must(run.Outcomes(journal.Outcome{Item: i, Resource: it.Resource.ID, Result: drift.Result{Status: status}}))
	}
	w.must(run.End(journal.End{}))
	return run.ID()
}
