package compose

import (
	"bytes"
	"context"
	"maps"
	"slices"
	"strings"

	"gopkg.in/yaml.v3"

	"gyrum.ai/internal/record/fault"
	"gyrum.ai/internal/system/docker"
)

// resolution is the output of compose config. It has secrets, so a record keeps only its names and keyed digests.
type resolution struct {
	// Name is empty in the output of Compose 1.
	Name string
	// Services has only the active ones.
	Services          map[string]resolvedService
	Volumes, Networks map[string]resolvedShared
	// sections has the same output without types, for the digests.
	sections struct{ Services, Volumes, Networks, Configs, Secrets map[string]any }
}

// resolvedService has the fields of a service that are read. One of type any differs between the versions of Compose.
type resolvedService struct {
	Image, Platform, Restart string
	PullPolicy               string `yaml:"pull_policy"`
	Profiles                 []string
	Build                    any

	NetworkMode string `yaml:"network_mode"`
	Pid, Ipc    string
	VolumesFrom []string `yaml:"volumes_from"`
	DependsOn   any      `yaml:"depends_on"`

	Volumes, Networks, Configs, Secrets any

	// Environment has nil for a variable that is passed through and not set.
	Environment         map[string]*string
	Labels              map[string]string
	Command, Entrypoint any
	Ports               []any
	User, Hostname      string
	Privileged          bool
	WorkingDir          string `yaml:"working_dir"`
}

// parseResolution reads the output of compose config for a project with some active profiles.
func parseResolution(text string, profiles []string) (*resolution, error) {
	r := &resolution{}
	isRead := yaml.Unmarshal([]byte(text), r) == nil && yaml.Unmarshal([]byte(text), &r.sections) == nil
	if !isRead { // the error could quote a secret
		return nil, fault.New(fault.Failed, "the output of compose config is not a Compose file")
	}
	if r.Name == "" { // Compose 1 prints the inactive services too
		maps.DeleteFunc(r.Services, func(_ string, s resolvedService) bool { return !selects(profiles, s.Profiles) })
	}
	return r, nil
}

func (r *resolution) serviceNames() []string { return slices.Sorted(maps.Keys(r.Services)) }

// definitionOf returns a text that changes with a service's section, and with the top-level sections that it uses.
func (r *resolution) definitionOf(name string) ([]byte, error) {
	s := r.Services[name]
	parts := []any{r.sections.Services[name]}
	for _, volume := range texts(s.Volumes, "source") {
		source, _, _ := strings.Cut(volume, ":")
		parts = append(parts, r.sections.Volumes[source])
	}
	networks := namesIn(s.Networks)
	if len(networks) == 0 && s.NetworkMode == "" {
		networks = []string{"default"}
	}
	for _, network := range networks {
		parts = append(parts, r.sections.Networks[network])
	}
	for _, config := range texts(s.Configs, "source") {
		parts = append(parts, r.sections.Configs[config])
	}
	for _, secret := range texts(s.Secrets, "source") {
		parts = append(parts, r.sections.Secrets[secret])
	}
	return yaml.Marshal(parts)
}

// namesIn returns the keys of a mapping, or the strings of a list.
func namesIn(value any) []string {
	mapping, isMapping := value.(map[string]any)
	if isMapping {
		return slices.Sorted(maps.Keys(mapping))
	}
	return texts(value, "")
}

// borrowsFrom returns the services whose namespaces or volumes a service uses. Its containers refer to theirs by id.
func (s resolvedService) borrowsFrom() (services []string) {
	for _, mode := range []string{s.NetworkMode, s.Pid, s.Ipc} {
		if name, isService := strings.CutPrefix(mode, "service:"); isService {
			services = append(services, name)
		}
	}
	for _, source := range s.VolumesFrom {
		name, _, _ := strings.Cut(strings.TrimPrefix(source, "service:"), ":")
		services = append(services, name)
	}
	return services
}

// withBorrowers returns some services together with those that must be recreated with them.
func (r *resolution) withBorrowers(services []string) []string {
	all := slices.Clone(services)
	for i := 0; i < len(all); i++ {
		for name, s := range r.Services {
			if slices.Contains(s.borrowsFrom(), all[i]) && !slices.Contains(all, name) {
				all = append(all, name)
			}
		}
	}
	return sortedSet(all)
}

// dependenciesOf returns the services that some others need, directly or not.
func (r *resolution) dependenciesOf(services []string) []string {
	all := slices.Clone(services)
	for i := 0; i < len(all); i++ {
		s := r.Services[all[i]]
		all = append(all, without(append(namesIn(s.DependsOn), s.borrowsFrom()...), all)...)
	}
	return without(all, services)
}

// restartsWith reports whether depends_on asks for a service's restart when another one is replaced.
func (s resolvedService) restartsWith(other string) bool {
	return member(member(s.DependsOn, other), "restart") == true
}

// resolvedRecord has the keyed digests of a resolution.
type resolvedRecord struct {
	// Services has the active services.
	Services map[string]string `json:"services"`
	// Volumes and Networks are keyed by the daemon's names.
	Volumes  map[string]string `json:"volumes,omitempty"`
	Networks map[string]string `json:"networks,omitempty"`
}

func (r *resolvedRecord) shared(kind string) map[string]string {
	if kind == docker.Volume {
		return r.Volumes
	}
	return r.Networks
}

// digestsOf returns what a record keeps of a resolution.
func (p *project) digestsOf(r *resolution) (*resolvedRecord, error) {
	digests := &resolvedRecord{Services: map[string]string{}, Volumes: map[string]string{}, Networks: map[string]string{}}
	for name := range r.Services {
		definition, err := r.definitionOf(name)
		if err != nil {
			return nil, err
		}
		digests.Services[name], err = p.host.KeyedDigest(definition)
		if err != nil {
			return nil, err
		}
	}
	for _, object := range r.objects(p.name) {
		digest, err := p.digestOf(object.section)
		if err != nil {
			return nil, err
		}
		digests.shared(object.Kind)[object.Name] = digest
	}
	return digests, nil
}

func (p *project) digestOf(value any) (string, error) {
	text, err := yaml.Marshal(value)
	if err != nil {
		return "", err
	}
	return p.host.KeyedDigest(text)
}

// preferRecord lets the record decide which services are active, if Compose has resolved the files as the plan will leave them.
func (p *project) preferRecord(ctx context.Context) error {
	if p.record.Resolved == nil || !p.record.Options.equal(p.declared.Options) {
		return nil
	}
	active := slices.Sorted(maps.Keys(p.record.Resolved.Services))
	agrees := slices.Equal(active, slices.DeleteFunc(p.serviceNames(), func(name string) bool { return !p.isActive(name) }))
	if agrees && !p.IsPartial {
		return nil
	}
	for _, source := range p.Sources {
		now, err := p.host.Version(source)
		if err != nil || now.differs(p.record.Inputs[source]) {
			return err
		}
		planned, isPlanned := p.host.PlannedContent(ctx, source)
		present, err := p.host.ReadSettings(source)
		willChange := isPlanned && !bytes.Equal(planned, present)
		if err != nil || willChange {
			return err
		}
	}
	p.setActive(active)
	return nil
}

// without returns the sorted texts that are not among others.
func without(texts, others []string) []string {
	return slices.DeleteFunc(sortedSet(texts), func(text string) bool { return slices.Contains(others, text) })
}
