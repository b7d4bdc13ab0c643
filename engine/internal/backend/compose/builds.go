package compose

import (
	"cmp"
	"context"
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
func (c *change) build(ctx context.Context, services []string) error {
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
	return c.forServices(ctx, missing, "build")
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
