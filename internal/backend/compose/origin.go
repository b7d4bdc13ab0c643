package compose

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/internal/util/tool"
)

// This file keeps a patch from replacing an image that was made on the host. The registry's image
// of the same name may be older, and nothing could bring the local one back.

// isFromRegistry reports whether an image is known to come from the repository that a service
// names. It is also false if the registry cannot be reached.
func (s *Search) isFromRegistry(ctx context.Context, c *change, defined resolvedService, i localImage) (bool, error) {
	repository := repositoryOf(defined.Image)
	own, digest, hasDigest := strings.Cut(i.digestIn(defined.Image), "@")
	if !hasDigest {
		return false, nil
	}
	if own == repository && !i.isInContainerdStore() { // there, only a pull or a push gives a digest
		return true, nil
	}

	name := repository + "@" + digest
	has, isKnown := s.offered[name]
	if isKnown {
		return has, nil
	}
	has, err := c.registryHas(ctx, name, defined.Platform, i.ID)
	s.offered[name] = has
	return has, err
}

// registryHas reports whether a name with a digest can be pulled, whose image the host has already.
// Only a pull uses the daemon's mirrors, proxies and certificates.
func (c *change) registryHas(ctx context.Context, name, platform, id string) (bool, error) {
	if c.pull(ctx, name, platform) != nil {
		return false, context.Cause(ctx)
	}

	ctx = context.WithoutCancel(ctx)
	present, err := c.image(ctx, id)
	tags := slices.DeleteFunc(present.RepoTags, func(tag string) bool { return strings.Contains(tag, "@") })
	if err != nil || !present.isInContainerdStore() || len(tags) == 0 {
		return true, err
	}

	// The pull has added that name, with which docker image prune would keep the image for ever.
	// Removing it also removes the image's tags in that repository.
	keeper := "gyrum-kept:" + ShortDigest(id)
	err = c.docker(ctx, "tag", "--", id, keeper)
	if err != nil {
		return true, err
	}
	err = c.docker(ctx, "rmi", "--", name)
	for _, tag := range tags {
		err = cmp.Or(err, c.docker(ctx, "tag", "--", id, tag))
	}
	if err != nil {
		return true, err
	}
	return true, c.docker(ctx, "rmi", "--", keeper)
}

// obstacleOfOrigin returns why a service must not get the image with an id, or "". Besides the
// image that it runs, the one under its tag counts, which may be a build that awaits deployment.
func (s *Search) obstacleOfOrigin(ctx context.Context, c *change, service string, running localImage,
	id string) (string, error) {
	defined := c.resolved.Services[service]
	tagged, err := c.image(ctx, defined.Image)
	if err != nil {
		return "", err
	}

	for _, i := range []localImage{running, tagged} {
		if i.ID == "" || i.ID == id {
			continue
		}
		isPulled, err := s.isFromRegistry(ctx, c, defined, i)
		if err != nil {
			return "", err
		}
		if isPulled {
			continue
		}

		// The failed pull means something only if the registry still answers.
		_, err = c.peek(ctx, defined, tagged, cmp.Or(tagged.ID, running.ID))
		if err != nil {
			return "", err
		}
		return c.describeLocalImage(ctx, service, i.ID), nil
	}
	return "", nil
}

func (c *change) describeLocalImage(ctx context.Context, service, id string) string {
	image := c.resolved.Services[service].Image
	up := composeLine(findCompose(c.w), c.declared, c.name, c.Files, "up", "--detach", "--no-deps", service)
	return fmt.Sprintf("the registry does not offer the image %s, which may be a newer build from this host; "+
		"to keep it, give %s pull_policy: never; to take the registry's image, run on the host: docker pull %s && %s",
		ShortDigest(id), service, tool.ShellQuote(c.shown(ctx, image)), tool.ShellWords(up))
}
