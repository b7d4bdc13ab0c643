package compose

import (
	"context"
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
)

// localImage is an image that the host has.
type localImage struct {
	ID string
	// RepoDigests has its names with a digest. In the classic store, one that was never in a
	// registry has none. In the containerd store, one without a name has none.
	RepoDigests []string
	RepoTags    []string
	// Config has the paths of its VOLUME instructions. Compose 1 looks for them in ContainerConfig,
	// which only the legacy builder fills.
	Config, ContainerConfig struct{ Volumes map[string]any }
}

// isInContainerdStore reports whether an image with a name is in that store, where its id is its
// digest.
func (i localImage) isInContainerdStore() bool {
	return slices.ContainsFunc(i.RepoDigests, func(name string) bool { return strings.HasSuffix(name, "@"+i.ID) })
}

// image returns the zero value if the host lacks an image.
func (c *change) image(ctx context.Context, name string) (found localImage, err error) {
	text, err := c.dockerOutput(ctx, "image", "inspect", "--format", "{{json .}}", "--", name)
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

// ShortDigest returns the beginning of an image's id, or of the digest in its name, as Docker prints it.
func ShortDigest(reference string) string {
	const length = 12
	digest := reference[strings.LastIndex(reference, ":")+1:]
	return digest[:min(len(digest), length)]
}
