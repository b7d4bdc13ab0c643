package packaging

import (
	"os/exec"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

func TestPackageContainsTheManual(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	out, err := exec.Command("dpkg-deb", "--contents", newerDeb()).CombinedOutput()
	if err != nil {
		t.Fatalf("dpkg-deb: %v\n%s", err, out)
	}
	for _, name := range []string{"docs/README.md", "docs/troubleshooting.md", "docs/types/file.md", "examples/monitoring/hooks/mail"} {
		if !strings.Contains(string(out), "/usr/share/doc/gyrum/"+name+"\n") {
			t.Errorf("the package lacks %s", name)
		}
	}
}
