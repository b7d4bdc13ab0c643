package manual

import (
	"os/exec"
	"strings"
	"testing"
)

func TestDebiansChangelogHasTheStepsAsPlainText(t *testing.T) {
	const changelog = "# Changelog\n\n## 1.1.0 (unreleased)\n\n### Before you upgrade\n" +
		"- **A pattern such as `/srv/**` restarts more.** Write `[a b]`, or\n" +
		"  [add `once: true`](docs/a.md#once) to the [file](docs/b.md).\n\n" +
		"### Fixed\n- A fault.\n\n## 1.0.0 (2026-12-20)\n\n### Highlights\n- A start.\n"
	const want = "gyrum (1.1.0~5) unstable; urgency=medium\n\n  [ Before you upgrade ]\n" +
		"  * A pattern such as `/srv/**` restarts more. Write `[a b]`, or add `once:\n" +
		"    true` to the file.\n\n  [ Fixed ]\n  * A fault.\n\n" +
		" -- gyrum maintainers <maintainers@gyrum.ai>  Fri, 15 Jan 2027 08:00:00 +0000\n\n" +
		"gyrum (1.0.0) unstable; urgency=medium\n\n  [ Highlights ]\n  * A start.\n\n" +
		" -- gyrum maintainers <maintainers@gyrum.ai>  Sun, 20 Dec 2026 00:00:00 +0000\n\n"

	convert := exec.Command("../../../packaging/changelog", "1.1.0~5", "1800000000")
	convert.Stdin = strings.NewReader(changelog)
	got, err := convert.CombinedOutput()
	if err != nil || string(got) != want {
		t.Errorf("got %v and\n%s\nwant\n%s", err, got, want)
	}
}
