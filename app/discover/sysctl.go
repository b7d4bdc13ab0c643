package discover

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/backend/sysctl"
	"gyrum.ai/internal/util/lazy"
)

var sysctlFile = lazy.Regexp(`^/etc/sysctl(\.d/[^/]+)?\.conf$`)

// bootSettings returns the sysctl.d files in the order in which systemd reads them.
func (m *Machine) bootSettings() (files []sysctl.File) {
	for _, dir := range sysctl.Dirs {
		names, _ := filepath.Glob(m.host.path(dir + "/*.conf"))
		for _, name := range names {
			base := filepath.Base(name)
			if !slices.ContainsFunc(files, func(f sysctl.File) bool { return filepath.Base(f.Path) == base }) {
				raw, _ := os.ReadFile(name) // a dangling link sets nothing
				files = append(files, sysctl.File{Path: dir + "/" + base, Text: string(raw)})
			}
		}
	}
	slices.SortFunc(files, func(a, b sysctl.File) int { return strings.Compare(filepath.Base(a.Path), filepath.Base(b.Path)) })
	return files
}

// parameters declares the kernel parameters that a file sets. It reports whether they replace the file. They do not if it has patterns,
// or parameters that this kernel lacks or that a blank host gets only with a module. No value is taken from a private file.
func (p *proposal) parameters(f *file) bool {
	if f.private {
		return false
	}

	keys, complete := sysctl.Assigned(string(f.raw))
	boot := p.m.bootSettings()
	for _, key := range keys {
		value, from := sysctl.Winner(boot, key)
		if from == "" {
			value, _ = sysctl.Winner([]sysctl.File{{Path: f.path, Text: string(f.raw)}}, key)
		}
		if from != "" && p.m.isPrivate(from) {
			complete = false
			continue
		}
		x := parameterResource(key, value)
		if _, err := os.ReadFile(p.m.host.path("/proc/sys/" + key)); err != nil || sysctl.Module(key) != "" || x.Invalid() != "" {
			complete = false
		} else {
			p.add(p.role(roleSystem, systemText), x)
		}
	}
	return complete && len(keys) > 0
}

func parameterResource(key, value string) Resource {
	x := NewResource("sysctl", "name", strings.NewReplacer(".", "/", "/", ".").Replace(key))
	if n, err := strconv.Atoi(value); err == nil && strconv.Itoa(n) == value && len(value) < 16 {
		x.Set("value", n)
	} else {
		x.Set("value", sysctl.Compact(value))
	}
	return x
}

// takeParameter declares the running value.
func (p *proposal) takeParameter(name string) (*Role, []Resource, error) {
	key := sysctl.Key(name)
	raw, err := os.ReadFile(p.m.host.path("/proc/sys/" + key))
	if err != nil {
		return nil, nil, fmt.Errorf("cannot read the kernel parameter %s: %w", name, err)
	}
	return p.role(roleSystem, systemText), []Resource{parameterResource(key, sysctl.Compact(string(raw)))}, nil
}
