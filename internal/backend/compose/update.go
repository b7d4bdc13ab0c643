package compose

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
)

// Update recreates some services of a project with other images. It returns a clause like Change.
func Update(ctx context.Context, w Writer, res *drift.Resource, updates []drift.ImageUpdate) (summary string, err error) {
	c, err := begin(ctx, w, res)
	if err != nil {
		return "", err
	}
	err = c.prepareUpdate(ctx, updates)
	if err != nil {
		return "", fault.New(fault.Of(err).Code, "no container was changed: %w", err)
	}
	err = w.Record(res, "compose_up", func() error {
		failure := c.withOwnImages(ctx, func() error { return c.replaceImages(ctx, updates) })
		err := errors.Join(failure, c.rememberUpdate(ctx))
		if err != nil {
			return err
		}
		return c.awaitProbe(ctx)
	})
	if err != nil {
		return "", err
	}
	return c.summary(), nil
}

// prepareUpdate does all that can fail before a container is touched.
func (c *change) prepareUpdate(ctx context.Context, updates []drift.ImageUpdate) error {
	err := c.resolve(ctx)
	if err != nil {
		return err
	}
	err = c.refuseLegacyCompose(ctx)
	if err != nil {
		return err
	}
	var services []string
	for _, u := range updates {
		defined := c.resolved.Services[u.Service]
		if defined.Image != u.Image {
			return fault.New(fault.Invalid, "the files no longer give %s the image %s; undo the later runs first", u.Service, u.Image)
		}
		present, err := c.provide(ctx, u.To, defined.Platform)
		if err != nil {
			return err
		}
		if present.ID != u.To.ID {
			return fault.New(fault.Failed, "the image %s of %s is gone from this host, and no registry is known to have it", ShortDigest(u.To.ID), u.Service)
		}
		err = c.admitImage(ctx, u.Service, u.To.ID)
		if err != nil {
			return err
		}
		services = append(services, u.Service)
	}
	return c.admit(ctx, without(c.resolved.withBorrowers(services), services))
}

// provide returns a version of an image as the host has it, and first pulls it by its digest if it is missing. The id is empty if it
// stays missing.
func (c *change) provide(ctx context.Context, version drift.ImageVersion, platform string) (drift.ImageVersion, error) {
	name := cmp.Or(version.ID, version.Digest)
	if name == "" {
		return version, nil
	}
	present, err := c.image(ctx, name)
	if err == nil && present.ID == "" && version.ID == "" { // the containerd store may know it only by its id
		_, id, _ := strings.Cut(name, "@")
		present, err = c.image(ctx, cmp.Or(id, name))
	}
	if err == nil && present.ID == "" && version.Digest != "" {
		failure := c.pull(ctx, version.Digest, platform)
		present, err = c.image(ctx, version.Digest)
		err = cmp.Or(failure, err)
	}
	version.ID = present.ID
	return version, err
}

// replaceImages moves the tags, and recreates their services. An undo may return services with the same tag to different images, which
// takes one round for each.
func (c *change) replaceImages(ctx context.Context, updates []drift.ImageUpdate) error {
	for len(updates) > 0 {
		tags := map[string]string{}
		var services []string
		var later []drift.ImageUpdate
		for _, u := range updates {
			if cmp.Or(tags[u.Image], u.To.ID) != u.To.ID {
				later = append(later, u)
				continue
			}
			err := c.docker(ctx, "tag", "--", u.To.ID, u.Image)
			if err != nil {
				return err
			}
			tags[u.Image] = u.To.ID
			services = append(services, u.Service)
		}
		err := c.replace(ctx, c.resolved.withBorrowers(services), "--force-recreate")
		if err != nil {
			return err
		}
		updates = later
	}
	return c.restartStale(ctx)
}

// rememberUpdate puts the new containers into the record, and accepts nothing else of the project. The hash of Compose 1 changes with
// the image.
func (c *change) rememberUpdate(ctx context.Context) error {
	err := c.refresh(ctx)
	if err != nil || c.record.Containers == nil {
		return err
	}
	r := c.record
	r.Services = maps.Clone(r.Services)
	r.Containers = maps.Clone(r.Containers)
	for _, old := range c.before {
		service, isRecorded := c.record.Services[old.Compose.Service]
		successors := c.containersOf(old.Compose.Service)
		isReplaced := len(successors) > 0 && !slices.ContainsFunc(successors, hasID(old.ID))
		if !isRecorded || !isReplaced || service.Hash != old.Compose.ConfigHash {
			continue
		}
		delete(r.Containers, old.ID)
		for _, k := range successors {
			service.Hash = k.Compose.ConfigHash
			service.ImageID = k.ImageID
			r.Containers[k.ID] = c.recordOf(k)
		}
		r.Services[old.Compose.Service] = service
	}
	return writeRecord(c.w, c.declared.Path, r)
}
