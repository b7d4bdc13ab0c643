// Package packaging installs, upgrades and removes the Debian package on real hosts, also from an apt repository.
package packaging

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"gyrum.ai/tools/internal/plugincache"
	"gyrum.ai/tools/tests/realhost"
)

func TestMain(m *testing.M) {
	why := realhost.Missing()
	for _, p := range [][2]string{{"lintian", "lintian"}, {"gpg", "gnupg"}, {"apt-ftparchive", "apt-utils"}} {
		if _, err := exec.LookPath(p[0]); why == "" && err != nil {
			why = fmt.Sprintf("%s not found: apt-get install %s", p[0], p[1])
		}
	}
	if why != "" {
		fmt.Println("skipped: the tests of the Debian package:", why)
		return
	}
	out, err := exec.Command("dpkg", "--print-architecture").Output()
	if err != nil {
		fmt.Println("dpkg --print-architecture:", err)
		os.Exit(1)
	}
	architecture = strings.TrimSpace(string(out))
	os.Exit(realhost.Fixtures("packaging", prepare, func(dir string) int {
		work = dir
		return m.Run()
	}))
}

// The versions of the packages that the tests install. The older one has the same files as the newer one, except that its program says
// the older version. For this, both have the same length.
const older, newer = "1.0.0~rc.1.1", "1.0.0+2.gabc"

// work is a directory with dist, which has the newer packages of gyrum and its hub, and cache, which has the compiled plugins.
var work, architecture string

// prepare builds what nearly all tests need. Each test is a process of its own, and builds anything else itself.
func prepare(dir string) error {
	return errors.Join(build(repository, filepath.Join(dir, "dist"), forTests), plugincache.Fill(filepath.Join(dir, "cache")))
}

// repository is the folder of the repository.
const repository = "../../.."

// debName returns the file name of a package.
func debName(version string) string { return "gyrum_" + version + "_" + architecture + ".deb" }

// newerDeb returns the path of the newer package.
func newerDeb() string { return filepath.Join(work, "dist", debName(newer)) }

// buildMode is the setting of packaging/build that chooses between quick packages and those of a release.
type buildMode string

const forTests, forRelease buildMode = "TEST_PACKAGES=1", "TEST_PACKAGES="

// build builds the newer package from the sources in a folder. The date is that of no commit.
func build(sources, dist string, mode buildMode) error {
	return command(sources, []string{"VERSION=" + newer, "SOURCE_DATE_EPOCH=1700000000", string(mode)}, "packaging/build", dist, architecture)
}

// command runs a program in a folder with additional environment variables.
func command(dir string, env []string, name string, args ...string) error {
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, out)
	}
	return nil
}
