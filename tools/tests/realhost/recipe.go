package realhost

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"
)

// Recipe describes a root file system. Equal recipes share one folder in the cache.
type Recipe struct {
	// Suite is the Debian release.
	Suite string
	// Include lists Debian packages in addition to debootstrap's minimal set.
	Include []string
	// Packages are built by the test and offered by the local apt repository at /srv/repo.
	Packages []Deb
	// Archive lists Debian's own packages that the repository offers too, with their dependencies and recommendations.
	// They come from one archive for each release when the root is built, so that hosts need no network.
	Archive []string `json:",omitempty"`
	// Conflicting is like Archive, for packages that cannot be installed together.
	Conflicting []string `json:",omitempty"`
	// Matching is an apt pattern for further packages to offer, even if the bare system has them.
	Matching string `json:",omitempty"`
	// Installed lists packages of the repository that are installed, without their recommendations, before a host boots.
	Installed []string `json:"-"`
}

const defaultSuite = "bookworm"

// OneRelease skips the test unless the hosts run the default Debian release. It is for tests that name that release's packages, and for
// slow tests whose result does not depend on the release.
func OneRelease(t interface{ Skip(args ...any) }) {
	if Base().Suite != defaultSuite {
		t.Skip("runs on " + defaultSuite + " only")
	}
}

// Base returns the recipe of ordinary test hosts: a small Debian with systemd and the tools that tests use.
func Base() Recipe {
	return Recipe{
		Suite:    cmp.Or(os.Getenv(SuiteEnv), defaultSuite),
		Include:  []string{"systemd", "systemd-sysv", "dbus", "libpam-systemd", "strace", "attr", "acl", "e2fsprogs", "procps", "libnss-extrausers", "systemd-container"},
		Packages: standardPackages(),
	}
}

// WithArchive returns the recipe of hosts that can install some of Debian's own packages. The tests share it, because the first host
// downloads them.
func WithArchive() Recipe {
	r := Base()
	r.Archive = []string{"nginx", "curl", "openssl", "postgresql-15", "pgbouncer", "openssh-server", "sudo", "kmod", "ca-certificates", "prometheus-node-exporter", "git", "cloud-init",
		"nftables", "libnss-ldapd", "make", "selinux-utils", "ufw", "haproxy", "python3-psycopg2"}
	return r
}

// layout must increase when furnish changes, because the change does not show in the recipe.
const layout = 3

// timeouts replaces systemd's limits for starting and stopping a unit. Like Timeout, they only end what hangs. A test of a unit that takes
// too long sets that unit's own limit.
const timeouts = "[Manager]\nDefaultTimeoutStartSec=4min\nDefaultTimeoutStopSec=90s\n"

// repoDir is the local apt repository inside a host.
const repoDir = "/srv/repo"

func digest(v any) string {
	raw, err := json.Marshal(v)
	if err != nil {
		panic(err) // a recipe has only strings
	}
	sum := sha256.Sum256(raw)
	return hex.EncodeToString(sum[:6])
}

// Build returns the folder of the recipe's root file system. If it does not exist, Build creates it, which takes a
// minute or two and needs a Debian mirror. Concurrent calls wait for each other, also in other processes.
func (r Recipe) Build(ctx context.Context) (string, error) {
	cache, err := CacheDir()
	if err != nil {
		return "", err
	}
	if err := os.MkdirAll(cache, 0o755); err != nil {
		return "", err
	}
	bare := filepath.Join(cache, r.bareName())
	if err := once(bare, func(dir string) error { return r.bootstrap(ctx, dir) }); err != nil {
		return "", err
	}
	root := filepath.Join(cache, "root-"+digest([]any{layout, r}))
	return root, once(root, func(dir string) error { return r.furnish(ctx, bare, dir) })
}

func (r Recipe) bareName() string { return "bare-" + digest([]any{r.Suite, r.Include}) }

// MirrorSources returns the path of a sources.list with the mirror from which Build created root.
func (r Recipe) MirrorSources(root string) string {
	return filepath.Join(filepath.Dir(root), r.bareName(), "etc/apt/sources.list")
}

// once creates dir with build. Until it is complete, the folder has another name.
func once(dir string, build func(dir string) error) error {
	held, err := lock(dir)
	if err != nil {
		return err
	}
	defer held.Close()
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	part := dir + ".part"
	if err := os.RemoveAll(part); err != nil {
		return err
	}
	if err := build(part); err != nil {
		return err
	}
	return os.Rename(part, dir)
}

// lock waits until no other process works on dir. Closing the file releases the lock.
func lock(dir string) (*os.File, error) {
	file, err := os.OpenFile(dir+".lock", os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	err = syscall.Flock(int(file.Fd()), syscall.LOCK_EX)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", file.Name(), err), file.Close())
	}
	return file, nil
}

func (r Recipe) bootstrap(ctx context.Context, dir string) error {
	fmt.Fprintf(os.Stderr, "realhost: building the root file system of the test hosts once (a minute or two): %s\n", dir)
	args := []string{"--variant=minbase", "--include=" + strings.Join(r.Include, ","), r.Suite, dir}
	if mirror := os.Getenv(MirrorEnv); mirror != "" {
		args = append(args, mirror)
	}
	if err := download(func() error { return errors.Join(os.RemoveAll(dir), run(ctx, "debootstrap", args...)) }); err != nil {
		return err
	}
	// The packages are installed, so their archives are not needed any more.
	return run(ctx, "chroot", dir, "apt-get", "clean")
}

// furnish copies the bare system and adds what test hosts need: the local repository, no network sources, and a dpkg
// that does not wait for the disk.
func (r Recipe) furnish(ctx context.Context, bare, dir string) error {
	if err := run(ctx, "cp", "-a", "--reflink=auto", bare, dir); err != nil {
		return err
	}
	repo := filepath.Join(dir, repoDir)
	if err := os.MkdirAll(repo, 0o755); err != nil {
		return err
	}
	own, err := buildAndIndex(ctx, repo, r.Packages)
	if err != nil {
		return err
	}
	debian, err := linkFromArchive(ctx, bare, repo, r)
	if err != nil {
		return err
	}
	for name, text := range map[string]string{
		repoDir + "/Packages":                     string(own) + string(debian),
		"etc/apt/sources.list":                    "deb [trusted=yes] file:" + repoDir + " ./\n",
		"etc/dpkg/dpkg.cfg.d/test-host":           "force-unsafe-io\n",
		"etc/resolv.conf":                         "",
		"etc/systemd/system.conf.d/timeouts.conf": timeouts,
	} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	// A hostname file in the root would override the name that the test chose.
	for _, name := range []string{"etc/hostname", "var/lib/apt/lists"} {
		if err := os.RemoveAll(filepath.Join(dir, name)); err != nil {
			return err
		}
	}
	return run(ctx, "chroot", dir, "apt-get", "update", "-qq")
}

// download tries a step that needs the Debian mirror up to three times.
func download(step func() error) error {
	err := step()
	for try := 1; err != nil && try < 3; try++ {
		fmt.Fprintln(os.Stderr, "realhost: trying a download again:", err)
		time.Sleep(time.Duration(try) * 5 * time.Second)
		err = step()
	}
	return err
}

// run runs a program. Its error contains the end of the output.
func run(ctx context.Context, name string, args ...string) error {
	var out bytes.Buffer
	cmd := exec.CommandContext(ctx, name, args...)
	cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8", "DEBIAN_FRONTEND=noninteractive")
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Run(); err != nil {
		return fmt.Errorf("%s %s: %w\n%s", name, strings.Join(args, " "), err, tail(out.Bytes(), 2000))
	}
	return nil
}

func tail(b []byte, n int) []byte { return b[max(0, len(b)-n):] }
