package compose

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/advice"
)

// This file keeps the recreation of a container from changing its image. A host has only one image
// for each tag, although its projects may run different ones under that name.

// sharedTag is a tag that points at another image than the one that a project needs.
type sharedTag struct {
	// own is the id of the image that this project runs, and present is the one that the tag has.
	own, present string
}

// admitMovedTags notes the shared tags of some services for withOwnImages. It returns an error if
// the creation of their containers would still give one another image under the same name.
func (c *change) admitMovedTags(ctx context.Context, services []string) error {
	c.sharedTags = map[string]sharedTag{}
	for _, name := range services {
		if err := c.returnToEarlierImage(ctx, name, services); err != nil {
			return err
		}

		was := c.lastImage(name)
		tagged, hasMoved, err := c.hasMoved(ctx, name)
		if err != nil {
			return err
		}
		if !hasMoved {
			continue
		}

		runsTagged := func(k docker.Container) bool { return k.ImageID == tagged.ID }
		needsAnother := func(other string) bool {
			its := c.lastImage(other)
			return its.Image == was.Image && its.ImageID != was.ImageID
		}
		if !slices.ContainsFunc(c.others, runsTagged) || slices.ContainsFunc(services, needsAnother) {
			return c.movedTagError(ctx, name)
		}
		c.sharedTags[was.Image] = sharedTag{own: was.ImageID, present: tagged.ID}
	}
	return nil
}

// lastImage returns the image that a service has or last had. Only Image and ImageID are valid.
func (c *change) lastImage(service string) serviceRecord {
	own := c.containersOf(service)
	if len(own) == 0 {
		return c.record.Services[service]
	}
	return serviceRecord{Image: own[0].Image, ImageID: own[0].ImageID}
}

// hasMoved reports whether a service's tag points away from the image that it last had, and that
// the host still has. An image that never was in a registry is exempt, because no patch would
// deploy it.
func (c *change) hasMoved(ctx context.Context, service string) (tagged localImage, hasMoved bool, err error) {
	was := c.lastImage(service)
	if !c.resolved.isPulled(service) || was.Image != c.resolved.Services[service].Image {
		return tagged, false, nil
	}
	tagged, err = c.image(ctx, was.Image)
	if err != nil || tagged.ID == was.ImageID {
		return tagged, false, err
	}

	old, err := c.image(ctx, was.ImageID)
	if own := c.containersOf(service); err == nil && old.ID == "" && len(own) > 0 {
		old, err = c.runningImage(ctx, own[0])
	}
	return tagged, old.ID != "" && len(tagged.RepoDigests)+len(old.RepoDigests) > 0, err
}

func (c *change) movedTagError(ctx context.Context, service string) error {
	was := c.lastImage(service)
	update := "bring it up by hand to accept the new one" // a patch updates only containers
	if len(c.containersOf(service)) > 0 {
		update = "update it first with " + advice.Command("patch", "--images")
	}
	return fault.New(fault.Invalid, "%s would get another image, because the tag %s has moved on this host; %s, "+
		"or keep its image with docker tag %s %[2]s; if you build that image yourself, give %[1]s pull_policy: never",
		service, c.shown(ctx, was.Image), update, ShortDigest(was.ImageID))
}

// withOwnImages points the shared tags at the project's own images while a function recreates
// containers.
func (c *change) withOwnImages(ctx context.Context, recreate func() error) (err error) {
	for name, tag := range c.sharedTags {
		err = cmp.Or(err, c.docker(ctx, "tag", "--", tag.own, name))
	}
	if err == nil {
		err = recreate()
	}

	for name, tag := range c.sharedTags {
		err = errors.Join(err, c.docker(context.WithoutCancel(ctx), "tag", "--", tag.present, name))
	}
	return err
}

// lockSharedTags keeps projects with a common tag from being brought up at the same time.
func (c *change) lockSharedTags() (unlock func()) {
	hasCommonTag := func(other docker.Container) bool {
		return slices.ContainsFunc(c.containers, func(k docker.Container) bool { return k.Image == other.Image })
	}
	if !slices.ContainsFunc(c.others, hasCommonTag) {
		return func() {}
	}

	tags := &c.w.ProjectCache().tags
	tags.Lock()
	return tags.Unlock
}
