package compose

import (
	"context"
	"slices"

	"gyrum.ai/internal/system/docker"
)

// This file keeps an up from touching the dependencies of a service. --no-deps alone would do that, but Compose 2.26 then leaves
// depends_on out of the new container's hash, and the next manual up would recreate it.

// replace lets Compose create the containers of some services, or replace them, and starts them.
func (c *change) replace(ctx context.Context, services []string, flags ...string) error {
	dependencies := c.resolved.dependenciesOf(services)
	if c.resolved.Name == "" || len(dependencies) == 0 {
		return c.bringUp(ctx, services, flags...)
	}
	err := c.create(ctx, services, flags...)
	if err != nil {
		return err
	}
	isAwaited := func(k docker.Container) bool { return isRunning(k) && slices.Contains(dependencies, k.Compose.Service) }
	return c.bringUp(ctx, sortedSet(slices.Concat(services, c.servicesWith(isAwaited))), "--no-recreate")
}

// create is replace without the start.
func (c *change) create(ctx context.Context, services []string, flags ...string) error {
	args := c.upArguments(append([]string{"--no-start"}, flags...)...)
	dependencies := c.resolved.dependenciesOf(services)
	isSafe, err := c.areSettled(ctx, dependencies)
	if err != nil {
		return err
	}
	if isSafe && len(dependencies) > 0 {
		args = slices.DeleteFunc(args, func(arg string) bool { return arg == "--no-deps" })
	}
	return c.forServices(ctx, services, args...)
}

// areSettled reports whether Compose 2 has no reason to recreate the containers of some services.
func (c *change) areSettled(ctx context.Context, services []string) (bool, error) {
	mayDiffer := func(name string) bool {
		return c.isRedefined(name, true) || c.hasOtherContainers(name) || c.resolved.Services[name].PullPolicy == "build"
	}
	if c.resolved.Name == "" || slices.ContainsFunc(services, mayDiffer) {
		return false, nil
	}
	containers := c.containersOf(services...)
	for _, k := range containers {
		tagged, err := c.image(ctx, k.Image)
		if err != nil || tagged.ID != k.ImageID {
			return false, err
		}
	}
	differences, err := c.differencesOf(ctx, containers)
	return len(differences) == 0, err
}

func (c *change) differencesOf(ctx context.Context, containers []docker.Container) ([]Difference, error) {
	return c.resolved.differences(ctx, containers, func(ctx context.Context, args []string) (string, error) { return c.dockerOutput(ctx, args...) })
}
