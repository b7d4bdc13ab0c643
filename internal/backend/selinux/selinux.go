// Package selinux asks the installed SELinux policy which label a path should have. It uses libselinux's own tools, so local
// rules, path substitutions and home directories count as they do for restorecon(8). It changes nothing.
package selinux

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/tool"
)

// Policy implements host.Labels for this machine. The zero value is ready, and safe for concurrent use.
type Policy struct {
	mu             sync.Mutex
	loaded, active bool
	customizable   []string
	mounts         []mounttab.Mount
	labels         map[[2]string]string // by kind and path
}

// Forget drops the cached answers.
func (p *Policy) Forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.loaded = false
}

// Active reports whether a policy is installed and not disabled. The kernel need not enforce it: labels must be right before it does.
func (p *Policy) Active() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.loaded {
		return p.active
	}
	p.loaded, p.active, p.labels = true, false, map[[2]string]string{}
	config, err := os.ReadFile("/etc/selinux/config")
	vars := envfile.Read(config).Vars
	if err != nil || strings.EqualFold(vars["SELINUX"], "disabled") {
		return false
	}
	contexts := "/etc/selinux/" + vars["SELINUXTYPE"] + "/contexts/"
	if _, err := os.Stat(contexts + "files/file_contexts"); errors.Is(err, os.ErrNotExist) {
		return false
	}
	types, _ := os.ReadFile(contexts + "customizable_types") // the file is optional
	mounts, _ := mounttab.Read(mounttab.Self)
	p.active, p.customizable, p.mounts = true, strings.Fields(string(types)), mounts
	return true
}

// Current returns the label of a path, or "" if it has none.
func (p *Policy) Current(path string) (string, error) {
	buf := make([]byte, 8192)
	n, err := unix.Lgetxattr(path, fsys.LabelName, buf)
	switch {
	case errors.Is(err, unix.ENODATA), errors.Is(err, unix.ENOTSUP), errors.Is(err, unix.ENOENT):
		return "", nil
	case err != nil:
		return "", fault.Of(fmt.Errorf("the SELinux label of %s: %w", path, err))
	}
	return strings.TrimRight(string(buf[:n]), "\x00"), nil
}

// Want implements host.Labels. Like restorecon, it changes only the type of an existing label.
func (p *Policy) Want(path, kind, current string, soon func() []string) (string, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	have := strings.SplitN(current, ":", 4)
	if len(have) > 2 && slices.Contains(p.customizable, have[2]) || !storesLabels(p.mounts, path) {
		return current, nil
	}
	label, err := p.lookUp(path, kind, soon)
	want := strings.SplitN(label, ":", 4)
	switch {
	case err != nil || len(want) < 3: // the policy says <<none>>
		return current, err
	case len(have) < 3:
		return label, nil
	}
	have[2] = want[2]
	return strings.Join(have, ":"), nil
}

// lookUp returns the policy's label. Loading the policy costs far more than a lookup, so one call answers for many paths.
func (p *Policy) lookUp(path, kind string, soon func() []string) (string, error) {
	if info, err := os.Lstat(path); err == nil && info.Mode()&os.ModeSymlink != 0 && kind == fsys.KindFile {
		// A file will replace the link, which matchpathcon would follow.
		if out, err := run("selabel_lookup", "-r", "-b", "file", "-t", fmt.Sprint(unix.S_IFREG), "-k", path); err == nil {
			return strings.TrimPrefix(out[0], "Default context: "), nil
		}
		return "", nil // it also fails for <<none>>; the next observation compares the new file
	}
	if label, known := p.labels[[2]string{kind, path}]; known {
		return label, nil
	}
	paths := slices.DeleteFunc(append([]string{path}, soon()...), func(other string) bool { return p.labels[[2]string{kind, other}] != "" })
	mode := map[string]string{fsys.KindFile: "file", fsys.KindDirectory: "dir", fsys.KindSymlink: "lnk_file"}[kind]
	for some := range slices.Chunk(paths, 400) {
		labels, err := run(append([]string{"matchpathcon", "-n", "-N", "-m", mode}, some...)...)
		if err == nil && len(labels) != len(some) {
			err = fault.New(fault.IO, "matchpathcon printed %d labels for %d paths", len(labels), len(some))
		}
		if err != nil {
			return "", err
		}
		for i, label := range labels {
			p.labels[[2]string{kind, some[i]}] = label
		}
	}
	return p.labels[[2]string{kind, path}], nil
}

// storesLabels reports whether the file system of a path has a label for each file. NFS, FAT and mounts with context= do not.
func storesLabels(mounts []mounttab.Mount, path string) bool {
	labelled := func(m mounttab.Mount) bool { return m.Has("seclabel") }
	if !slices.ContainsFunc(mounts, labelled) { // without SELinux in the kernel, a label is an ordinary attribute
		return true
	}
	longest, stores := 0, true
	for _, m := range mounts {
		if len(m.Path) >= longest && subpath.Within(path, m.Path) {
			longest = len(m.Path)
			stores = labelled(m)
		}
	}
	return stores
}

// run returns the lines that a tool prints.
func run(argv ...string) ([]string, error) {
	output, err := tool.Output(context.Background(), time.Minute, argv...)
	if tool.FailureOf(err) == tool.Missing {
		return nil, fault.New(fault.Unavailable, "cannot ask the SELinux policy for labels (install selinux-utils): %w", err)
	}
	if err != nil {
		return nil, fault.Of(err)
	}
	return strings.Split(output, "\n"), nil
}
