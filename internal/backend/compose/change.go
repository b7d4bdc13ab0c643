package compose

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/lazy"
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
	// Undoing reports whether the change restores the state before an earlier one.
	Undoing() bool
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
	// resolved is nil until Compose has resolved the files. digests are those of it.
	resolved *resolution
	digests  *resolvedRecord
	// before has the containers from before the change, and ailing the ids of those that still await their restart.
	before []docker.Container
	ailing []string
	// sharedTags are keyed by the names of the images.
	sharedTags map[string]sharedTag
	// abandoned has the anonymous volumes that an undo leaves behind.
	abandoned []string
}

// begin returns a change of a project whose daemon runs.
func begin(ctx context.Context, w Writer, res *drift.Resource) (*change, error) {
	c := &change{w: w, res: res}
	err := c.refresh(ctx)
	if err != nil {
		return nil, err
	}
	if c.daemon != docker.Running {
		return nil, fault.New(fault.Unavailable, "the Docker daemon does not run")
	}
	c.before = c.containers
	return c, nil
}

// Change brings a project into its declared state. After an up, it returns a clause that names the services which it has brought up.
func Change(ctx context.Context, w Writer, res *drift.Resource) (summary string, err error) {
	c, err := begin(ctx, w, res)
	if err != nil {
		return "", err
	}
	switch c.declared.State {
	case stopped:
		return "", w.Record(res, "compose_stop", func() error { return c.stop(ctx) })
	case absent:
		return "", w.Record(res, "compose_remove", func() error { return c.remove(ctx) })
	}
	err = w.Record(res, "compose_up", func() error { return c.up(ctx) })
	if err != nil {
		return "", err
	}
	return c.summary(), nil
}

// refresh reads the containers and the files again.
func (c *change) refresh(ctx context.Context) error {
	c.w.ProjectCache().Forget()
	p, err := find(ctx, c.w, c.res, c.w.ReadSettings)
	if err != nil {
		return err
	}
	c.project = p
	if c.resolved != nil {
		c.setActive(c.resolved.serviceNames())
	}
	return nil
}

// resolve lets Compose validate and resolve the files.
func (c *change) resolve(ctx context.Context) error {
	text, err := c.compose(ctx, "config")
	if err != nil {
		return err
	}
	return c.setResolution(text)
}

func (c *change) setResolution(text string) (err error) {
	c.resolved, err = parseResolution(text, c.profiles)
	if err != nil {
		return err
	}
	c.setActive(c.resolved.serviceNames())
	c.digests, err = c.digestsOf(c.resolved)
	return err
}

// stop needs no files, since a plan may have removed them. If they are there, Compose stops the services in the order of their dependencies.
func (c *change) stop(ctx context.Context) error {
	// Docker would start such a container at the next boot.
	startsAtBoot := func(k docker.Container) bool { return k.RestartPolicy == "always" }
	disable := func() error { return c.each(ctx, c.containers, startsAtBoot, "update", "--restart=unless-stopped") }
	notDisabled := disable()

	var inOrder error
	if c.Missing == "" && c.formerDir == "" && findCompose(c.w) != nil {
		_, inOrder = c.compose(ctx, "stop")
	}
	err := c.each(ctx, c.containers, isRunning, "stop")
	if err != nil {
		return errors.Join(inOrder, err)
	}
	if notDisabled != nil { // Docker cannot update a container that is just exiting
		return disable()
	}
	return nil
}

func (c *change) remove(ctx context.Context) error {
	err := c.stop(ctx)
	if err != nil {
		return err
	}
	err = writeRecord(c.w, c.declared.Path, c.removedRecord())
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
	_, err := c.dockerOutput(ctx, args...)
	return err
}

func (c *change) dockerOutput(ctx context.Context, args ...string) (string, error) {
	client := findProgram(c.w, "docker")
	if client == "" {
		return "", fault.New(fault.Unavailable, "the command docker is not installed; declare the package docker-cli")
	}
	return c.run(ctx, "docker "+args[0], "/", slices.Concat(environment("/"), []string{client}, args))
}

// forServices runs one command of Compose for some services, if there are any.
func (c *change) forServices(ctx context.Context, services []string, args ...string) error {
	if len(services) == 0 {
		return nil
	}
	_, err := c.compose(ctx, slices.Concat(args, []string{"--"}, services)...)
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
	lines := slices.DeleteFunc(strings.Split(withoutSecrets(c.w, c.EnvFiles, messages), "\n"), progress().MatchString)
	quoted := strings.Join(lines[max(0, len(lines)-quotedLines):], "\n")
	return "", fault.New(fault.Of(err).Code, "%s failed: %s", what, cmp.Or(quoted, err.Error()))
}

// progress matches the lines in which Compose reports a step that has not failed.
var progress = lazy.Regexp(`^\s*(Container|Network|Volume) \S+\s+(Running|Waiting|Healthy|Exited|(Creat|Recreat|Start|Restart|Stopp|Remov)(e|ing|ed))\s*$`)

var secretName = lazy.Regexp(`(?i)pass|pwd|secret|token|key|credential|auth|dsn|_ur[li]$`)

// withoutSecrets hides the values of those variables that may be secrets although the catalog does not declare them.
func withoutSecrets(h Host, envFiles []string, text string) string {
	return WithoutSecrets(h.ReadSettings, envFiles, text)
}

// WithoutSecrets is withoutSecrets for a project that no catalog declares.
func WithoutSecrets(read ReadFile, envFiles []string, text string) string {
	for _, file := range envFiles {
		content, err := read(file)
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
