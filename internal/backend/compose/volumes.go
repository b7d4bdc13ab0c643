package compose

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/docker"
)

// This file finds the anonymous volumes that Compose would not hand on to a service's next
// container.

// admitVolumes is admitImage for the images that some services get from their files.
func (c *change) admitVolumes(ctx context.Context, services []string) error {
	for _, service := range services {
		name := cmp.Or(c.resolved.Services[service].Image, c.lastImage(service).Image)
		err := c.admitImage(ctx, service, cmp.Or(c.sharedTags[name].own, name))
		if err != nil {
			return err
		}
	}
	return nil
}

// admitImage returns an error if a service would lose its data by its recreation with an image. An
// undo must end an outage, so it only notes the anonymous volumes that it leaves behind.
func (c *change) admitImage(ctx context.Context, service, image string) error {
	for _, k := range c.containersOf(service) {
		if len(k.Mounts) == 0 {
			continue
		}
		next, err := c.image(ctx, image)
		if err != nil || next.ID == "" { // it has yet to be built
			return err
		}
		old, err := c.image(ctx, k.ImageID)
		if err != nil {
			return err
		}

		lost := c.lostVolumes(k, old, next)
		for _, m := range lost {
			c.abandoned = append(c.abandoned, m.Name)
		}
		err = c.dataError(service, lost, old, next)
		if err != nil && !c.w.Undoing() {
			return err
		}
	}
	return nil
}

// dataError describes the first lost volume, or else a mount that the next image would ignore since
// its volume has moved. It returns nil if there is neither.
func (c *change) dataError(service string, lost []docker.Mount, old, next localImage) error {
	targets := c.resolved.Services[service].mountTargets()
	unmounted := without(next.volumePaths(), slices.Concat(old.volumePaths(), targets))
	if len(lost) > 0 {
		paths := strings.Join(append([]string{lost[0].Destination}, unmounted...), " and ")
		return fault.New(fault.Invalid, "the next container of %[1]s would not take over the anonymous volume %[2]s "+
			"at %[3]s; to keep the data, add %[4]s to the volumes of %[1]s in the Compose file, and make sure that the "+
			"new image reads it at %[3]s; to discard it, mount a new named volume at %[4]s instead; then apply",
			service, lost[0].Name, lost[0].Destination, paths)
	}

	dropped := without(old.volumePaths(), next.volumePaths())
	at := slices.IndexFunc(dropped, func(volume string) bool { return slices.Contains(targets, volume) })
	if at < 0 || len(unmounted) == 0 {
		return nil
	}
	return fault.New(fault.Invalid, "the new image of %s has its volume at %s instead of %s, so it may start without "+
		"its data; mount a volume at %[2]s, provide the data as the image's documentation describes, and apply",
		service, strings.Join(unmounted, " and "), dropped[at])
}

func (i localImage) volumePaths() (paths []string) {
	for volume := range i.Config.Volumes {
		paths = append(paths, path.Clean(volume))
	}
	return paths
}

// lostVolumes returns the volumes that a container has only from its image, and that its successor
// with another image would lack. Like Compose, it takes /data/ in an image for another path than
// /data.
func (c *change) lostVolumes(k docker.Container, old, next localImage) []docker.Mount {
	return slices.DeleteFunc(slices.Clone(k.Mounts), func(m docker.Mount) bool {
		_, isWanted := next.Config.Volumes[m.Destination]
		_, isSeenByCompose1 := old.ContainerConfig.Volumes[m.Destination]
		isHandedOn := isWanted && (c.resolved.Name != "" || isSeenByCompose1)
		return isHandedOn || !c.isOfImage(k, m)
	})
}

// isOfImage reports whether a mount is an anonymous volume on which the files have no say. The plan
// names the others that are left behind.
func (c *change) isOfImage(k docker.Container, m docker.Mount) bool {
	service := k.Compose.Service
	s := c.resolved.Services[service]
	if !c.isUndeclaredVolume(service, m) || slices.Contains(s.mountTargets(), m.Destination) {
		return false
	}

	hasIt := func(lender docker.Container) bool {
		isSame := func(its docker.Mount) bool { return its.Name == m.Name }
		return lender.Compose.Service != service && slices.ContainsFunc(lender.Mounts, isSame)
	}
	return len(s.VolumesFrom) == 0 || !slices.ContainsFunc(c.all, hasIt)
}

// mountTargets returns where the files mount something. Compose 1 prints [SOURCE:]TARGET[:MODE].
func (s resolvedService) mountTargets() (targets []string) {
	for _, volume := range texts(s.Volumes, "target") {
		fields := strings.Split(volume, ":")
		targets = append(targets, path.Clean(fields[min(1, len(fields)-1)]))
	}
	return targets
}
