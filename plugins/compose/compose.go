// Package compose is the resource type compose: the containers of a Docker Compose project.
package compose

import (
	"slices"
	"strings"

	"gyrum.ai/plugins/guest"
	"gyrum.ai/plugins/guest/read"
	"gyrum.ai/plugins/guest/write"
)

// Observe returns the fields that declare the project as it is.
func Observe(h read.Host, declared guest.Value) guest.Observation {
	s, err := h.ComposeState(declared.GetText("id"))
	if err != nil {
		return guest.Unobservable(err)
	}
	observed := guest.Object()
	for _, field := range []string{"state", "files", "profiles", "env_file", "exports"} {
		if s.Has(field) {
			observed = observed.With(field, s.Get(field))
		}
	}
	return guest.Observation{Observed: observed, Facts: s.Value, Inputs: append(s.Inputs(), s.After()...)}
}

// Diff returns the one action that brings the project into its state.
func Diff(in guest.Input) *guest.Decision {
	s := read.Compose{Value: in.Facts}
	var d *guest.Decision
	switch in.Declared.GetText("state") {
	case "stopped":
		d = stop(s)
	case "absent":
		d = remove(s)
	default:
		d = withWarnings(bringUp(s, in.Inputs), s, in.Inputs)
	}
	if s.Obstacle() == "" {
		return d
	}
	if d == nil || d.Verb == "noop" {
		return guest.ErrorDecision("project-name", s.Obstacle())
	}
	d.Blocked = s.Obstacle()
	return d
}

func stop(s read.Compose) *guest.Decision {
	if s.State() != "up" {
		return nil
	}
	return &guest.Decision{Verb: "stop", Reason: guest.Reason{Code: "running", Text: "it runs, declared stopped"},
		Changes: []guest.Change{{What: "stop", To: guest.Words(s.Containers())}}}
}

func remove(s read.Compose) *guest.Decision {
	d := &guest.Decision{Verb: "remove", Reason: guest.Reason{Code: "present", Text: "it has containers, declared absent"}}
	switch {
	case s.State() == "absent":
		return nil
	case s.Lacks() == "daemon":
		d.Reason, d.Needs = lacking(s)
		d.Changes = []guest.Change{{What: "remove its containers"}}
		return d
	}
	d.Changes = []guest.Change{{What: "remove the containers", To: guest.Words(s.Containers())}}
	if len(s.Volumes()) > 0 {
		d.Changes = append(d.Changes, guest.Change{What: "keep the volumes", To: guest.Words(s.Volumes())})
	}
	return d
}

// bringUp gets the paths and ids that the plan changes. Only some of them are inputs; the others just come first.
func bringUp(s read.Compose, changing []string) *guest.Decision {
	changing = among(changing, s.Inputs())
	d := &guest.Decision{Verb: "start", Params: guest.Object()}
	switch {
	case s.Lacks() == "docker" || s.Lacks() == "daemon":
		d.Reason, _ = lacking(s)
	case s.Missing() != "":
		d.Reason = guest.Reason{Code: "missing", Text: s.Missing()}
	case s.Looping() != "":
		d.Reason = guest.Reason{Code: "crash-loop", Text: s.Looping()}
	case s.Stopped() != "":
		d.Reason = guest.Reason{Code: "not-running", Text: s.Stopped()}
	case s.Unhealthy() != "":
		d.Reason = guest.Reason{Code: "unhealthy", Text: s.Unhealthy()}
	case len(changing) > 0:
		d.Reason = guest.Reason{Code: "input-changes", Text: "this plan changes " + guest.Words(changing)}
	case s.Outdated() != "":
		d.Reason = guest.Reason{Code: "stale", Text: s.Outdated()}
	default:
		return nil
	}
	d.Changes = []guest.Change{{What: "bring up (" + d.Reason.Text + ")"}}
	if d.Reason.Code == "input-changes" {
		d.Changes = []guest.Change{{What: "recreate the changed services"}}
	}
	add := func(what string, names []string) {
		if len(names) > 0 {
			d.Changes = append(d.Changes, guest.Change{What: what, To: guest.Words(names)})
		}
	}
	add("restart", s.Restart())
	add("restart what mounts", among(changing, s.Mounted()))
	add("stop", s.Inactive())
	add("remove the containers of", s.Orphans())
	add("scale down, removing", s.Containers())
	add("leave behind the data in", s.Volumes())
	if len(s.Stale()) > 0 {
		d.Params = d.Params.With("restart_services", guest.Strings(s.Stale()))
	}
	if len(s.Orphans()) > 0 {
		d.Params = d.Params.With("orphans", guest.Strings(s.Orphans()))
	}
	if from := s.MovedFrom(); from != "" && s.Obstacle() == "" {
		add("take over the containers and volumes from", []string{from})
		d.Params = d.Params.WithText("moved_from", from)
	}
	_, d.Needs = lacking(s)
	if file := s.MissingFile(); file != "" && len(changing) == 0 {
		d.Needs = append(d.Needs, guest.Need{Kind: guest.NeedFile, Name: file, Text: file + " does not exist; declare it, or name the Compose files in files"})
	}
	return d
}

// withWarnings adds what an up would leave as it is to a decision, which may be nil.
func withWarnings(d *guest.Decision, s read.Compose, changing []string) *guest.Decision {
	var warnings []guest.Reason
	for _, text := range s.Warnings() {
		warnings = append(warnings, guest.Reason{Code: "old-definition", Text: text})
	}
	if dirs := unwatched(s, changing); len(dirs) > 0 {
		text := "nothing restarts for the change in " + guest.Words(dirs) + "; if a container reads it only when it starts, list it in config_dirs"
		warnings = append(warnings, guest.Reason{Code: "no-restart", Text: text})
	}
	if d == nil && len(warnings) > 0 {
		d = &guest.Decision{Verb: "noop", Severity: guest.SeverityWarn, Reason: warnings[0]}
		warnings = warnings[1:]
	}
	for _, warning := range warnings {
		d.Note = strings.TrimPrefix(d.Note+"; warning: "+warning.Text, "; ")
	}
	return d
}

// unwatched returns the mounted directories in which the plan changes something that is no input.
func unwatched(s read.Compose, changing []string) []string {
	inputs := s.Inputs()
	return slices.DeleteFunc(s.Directories(), func(dir string) bool {
		return !slices.ContainsFunc(changing, func(id string) bool {
			_, path, _ := strings.Cut(id, ":")
			return strings.HasPrefix(path+"/", dir+"/") && !slices.Contains(inputs, id)
		})
	})
}

func among(names, wanted []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !slices.Contains(wanted, name) })
}

// lacking describes what the host lacks of Docker. An earlier package or unit of the plan may bring it.
func lacking(s read.Compose) (guest.Reason, []guest.Need) {
	switch s.Lacks() {
	case "docker":
		return guest.Reason{Code: "program-missing", Text: "Docker is not installed"},
			[]guest.Need{{Kind: guest.NeedFile, Name: "/usr/bin/docker", Text: "Docker is not installed; declare its packages before this"}}
	case "compose":
		return guest.Reason{}, []guest.Need{{Kind: guest.NeedFile, Name: "docker-compose",
			Text: "Compose is not installed; declare the package docker-compose, or docker-compose-plugin for Docker's own packages, before this"}}
	case "daemon":
		return guest.Reason{Code: "server-stopped", Text: "Docker is not running"},
			[]guest.Need{{Kind: guest.NeedService, Name: "docker", Text: "Docker is not running; start it, or declare docker.service before this"}}
	}
	return guest.Reason{}, nil
}

// Apply performs one action.
func Apply(_ read.Host, h write.Host, declared guest.Value, action guest.Action) (guest.Value, *guest.Error) {
	switch action.Verb {
	case "start", "stop", "remove":
		return guest.Null, h.ComposeChange(declared.GetText("id"))
	}
	return guest.Null, guest.UnknownVerb(action)
}
