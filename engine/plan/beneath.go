package plan

import (
	"cmp"
	"context"
	"encoding/json"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/backend/mount"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/subpath"
)

// mountState returns what the step saw of its mount point. It is empty for a step that mounts nothing.
func (s *Step) mountState() (state mount.Reply) {
	if s.footprint.mount != "" {
		_ = json.Unmarshal(OrNull(s.Observation.Facts), &state) // a mount that could not be observed has no facts
	}
	return state
}

// findWorkplaces notes the paths at which steps work although they do not own them: the working directory of a command, the file that
// holds a key, and the place to which a declared symlink will lead a path.
func (o *Options) findWorkplaces(steps []*Step) {
	if !slices.ContainsFunc(o.Target.Resources, func(r drift.Resource) bool { return livestate.IsMount(&r) }) {
		return
	}
	links := map[string]string{}
	for i := range o.Target.Resources {
		r := &o.Target.Resources[i]
		if target, at := r.LinkTarget(), cleanPath(r.Text("path")); target != "" && r.Text("state") != "absent" {
			if !path.IsAbs(target) {
				target = path.Join(path.Dir(at), target)
			}
			links[at] = target
		}
	}
	folders := map[string]string{}
	for _, s := range steps {
		dirs := []string{cleanPath(s.Resource.Text("cwd"))}
		files := []string{s.place()}
		if o.PartOf != nil && s.footprint.present {
			files = append(files, cleanPath(o.PartOf(&s.Resource)))
		}
		for _, file := range files {
			if file != "" {
				dirs = append(dirs, path.Dir(file))
			}
		}
		for _, dir := range dirs {
			if dir == "" {
				continue
			}
			dir = throughLinks(dir, links)
			if o.Resolve != nil {
				dir = o.realFolder(dir, folders)
			}
			s.workplaces = append(s.workplaces, cleanPath(dir))
		}
	}
}

// throughLinks returns a directory's path with each link in it replaced by the link's target.
func throughLinks(dir string, links map[string]string) string {
	for range maxLinks {
		link := dir
		for len(link) > 1 && links[link] == "" {
			link = path.Dir(link)
		}
		if links[link] == "" {
			break
		}
		dir = path.Join(links[link], strings.TrimPrefix(dir, link))
	}
	return dir
}

// worksIn reports whether the step needs the contents of a directory.
func (s *Step) worksIn(dir string) bool {
	return slices.ContainsFunc(slices.Concat(s.footprint.uses, s.workplaces), func(p string) bool { return subpath.Within(p, dir) })
}

// writesInto reports whether the step's action would write into the mount point of a resource, or start something that does. The
// directory itself does not count, because a mount needs it.
func (s *Step) writesInto(m *drift.Resource) bool {
	at := cleanPath(mount.Path(m))
	if !s.Acts() || !s.footprint.present || s.Resource.ID == m.ID || at == "/" {
		return false
	}
	switch {
	case s.footprint.mount != "":
		return s.mountState().BringsFileSystem() && s.worksIn(at)
	case s.IsUnit() && s.Decision.Verb != drift.Start:
		return false
	}
	fills := s.footprint.unpacks && s.place() == at
	isNamed := slices.Contains(s.Observation.Inputs, m.ID) && !slices.Contains(s.Resource.CoveredMounts, m.ID)
	isInput := isNamed || slices.Contains(s.Observation.Inputs, mount.Contents(m))
	return fills || isInput || s.worksIn(at)
}

// blockBeneathMounts blocks the steps that would write beneath a declared mount which the plan leaves unmounted. It observes such a
// mount also if the selection leaves it out. A mount that fails holds its steps back instead.
func (o *Options) blockBeneathMounts(ctx context.Context, observer Observer, steps []*Step) {
	for i := range o.Target.Resources {
		res := &o.Target.Resources[i]
		if !livestate.IsMount(res) || res.Text("state") == "absent" {
			continue
		}
		writers := slices.DeleteFunc(slices.Clone(steps), func(s *Step) bool { return !s.writesInto(res) })
		if len(writers) == 0 {
			continue
		}
		var why string
		if at := slices.IndexFunc(steps, func(s *Step) bool { return s.Resource.ID == res.ID }); at >= 0 {
			why = steps[at].whyBare()
		} else {
			why = observe(ctx, o, observer, []drift.Resource{*res})[0].whyBareOutsideSelection()
		}
		if why == "" {
			continue
		}
		for _, s := range writers {
			s.blocked = "it would write beneath " + res.ID + ", which " + why
		}
	}
}

// noteWritersBeneath warns of the packages and commands that run while a declared mount is missing, if their names or texts suggest
// that they write there.
func noteWritersBeneath(steps []*Step) {
	for _, m := range steps {
		state := m.mountState()
		if !state.Bare || !m.footprint.present {
			continue
		}
		at := m.footprint.mount
		for _, s := range steps {
			mountedFirst := m.position < s.position && (state.BringsFileSystem() || m.fails())
			if !s.footprint.wide || !s.footprint.present || mountedFirst {
				continue
			}
			namesPath := strings.Contains(string(s.Resource.Field("run")), at+"/")
			ownsPath := s.footprint.kind == drift.Package && s.mayBring(drift.Need{Kind: "path", Name: path.Base(at)})
			if namesPath || ownsPath {
				s.warnings = append(s.warnings, drift.Reason{Text: m.Resource.ID + " is not mounted at this point, so what this writes there ends up beneath it"})
			}
		}
	}
}

// whyBare returns why the step leaves its mount point without the declared file system, and what to do. It is "" if it does not.
func (s *Step) whyBare() string {
	state := s.mountState()
	switch {
	case !state.Bare, state.BringsFileSystem(), s.fails():
		return ""
	case state.Pending != "":
		return "is mounted only at the next boot; reboot first"
	}
	return "is not mounted; mount it first, or declare mounted: true"
}

func (s *Step) whyBareOutsideSelection() string {
	if reason := s.Observation.Unobservable; reason != nil {
		return "may not be mounted: " + reason.Text
	}
	if !s.mountState().Bare {
		return ""
	}
	return cmp.Or(s.whyBare(), "is not mounted and is left out of this run; select it too")
}

// mountsBefore returns the steps that mount a local file system, if s starts a unit. Nothing shows where a service that does not run yet
// will write, so it comes behind all mounts that cannot need it.
func mountsBefore(s *Step, mounts []*Step) (before []*Step) {
	if !s.StartsUnit() || path.Ext(s.footprint.unit) != ".service" {
		return nil
	}
	for _, m := range mounts {
		if !m.Acts() || slices.Contains(m.Follows, s) {
			continue
		}
		if state := m.mountState(); state.BringsFileSystem() && state.SelfContained && state.MissingSource == "" {
			before = append(before, m)
		}
	}
	return before
}
