package discover

import (
	"bytes"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

var (
	// ofSystem matches what containers mount in order to see or control the host. It belongs to no project.
	ofSystem = lazy.Regexp(`^/(boot|s?bin|lib\w*|usr/(s?bin|lib\w*|share|src)|var/(log|cache)|etc/(ssl|pki|ca-certificates|fonts))(/|$)`,
		`^/(mnt|media|var/www|home/[^/]+)$`)
	// settingsName matches what containers are configured with, in addition to configurationName.
	settingsName = lazy.Regexp(`(?i)(/[a-z]+file|\.(xml|hcl|vcl|alloy|rules|template|types|caddy)|_params|/(daemon|definitions)\.json|/\.(gitkeep|\w+ignore)|/README(\.md)?)$`)
	// storeName matches the directories and files of programs that keep their state as text, in addition to dataName.
	storeName = lazy.Regexp(`(?i)^(letsencrypt|acme\.json|dumps?)$|[-_.](data|db|logs?|backups?|sqlite3?|aof|rdb)$`)
)

// bind is a file or a directory of the host that containers mount.
type bind struct {
	// path has no links, unlike source.
	path, source string
	destinations []string
	// isWritten is set if any container of the host may write to it.
	isWritten bool
}

// sourceOf returns the path of the host that a mount binds, without links, or "" for another kind of mount.
func (h Host) sourceOf(m docker.Mount) string {
	if m.Kind != "bind" || !filepath.IsAbs(m.Source) {
		return ""
	}
	return h.resolved(filepath.Clean(m.Source))
}

// binds returns what some containers mount, except for the system's own paths and those in FUSE and network file systems.
func (h Host) binds(d inventory.Docker, containers []docker.Container) (all []bind) {
	for _, c := range containers {
		for _, m := range c.Mounts {
			b := bind{path: h.sourceOf(m), source: filepath.Clean(m.Source)}
			isListed := slices.ContainsFunc(all, func(other bind) bool { return other.path == b.path })
			if b.path != "" && !isListed && !isOfSystem(b.source, d) && !isOfSystem(b.path, d) && !h.isForeign(b.path) {
				all = append(all, h.withUses(b, d.Containers))
			}
		}
	}
	return all
}

func isOfSystem(path string, d inventory.Docker) bool {
	isInStore := slices.ContainsFunc(d.Stores, func(dir string) bool { return subpath.Within(path, dir) })
	return isInStore || ofSystem().MatchString(path) || volatile().MatchString(path) || standard().MatchString(path) ||
		subpath.Within(path, "/etc") && (generated(path) || generated(path+"/x"))
}

func (h Host) withUses(b bind, containers []docker.Container) bind {
	for _, c := range containers {
		for _, m := range c.Mounts {
			if h.sourceOf(m) == b.path {
				b.destinations = append(b.destinations, m.Destination)
				// An image only runs the scripts in such a directory, which few people mount read-only.
				b.isWritten = b.isWritten || m.Writable && !strings.HasPrefix(m.Destination, "/docker-entrypoint")
			}
		}
	}
	return b
}

// configurationIn returns the paths at and below a mount if all of it is configuration. A single file that may be data makes the whole
// mount data, because a database's directory has settings too, and an apply would overwrite what a container has written.
func (h Host) configurationIn(b bind) (paths []string, isConfiguration bool) {
	isConfiguration = true
	var size int64
	files := 0
	err := filepath.WalkDir(h.path(b.path), func(name string, e fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		path := h.name(name)
		if path != b.path && IsGenerated(path) {
			return nil
		}
		info, err := e.Info()
		if err != nil {
			return err
		}
		if !e.IsDir() {
			files++
			size += info.Size()
		}
		paths = append(paths, path)
		isConfiguration = len(paths) <= maxTree && size <= maxAdopted && !h.isForeign(path) && h.mayConfigure(b, path, e)
		if !isConfiguration {
			return fs.SkipAll
		}
		return nil
	})
	awaitsData := b.isWritten && files == 0
	return paths, err == nil && isConfiguration && !awaitsData
}

// mayConfigure reports whether an entry of a mount can be configuration. A socket or a device counts, since it has nothing to back up.
func (h Host) mayConfigure(b bind, path string, e fs.DirEntry) bool {
	isState := func(path string) bool { return stateDirectory().MatchString(path) || looksLikeData(path) }
	switch {
	case e.IsDir() && path == b.path:
		return !isState(path) && !(b.isWritten && slices.ContainsFunc(b.destinations, isState))
	case e.IsDir():
		return !looksLikeData(path)
	case !e.Type().IsRegular():
		return true
	}
	_, raw, err := readFile(h.path(path))
	if err != nil || storeName().MatchString(e.Name()) {
		return false
	}
	hasKnownName := configurationName().MatchString(path) || settingsName().MatchString(path)
	if bytes.Contains(raw, []byte{0}) {
		return !b.isWritten && (hasKnownName || webName().MatchString(path))
	}
	isInEtc := subpath.Within(path, "/etc") || slices.ContainsFunc(b.destinations, func(dir string) bool { return strings.Contains(dir, "/etc/") })
	return !b.isWritten || hasKnownName || isInEtc
}

func looksLikeData(dir string) bool {
	name := filepath.Base(dir)
	return name != ".well-known" && (dataName().MatchString(name) || storeName().MatchString(name))
}
