package docker

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// decodeList returns the ids in the list of containers.
func decodeList(body []byte) ([]string, error) {
	var listed []struct{ ID string }
	err := json.Unmarshal(body, &listed)
	if err != nil {
		return nil, fmt.Errorf("the list is malformed: %w", err)
	}
	var ids []string
	for _, entry := range listed {
		if !isID(entry.ID) {
			return nil, errors.New("the list has a malformed id")
		}
		ids = append(ids, entry.ID)
	}
	return ids, nil
}

// isID reports whether a text is a container's id. Nothing else may become a part of a request or an argument of a command.
func isID(text string) bool {
	return len(text) == 64 && strings.Trim(text, "0123456789abcdef") == ""
}

// inspected has the fields of the daemon's description of a container that are read. The decoder skips all others.
type inspected struct {
	ID, Name, Image string
	Created         time.Time
	RestartCount    int
	State           struct {
		Status                Status
		Pid, ExitCode         int
		OOMKilled             bool
		Error                 string // it can quote the command
		StartedAt, FinishedAt time.Time
		Health                struct{ Status Health }
	}
	Config struct {
		Image       string
		Labels      labels
		Healthcheck HealthCheck
	}
	HostConfig struct {
		AutoRemove    bool
		NetworkMode   string
		PortBindings  map[string][]binding
		RestartPolicy struct{ Name string }
	}
	Mounts []struct {
		Type, Name, Source, Destination string
		RW                              bool
	}
	NetworkSettings struct {
		Ports    map[string][]binding
		Networks map[string]struct{}
	}
}

type labels struct {
	Project          string `json:"com.docker.compose.project"`
	Service          string `json:"com.docker.compose.service"`
	Number           string `json:"com.docker.compose.container-number"`
	OneOff           string `json:"com.docker.compose.oneoff"`
	ConfigHash       string `json:"com.docker.compose.config-hash"`
	WorkingDir       string `json:"com.docker.compose.project.working_dir"`
	ConfigFiles      string `json:"com.docker.compose.project.config_files"`
	EnvironmentFiles string `json:"com.docker.compose.project.environment_file"`
}

type binding struct{ HostIP, HostPort string }

func decodeContainer(body []byte) (Container, error) {
	var in inspected
	err := json.Unmarshal(body, &in)
	if err != nil {
		return Container{}, fmt.Errorf("the description of a container is malformed: %w", err)
	}
	if !isID(in.ID) || in.State.Status == "" {
		return Container{}, errors.New("the description of a container lacks its id or its state")
	}
	c := Container{
		ID:            in.ID,
		Name:          strings.TrimPrefix(in.Name, "/"),
		Image:         in.Config.Image,
		ImageID:       in.Image,
		Compose:       in.Config.Labels.compose(),
		Status:        in.State.Status,
		PID:           in.State.Pid,
		FailedStart:   in.State.Error != "" && in.State.ExitCode != 0,
		Publishes:     len(in.HostConfig.PortBindings) > 0,
		Networks:      slices.Sorted(maps.Keys(in.NetworkSettings.Networks)),
		ExitCode:      in.State.ExitCode,
		OutOfMemory:   in.State.OOMKilled,
		Restarts:      in.RestartCount,
		RestartPolicy: cmp.Or(in.HostConfig.RestartPolicy.Name, "no"),
		AutoRemove:    in.HostConfig.AutoRemove,
		Created:       in.Created,
		Started:       in.State.StartedAt,
		Finished:      in.State.FinishedAt,
	}
	if owner, isShared := strings.CutPrefix(in.HostConfig.NetworkMode, "container:"); isShared {
		c.NetworkOf = owner
	}
	if slices.Contains([]Health{Starting, Healthy, Unhealthy}, in.State.Health.Status) {
		c.Health = in.State.Health.Status
		c.HealthCheck = in.Config.Healthcheck.withDefaults()
	}
	for _, m := range in.Mounts {
		c.Mounts = append(c.Mounts, Mount{Kind: m.Type, Source: m.Source, Destination: m.Destination, Name: m.Name, Writable: m.RW})
	}
	slices.SortFunc(c.Mounts, func(a, b Mount) int { return strings.Compare(a.Destination, b.Destination) })
	c.Ports, err = publishedPorts(in.NetworkSettings.Ports)
	if err != nil {
		return Container{}, fmt.Errorf("container %.12s has a malformed port: %w", c.ID, err)
	}
	return c, nil
}

// compose returns nothing unless the container has the label oneoff, which Compose sets on each of its containers. The labels for the
// project and the service alone prove nothing, because a container inherits them from an image that Compose has built.
func (l labels) compose() Compose {
	if l.Project == "" || l.OneOff == "" {
		return Compose{}
	}
	number, err := strconv.Atoi(l.Number)
	if err != nil {
		number = 1 // a one-off container has none
	}
	return Compose{
		Project:          l.Project,
		Service:          l.Service,
		Number:           number,
		OneOff:           strings.EqualFold(l.OneOff, "true"),
		ConfigHash:       l.ConfigHash,
		WorkingDir:       l.WorkingDir,
		ConfigFiles:      commaList(l.ConfigFiles),
		EnvironmentFiles: commaList(l.EnvironmentFiles),
	}
}

func commaList(text string) []string {
	if text == "" {
		return nil
	}
	return strings.Split(text, ",")
}

func (h HealthCheck) withDefaults() HealthCheck {
	h.Interval = cmp.Or(h.Interval, 30*time.Second)
	h.Timeout = cmp.Or(h.Timeout, 30*time.Second)
	h.Retries = cmp.Or(h.Retries, 3)
	return h
}

// publishedPorts converts the bindings by container port, such as 80/tcp. A port that is only exposed has no binding.
func publishedPorts(bindings map[string][]binding) ([]Port, error) {
	var ports []Port
	for inside, bound := range bindings {
		for _, b := range bound {
			if b.HostPort == "" { // Docker routes to the container's own address
				continue
			}
			number, protocol, _ := strings.Cut(inside, "/")
			container, badContainer := strconv.ParseUint(number, 10, 16)
			host, badHost := strconv.ParseUint(b.HostPort, 10, 16)
			address, badAddress := netip.ParseAddr(cmp.Or(b.HostIP, "0.0.0.0"))
			err := cmp.Or(badContainer, badHost, badAddress)
			if err != nil {
				return nil, err
			}
			ports = append(ports, Port{Host: netip.AddrPortFrom(address, uint16(host)), Container: uint16(container), Protocol: protocol})
		}
	}
	slices.SortFunc(ports, func(a, b Port) int {
		return cmp.Or(cmp.Compare(a.Host.Port(), b.Host.Port()), strings.Compare(a.Protocol, b.Protocol), a.Host.Compare(b.Host))
	})
	return ports, nil
}
