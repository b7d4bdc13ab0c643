package controller

import (
	"encoding/json"
	"strings"
	"testing"

	"gyrum.ai/cmd/gyrum/internal/ui/filediff"
	"gyrum.ai/cmd/gyrum/internal/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/drift"
)

// namedFile is the plan of a host that changes a file with its name, and reloads a unit for it.
type namedFile struct {
	file, unit drift.Item
	diff       string
}

func (n namedFile) on(name string) *host {
	n.file.Changes = append([]drift.Change{{What: "content", From: name, To: name + name}}, n.file.Changes...)
	h := planned(name, n.file, n.unit)
	h.planned.Diffs = map[string]string{"file:/f": strings.ReplaceAll(n.diff, "HOST", name)}
	return h
}

func usualChange() namedFile {
	return namedFile{
		file: drift.Item{Resource: drift.ResourceRef{ID: "file:/f"}, Action: drift.Action{Verb: drift.Write},
			Declared: json.RawMessage(`{"group":"root","mode":"0644","owner":"root"}`), Origin: "catalog"},
		unit: drift.Item{Resource: drift.ResourceRef{ID: "systemd_unit:u"}, Action: drift.Action{Verb: drift.Start},
			BecauseOf: []string{"file:/f"}, Changes: []drift.Change{{What: "reload"}}},
		diff: "  name = HOST\n- port = 1\n+ port = 2\n  end",
	}
}

// timesShown returns how often the plan of some hosts shows the file.
func timesShown(hosts ...*host) (int, string) {
	plan := groupPlans(hosts)
	shown := text.Style{}.SSHPlan(plan.Fleet, plan.steps, nil, false, false)
	return strings.Count(shown, " /f "), shown
}

func TestAnEqualChangeAppearsOnce(t *testing.T) {
	other := usualChange()
	other.diff = "- port = 1\n+ port = 3"
	hosts := []*host{usualChange().on("a"), other.on("b"), usualChange().on("c")}

	count, shown := timesShown(hosts...)
	const want = "on a, c\n      - port = 1\n      + port = 2\n        end\n"
	if count != 2 || !strings.Contains(shown, want) {
		t.Errorf("the plan is\n%s", shown)
	}
	for _, change := range groupPlans(hosts).Changes {
		if change.Resource.ID == "file:/f" && len(change.Hosts) != 1 {
			t.Errorf("JSON has the change %+v", change)
		}
	}
}

func TestChangesThatDifferAreNotJoined(t *testing.T) {
	declare := func(old, edited string) func(*namedFile) {
		return func(n *namedFile) { n.file.Declared = []byte(strings.Replace(string(n.file.Declared), old, edited, 1)) }
	}
	for name, edit := range map[string]func(*namedFile){
		"mode":         declare("0644", "0640"),
		"group":        declare("root", "adm"),
		"owner":        declare(`"root"}`, `"www"}`),
		"old mode":     func(n *namedFile) { n.file.Changes = []drift.Change{{What: "mode", From: "0666"}} },
		"origin":       func(n *namedFile) { n.file.Origin = "both" },
		"restart":      func(n *namedFile) { n.unit.Changes = []drift.Change{{What: "restart"}} },
		"no reload":    func(n *namedFile) { n.unit.BecauseOf = nil },
		"another line": func(n *namedFile) { n.diff += "\n+ more" },
		"line end":     func(n *namedFile) { n.diff += "\n\\ No newline at end of file" },
	} {
		other := usualChange()
		edit(&other)
		count, shown := timesShown(usualChange().on("a"), other.on("b"))
		if count != 2 {
			t.Errorf("%s: the plan is\n%s", name, shown)
		}
	}
}

func TestChangesThatMayDifferAreNotJoined(t *testing.T) {
	hidden := []string{"+password = hunter2", "+x ghp_" + strings.Repeat("a", 36)}
	filediff.HideSecrets(hidden)
	for _, diff := range append(hidden,
		"+ password = ${secret:db}", "+ url = [secret]", "+ a...z", "+ a\n(--diff also shows 1 removed line)",
		"(not world-readable; --diff --show-private shows the lines)", "too large to compare by lines", "",
	) {
		change := usualChange()
		change.diff = diff
		count, shown := timesShown(change.on("a"), change.on("b"))
		if count != 2 {
			t.Errorf("%q: the plan is\n%s", diff, shown)
		}
	}
}

func TestTheSameLineInAnotherSectionIsAnotherChange(t *testing.T) {
	declaring := func(name, content string) *host {
		change := usualChange()
		change.diff = "  allow 10.0.0.0/8\n+ allow all"
		h := change.on(name)
		open := func() ([]byte, error) { return []byte("# " + name + "\n" + content), nil }
		file := drift.Resource{ID: "file:/f", Content: &drift.Content{Open: open}}
		h.declared = &catalog.HostPlan{Resources: []drift.Resource{file}}
		return h
	}
	const (
		status = "[status]\nallow 10.0.0.0/8\n"
		admin  = "[admin]\nallow 10.0.0.0/8\n"
		added  = "allow all\n"
	)

	count, shown := timesShown(declaring("a", status+added+admin), declaring("b", status+admin+added),
		declaring("c", "two more\nlines\n"+status+added+admin))
	if count != 2 || !strings.Contains(shown, "on a, c\n") {
		t.Errorf("the plan is\n%s", shown)
	}
}
