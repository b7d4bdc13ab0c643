package lint_test

import (
	"slices"
	"testing"
)

func TestUnconvertedTasks(t *testing.T) {
	dir := tree(t, t.TempDir(), map[string]string{"hosts/t.yaml": "name: t\nroles: [r]\n", "host-roles/r.yaml": `role: r
version: 1
resources:
  # Not converted (site.yml:3): pip
  - type: file
    path: /srv/a
    content: |
      # Not converted: this is content
  # Not converted: the handler "h"
`})
	if got := judge(t, dir, ""); !slices.Equal(got, []string{"host-roles/r.yaml:4:3 not-converted", "host-roles/r.yaml:9:3 not-converted"}) {
		t.Errorf("the findings are %q", got)
	}
}
