package patch

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestWhichUpdatesAnUndoTakesBack(t *testing.T) {
	item := func(project string, status drift.Status) drift.Item {
		d, err := decideImages([]drift.ImageUpdate{{Resource: "compose:/opt/" + project, Project: project, Service: "web"}, {Service: "db", HeldBack: "why"}})
		if err != nil {
			t.Fatal(err)
		}
		return drift.Item{Reason: d.Reason, Action: drift.Action{Params: d.Params}, Result: &drift.Result{Status: status}}
	}
	items := []drift.Item{item("shop", drift.Applied), item("shop2", drift.Applied), item("skipped", drift.Skipped), {}}
	for _, c := range []struct {
		more       []drift.Item
		down, want string
	}{
		{nil, "", "shop shop2"},
		{nil, "container shop/db", "shop"},
		{nil, "compose:/opt/shop2", "shop2"},
		{nil, "container proxy", "shop shop2"},
		{[]drift.Item{item("wiki", drift.Failed)}, "container shop/web/2", "shop wiki"},
	} {
		var down, projects []string
		if c.down != "" {
			down = []string{c.down}
		}
		for _, u := range UpdatesIn(append(items, c.more...), down) {
			projects = append(projects, u.Project)
		}
		if got := strings.Join(projects, " "); got != c.want {
			t.Errorf("after an outage of %q: got %q, want %q", c.down, got, c.want)
		}
	}
}
