package catalog_test

import (
	"testing"
	"time"

	"gyrum.ai/engine/catalog/testdata/fixture"
)

// What an ignore rule names is left alone, whether a resource declares it or not.
func TestPathsThatRulesIgnore(t *testing.T) {
	dir := fixture.One(t, `
  - {type: directory, path: /srv/a, state: absent, force: true}
  - {type: directory, path: /srv/ab, state: absent, force: true}
  - {type: directory, path: /srv/b, state: absent}`)
	for _, c := range []struct {
		rule   string
		path   string
		folder bool
		want   bool
	}{
		{"file:/etc/nginx/**", "/etc/nginx/team.conf", false, true},
		{"file:/etc/nginx/**", "/etc/nginx/team", true, true},
		{"file:/etc/nginx/**", "/etc/nginx-old", true, false},
		{"file:/etc/nginx/*.conf", "/etc/nginx/team", false, false},
		{"file:/etc/**/team.conf", "/etc/nginx", true, true},
		{"file:/etc/nginx/team/a", "/etc/nginx/team", true, true},
		{"file:/etc/nginx/team/a", "/etc/nginx/te", true, false},
		{"**", "/etc/nginx", false, true},
		{"package:**", "/etc/nginx", true, false},
	} {
		fixture.Write(t, dir+"/catalog.yaml", "ignore: [{resource: \""+c.rule+"\", reason: r, until: \"2027-01-31\"}]\n")
		p := fixture.Plan(t, dir)
		if got := p.IgnoresPath(time.Date(2027, 1, 31, 0, 0, 0, 0, time.UTC), c.path, c.folder); got != c.want {
			t.Errorf("%s and %s: %v", c.rule, c.path, got)
		}
		if p.IgnoresPath(time.Date(2027, 2, 1, 0, 0, 0, 0, time.UTC).In(time.FixedZone("", -8*3600)), c.path, c.folder) { // wherever the host is
			t.Errorf("%s is over and still holds", c.rule)
		}
	}
	fixture.Write(t, dir+"/catalog.yaml", "ignore: [{resource: \"file:/srv/**/team\", reason: r, until: \"2027-01-31\"}, {resource: \"file:/srv/a/x\", reason: r, until: \"2027-01-31\"}]\n")
	if got := fixture.Plan(t, dir).Ignored(time.Date(2027, 1, 1, 0, 0, 0, 0, time.UTC)); len(got) != 2 || got[0].Resource != "directory:/srv/a" || got[1].Resource != "directory:/srv/ab" {
		t.Errorf("the directories that are removed with everything in them: %v", got)
	}
}
