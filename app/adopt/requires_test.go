package adopt

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/drift"
)

func TestARoleRequiresOnlyRolesThatExist(t *testing.T) {
	root, err := os.OpenRoot(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	defer root.Close()
	if err := root.MkdirAll("host-roles/blocked/files", 0o755); err != nil {
		t.Fatal(err)
	}
	shop := &discover.Role{Name: "shop", Requires: []string{"blocked", "declared", "docker", "written"}}
	dropMissingRequires(root, []*discover.Role{shop, {Name: "written"}, {Name: "blocked"}}, []drift.Resource{{Role: "declared"}})
	if !slices.Equal(shop.Requires, []string{"declared", "written"}) || !strings.Contains(fmt.Sprint(shop.Notes), "needs blocked and docker") {
		t.Errorf("the role requires %q, with the notes %q", shop.Requires, shop.Notes)
	}
}
