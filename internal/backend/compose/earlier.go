package compose

import (
	"context"
	"slices"
)

// This file lets an undo return to the image that a service had, although its tag has moved since.

// maxEarlier limits how many deployments of a service an undo can go back in that way.
const maxEarlier = 5

// namedImage is the image that a service has had under a name.
type namedImage struct {
	Image   string `json:"image"`
	ImageID string `json:"image_id"`
}

// imagesBesides returns the last images of a service under other names than one, newest first.
func (s serviceRecord) imagesBesides(name string) []namedImage {
	all := slices.DeleteFunc(s.images(), func(i namedImage) bool { return i.Image == name || i.Image == "" })
	return all[:min(len(all), maxEarlier)]
}

func (s serviceRecord) images() []namedImage {
	return append([]namedImage{{s.Image, s.ImageID}}, s.Earlier...)
}

// returnToEarlierImage notes the tag of a service for withOwnImages if an undo gives it an earlier
// name again, and the image that it had then is still available. services are all that the undo
// recreates.
func (c *change) returnToEarlierImage(ctx context.Context, service string, services []string) error {
	name := c.resolved.Services[service].Image
	getsOtherName := c.resolved.isPulled(service) && c.lastImage(service).Image != name
	images := c.record.Services[service].images()
	at := slices.IndexFunc(images, func(i namedImage) bool { return i.Image == name })
	if !c.w.Undoing() || !getsOtherName || at < 0 {
		return nil
	}

	id := images[at].ImageID
	needsAnother := func(other string) bool {
		its := c.lastImage(other)
		return its.Image == name && its.ImageID != id
	}
	tagged, err := c.image(ctx, name)
	if err != nil || tagged.ID == id || slices.ContainsFunc(services, needsAnother) {
		return err
	}

	old, err := c.image(ctx, id)
	isDeleted := err == nil && old.ID == "" && tagged.isInContainerdStore() // a pull does that there
	if isDeleted && c.pull(ctx, repositoryOf(name)+"@"+id, c.resolved.Services[service].Platform) == nil {
		old, err = c.image(ctx, id)
	}
	if old.ID != "" {
		c.sharedTags[name] = sharedTag{own: id, present: tagged.ID}
	}
	return err
}
