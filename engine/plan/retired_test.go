package plan

import (
	"testing"

	"gyrum.ai/internal/drift"
)

func TestAUserGoesAfterTheUnitsThatStop(t *testing.T) {
	user, unit := step(t, "a user app remove"), step(t, "b unit app.service stop")
	unit.position = 1
	if got := order([]*Step{user, unit}, &Target{}); got[0] != unit {
		t.Errorf("%s comes first", got[0].Resource.ID)
	}
}

func TestLiveStateOfARetiredServer(t *testing.T) {
	stop := []*Step{step(t, "cleanup-stop unit mariadb.service stop")}
	for name, c := range map[string]struct {
		role, absentPackage string
		executed            []*Step
		// want is empty for no item.
		want drift.Severity
	}{
		"a cleanup has stopped it": {role: "cleanup-resources", executed: stop},
		"it was stopped before":    {role: "cleanup-resources", want: drift.SeverityError},
		"a catalog stops it":       {role: "a", executed: stop, want: drift.SeverityError},
		"its package is absent":    {role: "a", absentPackage: "mariadb-server", want: drift.SeverityWarn},
		"a tool of it is absent":   {role: "a", absentPackage: "mariadb-backup", want: drift.SeverityError},
	} {
		account := &Step{Resource: drift.Resource{Role: c.role}, blocked: "start it", Decision: &drift.Decision{
			Verb: drift.Remove, Reason: drift.Reason{Code: "server-stopped"}, Needs: []drift.Need{{Kind: needService, Name: "mariadb"}},
		}}
		removed := &Step{Resource: drift.Resource{Type: "package", Declared: []byte(`{"name":"` + c.absentPackage + `"}`)}, footprint: footprint{kind: drift.Package}}
		(&Options{Executed: c.executed}).settleRetired([]*Step{account, removed})
		if got := account.item("").Severity; got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
