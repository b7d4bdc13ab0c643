package compose

import (
	"context"
	"errors"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker"
)

// RegistryLogins has the passwords with which root pulls private images.
const RegistryLogins = rootHome + "/.docker/config.json"

// Prepare precedes the replacement of a deployed project's files, which Compose has validated. It pulls the images that the new files
// need, and returns an error if an up would refuse them. Such files then never replace those that an undo needs. preview runs its command in a
// copy of the host that has the new files.
func Prepare(ctx context.Context, w Writer, res *drift.Resource, preview Run) error {
	c := &change{w: w, res: res}
	err := c.refresh(ctx)
	if err != nil || c.daemon != docker.Running || len(c.containers) == 0 || c.obstacle != "" {
		return nil // the project's own item reports it
	}
	err = c.recordOldResolution(ctx)
	if err != nil {
		return err
	}
	planned, err := Load(c.declared.Path, c.declared.Options, plannedFiles(ctx, w))
	if err != nil {
		return err
	}
	c.Definition = planned
	text, err := preview(ctx, composeLine(findCompose(w), c.declared, c.name, c.Files, "config"))
	if err != nil {
		return nil // the validation has judged the files, so this is a limit of the copy; the up resolves them again
	}
	err = c.setResolution(text)
	if err != nil {
		return err
	}
	var changed []string
	for _, name := range c.resolved.serviceNames() {
		if c.isRedefined(name, true) {
			changed = append(changed, name)
		}
	}
	return c.admit(ctx, c.resolved.withBorrowers(changed))
}

// recordOldResolution completes a record that has no digests, while the files with which it was made are still there.
func (c *change) recordOldResolution(ctx context.Context) error {
	if c.record.Resolved != nil || c.record.Inputs == nil || c.hasOtherOptions() {
		return nil
	}
	inputs, err := c.versions(c.Sources)
	if err != nil || len(c.changedInputs(inputs)) > 0 {
		return err
	}
	if c.resolve(ctx) != nil {
		return nil // the new files may be the repair
	}
	c.record.Resolved = c.digests
	return writeRecord(c.w, c.declared.Path, c.record)
}

// Accept records that a project's containers were brought up with its present files.
func Accept(ctx context.Context, w Writer, res *drift.Resource) error {
	c := &change{w: w, res: res}
	err := c.refresh(ctx)
	if err != nil || len(c.containers) == 0 {
		return err
	}
	unresolved := c.resolve(ctx)
	inputs, err := c.versions(c.configuration())
	if err != nil {
		return err
	}
	r, err := c.newRecord(inputs)
	if err != nil {
		return err
	}
	r.Resolved = c.digests
	r.Kept = c.record.Kept
	return errors.Join(unresolved, writeRecord(w, c.declared.Path, r))
}
