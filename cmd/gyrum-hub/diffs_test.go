package main

import (
	"html"
	"maps"
	"regexp"
	"strings"
	"testing"

	"gyrum.ai/app/fleet/fleetplan"
	"gyrum.ai/app/protocol/approval"
	"gyrum.ai/app/protocol/view"
)

func TestEveryPageHasTheTrueSizeOfALongDiff(t *testing.T) {
	t.Parallel()
	files := maps.Clone(small)
	files["host-roles/web.yaml"] = "role: web\nversion: 1\nresources:\n" +
		"  - {type: file, path: /etc/long, source: long}\n"
	files["host-roles/web/files/long"] = strings.Repeat("line\n", 40_000)
	f, v := joined(t, files)
	c := f.client(t)
	c.signIn(view.Viewer)

	page := func(path string, texts ...string) string {
		t.Helper()
		_, body := c.get(path)
		for _, text := range texts {
			if !strings.Contains(html.UnescapeString(body), text) {
				t.Errorf("%s lacks %q", path, text)
			}
		}
		return body
	}
	const count = "40000 changed lines, 39601 not shown"
	const notice = "This omits 39601 of 40000 changed lines"
	const command = "sudo gyrum check --diff"

	page("/infra", count)
	page("/infra.csv", count)
	page("/infra/hosts.json", `"changed_lines":40000,"unshown":{"reason":"diff-too-long","lines":39601}`)
	page("/infra/changes/"+v.Changes[0].Key, count, notice, command)
	item := regexp.MustCompile(`/infra/reports/\w+/items/0`).FindString(page("/infra/hosts/web-1", count))
	page(item, count, notice, command)

	id := f.approve(v, "role:web", nil, func(x *approval.Text) { x.What = fleetplan.What(v) })
	f.rollout(id, "it ends", hasEnded)
	page("/infra/rollouts/"+id, count, notice, "gyrum show")
}
