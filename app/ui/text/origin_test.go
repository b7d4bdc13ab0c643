package text

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/origin"
)

func TestDriftIsRecommendedOnlyForEditsThatItKeeps(t *testing.T) {
	edit := func(typ, declared, from string) drift.Item {
		return drift.Item{Resource: drift.ResourceRef{Type: typ}, Declared: []byte(declared), Origin: from}
	}
	file := edit("file", `{"content":"a"}`, origin.Host)
	changed := func(typ, field string) drift.Item {
		it := edit(typ, `{"`+field+`":"a"}`, origin.Host)
		it.Changes = []drift.Change{{What: field}}
		return it
	}
	deleted := edit("user", "{}", origin.Host)
	deleted.Reason.Code = "missing"

	for _, kept := range []drift.Item{
		file,
		edit("systemd_unit", "{}", origin.Host),
		edit("file", `{"content":{"secret_ref":"age:a.age"}}`, origin.Host),
		changed("user", "password"),
	} {
		if got := Overwrites([]drift.Item{kept}, "", "keep"); !strings.HasSuffix(got, "To keep it, run: keep") {
			t.Errorf("%s: %s", kept.Resource.Type, got)
		}
	}

	for _, refused := range []drift.Item{
		edit("haproxy_server", "{}", origin.Host),
		edit("package", "{}", origin.Host),
		edit("cron_job", "{}", origin.Host),
		edit("file", "{}", origin.Both),
		edit("file", `{"state":"absent"}`, origin.Host),
		changed("user", "home"),
		changed("mysql_user", "password"),
		deleted,
	} {
		if got := Overwrites([]drift.Item{refused}, "", "keep"); got != "This plan overwrites 1 manual edit." {
			t.Errorf("%s %s: %s", refused.Resource.Type, refused.Declared, got)
		}
		if got := Overwrites([]drift.Item{refused, file}, "", "keep"); !strings.Contains(got, "To keep 1 of them") {
			t.Errorf("%s beside a file: %s", refused.Resource.Type, got)
		}
	}
}
