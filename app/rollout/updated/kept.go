package updated

import (
	"slices"
	"strings"

	"gyrum.ai/engine/patch"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/lazy"
)

// failure is how clearly the update of a service has failed.
type failure int

const (
	noFailure failure = iota
	// pastFailure is that of a service that did not work at the end of the run, and does now.
	pastFailure
	presentFailure
)

// service is an updated service as it is now.
type service struct {
	drift.ImageUpdate
	containers []docker.Container
	failure    failure
}

// Keeper returns a function that says why the undo of a project leaves a service its new image, or
// returns "". That is a service with data, if another updated one has failed more clearly and does
// not share both its image and its data. after is the last report of the run, or nil, and now must
// have the conditions of the containers.
func Keeper(items []drift.Item, after *drift.Report, now docker.State) func(drift.ImageUpdate) string {
	projects := map[string][]service{}
	for _, u := range patch.UpdatesIn(items, nil) {
		projects[u.Resource] = append(projects[u.Resource], serviceOf(u, after, now))
	}

	return func(u drift.ImageUpdate) string {
		project := projects[u.Resource]
		at := slices.IndexFunc(project, func(s service) bool { return s.Service == u.Service })
		if at < 0 || !project[at].keepsImage(project) {
			return ""
		}
		return "it has not failed, and its old image may not read its data any more; " +
			"to downgrade it, name its old image in the Compose file"
	}
}

func serviceOf(u drift.ImageUpdate, after *drift.Report, now docker.State) service {
	s := service{ImageUpdate: u}
	subject := verdict.ContainerPrefix + u.Project + "/" + u.Service + "/"
	isAbout := func(f verdict.Finding) bool { return strings.HasPrefix(f.Subject+"/", subject) }
	if after != nil && after.Verdict != nil && slices.ContainsFunc(after.Verdict.Findings, isAbout) {
		s.failure = pastFailure
	}

	for _, c := range now.Project(u.Project) {
		if c.Compose.Service != u.Service {
			continue
		}
		s.containers = append(s.containers, c)

		isBroken := c.Condition == docker.Loops || c.Condition == docker.Sick || c.Condition == docker.Crashed
		wasStoppedBroken := c.Condition == docker.Halted && (c.Restarts > 0 || s.failure == pastFailure)
		// Otherwise, the repeat of an undo would find no failure, and take back the rest.
		wasTakenBack := c.ImageID == u.From.ID
		switch {
		case wasTakenBack && isBroken: // its old image fails too, so another update may be the cause
			s.failure = noFailure
		case isBroken, wasStoppedBroken, wasTakenBack:
			s.failure = presentFailure
		}
	}
	return s
}

func (s service) keepsImage(project []service) bool {
	worst := noFailure
	for _, other := range project {
		worst = max(worst, other.failure)
	}

	takesAlong := func(other service) bool {
		return other.failure == worst && other.To.ID == s.To.ID && s.sharesDataWith(other)
	}
	return s.Data != "" && s.failure < worst && !slices.ContainsFunc(project, takesAlong)
}

// ofSystem matches the destinations of the mounts that have no data, although few people make them
// read-only, such as /etc/localtime.
var ofSystem = lazy.Regexp(`^/(dev|etc|run|var/run)/`, `^/docker-entrypoint`)

// sharesDataWith reports whether another service mounts something to which this one can write.
func (s service) sharesDataWith(other service) bool {
	for _, own := range s.mounts() {
		isData := own.Writable && own.Source != "" && !ofSystem().MatchString(own.Destination)
		isSame := func(m docker.Mount) bool { return m.Source == own.Source }
		if isData && slices.ContainsFunc(other.mounts(), isSame) {
			return true
		}
	}
	return false
}

func (s service) mounts() (all []docker.Mount) {
	for _, c := range s.containers {
		all = append(all, c.Mounts...)
	}
	return all
}
