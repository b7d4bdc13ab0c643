package text

import (
	"strings"
	"testing"

	"gyrum.ai/internal/drift"
)

func TestDriftIsRecommendedOnlyForEditsThatItKeeps(t *testing.T) {
	edit := func(typ, declared, from string) drift.Item {
		return drift.Item{Resource: drift.ResourceRef{Type: typ}, Declared: []byte(declared), Origin: from}
	}
	file := edit("file", `{"content":"a"}`, drift.OriginHost)
	changed := func(typ, field string) drift.Item {
		it := edit(typ, `{"`+field+`":"a"}`, drift.OriginHost)
		it.Changes = []drift.Change{{What: field}}
		return it
	}
	deleted := edit("user", "{}", drift.OriginHost)
	deleted.Reason.Code = "missing"

	for _, kept := range []drift.Item{
		file,
		edit("systemd_unit", "{}", drift.OriginHost),
		edit("file", `{"content":{"secret_ref":"age:a.age"}}`, drift.OriginHost),
		changed("user", "password"),
	} {
		if got := Overwrites([]drift.Item{kept}, "", "keep"); !strings.HasSuffix(got, "To keep it, run: keep") {
			t.Errorf("%s: %s", kept.Resource.Type, got)
		}
	}

	for _, refused := range []drift.Item{
		edit("haproxy_server", "{}", drift.OriginHost),
		edit("package", "{}", drift.OriginHost),
		edit("cron_job", "{}", drift.OriginHost),
		edit("file", "{}", drift.OriginBoth),
		edit("file", `{"state":"absent"}`, drift.OriginHost),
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
