package controller

import (
	"encoding/json"
	"strings"
	"testing"

	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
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
		diff: "  [server]\n- port = 1\n+ port = 2\n  end",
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
	besideName := usualChange()
	besideName.diff = "  name = HOST\n- port = 1\n+ port = 2\n  end"
	hosts := []*host{
		usualChange().on("a"), other.on("b"), usualChange().on("c"), besideName.on("d"), besideName.on("e"),
	}

	count, shown := timesShown(hosts...)
	const change = "      - port = 1\n      + port = 2\n        end\n"
	for _, start := range []string{
		"on a, c\n        [server]\n", "on d\n        name = d\n", "on e\n        name = e\n",
	} {
		if count != 4 || !strings.Contains(shown, start+change) {
			t.Errorf("want four changes, and one %q; the plan is\n%s", start, shown)
		}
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

func TestEachHostsChangeIsShownInItsOwnPlace(t *testing.T) {
	for name, diffs := range map[string][2]string{
		"an added line":   {"  [public]\n+ guest ok\n  [finance]", "  [finance]\n+ guest ok\n  path"},
		"a removed line":  {"  [public]\n- guest ok\n  [finance]", "  [finance]\n- guest ok\n  path"},
		"the other side":  {"+ guest ok\n  [finance]", "  [finance]\n+ guest ok"},
		"the second part": {"  a\n+ x\n...\n  b\n+ y", "  a\n+ x\n...\n  c\n+ y"},
		"only the number": {"@@ -1,1 +1,2 @@\n }\n+allow all;", "@@ -9,1 +9,2 @@\n }\n+allow all;"},
	} {
		// Private files with the same new content have the same digest, whatever they had before.
		for _, hasSameDigest := range []bool{false, true} {
			var hosts []*host
			for i, host := range []string{"a", "b"} {
				change := usualChange()
				change.diff = diffs[i]
				h := change.on(host)
				if hasSameDigest {
					h.planned.Plan.Items[0].Changes = []drift.Change{{What: "content"}}
					h.planned.Changes = map[string]string{"file:/f": "sha256:" + strings.Repeat("0", 64)}
				}
				hosts = append(hosts, h)
			}

			_, shown := timesShown(hosts...)
			words := strings.Join(strings.Fields(shown), " ")
			for i, h := range hosts {
				want := "on " + h.Name + " " + strings.Join(strings.Fields(diffs[i]), " ")
				if !strings.Contains(words, want) {
					t.Errorf("%s, same digest %t: want %q in\n%s", name, hasSameDigest, want, shown)
				}
			}
		}
	}
}
