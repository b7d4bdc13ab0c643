package updated

import (
	"fmt"
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
)

func item(project string, status drift.Status) drift.Item {
	id := "compose:/opt/" + project
	params := fmt.Sprintf(`{"images":[{"resource":%q,"project":%q}]}`, id, project)
	return drift.Item{
		Resource: drift.ResourceRef{Type: "compose", ID: id},
		Reason:   drift.Reason{Code: "image-differs"},
		Action:   drift.Action{Params: []byte(params)},
		Result:   &drift.Result{Status: status},
	}
}

func TestWhatAValueOfProjectSelects(t *testing.T) {
	items := []drift.Item{item("shop", drift.Applied), item("shop2", drift.Failed), item("wiki", drift.Skipped)}
	for name, want := range map[string]string{
		"shop": "shop", "/opt/shop/": "shop", "compose:/opt/shop2": "shop2", "wiki": "", "sho": "", "": "",
	} {
		selected, known := Select(items, []string{name})
		if got := strings.Join(Projects(selected, nil), " "); got != want || len(known) != len(selected) {
			t.Errorf("%q selects %q, and %q are known", name, got, known)
		}
	}
}

func TestWhichProjectsHaveFailed(t *testing.T) {
	for _, c := range []struct {
		wiki     drift.Status
		findings []verdict.Finding
		want     string
	}{
		{drift.Applied, nil, ""},
		{drift.Failed, nil, "wiki"},
		{drift.Applied, []verdict.Finding{{Subject: "container shop/db"}, {Subject: "cron.service"}}, "shop"},
		{drift.Applied, []verdict.Finding{{Subject: "a probe", Resource: "compose:/opt/wiki"}}, "wiki"},
		{drift.Applied, []verdict.Finding{{Subject: "cron.service"}}, "shop wiki"},
	} {
		items := []drift.Item{item("shop", drift.Applied), item("wiki", c.wiki)}
		if got := strings.Join(Failed(items, c.findings), " "); got != c.want {
			t.Errorf("%v: got %q", c, got)
		}
	}
}
