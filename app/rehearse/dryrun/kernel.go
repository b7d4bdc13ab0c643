package dryrun

import (
	"io/fs"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
)

// networkParameters reads the public, writable kernel parameters below net from /proc/sys.
func networkParameters(sys fs.FS) map[string]string {
	values := map[string]string{}
	_ = fs.WalkDir(sys, "net", func(path string, e fs.DirEntry, err error) error {
		if err != nil {
			return nil // an interface may have gone
		}
		if info, err := e.Info(); err == nil && info.Mode() == 0o644 {
			if raw, err := fs.ReadFile(sys, path); err == nil {
				values[strings.ReplaceAll(path, "/", ".")] = strings.Join(strings.Fields(string(raw)), " ")
			}
		}
		return nil
	})
	return values
}

// parameterChanges omits the parameters that appear or disappear with an interface or a kernel module.
func parameterChanges(before, after map[string]string) (all []Change) {
	for _, name := range hostscan.Keys(after) {
		if old, existed := before[name]; existed && old != after[name] {
			all = append(all, Change{Action: changed, Kind: "sysctl", Subject: name, Detail: beforeAndAfter.Contrast("", old, after[name])})
		}
	}
	return all
}
