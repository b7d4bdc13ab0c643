package compose

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/advice"
)

// Search finds the services whose tags have moved in their registries. It pulls each tag, and then points it back at the image that runs.
type Search struct {
	// Projects, unless empty, has the names, directories or ids of the only projects to look at.
	Projects []string
	// Digests, unless nil, has the only images to look at, each with the digest that stands for its tag.
	Digests map[string]string

	found drift.Images
	notes []string
	// newest has the results of the pulls by the names of the images.
	newest map[string]drift.ImageVersion
	// offered has the results of the pulls of names with a digest.
	offered map[string]bool
}

// Run looks at some projects that are declared up. notes name the services that no patch can update.
func (s *Search) Run(ctx context.Context, w Writer, projects []*drift.Resource) (found *drift.Images, notes []string, err error) {
	s.found = drift.Images{Updates: []drift.ImageUpdate{}, Unknown: sortedSet(s.Projects)}
	s.found.HeldBack = map[string]string{}
	s.found.Down = map[string]string{}
	s.newest = map[string]drift.ImageVersion{}
	s.offered = map[string]bool{}
	for _, res := range projects {
		err := s.addProject(ctx, w, res)
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", res.ID, err)
		}
	}
	return &s.found, s.notes, nil
}

func (s *Search) addProject(ctx context.Context, w Writer, res *drift.Resource) error {
	c, err := begin(ctx, w, res)
	if err != nil {
		return err
	}
	names := []string{c.name, c.declared.Path, c.declared.Path + "/", res.ID}
	if len(s.Projects) > 0 && !slices.ContainsFunc(names, func(name string) bool { return slices.Contains(s.Projects, name) }) {
		return nil
	}
	s.found.Unknown = without(s.found.Unknown, names)

	state, err := State(ctx, w, res)
	if err != nil {
		return err
	}
	if why := WhyDown(state); why != "" {
		s.found.Down[res.ID] = why
	}
	wantsNoImage := s.Digests != nil && len(s.Digests) == 0
	if len(c.containers) == 0 || wantsNoImage {
		return nil
	}

	earlier := len(s.found.Updates)
	obstacle := s.addServices(ctx, c)
	if obstacle != nil { // the services of one project may need matching versions
		s.found.Updates = s.found.Updates[:earlier]
		s.found.HeldBack[res.ID] = strings.Join(strings.Fields(obstacle.Error()), " ")
	}
	return context.Cause(ctx)
}

// WhyDown describes the services of a project that do not work, or returns "".
func WhyDown(state Reply) string {
	return listed(without([]string{state.Missing, state.Stopped, state.Looping, state.Unhealthy}, []string{""}))
}

// addServices returns the first reason to hold back a whole project.
func (s *Search) addServices(ctx context.Context, c *change) (obstacle error) {
	err := c.resolve(ctx)
	if err != nil {
		return err
	}

	for _, service := range c.resolved.serviceNames() {
		obstacle = cmp.Or(obstacle, s.addService(ctx, c, service))
	}
	return obstacle
}

func (s *Search) addService(ctx context.Context, c *change, service string) error {
	defined, own := c.resolved.Services[service], c.containersOf(service)
	if !c.resolved.isPulled(service) || strings.Contains(defined.Image, "@") {
		return nil
	}
	if len(own) == 0 {
		s.notes = append(s.notes, fmt.Sprintf("%s of %s has no container, so its image was not looked up", service, c.res.ID))
		return nil
	}
	running, err := c.runningImage(ctx, own[0])
	if err != nil {
		return err
	}
	u := drift.ImageUpdate{Resource: c.res.ID, Project: c.name, Service: service, Image: defined.Image, Data: own[0].WritableData()}
	u.From = drift.ImageVersion{ID: own[0].ImageID, Digest: running.digestIn(defined.Image)}
	if u.From.Digest != "" && slices.ContainsFunc(c.judged(), isBroken) {
		s.found.Failing = append(s.found.Failing, u.From.Digest)
	}
	if own[0].Image != defined.Image {
		u.HeldBack = "its files name another image than it runs; run " + advice.Command("apply") + " first"
		s.found.Updates = append(s.found.Updates, u)
		return nil
	}
	u.To, err = s.newestOf(ctx, c, defined, running)
	if err != nil {
		return fmt.Errorf("%w; if the image is withdrawn or you build it yourself, give %s pull_policy: never and "+
			"apply, to leave it out of every patch, but a new host will then lack that image", err, service)
	}
	if u.To.ID == "" || !slices.ContainsFunc(own, func(k docker.Container) bool { return k.ImageID != u.To.ID }) {
		return nil
	}

	u.HeldBack, err = s.obstacleOfOrigin(ctx, c, service, running, u.To.ID)
	if err == nil && u.HeldBack == "" {
		u.HeldBack, err = c.obstacleToUpdate(ctx, service)
	}
	s.found.Updates = append(s.found.Updates, u)
	if err != nil || u.HeldBack != "" {
		return err
	}
	return c.admitImage(ctx, service, u.To.ID)
}

// runningImage returns the image of a container. In the containerd store, a manual pull takes away
// its names or even deletes it, but its id is also the digest by which it can be pulled again.
func (c *change) runningImage(ctx context.Context, k docker.Container) (localImage, error) {
	running, err := c.image(ctx, k.ImageID)
	if err != nil || len(running.RepoDigests) > 0 && !running.isInContainerdStore() {
		return running, err
	}
	tagged, err := c.image(ctx, k.Image)
	if err != nil || !tagged.isInContainerdStore() {
		return running, err
	}

	version := drift.ImageVersion{ID: k.ImageID, Digest: repositoryOf(k.Image) + "@" + k.ImageID}
	_, err = c.provide(ctx, version, c.resolved.Services[k.Compose.Service].Platform)
	if err != nil {
		return running, fmt.Errorf("the image that %s runs is gone from this host: %w; recreate that service by hand, "+
			"or give it pull_policy: never if you build the image yourself", k.Compose.Service, err)
	}
	return localImage{ID: version.ID, RepoDigests: []string{version.Digest}}, nil
}

// isBroken also counts a container that Docker has just restarted, since one look at a young loop may not show that it is one.
func isBroken(c docker.Container) bool {
	hasJustExited := c.Restarts > 0 && time.Since(c.Finished) < time.Minute
	return isAiling(c) || c.Condition == docker.Crashed || hasJustExited
}

// newestOf returns the image that a service's tag stands for, or the zero value if the search leaves it alone.
func (s *Search) newestOf(ctx context.Context, c *change, defined resolvedService, running localImage) (drift.ImageVersion, error) {
	if s.Digests != nil {
		return c.provide(ctx, drift.ImageVersion{Digest: s.Digests[defined.Image]}, defined.Platform)
	}
	newest, isKnown := s.newest[defined.Image]
	if isKnown {
		return newest, nil
	}
	tagged, err := c.image(ctx, defined.Image)
	if err != nil {
		return newest, err
	}
	if len(tagged.RepoDigests)+len(running.RepoDigests) == 0 {
		s.notes = append(s.notes, defined.Image+" is left alone, because it does not come from a registry")
		s.newest[defined.Image] = newest
		return newest, nil
	}

	back, err := s.imageForTag(ctx, c, defined, tagged, running)
	if err != nil {
		return newest, err
	}
	newest, err = c.peek(ctx, defined, tagged, back)
	if err == nil {
		s.newest[defined.Image] = newest
	}
	return newest, err
}

// imageForTag returns the id at which a search leaves a service's tag: that of the running image,
// unless another container runs the tagged one, or that one may exist nowhere else.
func (s *Search) imageForTag(ctx context.Context, c *change, defined resolvedService,
	tagged, running localImage) (string, error) {
	if tagged.ID == "" {
		return running.ID, nil
	}
	runsTagged := func(k docker.Container) bool { return k.Image == defined.Image && k.ImageID == tagged.ID }
	if slices.ContainsFunc(c.all, runsTagged) {
		return tagged.ID, nil
	}

	isPulled, err := s.isFromRegistry(ctx, c, defined, tagged)
	if isPulled {
		return running.ID, err
	}
	return tagged.ID, err
}

// peek pulls a tag, and points it back at the image with an id.
func (c *change) peek(ctx context.Context, defined resolvedService, tagged localImage,
	back string) (drift.ImageVersion, error) {
	// In the containerd store of Docker 26, a pull deletes the image that loses its last name.
	keeper := repositoryOf(defined.Image) + ":gyrum-kept"
	needsKeeper := back == tagged.ID && tagged.isInContainerdStore()
	if needsKeeper {
		err := c.docker(ctx, "tag", "--", back, keeper)
		if err != nil {
			return drift.ImageVersion{}, err
		}
	}

	failure := c.pull(ctx, defined.Image, defined.Platform)
	ctx = context.WithoutCancel(ctx) // an interrupted pull may have moved the tag too
	pulled, err := c.image(ctx, defined.Image)
	if back != "" && back != pulled.ID {
		err = cmp.Or(err, c.docker(ctx, "tag", "--", back, defined.Image))
	}
	if needsKeeper && err == nil {
		err = c.docker(ctx, "rmi", "--", keeper)
	}
	return drift.ImageVersion{ID: pulled.ID, Digest: pulled.digestIn(defined.Image)}, cmp.Or(failure, err)
}

// repositoryOf returns the name of an image without its tag, as Docker prints it.
func repositoryOf(name string) string {
	if at := strings.LastIndex(name, ":"); at > strings.LastIndex(name, "/") {
		name = name[:at]
	}
	return strings.TrimPrefix(strings.TrimPrefix(name, "docker.io/"), "library/")
}

// digestIn returns one of an image's names with a digest, or "". It prefers one in the repository
// of a name.
func (i localImage) digestIn(name string) string {
	repository := repositoryOf(name)
	digests := sortedSet(i.RepoDigests)
	at := slices.IndexFunc(digests, func(digest string) bool { return strings.HasPrefix(digest, repository+"@") })
	if at < 0 {
		return cmp.Or(digests...)
	}
	return digests[at]
}

// obstacleToUpdate returns what else the recreation of a service would deploy, or "".
func (c *change) obstacleToUpdate(ctx context.Context, service string) (string, error) {
	var state Reply
	err := c.describeChanges(&state)
	if err != nil {
		return "", err
	}
	if why := cmp.Or(c.obstacle, state.Outdated); why != "" {
		return "its project is not as declared (" + why + "); run " + advice.Command("apply") + " first", nil
	}
	differences, err := c.differencesOf(ctx, c.containersOf(c.resolved.withBorrowers([]string{service})...))
	for _, d := range differences {
		if len(d.Variables) > 0 {
			return Difference{Service: d.Service, Variables: d.Variables}.String() + "; add what came from a shell to its environment file", err
		}
	}
	return "", err
}
