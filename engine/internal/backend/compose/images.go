package compose

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/internal/advice"
)

// localImage is an image that the host has.
type localImage struct {
	ID string
	// RepoDigests has its names with a digest. One that was never in a registry has none.
	RepoDigests []string
}

// image returns the zero value if the host lacks an image.
func (c *change) image(ctx context.Context, name string) (found localImage, err error) {
	text, err := c.dockerOutput(ctx, "image", "inspect", "--format", `{"ID":{{json .Id}},"RepoDigests":{{json .RepoDigests}}}`, "--", name)
	switch {
	case err != nil && strings.Contains(strings.ToLower(err.Error()), "no such image"):
		return localImage{}, nil
	case err != nil:
		return localImage{}, err
	case json.Unmarshal([]byte(text), &found) != nil:
		return localImage{}, fault.New(fault.Failed, "the output of docker image inspect is malformed")
	}
	return found, nil
}

// pull fetches an image with root's logins.
func (c *change) pull(ctx context.Context, name, platform string) error {
	args := []string{"pull", "--quiet"}
	if platform != "" {
		args = append(args, "--platform", platform)
	}
	err := c.docker(ctx, append(args, "--", name)...)
	if err != nil {
		return fault.New(fault.Of(err).Code, "it needs %s from the registry %s, and %w", c.shown(ctx, name), c.shown(ctx, registryOf(name)), err)
	}
	return nil
}

// shown returns a name from the resolution without secrets.
func (c *change) shown(ctx context.Context, name string) string {
	return withoutSecrets(c.w, c.EnvFiles, c.w.Hide(ctx, name))
}

// registryOf returns the host in the name of an image, or Docker's default.
func registryOf(name string) string {
	first, _, hasPath := strings.Cut(name, "/")
	if hasPath && (strings.ContainsAny(first, ".:") || first == "localhost") {
		return first
	}
	return "docker.io"
}

// isPulled reports whether the files let a service's image come from a registry.
func (r *resolution) isPulled(service string) bool {
	s := r.Services[service]
	return s.Image != "" && s.PullPolicy != "never" && len(r.buildersOf(service)) == 0
}

// buildersOf returns the services that build the image of one, which may be among them.
func (r *resolution) buildersOf(service string) []string {
	image := r.Services[service].Image
	return slices.DeleteFunc(r.serviceNames(), func(name string) bool {
		other := r.Services[name]
		return other.Build == nil || name != service && (image == "" || other.Image != image)
	})
}

// pullMissing fetches those images of some services that the host lacks.
func (c *change) pullMissing(ctx context.Context, services []string) error {
	for _, name := range services {
		if !c.resolved.isPulled(name) {
			continue
		}
		s := c.resolved.Services[name]
		present, err := c.image(ctx, s.Image)
		if err == nil && present.ID == "" {
			err = c.pull(ctx, s.Image, s.Platform)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// refuseMovedTags returns an error if the creation of some services' containers would give one another image under the same name.
func (c *change) refuseMovedTags(ctx context.Context, services []string) error {
	for _, name := range services {
		was := c.record.Services[name]
		update := "bring it up by hand to accept the new one" // a patch updates only containers
		if own := c.containersOf(name); len(own) > 0 {
			was = serviceRecord{Image: own[0].Image, ImageID: own[0].ImageID}
			update = "update it first with " + advice.Command("patch", "--images")
		}
		hasMoved, err := c.hasMoved(ctx, name, was)
		if err != nil {
			return err
		}
		if hasMoved {
			return fault.New(fault.Invalid, "%s would get another image, because the tag %s has moved on this host; %s, or keep its image with docker tag %s %[2]s",
				name, c.shown(ctx, was.Image), update, ShortDigest(was.ImageID))
		}
	}
	return nil
}

// hasMoved reports whether a service's tag points away from the image that it last had, and that the host still has. An image that never
// was in a registry is exempt, because no patch would deploy it.
func (c *change) hasMoved(ctx context.Context, service string, was serviceRecord) (bool, error) {
	if !c.resolved.isPulled(service) || was.Image != c.resolved.Services[service].Image {
		return false, nil
	}
	tagged, err := c.image(ctx, was.Image)
	if err != nil || tagged.ID == was.ImageID {
		return false, err
	}
	old, err := c.image(ctx, was.ImageID)
	return old.ID != "" && len(tagged.RepoDigests)+len(old.RepoDigests) > 0, err
}

// ShortDigest returns the beginning of an image's id, or of the digest in its name, as Docker prints it.
func ShortDigest(reference string) string {
	const length = 12
	digest := reference[strings.LastIndex(reference, ":")+1:]
	return digest[:min(len(digest), length)]
}
