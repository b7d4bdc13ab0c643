// Package containers describes a host's containers, declared or not, as services: for the verdict, for doctor and for automatic undos.
// Package docker decides whether one stays up.
package containers

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path"
	"path/filepath"
	"slices"
	"time"

	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/words"
)

// Host is a host's daemon with what the catalog declares about it.
type Host struct {
	Docker   docker.Reader
	Projects []Project
}

// Project is a declared Compose project.
type Project struct {
	// Resource is empty if the catalog ignores the project at present.
	Resource, Dir string
	// IsUp is false if the catalog stops or removes the project.
	IsUp         bool
	UndoWithData bool
}

// Service is a container that is meant to outlast its client.
type Service struct {
	docker.Container
	// Subject is the name in findings. It stays the same when the container is recreated.
	Subject string
	// Project is the zero value for a container that the catalog does not declare.
	Project Project
}

// subjectOf returns "" for a one-off container, and for one that is removed when it ends.
func subjectOf(c docker.Container) string {
	switch {
	case c.Compose.OneOff || c.AutoRemove || c.Status == docker.Removing:
		return ""
	case c.Compose.Project == "":
		return verdict.ContainerPrefix + c.Name
	case c.Compose.Number > 1:
		return fmt.Sprintf("%s%s/%s/%d", verdict.ContainerPrefix, c.Compose.Project, c.Compose.Service, c.Compose.Number)
	}
	return verdict.ContainerPrefix + c.Compose.Project + "/" + c.Compose.Service
}

// services returns the services among some containers, sorted by subject.
func (h Host) services(all []docker.Container) []Service {
	if len(all) == 0 {
		return nil
	}
	projects := map[string]Project{}
	for _, p := range h.Projects {
		projects[realPath(p.Dir)] = p
	}
	bySubject := map[string]Service{}
	for _, c := range all {
		s := Service{Container: c, Subject: subjectOf(c)}
		rival, hasRival := bySubject[s.Subject] // an interrupted Compose leaves both the old and the new container
		if s.Subject == "" || hasRival && rival.outranks(s) {
			continue
		}
		if c.Compose.WorkingDir != "" {
			s.Project = projects[realPath(c.Compose.WorkingDir)]
		}
		bySubject[s.Subject] = s
	}
	return slices.SortedFunc(maps.Values(bySubject), func(a, b Service) int { return cmp.Compare(a.Subject, b.Subject) })
}

func (s Service) outranks(other Service) bool {
	if s.isAlive() != other.isAlive() {
		return s.isAlive()
	}
	return s.Created.After(other.Created)
}

func (s Service) isAlive() bool { return s.Status == docker.Up || s.Status == docker.Restarting }

// realPath returns a path without symlinks, or as it is if it cannot be followed.
func realPath(name string) string {
	real, err := filepath.EvalSymlinks(name)
	if err != nil {
		return path.Clean(name)
	}
	return real
}

// Find returns the service with a subject, and whether it exists.
func (h Host) Find(ctx context.Context, subject string) (Service, bool, error) {
	state, err := h.Docker.Read(ctx)
	for _, s := range h.services(state.Containers) {
		if s.Subject == subject {
			return s, true, nil
		}
	}
	return Service{}, false, err
}

// Examination is the condition of a host's services at one moment.
type Examination struct {
	Services []Service
	// Err is why they are unknown.
	Err    error
	daemon int
	at     time.Time
}

// Examine looks at the services.
func (h Host) Examine(ctx context.Context) Examination {
	return h.examination(h.Docker.Survey(ctx))
}

// ExamineAfter looks at the services after a change that has applied some resources. It first watches those that the change has started.
func (h Host) ExamineAfter(ctx context.Context, before Examination, applied []string) Examination {
	mustProveItself := func(c docker.Container) bool {
		for _, s := range h.services([]docker.Container{c}) {
			return s.mustProveItself(before, applied)
		}
		return false
	}
	return h.examination(h.Docker.Watch(ctx, before.at, mustProveItself))
}

// Settle watches like ExamineAfter if Docker has already had to restart a container of an applied project. It reports whether it has.
func (h Host) Settle(ctx context.Context, before Examination, applied []string) bool {
	isApplied := func(p Project) bool { return slices.Contains(applied, p.Resource) }
	if !slices.ContainsFunc(h.Projects, isApplied) {
		return false
	}
	isUnsettled := func(s Service) bool {
		return isApplied(s.Project) && s.Restarts > 0 && s.isAlive() && s.Started.After(before.at)
	}
	now := h.examination(h.Docker.Read(ctx)) // the next check reports an error
	if !slices.ContainsFunc(now.Services, isUnsettled) {
		return false
	}
	h.ExamineAfter(ctx, before, applied)
	return true
}

func (h Host) examination(state docker.State, err error) Examination {
	return Examination{Services: h.services(state.Containers), Err: err, daemon: state.PID, at: time.Now()}
}

// mustProveItself reports whether a container that was started during a change is watched. One that was broken before is not, unless the
// change should have repaired it. Neither is a worker whose runs have always been shorter than the watch, unless its image is new.
func (s Service) mustProveItself(before Examination, applied []string) bool {
	i := slices.IndexFunc(before.Services, func(old Service) bool { return old.Subject == s.Subject })
	if i < 0 {
		return s.isMeantToLast()
	}
	old := before.Services[i]
	if old.Condition == docker.Loops || old.Condition == docker.Sick {
		return old.ID != s.ID || slices.Contains(applied, s.Project.Resource)
	}
	return !old.Recycles || old.ImageID != s.ImageID
}

// isMeantToLast reports whether more than the fact that it exists shows that a container is a service, and no task of a person or a CI job.
func (s Service) isMeantToLast() bool { return s.Compose.Project != "" || s.RestartPolicy != "no" }

// Problem is a service that does not work.
type Problem struct {
	verdict.Finding
	// Next is the command that helps next.
	Next string
}

// Problems returns what does not work. A container that somebody has stopped is no problem here, since only its project knows whether it
// must run.
func (x Examination) Problems() (found []Problem) {
	if x.Err != nil {
		text := "it is unknown whether containers have failed: " + x.Err.Error()
		return []Problem{{verdict.Finding{Kind: verdict.Unanswered, Subject: "docker", Text: text}, "sudo docker ps --all"}}
	}
	for _, s := range x.Services {
		kind, text := s.problem(x.at)
		if kind != "" {
			f := verdict.Finding{Kind: kind, Subject: s.Subject, Resource: s.unit(0).Resource, Text: s.Subject + text}
			found = append(found, Problem{f, "docker logs " + s.Name})
		}
	}
	return found
}

// problem returns the kind of a finding and the rest of its sentence, or "".
func (s Service) problem(now time.Time) (verdict.Kind, string) {
	switch {
	case s.Condition == docker.Loops:
		return verdict.CrashLoop, " does not stay up; Docker has restarted it " + words.Count(s.Restarts, "time")
	case s.Condition == docker.Sick:
		return verdict.Probe, " does not pass its health check"
	case s.Condition != docker.Crashed || s.isLeftover(now):
		return "", ""
	case s.FailedStart:
		return verdict.Failed, " cannot be started"
	case s.OutOfMemory:
		return verdict.Failed, " has failed (out of memory)"
	}
	return verdict.Failed, fmt.Sprintf(" has failed (exit code %d)", s.ExitCode)
}

// isLeftover reports whether nobody seems to need a container that has ended.
func (s Service) isLeftover(now time.Time) bool {
	isStoppedByCatalog := s.Project.Dir != "" && !s.Project.IsUp
	return isStoppedByCatalog || !s.isMeantToLast() || now.Sub(s.ended()) > verdict.LeftoverAfter
}

// ended returns when a container that does not run last ended, or when it was created.
func (s Service) ended() time.Time {
	if s.Finished.After(s.Created) {
		return s.Finished
	}
	return s.Created
}

// Snapshot returns the examination for verdict.Snapshot.WithContainers.
func (x Examination) Snapshot() verdict.Snapshot {
	snapshot := verdict.Snapshot{Units: map[string]verdict.Unit{}}
	for _, p := range x.Problems() {
		snapshot.Findings = append(snapshot.Findings, p.Finding)
	}
	for _, s := range x.Services {
		if s.isAlive() || s.isMeantToLast() || x.at.Sub(s.ended()) <= verdict.LeftoverAfter {
			snapshot.Units[s.Subject] = s.unit(x.daemon)
		}
		if s.Condition == docker.Works {
			snapshot.Active = append(snapshot.Active, s.Subject)
		}
	}
	return snapshot
}

func (s Service) unit(daemon int) verdict.Unit {
	var ended time.Time
	if !s.isAlive() {
		ended = s.ended()
	}
	container := &verdict.Container{Created: s.Created, Daemon: daemon, Image: s.ImageID, Restarts: s.Restarts, Cycle: s.Cycle(),
		Ended: ended, Finished: s.Condition == docker.Finished, Crashed: s.Condition == docker.Crashed}
	u := verdict.Unit{Container: container, Running: s.isAlive(), Inactive: s.Condition == docker.Halted || s.Condition == docker.Crashed}
	if s.Project.IsUp {
		u.Resource = s.Project.Resource
	} else {
		u.Stopped = s.Project.Dir != ""
	}
	return u
}
