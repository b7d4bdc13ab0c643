package rebuild

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/system/machine"
)

// buildOptions make the smallest system that boots and can use HTTPS. The package lists stay, so that updating them is quick.
var buildOptions = []string{"--mode=root", "--format=directory", "--variant=minbase", "--include=systemd-sysv,dbus,ca-certificates",
	"--dpkgopt=force-unsafe-io", "--skip=cleanup/apt/lists"}

// base returns the directory of the root file system to boot.
func (r *run) base(ctx context.Context) (root string, err error) {
	recorded, local := recordedFacts(r.Engine.HostPlan().Machine()), machine.Read(os.DirFS("/"))
	if recorded.Arch != "" && recorded.Arch != local.Arch {
		r.notShown("machine.arch", "the host is "+recorded.Arch+", and the fresh system "+local.Arch)
	}
	if r.Base == "" {
		root, err = r.build(ctx, recorded.OS, local.OS)
	} else if root, err = r.supplied(ctx); err != nil {
		err = fmt.Errorf("--base %s: %w", r.Base, err)
	}
	if err != nil {
		return "", err
	}
	release := machine.Read(os.DirFS(root)).OS
	if !agrees(recorded.OS, release) && r.release != "" {
		return "", fmt.Errorf("the base is %s, but --release is %s", describe(release), r.release)
	}
	if !agrees(recorded.OS, release) {
		return "", fmt.Errorf("the base is %s, but machine.os in the host record is %s", describe(release), describe(recorded.OS))
	}
	if r.Base == "" && !r.Live && recorded.OS == (machine.Release{}) {
		r.notShown("machine.os", "the host record has no release, so this machine's was used")
	}
	r.report.Base.Release = describe(release)
	return root, nil
}

func (r *run) build(ctx context.Context, recorded, local machine.Release) (string, error) {
	release, err := chooseRelease(recorded, local)
	if err != nil {
		return "", err
	}
	sources, err := archiveSources(ctx, release, local)
	if err != nil {
		return "", err
	}
	r.report.Base.Sources = withoutLogins(sources)
	key := sha256.Sum256(fmt.Append(nil, buildOptions, machine.Arch(), sources))
	return r.cached(ctx, fmt.Sprintf("%s-%x", release.Codename, key[:8]), func(root string, lock *os.File) error {
		keyring := "/usr/share/keyrings/" + release.ID + "-archive-keyring.gpg"
		for _, need := range [][2]string{{"/usr/bin/mmdebstrap", "mmdebstrap"}, {keyring, strings.Replace(release.ID+"-archive-keyring", "ubuntu-archive", "ubuntu", 1)}} {
			if _, err := os.Stat(need[0]); err != nil {
				return fmt.Errorf("%s is missing: apt-get install %s, or supply a root file system with --base", need[0], need[1])
			}
		}
		r.Working("building " + describe(release) + " with mmdebstrap; later runs reuse it")
		proxies, list := filepath.Dir(root)+"/apt.conf", filepath.Dir(root)+"/sources.list" // arguments would show their passwords
		defer os.Remove(proxies)
		defer os.Remove(list)
		if err := errors.Join(os.WriteFile(proxies, []byte(r.proxies), 0o600), os.WriteFile(list, []byte(strings.Join(sources, "\n")+"\n"), 0o600)); err != nil {
			return err
		}
		argv := slices.Concat([]string{"mmdebstrap"}, buildOptions, []string{"--keyring=" + keyring, "--aptopt=" + proxies})
		switch {
		case len(sources) > 0:
			argv = append(argv, release.Codename, root, list)
		case release.ID == "ubuntu":
			argv = append(argv, "--components=main,universe", release.Codename, root)
		default:
			argv = append(argv, release.Codename, root)
		}
		if err := isolated(ctx, lock, argv...); err != nil {
			return fmt.Errorf("%s cannot be built; --base can supply a root file system: %w", describe(release), err)
		}
		return errors.Join(os.RemoveAll(root+"/etc/apt/apt.conf.d/99mmdebstrap"), os.RemoveAll(root+"/etc/dpkg/dpkg.cfg.d/99mmdebstrap"))
	})
}

// supplied returns the directory of --base, or the one into which its tarball was extracted.
func (r *run) supplied(ctx context.Context) (string, error) {
	name, err := filepath.Abs(r.Base)
	if err != nil {
		return "", err
	}
	r.report.Base.Path = name
	info, err := os.Stat(name)
	if err != nil {
		return "", errors.Unwrap(err)
	}
	if live, err := os.Stat("/"); err == nil && os.SameFile(info, live) {
		return "", errors.New("this machine is not a fresh system: omit --fresh to rehearse on a copy of it")
	}
	if info.IsDir() {
		return name, bootable(name)
	}
	if !info.Mode().IsRegular() {
		return "", errors.New("it is neither a directory nor a tarball")
	}
	f, err := os.Open(name)
	if err != nil {
		return "", err
	}
	defer f.Close()
	sum := sha256.New()
	if _, err := io.Copy(sum, f); err != nil {
		return "", err
	}
	return r.cached(ctx, fmt.Sprintf("tarball-%x", sum.Sum(nil)[:16]), func(root string, lock *os.File) error {
		r.Working("extracting " + name)
		if err := os.Mkdir(root, 0o755); err != nil {
			return err
		}
		err := isolated(ctx, lock, "tar", "--extract", "--force-local", "--file="+name, "--directory="+root, "--numeric-owner", "--same-permissions",
			"--xattrs", "--xattrs-include=security.capability", "--anchored", "--exclude=dev/*", "--exclude=./dev/*")
		if err != nil {
			return err
		}
		return bootable(root)
	})
}

func bootable(root string) error {
	has := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { _, err := os.Lstat(filepath.Join(root, name)); return err == nil })
	}
	switch {
	case !has("etc/os-release"):
		return errors.New("it has no etc/os-release at its top: supply a root file system, not a disk image")
	case !has("usr/bin/apt-get"):
		return errors.New("it has no apt: supply Debian or Ubuntu")
	case !has("usr/lib/systemd/systemd") || !has("usr/bin/dbus-daemon", "usr/bin/dbus-broker"):
		return errors.New("it cannot boot: install the packages systemd-sysv and dbus in it")
	}
	return nil
}

// cached returns a root file system from the cache. It stays until the run ends.
func (r *run) cached(ctx context.Context, key string, build func(root string, lock *os.File) error) (string, error) {
	dir := r.Config.CacheDir
	if dir == "" {
		var err error
		if dir, err = os.MkdirTemp("/var/tmp", "gyrum-base-"); err != nil {
			return "", err
		}
		r.atEnd(func() { _ = os.RemoveAll(dir) })
	}
	e, err := cache{filepath.Join(dir, "bases"), func() { r.Working("waiting for another rehearsal to build its base") }}.get(ctx, key, build)
	if err != nil {
		return "", err
	}
	r.atEnd(func() { e.lock.Close() })
	r.report.Base.Cached = !e.built
	return e.root, nil
}

// isolated runs a program whose mounts and processes end with it, and which ends with this process.
func isolated(ctx context.Context, lock *os.File, argv ...string) error {
	// The first process of the PID namespace is a shell that waits for the end of its input or of the program.
	const supervisor = `umask 022; exec 4<&0; trap 'exit 1' USR1; (read -r _ <&4; kill -USR1 $$) & "$@" </dev/null & wait $!`
	cmd := exec.Command("unshare", append([]string{"--mount", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", supervisor, "sh"}, argv...)...)
	var said process.Output
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr, cmd.ExtraFiles = "/", process.ToolEnv(proxyVariables...), &said, &said, []*os.File{lock}
	alive, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { alive.Close() })()
	if err := cmd.Run(); ctx.Err() != nil {
		return context.Cause(ctx)
	} else if err != nil {
		return fmt.Errorf("%s: %w\n%s", argv[0], err, strings.TrimSpace(said.End(1500)))
	}
	return nil
}
