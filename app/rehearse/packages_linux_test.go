package rehearse

import (
	"testing"

	"gyrum.ai/internal/util/tool/tooltest"
)

func TestPackagesThatCannotBeListedAreNotRemoved(t *testing.T) {
	tooltest.Fake(t, "dpkg-query", "echo installed a 1")
	versions, err := packageVersions(t.Context(), "env")
	if err != nil || versions["a"] != "1" {
		t.Errorf("got %v, %v", versions, err)
	}
	tooltest.Fake(t, "dpkg-query", tooltest.Dies)
	versions, err = packageVersions(t.Context())
	if err == nil {
		t.Errorf("got %v", versions)
	}
}
