package verdict

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"
)

// ContainerPrefix begins the name of a container in Snapshot.Units, and in findings and outages. No unit's name has a space.
const ContainerPrefix = "container "

// IsContainer reports whether the name of a service is that of a container.
func IsContainer(name string) bool { return strings.HasPrefix(name, ContainerPrefix) }

// Container is what a Unit has in addition if it is a container. Its name stays the same when it is recreated.
type Container struct {
	// Created distinguishes the containers that have had the name, and Daemon is the process id of their daemon.
	Created time.Time `json:"created"`
	Daemon  int       `json:"daemon,omitempty"`
	Image   string    `json:"image,omitempty"`
	// Restarts counts automatic restarts. Cycle is about the time between two of them before the change, or zero if there was none.
	Restarts int           `json:"restarts,omitempty"`
	Cycle    time.Duration `json:"cycle,omitempty"`
	// Ended is zero unless the container has ended. It may have finished like a job, or have crashed.
	Ended    time.Time `json:"ended,omitzero"`
	Finished bool      `json:"finished,omitempty"`
	Crashed  bool      `json:"crashed,omitempty"`
}

// WithContainers returns the snapshot with the contents of another one, which has only containers.
func (s Snapshot) WithContainers(containers Snapshot) Snapshot {
	if len(containers.Units) > 0 {
		units := maps.Clone(containers.Units)
		maps.Copy(units, s.Units)
		s.Units = units
	}
	s.Down = slices.Concat(s.Down, containers.Down)
	s.Active = slices.Concat(s.Active, containers.Active)
	return s.With(containers.Findings)
}

// settled returns a container at the end of a change, with the habits that it or its predecessor had before the change.
func (u Unit) settled(before Unit) Unit {
	container := *u.Container
	container.Cycle = 0
	if before.Container != nil {
		container.Cycle = before.Container.Cycle
	}
	u.Container = &container
	return u
}

// containerFindings returns the containers that ran before, and have stopped or were restarted. One that is gone was removed on purpose,
// or else its project has drifted.
func (c Change) containerFindings(before, now Snapshot) (found []Finding) {
	for _, name := range slices.Sorted(maps.Keys(now.Units)) {
		was, is := before.Units[name], now.Units[name]
		if was.Container == nil || is.Container == nil || !was.Running {
			continue
		}
		if why := c.whyStopped(was, is); why != "" {
			found = append(found, Finding{Kind: Down, Subject: name, Text: name + why})
		}
		n := unusualRestarts(*was.Container, *is.Container, before, now)
		if n > 1 && !c.Settling { // at the end of the change, the watch has judged the restarts
			found = append(found, Finding{Kind: Restarted, Subject: name, Text: fmt.Sprintf("%s exited and Docker restarted it %d times", name, n)})
		} else if n == 1 && !c.Settling {
			found = append(found, Finding{Kind: Restarted, Subject: name, Text: name + " exited and Docker restarted it 1 time"})
		}
	}
	return found
}

// whyStopped returns the rest of a sentence about a container that ran before. It returns "" if the container runs, has finished its
// job, or was stopped on purpose.
func (c Change) whyStopped(was, is Unit) string {
	isRecreated := !is.Container.Created.Equal(was.Container.Created)
	mustRun := is.Resource != "" && !c.Undo
	isStoppedByChange := c.Settling && !isRecreated && slices.Contains(c.Resources, is.Resource)
	hasNewDaemon := c.Reboot || is.Container.Daemon != was.Container.Daemon
	switch {
	case is.Container.Crashed:
		return " has failed"
	case is.Inactive && hasNewDaemon && !isRecreated:
		return " did not start again with Docker"
	case is.Inactive && mustRun && !isStoppedByChange:
		return " has stopped"
	case is.Container.Finished && mustRun && isRecreated:
		return " has exited, and its predecessor was a running service"
	}
	return ""
}

// unusualRestarts returns how often Docker has restarted a container since a baseline, unless it had that habit. Docker keeps no history,
// so a container that was restarted before the change must loop to count, and its successor must exit much more often than it did.
func unusualRestarts(was, is Container, before, now Snapshot) int {
	n := is.Restarts
	hasSameCounter := is.Created.Equal(was.Created) && is.Daemon == was.Daemon && is.Restarts >= was.Restarts
	if hasSameCounter {
		n -= was.Restarts
	}
	isLeftAlone := is.Created.Before(before.At)
	isAtUsualRate := time.Duration(n)*was.Cycle <= tolerance*now.At.Sub(before.At)
	if was.Cycle > 0 && (isLeftAlone || isAtUsualRate) {
		return 0
	}
	return n
}

// isContainerThatHadEnded reports whether a container had failed before the change, when its daemon was stopped and could not show that.
func (s suspect) isContainerThatHadEnded() bool {
	container := s.now.Units[s.Subject].Container
	return s.Kind == Failed && container != nil && container.Ended.Before(s.before.At)
}

// NewImages returns the containers that have another image than their predecessors.
func NewImages(before, now Snapshot) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(now.Units)) {
		was, is := before.Units[name].Container, now.Units[name].Container
		if was != nil && is != nil && was.Image != is.Image {
			names = append(names, name)
		}
	}
	return names
}
