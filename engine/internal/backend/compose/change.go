package compose

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fault"
	"gyrum.ai/internal/docker"
	"gyrum.ai/internal/lazy"
	"gyrum.ai/internal/state"
)

const (
	// commandTime limits each command. Pulls and builds take the longest.
	commandTime = time.Hour
	// quotedLines is how much of a failed command's output an error has.
	quotedLines = 12
)

// Writer is what a change needs of engine/host.
type Writer interface {
	Host
	// Record performs an effect and records it in the journal.
	Record(res *drift.Resource, effect string, perform func() error) error
	// EditState calls edit while nothing else writes to the state directory.
	EditState(edit func(state.Writer) error) error
	// Hide replaces the declared secrets in a text.
	Hide(ctx context.Context, text string) string
	// RunIn runs a command in a directory. Messages has no declared secret, and the error only describes how the command ended.
	RunIn(ctx context.Context, dir string, timeout time.Duration, argv []string) (stdout, messages string, err error)
}

// change is one action on a project.
type change struct {
	*project
	w   Writer
	res *drift.Resource
	// looping has the ids of the containers that looped before the up.
	looping []string
	// policies has the restart policy that the files give to each service.
	policies map[string]string
}

// Change brings a project into its declared state.
func Change(ctx context.Context, w Writer, res *drift.Resource) error {
	c := &change{w: w, res: res}
	err := c.refresh(ctx)
	if err != nil {
		return err
	}
	if c.daemon != docker.Running {
		return fault.New(fault.Unavailable, "the Docker daemon does not run")
	}
	switch c.declared.State {
	case stopped:
		return w.Record(res, "compose_stop", func() error { return c.stop(ctx) })
	case absent:
		return w.Record(res, "compose_remove", func() error { return c.remove(ctx) })
	}
	return w.Record(res, "compose_up", func() error { return c.up(ctx) })
}

// refresh reads the containers and the files again.
func (c *change) refresh(ctx context.Context) error {
	c.w.ProjectCache().Forget()
	p, err := find(ctx, c.w, c.res, c.w.ReadSettings)
	if err == nil {
		c.project = p
	}
	return err
}

func (c *change) up(ctx context.Context) error {
	if c.obstacle != "" {
		return fault.New(fault.Invalid, "%s", c.obstacle)
	}
	inputs, err := c.versions(c.configuration()) // from before: what changes meanwhile makes an up due again
	if err != nil {
		return err
	}
	err = c.provideImages(ctx, c.changedInputs(inputs))
	if err != nil {
		return fault.New(fault.Of(err).Code, "no container was changed: %w", err)
	}
	for _, step := range []func(context.Context) error{c.refresh, c.revive, c.converge, c.refresh, c.restorePolicies, c.restartStale, c.refresh} {
		err := step(ctx)
		if err != nil {
			return err
		}
	}
	err = c.remember(inputs)
	if err != nil {
		return err
	}
	why, err := c.w.Probe(ctx, c.res, true)
	if why != "" {
		return fault.New(fault.Failed, "it is up, but fails its health probe: %s", why)
	}
	return err
}

// provideImages validates the files, pulls the missing images and builds the outdated ones. Compose 1 would remove containers first.
func (c *change) provideImages(ctx context.Context, changed []string) error {
	text, err := c.compose(ctx, "config")
	if err != nil {
		return err
	}
	var resolved document
	if yaml.Unmarshal([]byte(text), &resolved) != nil { // its error could quote a secret
		return fault.New(fault.Failed, "the output of compose config is not a Compose file")
	}
	isProvided := map[string]bool{"": true}
	c.policies = map[string]string{}
	for name, s := range resolved.Services {
		c.policies[name] = s.Restart
		isProvided[s.Image] = isProvided[s.Image] || s.Build != nil
	}
	var pull, images, build []string
	for _, name := range slices.Sorted(maps.Keys(resolved.Services)) {
		image := resolved.Services[name].Image
		switch {
		case !c.mayBeActive(name):
		case c.needsBuild(name, changed):
			build = append(build, name)
		case !isProvided[image] && !c.hasImage(ctx, image):
			pull = append(pull, name)
			images = append(images, image)
		}
	}
	if len(pull) > 0 {
		_, err = c.compose(ctx, append([]string{"pull", "--quiet", "--"}, pull...)...)
	}
	if err != nil {
		names := c.w.Hide(ctx, strings.Join(sortedSet(images), ", "))
		return fault.New(fault.Of(err).Code, "it needs %s, and %w", withoutSecrets(c.w, c.EnvFiles, names), err)
	}
	if len(build) > 0 {
		_, err = c.compose(ctx, append([]string{"build", "--"}, build...)...)
	}
	return err
}

func (c *change) hasImage(ctx context.Context, image string) bool {
	return c.docker(ctx, "image", "inspect", "--format", "{{.Id}}", "--", image) == nil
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

// revive deals with the containers that Compose would wait for in vain, and notes those that loop.
func (c *change) revive(ctx context.Context) error {
	for _, k := range c.judged() {
		if k.Condition == docker.Loops {
			c.looping = append(c.looping, k.ID)
		}
	}
	err := c.each(ctx, c.judged(), func(k docker.Container) bool { return k.Status == docker.Paused }, "unpause")
	if err != nil {
		return err
	}
	return c.each(ctx, c.judged(), func(k docker.Container) bool { return k.Condition == docker.Sick }, "restart")
}

// converge lets Compose recreate the changed services.
func (c *change) converge(ctx context.Context) error {
	err := c.each(ctx, c.deactivated(), isRunning, "stop")
	if err != nil {
		return err
	}
	altered := servicesOf(slices.DeleteFunc(c.judged(), func(k docker.Container) bool { return !c.needsRecreation(k) }))
	if len(altered) > 0 { // the up below starts them in the order of their dependencies
		_, err = c.compose(ctx, append([]string{"up", "--no-start", "--no-deps", "--force-recreate", "--"}, altered...)...)
	}
	if err != nil {
		return err
	}
	args := []string{"up", "--detach"}
	if len(c.orphans()) > 0 {
		args = append(args, "--remove-orphans")
	}
	if c.formerDir != "" {
		args = append(args, "--force-recreate") // the labels must name the new directory
	}
	_, err = c.compose(ctx, args...)
	return err
}

// restorePolicies turns on the restart policies that docker update has turned off. Compose does not notice that.
func (c *change) restorePolicies(ctx context.Context) error {
	for _, k := range c.judged() {
		policy := cmp.Or(c.policies[k.Compose.Service], "no")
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

// restartStale restarts the containers that Compose has left as they were, although they loop or have the old version of a mounted file.
func (c *change) restartStale(ctx context.Context) error {
	var stale []docker.Container
	for _, k := range c.judged() {
		files, err := c.staleMounts(k)
		if err != nil {
			return err
		}
		if len(files) > 0 || slices.Contains(c.looping, k.ID) {
			stale = append(stale, k)
		}
	}
	return c.each(ctx, stale, isRunning, "restart")
}

func (c *change) remember(inputs map[string]Version) error {
	r, err := c.newRecord(inputs)
	if err != nil {
		return err
	}
	for name := range c.Services {
		if _, hasContainers := r.Services[name]; !hasContainers && c.isActive(name) {
			r.Services[name] = serviceRecord{} // Compose has found that it needs none
		}
	}
	return writeRecord(c.w, c.declared.Path, r)
}

// stop needs no files, since a plan may have removed them. If they are there, Compose stops the services in the order of their dependencies.
func (c *change) stop(ctx context.Context) error {
	// Docker would start such a container at the next boot.
	err := c.each(ctx, c.containers, func(k docker.Container) bool { return k.RestartPolicy == "always" }, "update", "--restart=unless-stopped")
	if err != nil {
		return err
	}
	var inOrder error
	if c.Missing == "" && c.formerDir == "" && findCompose(c.w) != nil {
		_, inOrder = c.compose(ctx, "stop")
	}
	err = c.each(ctx, c.containers, isRunning, "stop")
	if err != nil {
		return errors.Join(inOrder, err)
	}
	return nil
}

func (c *change) remove(ctx context.Context) error {
	err := c.stop(ctx)
	if err != nil {
		return err
	}
	err = writeRecord(c.w, c.declared.Path, record{Name: c.name}) // the volumes that stay have this name
	if err != nil {
		return err
	}
	err = c.each(ctx, c.containers, func(docker.Container) bool { return true }, "rm")
	if err != nil || c.formerDir != "" {
		return err
	}
	return c.docker(ctx, "network", "prune", "--force", "--filter", "label=com.docker.compose.project="+c.name)
}

// each runs one command of docker for the selected containers, if there are any.
func (c *change) each(ctx context.Context, containers []docker.Container, selects func(docker.Container) bool, args ...string) error {
	var ids []string
	for _, k := range containers {
		if selects(k) {
			ids = append(ids, k.ID)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	return c.docker(ctx, slices.Concat(args, ids)...)
}

func (c *change) docker(ctx context.Context, args ...string) error {
	client := findProgram(c.w, "docker")
	if client == "" {
		return fault.New(fault.Unavailable, "the command docker is not installed; declare the package docker-cli")
	}
	_, err := c.run(ctx, "docker "+args[0], "/", slices.Concat(environment("/"), []string{client}, args))
	return err
}

func (c *change) compose(ctx context.Context, args ...string) (string, error) {
	program := findCompose(c.w)
	if program == nil {
		return "", fault.New(fault.Unavailable, "Compose is not installed")
	}
	return c.run(ctx, "compose "+args[0], c.declared.Path, composeLine(program, c.declared, c.name, c.Files, args...))
}

// run returns the standard output, which may have secrets.
func (c *change) run(ctx context.Context, what, dir string, argv []string) (string, error) {
	stdout, messages, err := c.w.RunIn(ctx, dir, commandTime, argv)
	if err == nil {
		return stdout, nil
	}
	lines := strings.Split(withoutSecrets(c.w, c.EnvFiles, messages), "\n")
	quoted := strings.Join(lines[max(0, len(lines)-quotedLines):], "\n")
	return "", fault.New(fault.Of(err).Code, "%s failed: %s", what, cmp.Or(quoted, err.Error()))
}

var secretName = lazy.Regexp(`(?i)pass|pwd|secret|token|key|credential|auth|dsn|_ur[li]$`)

// withoutSecrets hides the values of those variables that may be secrets although the catalog does not declare them.
func withoutSecrets(h Host, envFiles []string, text string) string {
	for _, file := range envFiles {
		content, err := h.ReadSettings(file)
		if err != nil {
			continue // Compose could not read it either
		}
		found := variables{}
		found.add(string(content))
		for name, value := range found {
			if len(value) >= 6 && secretName().MatchString(name) {
				text = strings.ReplaceAll(text, value, "[secret]")
			}
		}
	}
	return text
}
