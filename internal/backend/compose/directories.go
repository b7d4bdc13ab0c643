package compose

import (
	"path"
	"slices"

	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
)

// This file makes inputs of the directories in the field config_dirs. Only what an apply changes in them counts, since a container may
// write there too.

// mountedPaths returns the paths of the host that a container mounts. A monitor that mounts the root reads no settings there.
func mountedPaths(c docker.Container) (paths []string) {
	for _, m := range c.Mounts {
		if m.Kind == "bind" && m.Source != "/" {
			paths = append(paths, path.Clean(m.Source))
		}
	}
	return paths
}

// mountedConfiguration returns the parts of config_dirs that a container mounts as directories, without symlinks.
func (p *project) mountedConfiguration(c docker.Container) (dirs []string) {
	for _, declared := range p.declared.ConfigDirs {
		dir := p.resolved(absolute(p.declared.Path, declared))
		for _, source := range mountedPaths(c) {
			source = p.resolved(source)
			switch {
			case subpath.Within(dir, source):
				dirs = append(dirs, dir)
			case subpath.Below(source, dir):
				dirs = append(dirs, source)
			}
		}
	}
	return slices.DeleteFunc(sortedSet(dirs), func(dir string) bool { return isFile(p.host, dir) })
}

// declaredIn returns the paths of the resources in some directories.
func (p *project) declaredIn(dirs []string) (paths []string) {
	if len(dirs) == 0 {
		return nil
	}
	for _, res := range p.host.Resources() {
		at := declares.Path(res)
		if at == "" {
			continue
		}
		real := path.Join(p.resolved(path.Dir(at)), path.Base(at))
		if slices.ContainsFunc(dirs, func(dir string) bool { return subpath.Within(real, dir) }) {
			paths = append(paths, at)
		}
	}
	return paths
}

// directoryVersion returns when an apply last changed something in a directory, or the checkout or archive that has it.
func (p *project) directoryVersion(dir string) (Version, error) {
	paths := []string{dir}
	for _, res := range p.host.Resources() {
		if declares.Tree(res) && subpath.Within(dir, p.resolved(declares.Path(res))) {
			paths = append(paths, p.host.InputPath(res))
		}
	}
	version := Version{Digest: "directory"}
	for _, name := range paths {
		applied, err := p.host.LastAppliedWithin(name)
		if err != nil {
			return Version{}, err
		}
		version.Applied = max(version.Applied, applied)
	}
	return version, nil
}

// recreatedDirectories returns the mounted directories that were replaced by others since a
// container was started. It still has the old ones.
func (p *project) recreatedDirectories(c docker.Container) (dirs []string, err error) {
	replaced, err := p.host.Docker().ReplacedMounts(c, p.resolved)
	for _, m := range slices.Concat(replaced.Deleted, slices.DeleteFunc(replaced.Renamed, p.isEmptied)) {
		s, _, unreadable := p.host.Tree().Follow(m.Source)
		if unreadable == nil && s.Kind == fsys.KindDirectory {
			dirs = append(dirs, path.Clean(m.Source))
		}
	}
	return dirs, err
}

// isEmptied reports whether a container may write to a renamed directory, and nothing is known to
// have taken its place. A restart would then start a database without its data.
func (p *project) isEmptied(m docker.Mount) bool {
	source := p.resolved(m.Source)
	names, _, _ := p.host.Tree().NamesUnchecked(source, 1) // it has none if it is missing
	return m.Writable && len(names) == 0 && !isFile(p.host, source)
}

// movedData returns a sentence for each such directory of a running container, and for each mount
// whose source now leads to another file system. The copy there may be older.
func (p *project) movedData() (warnings []string, err error) {
	for _, c := range p.judged() {
		if c.Status != docker.Up {
			continue
		}

		replaced, err := p.host.Docker().ReplacedMounts(c, p.resolved)
		if err != nil {
			return nil, err
		}

		for _, m := range replaced.Elsewhere {
			warnings = append(warnings, c.Name+" still uses the file system that was at "+m.Source+
				" when it started; stop the container, copy any newer data to the new place, and start it")
		}
		for _, m := range replaced.Renamed {
			if p.isEmptied(m) {
				warnings = append(warnings, c.Name+" uses a directory that was moved away from "+m.Source+
					", and will lack its data after a restart; move it back, or correct the Compose file")
			}
		}
	}
	return warnings, nil
}
