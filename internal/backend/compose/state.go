package compose

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/subpath"
)

// Reply is the state of a project. It has no ids or times of containers.
type Reply struct {
	// Lacks is docker or compose if that is not installed, and daemon if the daemon does not run.
	Lacks string `json:"lacks,omitempty"`
	// State is up if a container runs, absent if there is none, and otherwise stopped.
	State string `json:"state"`
	// IsNew is set if it has no containers, and gyrum has not brought it up.
	IsNew bool `json:"is_new,omitempty"`
	// Files, Profiles, EnvFile and Exports are the fields with which the project was last brought up, or else the declared ones.
	Files    []string `json:"files,omitempty"`
	Profiles []string `json:"profiles,omitempty"`
	EnvFile  string   `json:"env_file,omitempty"`
	Exports  string   `json:"exports,omitempty"`
	// Obstacle is why the project must not be changed.
	Obstacle string `json:"obstacle,omitempty"`
	// MovedFrom is the directory of the containers that the project takes over.
	MovedFrom string `json:"moved_from,omitempty"`
	// MissingFile is a Compose file that neither exists nor is declared.
	MissingFile string `json:"missing_file,omitempty"`
	// Missing, Stopped, Looping and Unhealthy each describe the services that are in that condition.
	Missing   string `json:"missing,omitempty"`
	Stopped   string `json:"stopped,omitempty"`
	Looping   string `json:"looping,omitempty"`
	Unhealthy string `json:"unhealthy,omitempty"`
	// Outdated describes what has changed since the project was last brought up.
	Outdated string `json:"outdated,omitempty"`
	// Inputs are the paths whose change makes an up due. Mounted are those of them that a container mounts.
	Inputs  []string `json:"inputs,omitempty"`
	Mounted []string `json:"mounted,omitempty"`
	// Directories are the other paths that running containers mount. A change in them restarts nothing.
	Directories []string `json:"directories,omitempty"`
	// Warnings describe redefined volumes and networks that Compose has kept.
	Warnings []string `json:"warnings,omitempty"`
	// MovedData describes the mounts whose data a restart would change or lose.
	MovedData []string `json:"moved_data,omitempty"`
	// After has other paths and ids whose changes come first.
	After []string `json:"after,omitempty"`
	// Restart has the services whose containers are restarted unless they are recreated.
	Restart []string `json:"restart,omitempty"`
	// Stale omits those of them that loop or are unhealthy, which can change at any moment.
	Stale []string `json:"stale,omitempty"`
	// Orphans are the services that have containers, and that the files no longer define.
	Orphans []string `json:"orphans,omitempty"`
	// Inactive are the running services whose profiles are no longer active.
	Inactive []string `json:"inactive,omitempty"`
	// Containers and Volumes have the names of those of a project that is declared stopped or absent.
	Containers []string `json:"containers,omitempty"` // if it is declared up, the surplus ones that an up removes
	Volumes    []string `json:"volumes,omitempty"`    // if it is declared up, those that an up leaves behind
}

// State compares a project with its declaration.
func State(ctx context.Context, h Host, res *drift.Resource) (Reply, error) {
	p, err := find(ctx, h, res, plannedFiles(ctx, h))
	if err != nil {
		return Reply{}, err
	}
	options := p.declared.Options
	if p.record.Inputs != nil {
		options = p.record.Options
	}
	reply := Reply{State: p.state(), Lacks: p.lacks(), Files: options.Files, Profiles: options.Profiles, EnvFile: options.EnvFile, Exports: options.Exports}
	reply.IsNew = len(p.containers) == 0 && p.record.Inputs == nil
	if p.declared.State != up {
		p.describeRemains(&reply)
		return reply, nil
	}
	err = p.preferRecord(ctx)
	if err != nil {
		return Reply{}, err
	}
	reply.Obstacle = p.obstacle
	reply.MovedFrom = p.formerDir
	reply.MissingFile = p.Missing
	reply.Orphans = p.orphans()
	reply.Inactive = servicesOf(p.deactivated())
	reply.Volumes = p.leftBehind()
	for _, c := range p.surplus() {
		reply.Containers = append(reply.Containers, c.Name)
	}
	p.describeInputs(&reply)
	if p.daemon != docker.Running {
		return reply, nil
	}
	err = p.describeChanges(&reply)
	if err != nil {
		return Reply{}, err
	}
	reply.Warnings, err = p.keptWarnings(ctx)
	if err != nil {
		return Reply{}, err
	}
	reply.MovedData, err = p.movedData()
	if err != nil {
		return Reply{}, err
	}
	p.describeContainers(&reply)
	if reply.Missing+reply.Stopped+reply.Looping+reply.Unhealthy != "" {
		return reply, nil
	}
	why, err := h.Probe(ctx, res, false)
	if why != "" {
		reply.Unhealthy = "it fails its health probe: " + why
	}
	return reply, err
}

func (p *project) state() string {
	switch {
	case slices.ContainsFunc(p.containers, isRunning):
		return up
	case len(p.containers) > 0, p.daemon != docker.Running && p.lacks() != "docker" && p.record.Inputs != nil:
		return stopped
	}
	return absent
}

func isRunning(c docker.Container) bool {
	return c.Status == docker.Up || c.Status == docker.Restarting || c.Status == docker.Paused
}

func (p *project) lacks() string {
	switch {
	case p.daemon == docker.Absent && findProgram(p.host, "docker") == "":
		return "docker"
	case p.daemon != docker.Running:
		return "daemon"
	case p.declared.State == up && findCompose(p.host) == nil:
		return "compose"
	}
	return ""
}

func (p *project) describeRemains(reply *Reply) {
	if len(p.containers) == 0 && p.formerDir == "" && p.name != "" {
		reply.Obstacle = p.obstacle // the directory has containers, but not with this name
	}
	for _, c := range p.containers {
		if isRunning(c) || p.declared.State == absent {
			reply.Containers = append(reply.Containers, c.Name)
		}
		for _, m := range c.Mounts {
			if m.Name != "" {
				reply.Volumes = append(reply.Volumes, m.Name)
			}
		}
	}
	reply.Volumes = sortedSet(reply.Volumes)
}

// describeInputs lists the inputs, also those that a plan has yet to create.
func (p *project) describeInputs(reply *Reply) {
	var configDirs []string
	for _, c := range p.judged() {
		reply.Mounted = append(reply.Mounted, p.mountedFiles(c)...)
		configDirs = append(configDirs, p.mountedConfiguration(c)...)
		if isRunning(c) {
			reply.Directories = append(reply.Directories, mountedPaths(c)...)
		}
	}
	reply.Mounted = sortedSet(slices.Concat(reply.Mounted, configDirs, p.declaredIn(configDirs)))
	reply.Directories = without(reply.Directories, reply.Mounted)
	inputs := slices.Concat(p.configuration(), reply.Mounted)
	reply.Inputs = slices.Clone(inputs)
	if daemon := p.host.UnitOwner(docker.Service); daemon != nil {
		reply.After = []string{daemon.ID}
	}
	reply.After = append(reply.After, p.earlierUnits()...)
	used := slices.Concat([]string{p.declared.Path}, p.Mounted, p.Sources)
	for _, res := range p.host.Resources() {
		at := declares.Path(res)
		isInside := func(dir string) bool { return dir != "/" && subpath.Within(at, dir) }
		contains := func(file string) bool { return subpath.Within(file, at) }
		switch {
		case declares.Tree(res) && slices.ContainsFunc(inputs, contains):
			reply.Inputs = append(reply.Inputs, res.ID)
		case slices.Contains(p.Sources, res.Text("creates")), slices.Contains(p.Mounted, res.Text("creates")), slices.Contains(p.Mounted, at):
			reply.After = append(reply.After, res.ID)
		case at == "", declares.Part(res): // a container may create the file of a line
		case slices.ContainsFunc(used, isInside), slices.ContainsFunc(used, contains):
			reply.After = append(reply.After, res.ID)
		}
	}
	reply.Inputs = sortedSet(reply.Inputs)
}

// earlierUnits returns the ids of the units that the project's role declares before it, since one of them may start its containers. It
// omits those that react to other resources, which may include the project.
func (p *project) earlierUnits() (ids []string) {
	all := p.host.Resources()
	at := slices.IndexFunc(all, func(res *drift.Resource) bool { return livestate.IsProject(res) && res.Text("path") == p.declared.Path })
	for _, res := range all[:max(at, 0)] {
		reacts := res.Field("restart_on") != nil || res.Field("reload_on") != nil
		if res.Role == all[at].Role && res.Traits().OwnsA(drift.Unit) && res != p.host.UnitOwner(docker.Service) && !reacts {
			ids = append(ids, res.ID)
		}
	}
	return ids
}

// describeChanges finds out what has changed since the project was last brought up.
func (p *project) describeChanges(reply *Reply) error {
	if len(p.containers) == 0 {
		return nil
	}
	versions, err := p.versions(p.configuration())
	if err != nil {
		return err
	}
	changed := p.changedInputs(versions)
	var altered []string
	for _, c := range p.judged() {
		stale, err := p.staleMounts(c)
		if err != nil {
			return err
		}
		changed = append(changed, stale...)
		if how := p.alteration(c); how != "" {
			altered = append(altered, how)
		}
		isCutOff := p.hasOldNetwork(c) || p.hasLostNetwork(c)
		if isCutOff {
			altered = append(altered, c.Compose.Service+" is older than the container whose network it shares")
		}
		isStale := len(stale) > 0 || isCutOff || p.needsRecreation(c)
		if isStale && !isAiling(c) {
			reply.Stale = append(reply.Stale, c.Compose.Service)
		}
		if isStale || isAiling(c) {
			reply.Restart = append(reply.Restart, c.Compose.Service)
		}
	}
	reply.Restart = sortedSet(reply.Restart)
	reply.Stale = sortedSet(reply.Stale)
	isEdited := slices.ContainsFunc(p.configuration(), func(name string) bool { return versions[name].differs(p.record.Inputs[name]) })
	switch reconfigured := servicesOf(p.reconfigured()); {
	case len(changed) > 0:
		reply.Outdated = "changed since it was last brought up: " + strings.Join(sortedSet(changed), ", ")
	case p.hasOtherOptions():
		reply.Outdated = "it was last brought up with other files, profiles or variables"
	case len(reconfigured) > 0 && !isEdited:
		reply.Outdated = "somebody has recreated " + strings.Join(reconfigured, ", ") + " with another configuration"
	default:
		reply.Outdated = listed(altered)
	}
	return nil
}

// hasOtherOptions asks the labels of the newest container if there is no record.
func (p *project) hasOtherOptions() bool {
	if p.record.Inputs != nil {
		return !p.record.Options.equal(p.declared.Options)
	}
	newest := slices.MaxFunc(p.containers, func(a, b docker.Container) int { return a.Created.Compare(b.Created) })
	return !slices.EqualFunc(configFilesOf(newest), p.Files, func(a, b string) bool { return p.resolved(a) == p.resolved(b) })
}

// judged returns the containers of the active services.
func (p *project) judged() []docker.Container {
	return slices.DeleteFunc(slices.Clone(p.containers), func(c docker.Container) bool { return !p.mayBeActive(c.Compose.Service) })
}

// containersOf returns the containers of some services.
func (p *project) containersOf(services ...string) []docker.Container {
	return slices.DeleteFunc(slices.Clone(p.containers), func(c docker.Container) bool { return !slices.Contains(services, c.Compose.Service) })
}

// servicesWith returns the active services that have a selected container.
func (p *project) servicesWith(selects func(docker.Container) bool) []string {
	return servicesOf(slices.DeleteFunc(p.judged(), func(c docker.Container) bool { return !selects(c) }))
}

func (p *project) orphans() []string {
	if p.IsPartial {
		return nil
	}
	return slices.DeleteFunc(servicesOf(p.containers), func(name string) bool { return p.Services[name] != nil || p.active[name] })
}

// deactivated returns the running containers that gyrum has brought up for a profile which is no longer active.
func (p *project) deactivated() []docker.Container {
	return slices.DeleteFunc(slices.Clone(p.containers), func(c docker.Container) bool {
		name := c.Compose.Service
		_, wasActive := p.record.Services[name]
		return !wasActive || !isRunning(c) || p.Services[name] == nil || p.isActive(name)
	})
}

func (p *project) describeContainers(reply *Reply) {
	var down, looping, unhealthy []string
	counts := map[string]int{}
	for _, c := range p.judged() {
		name := c.Compose.Service
		counts[name]++
		switch {
		case c.Condition == docker.Loops:
			looping = append(looping, name+" keeps exiting, and Docker keeps restarting it")
		case c.Condition == docker.Sick:
			unhealthy = append(unhealthy, name+" fails its health check")
		case c.Condition == docker.Works || p.isFinishedJob(c):
		case c.Status == docker.Exited:
			down = append(down, fmt.Sprintf("%s has exited with status %d", name, c.ExitCode))
		case c.Status == docker.Created:
			down = append(down, name+" has not been started")
		default:
			down = append(down, fmt.Sprintf("%s is %s", name, c.Status))
		}
	}
	reply.Missing = listed(p.missing(counts))
	reply.Stopped = listed(down)
	reply.Looping = listed(looping)
	reply.Unhealthy = listed(unhealthy)
}

// missing describes the services that have fewer containers than the record or the files ask for.
func (p *project) missing(counts map[string]int) (missing []string) {
	if len(p.containers) == 0 && p.record.Inputs == nil {
		return []string{"it has no containers"}
	}
	for _, name := range sortedSet(slices.AppendSeq(p.serviceNames(), maps.Keys(p.record.Services))) {
		was, isRecorded := p.record.Services[name]
		wanted := was.Containers
		if !isRecorded && !p.Services[name].IsScaled {
			wanted = 1
		}
		switch {
		case !p.mayBeActive(name) || counts[name] >= wanted:
		case counts[name] == 0:
			missing = append(missing, name+" has no container")
		default:
			missing = append(missing, fmt.Sprintf("%s has %d of %d containers", name, counts[name], wanted))
		}
	}
	return missing
}

// longestJob is how long a service may run and still count as a job, unless its files show that it is one.
const longestJob = time.Hour

// isFinishedJob reports whether a container has ended well, and was meant to end. A server that is stopped often exits with 0 too.
func (p *project) isFinishedJob(c docker.Container) bool {
	s := cmp.Or(p.Services[c.Compose.Service], &Service{})
	return c.Condition == docker.Finished && !s.Serves && (s.MayEnd || c.Finished.Sub(c.Started) < longestJob)
}

// isAiling reports whether a container needs a restart that Compose would not give it.
func isAiling(c docker.Container) bool {
	return c.Condition == docker.Loops || c.Condition == docker.Sick
}

func hasID(id string) func(docker.Container) bool {
	return func(c docker.Container) bool { return c.ID == id }
}

func servicesOf(containers []docker.Container) (names []string) {
	for _, c := range containers {
		names = append(names, c.Compose.Service)
	}
	return sortedSet(names)
}

func sortedSet(texts []string) []string { return slices.Compact(slices.Sorted(slices.Values(texts))) }

func listed(texts []string) string { return strings.Join(sortedSet(texts), "; ") }
