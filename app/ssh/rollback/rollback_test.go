package rollback

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/seed"
)

// flows are lists of team.step. Each begins with the files key, motd and conf, which are committed, pushed and applied.
var flows = map[string][]string{
	"behind": {
		`a: put key new; commit; push`,
		`a apply`,
		`b check lacks:key`,
		`b: git fetch -q`,
		`b check lacks:key`,
		`b: pull; put key newer; commit`,
		`b apply`,
	},
	"behind, with a change of another resource": {
		`a: add extra; commit; push`,
		`a apply`,
		`b: put motd hello; commit`,
		`b apply`,
	},
	"behind, with a change of the same resource": {
		`a: put key new; commit; push`,
		`a apply`,
		`b: put key other; commit`,
		`b check lacks:key`,
		`b: git fetch -q`,
		`b check lacks:key`,
	},
	"behind an earlier apply": {
		`a: put key new; commit`,
		`a apply`,
		`a: add extra; commit`,
		`a apply`,
		`b check lacks:key`,
	},
	"behind, and a manual edit": {
		`a: readme one; push`,
		`a edit motd`,
		`a apply`,
		`b edit motd`,
		`b apply`,
		`a edit motd`,
		`a: readme two`,
		`a apply`,
		`b: put motd hello; commit`,
		`b apply`,
	},
	"a rollback on purpose": {
		`a: put key new; commit`,
		`a apply`,
		`b apply lacks:key`,
		`a apply`,
	},
	"an older commit in the same clone": {
		`a: put key new; commit`,
		`a apply`,
		`a: git switch -q --detach HEAD~`,
		`a check lacks:key`,
		`a: main; git reset -q --hard HEAD~; readme one`,
		`a check lacks:key`,
	},
	"main after a branch": {
		`a: topic; put key new; commit`,
		`a apply`,
		`a: main`,
		`a check lacks:key`,
		`a: git merge -q topic; put key newer; commit`,
		`a apply`,
	},
	"amend": {
		`a: put key tpyo; commit`,
		`a apply`,
		`a: put key typo; amend`,
		`a apply`,
		`a: put key key; amend`,
		`a apply`,
	},
	"the commit before an amend": {
		`a: put key tpyo; commit; push`,
		`a apply`,
		`b: pull`,
		`a: put key typo; amend`,
		`a apply`,
		`b check lacks:key`,
		`a: git reset -q --hard HEAD@{1}`,
		`a check lacks:key`,
	},
	"rebase": {
		`a: topic; put key new; commit`,
		`a apply`,
		`b: readme one; push`,
		`a: git pull -q --rebase origin main; git push -q origin HEAD:main`,
		`a apply`,
		`b: pull; put key newer; commit`,
		`b apply`,
	},
	"rebase with a conflict": {
		`a: topic; put key new; commit`,
		`a apply`,
		`b: put key other; commit; push`,
		`a: git pull -q --rebase origin main || true; put key both; git add -A; git rebase --continue; main; git merge -q topic; git branch -qd topic`,
		`a apply`,
	},
	"rebase that drops the commit": {
		`a: put key new; commit; readme one`,
		`a apply`,
		`a: GIT_SEQUENCE_EDITOR='sed -i 1d' git rebase -qi HEAD~2`,
		`a apply`,
	},
	"rebase of another branch": {
		`a: git switch -qc other; readme one; main; add extra; commit; topic; put key new; commit`,
		`a apply`,
		`a: git rebase -q main other`,
		`a check lacks:key`,
	},
	"rebase of another branch that is then deleted": {
		`a: git switch -qc other; readme one; main; add extra; commit; topic; put key new; commit`,
		`a apply`,
		`a: git rebase -q main other; main; git merge -q other; git branch -qd other`,
		`a check lacks:key`,
	},
	"rebase of the applied branch from another one": {
		`a: topic; put key new; commit`,
		`a apply`,
		`a: main; put key other; commit; git rebase -q -X ours main topic; main; git merge -q topic; git branch -qd topic`,
		`a apply`,
	},
	"amend, then rebase": {
		`a: put key tpyo; commit`,
		`a apply`,
		`b: readme one; push`,
		`a: put key typo; amend; git pull -q --rebase origin main`,
		`a apply`,
	},
	"squash onto a main that has moved": {
		`a: topic; put key draft; commit; put key new; commit`,
		`a apply`,
		`b: add extra; commit; push`,
		`a: main; pull; git merge -q --squash topic; commit; push`,
		`a apply`,
		`b: pull; put key newer; commit`,
		`b apply`,
	},
	"squash after a further commit": {
		`a: topic; put key draft; commit`,
		`a apply`,
		`a: put key new; commit; push`,
		`b: readme one; git fetch -q; git merge -q --squash origin/topic; commit; push`,
		`b check`,
		`a: main; pull; git branch -qD topic; git push -q origin :topic`,
		`a apply`,
	},
	"squash of a branch that has taken its change back": {
		`a: topic; put key draft; commit`,
		`a apply`,
		`a: git revert --no-edit HEAD >/dev/null; put motd hello; commit; main; git merge -q --squash topic; commit; git branch -qD topic`,
		`a apply`,
	},
	"squash after an amend": {
		`a: topic; put key tpyo; commit`,
		`a apply`,
		`a: put key typo; amend; main; readme one; git merge -q --squash topic; commit; git branch -qD topic`,
		`a apply`,
	},
	"squash with another change of the same file": {
		`a: topic; line 2 two; commit; push`,
		`a apply`,
		`b: line 18 eighteen; commit; git fetch -q`,
		`b check lacks:conf`,
		`b: git merge -q --squash origin/topic; commit`,
		`b apply`,
	},
	"squash of another branch": {
		`a: topic; put key new; commit; main; git switch -qc other; put motd hello; commit; git switch -q topic`,
		`a apply`,
		`a: main; git merge -q --squash other; commit`,
		`a check lacks:key`,
	},
	"squash by a soft reset": {
		`a: put key draft; commit; put key new; commit`,
		`a apply`,
		`a: git reset -q --soft HEAD~2; commit squashed; put key newer; commit`,
		`a apply`,
	},
	"cherry-pick": {
		`a: topic; put key new; commit; put motd hello; commit; push`,
		`a apply`,
		`b: readme one; git fetch -q; git cherry-pick origin/topic~`,
		`b check lacks:motd`,
		`b: git cherry-pick origin/topic; put key newer; commit`,
		`b apply`,
	},
	"merge": {
		`a: topic; put key new; commit; push`,
		`a apply`,
		`b: put motd hello; commit; git pull -q --no-edit --no-rebase origin topic; put key newer; commit`,
		`b apply`,
	},
	"revert": {
		`a: put key granted; commit; push`,
		`a apply`,
		`b: pull`,
		`a: git revert --no-edit HEAD; push`,
		`a apply`,
		`b check lacks:key`,
		`b: readme one`,
		`b check lacks:key`,
		`b: git fetch -q`,
		`b check lacks:key`,
		`b: pull`,
		`b apply`,
	},
	"a proposed revert": {
		`a: put key new; commit; push`,
		`a apply`,
		`a: topic; git revert --no-edit HEAD; push`,
		`b: git fetch -q; readme one`,
		`b check lacks:key`,
	},
	"a removed line and a commit with errors": {
		`a: sed -i 5d host-roles/r/files/conf; commit; push`,
		`a apply`,
		`b: git fetch -q; echo '[' >>hosts/t.yaml; commit; git revert --no-edit HEAD`,
		`b check lacks:conf`,
	},
	"cleanup": {
		`a: drop key; commit; push`,
		`a cleanup`,
		`b check lacks:key`,
		`b: pull`,
		`b apply`,
		`b: git revert --no-edit HEAD`,
		`b apply`,
	},
	"cleanup from an old checkout": {
		`a: add extra; commit; push`,
		`a apply`,
		`b cleanup lacks:extra`,
	},
	"cleanup and a branch from before the resource": {
		`b: topic`,
		`a: add extra; commit; push`,
		`a apply`,
		`b: git fetch -q`,
		`a: drop extra; commit; push`,
		`a cleanup`,
		`b: readme one; git merge -q --no-edit origin/main`,
		`b check lacks:extra`,
		`b: git fetch -q`,
		`b check lacks:extra`,
	},
	"cleanup, squashed": {
		`a: topic; drop key; commit`,
		`a cleanup`,
		`a: main; readme one; git merge -q --squash topic; commit; push`,
		`b: pull; add key; commit`,
		`b apply`,
	},
	"undo": {
		`a: put key new; commit; push`,
		`a apply`,
		`a: put key newer; commit`,
		`a apply`,
		`a undo`,
		`b check lacks:key`,
		`b: pull; put key other; commit`,
		`b check`,
		`b: git reset -q --hard HEAD~2; put key other; commit`,
		`a undo`,
		`b apply`,
	},
	"a failed apply that changed nothing": {
		`a: put key tpyo; commit`,
		`a reject`,
		`b: put key other; commit`,
		`b apply`,
	},
	"uncommitted work": {
		`a: put key draft`,
		`a apply`,
		`b check uncommitted:key`,
		`b: put key other; commit`,
		`b check uncommitted:key`,
		`a: git stash -q`,
		`a check uncommitted:key`,
		`a: git stash pop -q; commit; push`,
		`b: git reset -q --hard HEAD~; pull; put key newer; commit`,
		`b apply`,
	},
	"edit and apply without a commit": {
		`a: put key one`,
		`a apply`,
		`a: put key two`,
		`a apply`,
		`a: put key three; commit`,
		`a apply`,
	},
	"a commit beside uncommitted work": {
		`a: put key new; commit; push; put motd draft`,
		`a apply`,
		`b check lacks:key lacks:motd`,
		`b: git fetch -q`,
		`b check lacks:key uncommitted:motd`,
	},
	"a new secret": {
		`a: mkdir secrets; echo one >secrets/k.age; echo '  - {type: file, path: /secret, mode: "0600", content: {secret_ref: "age:secrets/k.age"}}' >>host-roles/r.yaml; commit; push`,
		`a apply`,
		`b: pull`,
		`a: echo two >secrets/k.age; commit`,
		`a apply`,
		`b check lacks:secret`,
		`a: git commit -q --amend -m rotate; push`,
		`b: pull; echo three >secrets/k.age; commit`,
		`b apply`,
	},
	"no repository": {
		`b: rm -rf $ROOT/b/.git; put key loose`,
		`b apply unknown:key`,
		`b: put key looser`,
		`b apply`,
		`a check uncommitted:key`,
	},
	"history of 0.5.0": {
		`a: topic; put key new; commit`,
		`a apply-0.5.0`,
		`b check lacks:key`,
		`a: main; readme one; git merge -q --squash topic; commit; push`,
		`b: pull; put key newer; commit`,
		`b apply`,
	},
	"cleanup of 0.5.0": {
		`a: drop key; commit; push`,
		`a cleanup-0.5.0`,
		`b check uncommitted:key`,
		`b: pull; add key; commit`,
		`b apply`,
	},
	"shallow clone": {
		`a: readme one; push; rm -rf $ROOT/c; git clone -q --depth 1 file://$ROOT/origin $ROOT/c`,
		`a: put key new; commit; push`,
		`a apply`,
		`c check lacks:key`,
		`a: rm -rf $ROOT/c; git clone -q --depth 1 file://$ROOT/origin $ROOT/c`,
		`c: put key newer`,
		`c check`,
		`a: put key newer; commit; push; rm -rf $ROOT/c; git clone -q --depth 1 file://$ROOT/origin $ROOT/c`,
		`c apply unknown:key`,
	},
	"submodule": {
		`a: mv host-roles $ROOT/roles; (cd $ROOT/roles; git init -q -b main; commit); commit; git submodule -q add $ROOT/roles host-roles; commit; push`,
		`b: pull; git submodule -q update --init`,
		`a: put key new; (cd host-roles; commit; git push -q origin HEAD:refs/heads/next); commit; push`,
		`a apply`,
		`b: pull`,
		`b check submodule:key`,
		`b: put motd hello`,
		`b check submodule:key`,
		`b: git submodule -q update`,
		`b apply`,
	},
	"submodule, reverted on purpose": {
		`a: mv host-roles $ROOT/roles; (cd $ROOT/roles; git init -q -b main; commit); commit; git submodule -q add $ROOT/roles host-roles; commit; push`,
		`b: pull; git submodule -q update --init`,
		`a: put key new; (cd host-roles; commit); commit`,
		`a apply`,
		`a: git revert --no-edit HEAD; git submodule -q update`,
		`a apply`,
	},
	"submodule, behind but not applied": {
		`a: mv host-roles $ROOT/roles; (cd $ROOT/roles; git init -q -b main; commit); commit; git submodule -q add $ROOT/roles host-roles; commit; push`,
		`b: pull; git submodule -q update --init`,
		`a: put key new; (cd host-roles; commit; git push -q origin HEAD:refs/heads/next); commit; push`,
		`b: pull; put motd hello`,
		`b apply`,
	},
}

// kindsOfFlows are words in the names of flows. A flow is of the first kind that its name contains, and all others are one further kind.
var kindsOfFlows = []string{"submodule", "0.5.0", "cleanup", "squash", "rebase", "amend", "revert", "behind", "uncommitted", "undo", "secret"}

// flowOfEachKind returns the names of flows that the seed chooses.
func flowOfEachKind(t *testing.T) (chosen []string) {
	names := slices.Sorted(maps.Keys(flows))
	seen := map[int]bool{}
	for _, i := range seed.Rand(t).Perm(len(names)) {
		kind := slices.IndexFunc(kindsOfFlows, func(word string) bool { return strings.Contains(names[i], word) })
		if !seen[kind] {
			seen[kind] = true
			chosen = append(chosen, names[i])
		}
	}
	return chosen
}

func TestFlowsOfATeam(t *testing.T) {
	names := slices.Sorted(maps.Keys(flows))
	if testing.Short() {
		names = flowOfEachKind(t)
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) { newTeam(t, ".", 10).follow(flows[name]) })
	}
}

// Dates cannot order the commits of a script or of a rebase.
func TestFlowsInASubdirectoryWithinOneSecond(t *testing.T) {
	names := []string{"revert", "squash onto a main that has moved", "cleanup and a branch from before the resource", "submodule", "shallow clone"}
	if testing.Short() {
		names = []string{names[seed.Rand(t).IntN(len(names))]}
	}
	for _, name := range names {
		t.Run(name, func(t *testing.T) { newTeam(t, "infra/catalog", 0).follow(flows[name]) })
	}
}

func TestWhatAPlanChanges(t *testing.T) {
	item := func(typ, name, reason string, becauseOf ...string) drift.Item {
		return drift.Item{Resource: drift.ResourceRef{Type: typ, ID: typ + ":" + name}, Reason: drift.Reason{Code: reason}, BecauseOf: becauseOf}
	}
	items := []drift.Item{item("file", "/a", "missing"), item("systemd_unit", "nginx.service", "restart", "file:/a"),
		item("directory", "/sites", "undeclared"), item("directory", "/srv", "mode-differs"), item("ufw_rule", "firewall", "boot-differs")}
	items[4].Declared = []byte(`{"name":"firewall","policy":"deny"}`)
	items[1].Changes = []drift.Change{{What: "daemon-reload"}, {What: "restart"}}
	enabled := item("systemd_unit", "cron.service", "not-enabled", "file:/a")
	enabled.Changes = []drift.Change{{What: "restart"}, {From: "disabled", To: "enabled"}}
	items = append(items, enabled, item("command", "load", "inputs-changed", "file:/a"), item("postgres_grant", "app#shop.public.tables", "privileges-differ"))
	changes := map[string]string{}
	for _, it := range items {
		changes[it.Resource.ID] = "digest"
	}
	isChanged := ChangedBy(append(items, item("file", "/blocked", "missing")), changes)
	for _, c := range []struct {
		id               string
		isDeclared, want bool
	}{
		{"file:/a", true, true},
		{"file:/blocked", true, false},
		{"systemd_unit:nginx.service", true, false},
		{"systemd_unit:cron.service", true, true},
		{"command:load", true, true},
		{"postgres_grant:app#shop.public.table:orders", false, true},
		{"postgres_grant:app#shop.public.sequences", false, false},
		{"postgres_grant:report#shop.public.table:orders", false, false},
		{"file:/sites/new", false, true},
		{"file:/sites/known", true, false},
		{"file:/srv/new", false, false},
		{"directory:/elsewhere", false, false},
		{"ufw_rule:allow 443/tcp", false, true},
	} {
		if got := isChanged(c.id, c.isDeclared); got != c.want {
			t.Errorf("%s: %t, want %t", c.id, got, c.want)
		}
	}
}

// An old checkout lacks a colleague's new job, so its plan prunes the job's file.
func TestPruningTakesBackTheDroppedResource(t *testing.T) {
	removal := drift.Item{Resource: drift.ResourceRef{Type: "file", ID: "file:/etc/cron.d/backup"}, Pruned: "cron_job:backup"}
	isChanged := ChangedBy([]drift.Item{removal}, map[string]string{removal.Resource.ID: "digest"})
	if !isChanged("cron_job:backup", false) || isChanged("cron_job:other", false) {
		t.Error("only the pruned job counts as changed")
	}
}

func TestOnlyAFirewallPolicyRemovesOtherRules(t *testing.T) {
	for _, declared := range []string{`{"name":"default","port":22}`, `{"name":"default","only_declared":false,"policy":"deny"}`} {
		it := drift.Item{Resource: drift.ResourceRef{Type: "ufw_rule", ID: "ufw_rule:default"}, Declared: []byte(declared)}
		if sweeperOf(it) != nil {
			t.Errorf("%s counts as removing another rule", declared)
		}
	}
}
