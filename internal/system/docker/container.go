package docker

import (
	"cmp"
	"net/netip"
	"slices"
	"time"
)

// Container is all that gyrum keeps of a container. It has no environment, no command, no labels but those in Compose, and no output
// of a health check, because any of them may contain a secret.
type Container struct {
	// ID changes when the container is recreated. Name has no leading slash.
	ID, Name string
	// Image is the reference with which the container was created, and ImageID is what it resolved to.
	Image, ImageID string
	Compose        Compose

	Status    Status
	Condition Condition
	// PID is the host's id of its first process, or 0 unless it runs.
	PID int
	// Recycles is set with the condition if the container was seen to exit cleanly after a run of some length, to be restarted.
	Recycles bool
	// FailedStart is set if Docker could not start the container, as when its port is taken.
	FailedStart bool
	// ExitCode is that of the last run. OutOfMemory is set if the kernel has killed a process of that run for lack of memory.
	ExitCode    int
	OutOfMemory bool
	// Health is empty if the container has no health check. It is outdated unless the container runs.
	Health      Health
	HealthCheck HealthCheck
	// Restarts counts the automatic restarts since the last start by a user or by the daemon.
	Restarts int
	// RestartPolicy is no, always, unless-stopped or on-failure.
	RestartPolicy string
	// AutoRemove is set for a container of docker run --rm.
	AutoRemove bool
	// Started and Finished are the latest start and the latest exit, or zero. Finished precedes Started if the container runs again.
	Created, Started, Finished time.Time

	// Mounts are sorted by destination. Ports are sorted too, and only a running container has them.
	Mounts []Mount
	Ports  []Port
	// Publishes is set if the container has published ports whenever it runs.
	Publishes bool
	// Networks has the sorted names of the networks to which it is attached.
	Networks []string
	// NetworkOf is the id or the name of the container whose network it shares, or "".
	NetworkOf string
}

// Compose has the labels that Compose sets. Project is empty for a container outside any project.
type Compose struct {
	Project, Service string
	// Number distinguishes the replicas of a service, and begins at 1.
	Number int
	// OneOff is set for a container of compose run.
	OneOff     bool
	WorkingDir string
	// ConfigHash changes with the configuration of the service. Compare it only with that of another container.
	ConfigHash string
	// ConfigFiles are in the order of their use. Compose 1 records them as they were typed, so they may be relative to WorkingDir.
	ConfigFiles []string
	// EnvironmentFiles are those of --env-file. Some versions also record the default, .env.
	EnvironmentFiles []string
}

// Status is the daemon's word for the state of a container.
type Status string

// The statuses. A container is Restarting while it waits for its automatic restart.
const (
	Created    Status = "created"
	Up         Status = "running"
	Paused     Status = "paused"
	Restarting Status = "restarting"
	Removing   Status = "removing"
	Exited     Status = "exited"
	Dead       Status = "dead"
)

// Health is the result of a container's health check.
type Health string

// The results.
const (
	Starting  Health = "starting"
	Healthy   Health = "healthy"
	Unhealthy Health = "unhealthy"
)

// HealthCheck is the timing of a health check, with Docker's defaults filled in. It is zero if the container has none.
type HealthCheck struct {
	Interval, Timeout, StartPeriod time.Duration
	Retries                        int
}

// Mount is a volume, or a path of the host, in a container.
type Mount struct {
	// Kind is usually bind, volume or tmpfs.
	Kind string
	// Source is the path on the host, and Destination that in the container. Only a volume has a Name.
	Source, Destination, Name string
	Writable                  bool
}

// WritableData describes the first volume or path of the host to which a container can write, or returns "".
func (c Container) WritableData() string {
	for _, m := range c.Mounts {
		switch {
		case !m.Writable || m.Kind == "tmpfs":
		case m.Kind == "volume":
			return "the volume at " + m.Destination
		default:
			return cmp.Or(m.Source, m.Destination)
		}
	}
	return ""
}

// Port is a published port.
type Port struct {
	// Host is where the host listens. Its address is unspecified if the port is published on all addresses.
	Host      netip.AddrPort
	Container uint16
	// Protocol is tcp, udp or sctp.
	Protocol string
}

// Project returns the containers of a project's services, without one-off containers.
func (s State) Project(name string) []Container {
	isOther := func(c Container) bool { return name == "" || c.Compose.Project != name || c.Compose.OneOff }
	return slices.DeleteFunc(slices.Clone(s.Containers), isOther)
}
