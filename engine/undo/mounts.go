package undo

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/canonical"
	"gyrum.ai/internal/util/subpath"
)

func (t *thing) mountPoint() string { return t.made(drift.LiveMount) }

func mountsAmong(things []*thing) []*thing {
	return slices.DeleteFunc(slices.Clone(things), func(t *thing) bool { return t.mountPoint() == "" })
}

// onUnmounted returns why a path cannot be restored: the undo unmounts its file system, so it would be written beneath the mount point.
func (t *thing) onUnmounted(mounts []*thing) error {
	for _, m := range mounts {
		at := m.mountPoint()
		if t.Kind.IsPath() && strings.HasPrefix(t.Name+"/", at+"/") && !m.wasMounted() {
			return fmt.Errorf("it is on the file system that is unmounted from %s", at)
		}
	}
	return nil
}

// losesFileSystem reports whether an action unmounts the thing for good, or for another device.
func (t *thing) losesFileSystem(action drift.Action) bool {
	if t.mountPoint() == "" {
		return false
	}
	does := canonical.Members(action.Params).Text("kernel")
	isOtherDevice := t.resource().Text("device") != canonical.Members(t.Observed).Text("device")
	return does == "unmount" || strings.HasPrefix(does, "unmount, then mount") && isOtherDevice
}

// afterUnmount returns why a path cannot be taken back: one of the earlier things took a file system away from it. The undo mounts that
// again, so the path would name a file on it.
func (t *thing) afterUnmount(earlier []*thing) error {
	for _, m := range earlier {
		if m.unmounted && subpath.Below(t.place(), m.mountPoint()) {
			return fmt.Errorf("it is not on the file system that is mounted at %s again", m.mountPoint())
		}
	}
	return nil
}

// moveToBindSources names the paths on the bind mounts that the run made by their places in the source directories.
func moveToBindSources(things []*thing) {
	for first, m := range things {
		at := m.mountPoint()
		source := m.resource().Text("device")
		isNew := at != "" && path.IsAbs(source) && (m.unmounted || !m.wasMounted())
		if !isNew {
			continue
		}
		for i := first + 1; i < len(things); i++ {
			name := things[i].path()
			place := m.on.realPath(path.Join(source, strings.TrimPrefix(name, at)))
			if subpath.Below(name, at) && m.on.isSameFile(path.Dir(name), path.Dir(place)) && !hasPath(things, place) {
				things[i] = things[i].movedTo(place)
			}
		}
	}
}

func (t *thing) wasMounted() bool {
	return string(canonical.Members(t.Observed).Get("mounted")) != "false"
}

func hasPath(things []*thing, name string) bool {
	return slices.ContainsFunc(things, func(t *thing) bool { return t.path() == name })
}

// declaredBelow returns the path of one of the things that lies below the thing's mount point, or "".
func (t *thing) declaredBelow(things []*thing) string {
	at := t.mountPoint()
	if at == "" {
		return ""
	}

	i := slices.IndexFunc(things, func(o *thing) bool { return strings.HasPrefix(o.resource().Text("path"), at+"/") })
	if i < 0 {
		return ""
	}
	return things[i].resource().Text("path")
}
