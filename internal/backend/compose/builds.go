package compose

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// This file lets an undo return to the image that Compose has built earlier. Building the old files
// again would not, since the base image and all that the build downloads may have changed.

// builtImage is an image that a service has run, and what it was built from.
type builtImage struct {
	namedImage
	// Build is the Digest of the service's Build, and Inputs has those of its files by path.
	Build  string            `json:"build"`
	Inputs map[string]string `json:"inputs"`
}

// buildsOf returns the builds for the new record of a service, newest first. An undo adds none,
// because its catalog has only some of the inputs.
func (c *change) buildsOf(service string, now serviceRecord, inputs map[string]Version) []builtImage {
	paths := c.buildInputs(service)
	if len(paths) == 0 || now.ImageID == "" || c.w.Undoing() {
		return now.Builds
	}

	last := builtImage{namedImage{now.Image, now.ImageID}, now.Build, map[string]string{}}
	for _, path := range paths {
		last.Inputs[path] = inputs[path].Digest
	}

	isReplaced := func(b builtImage) bool { return b.Build == last.Build && maps.Equal(b.Inputs, last.Inputs) }
	all := append([]builtImage{last}, slices.DeleteFunc(slices.Clone(now.Builds), isReplaced)...)
	return all[:min(len(all), maxEarlier+1)]
}

// build gives some services the images of their present files.
func (c *change) build(ctx context.Context, services []string) (err error) {
	var missing []string
	for _, name := range services {
		isRestored, err := c.restoreBuild(ctx, name)
		if err != nil {
			return err
		}
		if !isRestored {
			missing = append(missing, name)
		}
	}

	var kept []string
	defer func() { err = errors.Join(err, c.releaseImages(context.WithoutCancel(ctx), kept)) }()
	for _, name := range missing {
		tag := c.lastImage(name).Image
		isKept, err := c.keepImage(ctx, tag, len(kept))
		if err != nil {
			return err
		}
		if isKept {
			kept = append(kept, tag)
		}
	}
	return c.forServices(ctx, missing, "build")
}

// keeper returns the name that holds the image with some number during a build.
func (c *change) keeper(number int) string { return fmt.Sprintf("gyrum-kept:_%s-%d", c.name, number) }

// keepImage gives the image under a tag a second name, and reports whether it needed one. In the
// containerd store of Docker 26, a build deletes the image that loses its last name.
func (c *change) keepImage(ctx context.Context, tag string, number int) (bool, error) {
	if tag == "" {
		return false, nil
	}
	old, err := c.image(ctx, tag)
	if err != nil || !old.isInContainerdStore() {
		return false, err
	}
	return true, c.docker(ctx, "tag", "--", old.ID, c.keeper(number))
}

// releaseImages removes those second names. An image whose name moves to another one stays on the
// host until it is pruned.
func (c *change) releaseImages(ctx context.Context, tags []string) (err error) {
	for number, tag := range tags {
		err = cmp.Or(err, c.docker(ctx, "tag", "--", tag, c.keeper(number)))
		if err == nil {
			err = c.docker(ctx, "rmi", "--", c.keeper(number))
		}
	}
	return err
}

// restoreBuild points a service's tag at the last image that was built from the files that an undo
// has restored. It reports whether the host still has that image.
func (c *change) restoreBuild(ctx context.Context, service string) (bool, error) {
	if !c.w.Undoing() {
		return false, nil
	}

	for _, b := range c.record.Services[service].Builds {
		versions, err := c.versions(slices.AppendSeq(c.buildInputs(service), maps.Keys(b.Inputs)))
		if err != nil {
			return false, err
		}
		isSame := func(path string, now Version) bool { return !now.differs(Version{Digest: b.Inputs[path]}) }
		maps.DeleteFunc(versions, isSame)
		if len(versions) > 0 || b.Build != c.Services[service].Build.Digest {
			continue
		}

		old, err := c.image(ctx, b.ImageID)
		if err != nil || old.ID == "" {
			return false, err
		}
		return true, c.docker(ctx, "tag", "--", old.ID, cmp.Or(c.resolved.Services[service].Image, b.Image))
	}
	return false, nil
}
