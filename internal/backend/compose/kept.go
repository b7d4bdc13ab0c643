package compose

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/internal/system/docker"
)

// This file finds the volumes and networks that were redefined, and that Compose has kept as they were.

// resolvedShared is a volume or a network of a resolution.
type resolvedShared struct {
	Naming               sharedSection `yaml:",inline"`
	Driver               string
	Options              map[string]string `yaml:"driver_opts"`
	Internal, Attachable bool
	EnableIPv6           bool `yaml:"enable_ipv6"`
	IPAM                 struct {
		Config []struct {
			Subnet, Gateway string
			IPRange         string `yaml:"ip_range"`
		}
	}
}

// object is a volume or a network that Compose creates.
type object struct {
	Shared
	section resolvedShared
}

func (r *resolution) objects(project string) (all []object) {
	for kind, sections := range map[string]map[string]resolvedShared{docker.Volume: r.Volumes, docker.Network: r.Networks} {
		for key, section := range sections {
			shared := sharedIn(kind, project, map[string]sharedSection{key: section.Naming}, nil)[0]
			if !shared.IsExternal {
				all = append(all, object{shared, section})
			}
		}
	}
	slices.SortFunc(all, func(a, b object) int { return strings.Compare(a.Kind+a.Name, b.Kind+b.Name) })
	return all
}

// isMetBy reports whether the daemon's volume or network is as defined. The daemon adds options and subnets to a network by itself.
func (o object) isMetBy(actual *docker.Shared) bool {
	want := o.section
	driver := strings.TrimSuffix(actual.Driver, ":latest")
	if want.Driver != "" && strings.TrimSuffix(want.Driver, ":latest") != driver {
		return false
	}
	for key, value := range want.Options {
		if !isResolvedTo(value, actual.Options[key]) {
			return false
		}
	}
	if o.Kind == docker.Volume {
		return len(want.Options) == len(actual.Options) && (want.Driver != "" || driver == "local")
	}
	for _, s := range want.IPAM.Config {
		isSame := func(has docker.Subnet) bool {
			return has == docker.Subnet{Subnet: s.Subnet, Gateway: cmp.Or(s.Gateway, has.Gateway), IPRange: s.IPRange}
		}
		if !slices.ContainsFunc(actual.IPAM.Config, isSame) {
			return false
		}
	}
	return want.Internal == actual.Internal && (actual.Attachable || !want.Attachable) && (actual.EnableIPv6 || !want.EnableIPv6)
}

// keptObject is such a volume or network in a record.
type keptObject struct {
	Kind string `json:"kind"`
	Name string `json:"name"`
	// Digest is that of the daemon's description. The warning ends when that changes.
	Digest string `json:"digest"`
}

// findKept follows an up.
func (c *change) findKept(ctx context.Context) (kept []keptObject, err error) {
	for _, o := range c.resolved.objects(c.name) {
		if !c.wasRedefined(o) {
			continue
		}
		actual, err := c.host.Docker().Shared(ctx, o.Kind, o.Name)
		if err != nil {
			return nil, err
		}
		if actual == nil || o.isMetBy(actual) {
			continue
		}
		digest, err := c.digestOf(actual)
		if err != nil {
			return nil, err
		}
		kept = append(kept, keptObject{Kind: o.Kind, Name: o.Name, Digest: digest})
	}
	return kept, nil
}

// wasRedefined reports whether the definition of a volume or a network has changed, for this up or an earlier one that has kept it.
func (c *change) wasRedefined(o object) bool {
	if slices.ContainsFunc(c.record.Kept, func(k keptObject) bool { return k.Kind == o.Kind && k.Name == o.Name }) {
		return true
	}
	if c.record.Resolved == nil {
		return false
	}
	was, isRecorded := c.record.Resolved.shared(o.Kind)[o.Name]
	return isRecorded && was != c.digests.shared(o.Kind)[o.Name]
}

// removedRecord returns the record of a project without containers. Its volumes stay under its name, and may be redefined before it comes back.
func (p *project) removedRecord() record {
	r := record{Name: p.name, Kept: p.record.Kept}
	if p.record.Resolved != nil {
		r.Resolved = &resolvedRecord{Volumes: maps.Clone(p.record.Resolved.Volumes)}
	}
	return r
}

// keptWarnings returns a sentence for each of the record's old volumes and networks that still exists.
func (p *project) keptWarnings(ctx context.Context) (warnings []string, err error) {
	for _, k := range p.record.Kept {
		actual, err := p.host.Docker().Shared(ctx, k.Kind, k.Name)
		if err != nil {
			return nil, err
		}
		digest, err := p.digestOf(actual)
		if err != nil {
			return nil, err
		}
		if digest != k.Digest {
			continue
		}
		precaution := ""
		if k.Kind == docker.Volume {
			precaution = "save its data, "
		}
		warnings = append(warnings, fmt.Sprintf("the %[1]s %[2]s was redefined, but Compose has kept the old one, which the containers still use; "+
			"%[3]sremove the project's containers, run docker %[1]s rm %[2]s, and apply again", k.Kind, k.Name, precaution))
	}
	return warnings, nil
}
