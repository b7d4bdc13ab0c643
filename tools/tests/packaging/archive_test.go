package packaging

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestAnArchiveWorksWithoutGo runs the release workflow's trial as a runner does: as a user with
// sudo, and with nothing but the archive and its checksums.
func TestAnArchiveWorksWithoutGo(t *testing.T) {
	t.Parallel()
	dist := t.TempDir()
	err := os.Chmod(dist, 0o755)
	if err != nil {
		t.Fatal(err)
	}
	err = command(repository, []string{"SYSTEMS=linux"}, "packaging/archives", dist, architecture)
	if err != nil {
		t.Fatal(err)
	}
	scripts, err := filepath.Abs(repository + "/packaging")
	if err != nil {
		t.Fatal(err)
	}

	recipe := realhost.Base()
	recipe.Archive = []string{"sudo"}
	recipe.Installed = recipe.Archive
	binds := []realhost.Bind{{Outside: dist, Inside: "/dist"}, {Outside: scripts, Inside: "/packaging"}}
	h := realhost.Boot(t, realhost.Options{Recipe: &recipe, Hostname: "runner", Binds: binds})
	h.Shell("! command -v go")
	h.Shell("useradd -m runner; echo 'runner ALL=(ALL) NOPASSWD: ALL' >/etc/sudoers.d/runner")
	try := func(mode, dir string) realhost.Result {
		return h.Run("runuser", "-u", "runner", "--", "/packaging/try-archive", mode, dir)
	}
	starts := func() int {
		return strings.Count(h.Shell("journalctl --sync; journalctl -o cat"), "Started gyrum-trial")
	}

	linted := try("lint", "/dist")
	if linted.Code != 0 || starts() != 0 {
		t.Errorf("lint has started %d services: %s", starts(), linted)
	}
	applied := try("apply", "/dist")
	if applied.Code != 0 || starts() != 1 {
		t.Errorf("apply has started %d services: %s", starts(), applied)
	}
	t.Log(applied.Stdout)

	h.Shell("cp -r /dist /damaged; for archive in /damaged/*.tar.gz; do echo >>$archive; done")
	damaged := try("lint", "/damaged")
	if damaged.Code == 0 || !strings.Contains(damaged.Stdout, "FAILED") {
		t.Errorf("a damaged archive: %s", damaged)
	}

	for name, change := range map[string]string{
		"another version": "mv $archive gyrum_0.0.1_linux_${archive##*_}",
		"no helper": "tar -xzf $archive; rm */lib/gyrum/gyrum-link; " +
			"tar -c ${archive%.tar.gz} | gzip -1 >$archive",
		"no program for other hosts": "touch ${archive%_*}_riscv64.tar.gz",
	} {
		h.Shell("rm -rf /wrong; cp -r /dist /wrong; cd /wrong; archive=$(echo *.tar.gz); " + change +
			"; sha256sum ./*.tar.gz >SHA256SUMS")

		wrong := try("lint", "/wrong")
		if wrong.Code == 0 || !strings.Contains(wrong.Stderr, "has exited with 1, not with 0") {
			t.Errorf("an archive with %s: %s", name, wrong)
		}
	}
}
