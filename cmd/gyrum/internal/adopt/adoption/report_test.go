package adoption

import (
	"strings"
	"testing"

	"gyrum.ai/engine/adopt"
)

func TestASharedRoleIsNotReportedAsWritten(t *testing.T) {
	result := Result{
		Written:  []string{"host-roles/users-b.yaml"},
		Readable: []adopt.Readable{{Path: "/etc/sudoers.d/a", In: "host-roles/users-b/files/a"}},
	}
	result.Share("users-b", "users", []string{"a"})

	var got strings.Builder
	result.Print(&got, "gyrum ssh adopt b")
	const want = "shares the equal role users with a, so an edit of it now reaches this host too\n" +
		"checked: this machine is in sync with the new roles\n"
	if got.String() != want {
		t.Errorf("got\n%s", &got)
	}
}
