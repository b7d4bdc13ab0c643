package compose

import (
	"context"
	"slices"

	"gyrum.ai/internal/system/docker"
)

// networkOwner returns the container whose network another one shares, or nil if there is none or it is gone.
func (p *project) networkOwner(c docker.Container) *docker.Container {
	at := slices.IndexFunc(p.all, func(other docker.Container) bool { return other.ID == c.NetworkOf || other.Name == c.NetworkOf })
	if c.NetworkOf == "" || at < 0 {
		return nil
	}
	return &p.all[at]
}

// hasLostNetwork reports whether a container shares the network of one that is gone. Only its recreation helps.
func (p *project) hasLostNetwork(c docker.Container) bool {
	return c.NetworkOf != "" && p.networkOwner(c) == nil && !p.isFinishedJob(c)
}

// hasOldNetwork reports whether a container runs in the network of an earlier run of another one.
func (p *project) hasOldNetwork(c docker.Container) bool {
	owner := p.networkOwner(c)
	return owner != nil && c.Status == docker.Up && owner.Status == docker.Up && c.Started.Before(owner.Started)
}

// restartRounds limits how often restarts may make further containers stale, as those behind a container in a loop always are.
const restartRounds = 3

// restartStale restarts the containers that Compose has left as they were, although they are ailing or have something old. Compose 2
// takes along those that share their network, and Compose 1 needs another round for them.
func (c *change) restartStale(ctx context.Context) error {
	for range restartRounds {
		err := c.refresh(ctx)
		if err != nil {
			return err
		}
		stale, err := c.stale()
		if err != nil || len(stale) == 0 {
			return err
		}
		err = c.restart(ctx, stale)
		if err != nil {
			return err
		}
	}
	return c.refresh(ctx)
}

func (c *change) stale() (stale []docker.Container, err error) {
	for _, k := range c.judged() {
		files, err := c.staleMounts(k)
		if err != nil {
			return nil, err
		}
		isStale := len(files) > 0 || slices.Contains(c.ailing, k.ID) || c.hasOldNetwork(k) || c.predatesDependency(k)
		if isStale && isRunning(k) {
			stale = append(stale, k)
		}
	}
	return stale, nil
}

// predatesDependency reports whether this change has replaced a service with which a container must restart.
func (c *change) predatesDependency(k docker.Container) bool {
	return slices.ContainsFunc(c.judged(), func(other docker.Container) bool {
		isNew := c.earlier(other) == nil
		return isNew && k.Started.Before(other.Started) && c.resolved.Services[k.Compose.Service].restartsWith(other.Compose.Service)
	})
}

// restart lets Compose restart the services of some containers. It omits those in the network of another of them, because Compose 1
// would restart both at once.
func (c *change) restart(ctx context.Context, containers []docker.Container) error {
	var services []string
	for _, k := range containers {
		owner := c.networkOwner(k)
		mustWait := owner != nil && slices.ContainsFunc(containers, hasID(owner.ID))
		if !mustWait {
			services = append(services, k.Compose.Service)
			c.ailing = without(c.ailing, []string{k.ID})
		}
	}
	return c.forServices(ctx, sortedSet(services), "restart")
}
