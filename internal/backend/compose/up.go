package compose

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/docker"
)

// deployment is what an up does with the active services.
type deployment struct {
	// changed are those whose containers Compose may create or replace. down are the others that must be started.
	changed, down []string
	// built are those of the changed whose images are built first.
	built []string
	// forced has the ids of the containers that must be replaced although Compose may see no reason.
	forced []string
}

// up brings up the services that are down or have changed, and leaves the others alone.
func (c *change) up(ctx context.Context) error {
	defer c.lockSharedTags()()
	d, inputs, err := c.prepareUp(ctx)
	if err != nil {
		return fault.New(fault.Of(err).Code, "no container was changed: %w", err)
	}
	err = c.withOwnImages(ctx, func() error { return c.converge(ctx, d) })
	if err != nil {
		return err
	}
	err = c.remember(ctx, inputs)
	if err != nil {
		return err
	}
	return c.awaitProbe(ctx)
}

// prepareUp does all that can fail before a container is touched. It also returns the inputs as they were then.
func (c *change) prepareUp(ctx context.Context) (d deployment, inputs map[string]Version, err error) {
	if c.obstacle != "" {
		return d, nil, fault.New(fault.Invalid, "%s", c.obstacle)
	}
	err = c.resolve(ctx)
	if err != nil {
		return d, nil, err
	}
	inputs, err = c.versions(c.configuration())
	if err != nil {
		return d, nil, err
	}
	d, err = c.deploymentFor(c.changedInputs(inputs))
	if err != nil {
		return d, nil, err
	}
	err = c.admitPasswords(ctx)
	if err != nil {
		return d, nil, err
	}
	err = c.admit(ctx, d.changed)
	if err != nil {
		return d, nil, err
	}
	if len(d.built) == 0 {
		return d, inputs, nil
	}

	err = c.build(ctx, d.built)
	if err != nil {
		return d, nil, err
	}
	return d, inputs, c.admitVolumes(ctx, d.changed) // the builds may have changed the images' volumes
}

// admit provides the images of some services, and returns an error if Compose must not recreate their containers.
func (c *change) admit(ctx context.Context, services []string) error {
	if len(services) == 0 {
		return nil
	}
	err := c.refuseLegacyCompose(ctx)
	if err != nil {
		return err
	}
	err = c.pullMissing(ctx, services)
	if err != nil {
		return err
	}
	err = c.admitMovedTags(ctx, services)
	if err != nil {
		return err
	}
	return c.admitVolumes(ctx, services)
}

// deploymentFor gets the inputs that have changed since the last up.
func (c *change) deploymentFor(changedInputs []string) (d deployment, err error) {
	for _, name := range c.resolved.serviceNames() {
		if c.needsBuild(name, changedInputs) {
			d.built = append(d.built, name)
		}
	}
	for _, name := range c.resolved.serviceNames() {
		isBuilt := slices.ContainsFunc(c.resolved.buildersOf(name), func(builder string) bool { return slices.Contains(d.built, builder) })
		if isBuilt || c.isRedefined(name, len(changedInputs) > 0) || c.hasOtherContainers(name) {
			d.changed = append(d.changed, name)
		}
	}
	for _, k := range c.judged() {
		if c.needsRecreation(k) || c.formerDir != "" { // after a move, the labels must name the new directory
			d.forced = append(d.forced, k.ID)
			d.changed = append(d.changed, k.Compose.Service)
		}
		replaced, err := c.replacedMounts(k)
		if err != nil {
			return d, err
		}
		isDone := c.isFinishedJob(k) && len(replaced) == 0
		if !isRunning(k) && !isDone {
			d.down = append(d.down, k.Compose.Service)
		}
	}
	d.changed = c.resolved.withBorrowers(d.changed)
	d.down = without(d.down, d.changed)
	return d, nil
}

// isRedefined reports whether a service may resolve to something else than at the last up. Without a digest of it, any changed input counts.
func (c *change) isRedefined(service string, hasChangedInputs bool) bool {
	if c.record.Resolved == nil {
		return hasChangedInputs || c.record.Inputs == nil || c.hasOtherOptions()
	}
	digest := c.digests.Services[service]
	return digest == "" || digest != c.record.Resolved.Services[service]
}

// hasOtherContainers reports whether a service has too few or too many containers, or one that somebody has created differently.
func (c *change) hasOtherContainers(service string) bool {
	own := c.containersOf(service)
	was, isRecorded := c.record.Services[service]
	isForeign := func(k docker.Container) bool { return k.Compose.ConfigHash != was.Hash }
	return !isRecorded || len(own) < was.Containers || slices.ContainsFunc(own, isForeign) || slices.Contains(servicesOf(c.surplus()), service)
}

func (c *change) needsBuild(service string, changed []string) bool {
	inputs := c.buildInputs(service)
	if len(inputs) == 0 {
		return false
	}
	was, isRecorded := c.record.Services[service]
	isNew := !slices.Contains(servicesOf(c.containers), service) && !isRecorded
	isRedefined := isRecorded && was.Build != c.Services[service].Build.Digest
	return isNew || isRedefined || slices.ContainsFunc(inputs, func(input string) bool { return slices.Contains(changed, input) })
}

// converge changes the containers. A service that is only down is started with --no-recreate, so it keeps its image and its variables.
func (c *change) converge(ctx context.Context, d deployment) error {
	needed := c.resolved.dependenciesOf(d.changed)
	startsLater := without(d.down, needed)
	steps := []func(context.Context) error{
		c.refresh,
		c.retire,
		func(ctx context.Context) error { return c.revive(ctx, d) },
		func(ctx context.Context) error { return c.bringUp(ctx, without(d.down, startsLater), "--no-recreate") },
		func(ctx context.Context) error { return c.recreate(ctx, d) },
		func(ctx context.Context) error { return c.bringUp(ctx, startsLater, "--no-recreate") },
		c.refresh,
		c.restorePolicies,
		c.restartStale,
	}
	for _, step := range steps {
		err := step(ctx)
		if err != nil {
			return err
		}
	}
	return nil
}

// retire stops the services that are no longer active, and removes the containers of those that the files no longer define.
func (c *change) retire(ctx context.Context) error {
	orphans := c.containersOf(c.orphans()...)
	err := c.each(ctx, slices.Concat(c.deactivated(), orphans), isRunning, "stop")
	if err != nil {
		return err
	}
	return c.each(ctx, orphans, func(docker.Container) bool { return true }, "rm")
}

// revive deals with the containers that Compose would wait for in vain. It notes the other ailing ones for restartStale.
func (c *change) revive(ctx context.Context, d deployment) error {
	var sick []docker.Container
	for _, k := range c.judged() {
		if isAiling(k) {
			c.ailing = append(c.ailing, k.ID)
		}
		if k.Condition == docker.Sick && !slices.Contains(d.changed, k.Compose.Service) {
			sick = append(sick, k)
		}
	}
	err := c.each(ctx, c.judged(), func(k docker.Container) bool { return k.Status == docker.Paused }, "unpause")
	if err != nil {
		return err
	}
	return c.restart(ctx, sick)
}

// recreate lets Compose replace the containers of the changed services. Those that borrow from another service are forced last, because
// Compose 1 would give them a network of their own while that one is stopped.
func (c *change) recreate(ctx context.Context, d deployment) error {
	if c.formerDir != "" {
		return c.bringUp(ctx, d.changed, "--force-recreate")
	}
	isForced := func(k docker.Container) bool { return slices.Contains(d.forced, k.ID) }
	early := c.servicesWith(func(k docker.Container) bool {
		return isForced(k) && len(c.resolved.Services[k.Compose.Service].borrowsFrom()) == 0
	})
	err := c.create(ctx, early, "--force-recreate") // the next up starts them in their order
	if err != nil {
		return err
	}
	err = c.replace(ctx, d.changed)
	if err != nil {
		return err
	}
	err = c.refresh(ctx)
	if err != nil {
		return err
	}
	late := c.servicesWith(func(k docker.Container) bool { return isForced(k) || c.hasLostNetwork(k) })
	return c.replace(ctx, c.resolved.withBorrowers(late), "--force-recreate")
}

// bringUp runs compose up for some services, if there are any.
func (c *change) bringUp(ctx context.Context, services []string, flags ...string) error {
	return c.forServices(ctx, services, c.upArguments(append([]string{"--detach"}, flags...)...)...)
}

// upArguments keeps an up from touching other services, and from following a pull_policy such as always. Compose 1 has no policies.
func (c *change) upArguments(flags ...string) []string {
	args := append([]string{"up", "--no-deps"}, flags...)
	pullsByItself := func(s resolvedService) bool {
		return !slices.Contains([]string{"", "missing", "if_not_present", "never", "build"}, s.PullPolicy)
	}
	if c.resolved.Name != "" && slices.ContainsFunc(slices.Collect(maps.Values(c.resolved.Services)), pullsByItself) {
		args = append(args, "--pull", "never")
	}
	return args
}

// restorePolicies turns on the restart policies that docker update has turned off. Compose does not notice that.
func (c *change) restorePolicies(ctx context.Context) error {
	for _, k := range c.judged() {
		policy := cmp.Or(c.resolved.Services[k.Compose.Service].Restart, "no")
		if k.RestartPolicy != "no" || policy == "no" {
			continue
		}
		err := c.docker(ctx, "update", "--restart="+policy, k.ID)
		if err != nil {
			return err
		}
	}
	return nil
}

func (c *change) remember(ctx context.Context, inputs map[string]Version) error {
	r, err := c.newRecord(inputs)
	if err != nil {
		return err
	}
	for name, service := range r.Services {
		service.Builds = c.buildsOf(name, service, inputs)
		r.Services[name] = service
	}
	for name := range c.resolved.Services {
		if _, hasContainers := r.Services[name]; !hasContainers {
			r.Services[name] = serviceRecord{} // Compose has found that it needs none
		}
	}
	r.Resolved = c.digests
	r.Kept, err = c.findKept(ctx)
	if err != nil {
		return err
	}
	return writeRecord(c.w, c.declared.Path, r)
}

func (c *change) awaitProbe(ctx context.Context) error {
	why, err := c.w.Probe(ctx, c.res, true)
	if why != "" {
		return fault.New(fault.Failed, "it is up, but fails its health probe: %s", why)
	}
	return err
}

// earlier returns a container as it was before the change, or nil if it is new.
func (c *change) earlier(k docker.Container) *docker.Container {
	at := slices.IndexFunc(c.before, hasID(k.ID))
	if at < 0 {
		return nil
	}
	return &c.before[at]
}

// summary names the services that the change has brought up.
func (c *change) summary() string {
	services := map[string][]string{}
	for _, k := range c.judged() {
		name, old := k.Compose.Service, c.earlier(k)
		switch {
		case old == nil && slices.Contains(servicesOf(c.before), name):
			services["recreated"] = append(services["recreated"], name)
		case old == nil:
			services["created"] = append(services["created"], name)
		case old.Status == docker.Paused, !isRunning(*old) && !k.Started.Equal(old.Started):
			services["started"] = append(services["started"], name)
		case !k.Started.Equal(old.Started):
			services["restarted"] = append(services["restarted"], name)
		}
	}
	var clauses []string
	for _, verb := range slices.Sorted(maps.Keys(services)) {
		clauses = append(clauses, verb+" "+strings.Join(sortedSet(services[verb]), ", "))
	}
	for _, volume := range sortedSet(c.abandoned) {
		clauses = append(clauses, "left behind the data in the volume "+volume)
	}
	return cmp.Or(strings.Join(clauses, "; "), "no service had to be brought up")
}
