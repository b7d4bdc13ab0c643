package adopt

import (
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/drift"
)

func TestAnUnknownRoleIsNotReportedAsDeclared(t *testing.T) {
	found := []*discover.Role{{Name: "mysql-defaults"}, {Name: "system"}}
	declared := []drift.Resource{{Role: "memcached"}, {Role: "nginx-web-2"}}

	err := checkKnownRole("mariadb", found, declared)
	if err == nil || !strings.HasSuffix(err.Error(), "mysql-defaults, system") {
		t.Errorf("got %v", err)
	}

	for _, name := range []string{"memcached", "nginx"} {
		if err := checkKnownRole(name, found, declared); err != nil {
			t.Errorf("a repeated adopt of %s: %v", name, err)
		}
	}
}
