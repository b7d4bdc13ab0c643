package compose

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/docker"
)

// This file compares containers with their resolved definitions. It reads their variables with Docker's client, and returns only names.

// Run runs a command line of Docker or Compose, and returns its standard output. The error must not quote a secret.
type Run func(ctx context.Context, argv []string) (stdout string, err error)

// Difference is what the next creation of a service's container would change.
type Difference struct {
	Service string
	// Variables are those of its environment, and Fields its other fields in the Compose files.
	Variables, Fields []string
}

// String returns a clause.
func (d Difference) String() string {
	var parts []string
	if len(d.Variables) > 0 {
		parts = append(parts, "other values of "+strings.Join(d.Variables, ", "))
	}
	if len(d.Fields) > 0 {
		parts = append(parts, "other settings for "+strings.Join(d.Fields, ", "))
	}
	return d.Service + " was created with " + strings.Join(parts, " and ") + " than its files give it"
}

// Existing is a project that no catalog declares yet.
type Existing struct {
	Dir, Name  string
	Options    Options
	Containers []docker.Container
}

// Differences lets Compose resolve a project's files as an apply would, and compares its containers with the result. isFile reports
// whether the host has a file.
func (d *Definition) Differences(ctx context.Context, e Existing, isFile func(path string) bool, run Run) ([]Difference, error) {
	program, client := programs(isFile).compose(), programs(isFile).find("docker")
	if program == nil || client == "" {
		return nil, fault.New(fault.Unavailable, "the command docker or Compose is not installed")
	}
	text, err := run(ctx, composeLine(program, declaration{Path: e.Dir, Options: e.Options}, e.Name, d.Files, "config"))
	if err != nil {
		return nil, err
	}
	r, err := parseResolution(text, d.profiles)
	if err != nil {
		return nil, err
	}
	return r.differences(ctx, e.Containers, func(ctx context.Context, args []string) (string, error) {
		return run(ctx, slices.Concat(environment("/"), []string{client}, args))
	})
}

// created is what a container or an image was created with.
type created struct {
	Config struct {
		Env, Cmd, Entrypoint       []string
		Labels                     map[string]string
		User, Hostname, WorkingDir string
	}
	HostConfig struct {
		PortBindings map[string][]struct{ HostIP, HostPort string }
		NetworkMode  string
		Privileged   bool
	}
}

// differences gets a function that runs Docker's client with some arguments.
func (r *resolution) differences(ctx context.Context, containers []docker.Container, client Run) (all []Difference, err error) {
	for _, k := range containers {
		s, isActive := r.Services[k.Compose.Service]
		if !isActive {
			continue
		}
		text, err := client(ctx, []string{"inspect", "--", k.ID, k.ImageID})
		if err != nil {
			return nil, err
		}
		var both []created
		if json.Unmarshal([]byte(text), &both) != nil || len(both) != 2 {
			return nil, fault.New(fault.Failed, "the output of docker inspect is malformed")
		}
		d := Difference{Service: k.Compose.Service, Variables: s.otherVariables(both[0], both[1]), Fields: s.otherFields(k, both[0])}
		isListed := slices.ContainsFunc(all, func(other Difference) bool { return other.Service == d.Service })
		if len(d.Variables)+len(d.Fields) > 0 && !isListed {
			all = append(all, d)
		}
	}
	return all, nil
}

// otherVariables returns those that a container has with another value, lacks, or has in addition to those of its image.
func (s resolvedService) otherVariables(container, image created) (names []string) {
	has := map[string]string{}
	for _, assignment := range container.Config.Env {
		name, value, isSet := strings.Cut(assignment, "=")
		if !isSet {
			continue
		}
		has[name] = value
		isFromDocker := name == "PATH" || strings.HasSuffix(strings.ToLower(name), "_proxy") // the client's settings can add proxies
		// Compose 1 sets this one when it hands on a volume.
		isAutomatic := isFromDocker || name == "affinity:container"
		if s.Environment[name] == nil && !isAutomatic && !slices.Contains(image.Config.Env, assignment) {
			names = append(names, name)
		}
	}
	for name, want := range s.Environment {
		value, isSet := has[name]
		if want != nil && (!isSet || !isResolvedTo(*want, value)) {
			names = append(names, name)
		}
	}
	return sortedSet(names)
}

// otherFields compares the fields in which variables are common, or open access. Adopt compares the mounts itself.
func (s resolvedService) otherFields(k docker.Container, container created) (names []string) {
	has := container.Config
	isOther := func(want, value string) bool { return want != "" && !isResolvedTo(want, value) }
	isOtherLabel := func(key string) bool { return !isResolvedTo(s.Labels[key], has.Labels[key]) }
	differs := map[string]bool{
		"image":        isOther(s.Image, k.Image) && !strings.HasPrefix(k.Image, "sha256:"),
		"command":      isOther(unquoted(s.Command), unquoted(strings.Join(has.Cmd, ""))),
		"entrypoint":   isOther(unquoted(s.Entrypoint), unquoted(strings.Join(has.Entrypoint, ""))),
		"user":         isOther(s.User, has.User),
		"hostname":     isOther(s.Hostname, has.Hostname) && k.NetworkOf == "",
		"working_dir":  isOther(s.WorkingDir, has.WorkingDir),
		"labels":       slices.ContainsFunc(slices.Collect(maps.Keys(s.Labels)), isOtherLabel),
		"privileged":   s.Privileged != container.HostConfig.Privileged,
		"network_mode": (s.NetworkMode == "host") != (container.HostConfig.NetworkMode == "host"),
		"ports":        !slices.Equal(s.publishedPorts(), container.publishedPorts()),
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(differs)), func(name string) bool { return !differs[name] })
}

// unquoted returns a command without spaces and quotes, because Compose 1 does not print it split into words.
func unquoted(command any) string {
	drop := func(r rune) rune {
		if strings.ContainsRune(" \t\r\n\"'\\", r) {
			return -1
		}
		return r
	}
	return strings.Map(drop, strings.Join(texts(command, ""), ""))
}

// publishedPorts returns the addresses of the host at which the ports are published. Compose 1 prints one with an IP address as
// ADDRESS:PUBLISHED:TARGET.
func (s resolvedService) publishedPorts() (addresses []string) {
	for _, port := range s.Ports {
		short, isShort := port.(string)
		if !isShort {
			addresses = append(addresses, hostAddress(cmp.Or(texts(port, "host_ip")...), fmt.Sprint(cmp.Or(member(port, "published"), ""))))
			continue
		}
		parts := append([]string{"", ""}, strings.Split(short, ":")...)
		published := len(parts) - 2
		addresses = append(addresses, hostAddress(strings.Join(parts[min(2, published):published], ":"), parts[published]))
	}
	return sortedSet(addresses)
}

func (c created) publishedPorts() (addresses []string) {
	for _, bindings := range c.HostConfig.PortBindings {
		for _, b := range bindings {
			addresses = append(addresses, hostAddress(b.HostIP, b.HostPort))
		}
	}
	return sortedSet(addresses)
}

// hostAddress returns one spelling of where a port is published.
func hostAddress(ip, port string) string {
	return net.JoinHostPort(cmp.Or(strings.Trim(ip, "[]"), "0.0.0.0"), cmp.Or(port, "0"))
}
