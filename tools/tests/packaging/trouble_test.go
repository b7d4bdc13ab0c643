package packaging

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/tests/realhost"
)

// TestLintianReportsNothing runs Debian's own checks of packages.
func TestLintianReportsNothing(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	const onlyInTests = "uses-no-compression-for-data-tarball" // TestTheSameSourcesGiveTheSamePackage checks a release's compression
	out, err := exec.Command("lintian", "--allow-root", "--display-info", "--pedantic", "--suppress-tags", onlyInTests, newerDeb()).CombinedOutput()
	if err != nil || len(out) > 0 {
		t.Errorf("lintian: %v\n%s", err, out)
	}
}

// TestTheSameSourcesGiveTheSamePackage builds a copy of the sources in another folder, at another time. It is the only test that
// builds as a release does, so it also compares that package with the one that the others install.
func TestTheSameSourcesGiveTheSamePackage(t *testing.T) {
	realhost.OneRelease(t)
	t.Parallel()
	dir, dist := t.TempDir(), t.TempDir()
	if err := build(repository, dist, forRelease); err != nil {
		t.Fatal(err)
	}
	if err := command(repository, nil, "sh", "-c", `git ls-files -z --cached --others --exclude-standard | xargs -0 cp --parents -t "$1" && cp -r --parents bin/gyrum plugins/dist "$1" && chmod -R g+w "$1"`, "copy", dir); err != nil {
		t.Fatal(err)
	}
	if err := build(dir, filepath.Join(dir, "dist"), forRelease); err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{debName(newer), strings.TrimSuffix(debName(newer), ".deb") + ".cdx.json"} {
		here, err := os.ReadFile(filepath.Join(dist, name))
		there, err2 := os.ReadFile(filepath.Join(dir, "dist", name))
		if err != nil || err2 != nil || string(here) != string(there) {
			t.Errorf("%s differs: %v %v", name, err, err2)
		}
	}
	if err := command(dist, nil, "sh", "-c", `head -c 64K "$1" | grep -qF data.tar.xz`, "sh", debName(newer)); err != nil {
		t.Errorf("a release's package is not compressed with xz: %v", err)
	}
	for _, part := range []string{"--ctrl-tarfile", "--fsys-tarfile"} {
		forUsers, err := exec.Command("dpkg-deb", part, filepath.Join(dist, debName(newer))).Output()
		tested, err2 := exec.Command("dpkg-deb", part, newerDeb()).Output()
		if err != nil || err2 != nil || !bytes.Equal(forUsers, tested) {
			t.Errorf("dpkg-deb %s differs between a release's package and the tests': %v %v", part, err, err2)
		}
	}
}

// TestHostsWithLess installs and purges the package on hosts that lack something.
func TestHostsWithLess(t *testing.T) {
	t.Parallel()
	host := boot(t)
	for name, mount := range map[string]string{
		"no systemd":                "mount -t tmpfs none /run",
		"a read-only cache":         "mount -t tmpfs -o ro none /var/cache/gyrum",
		"little room for a cache":   "mount -t tmpfs -o size=4m none /var/cache",
		"a mounted state directory": "mkdir -p /var/lib/gyrum; mount -t tmpfs none /var/lib/gyrum; touch /var/lib/gyrum/x",
	} {
		t.Run(name, func(t *testing.T) {
			h := host.In(t)
			h.Shell(copyCache)
			// The mount ends with the shell.
			if r := h.Run("unshare", "-m", "sh", "-ec", mount+"; dpkg -i "+file(newer)+`; gyrum version; test -z "$(dpkg --audit)"
				dpkg --purge gyrum; test -z "$(ls -A /var/lib/gyrum)"`); r.Code != 0 {
				t.Error(r)
			}
			h.Shell("rm -rf /var/lib/gyrum /var/cache/gyrum")
		})
	}
}
