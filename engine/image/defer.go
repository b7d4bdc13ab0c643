// Package image adapts a check or an apply to a root file system that is not booted.
package image

import (
	"encoding/json"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/canonical"
)

// Split returns the resources without the fields that need a running system, and what is deferred to the first boot. A resource that is
// deferred whole stays in the result, so that only_declared spares its path. live reports whether a type observes live state.
func Split(all []drift.Resource, live func(typ string) bool) (onDisk []drift.Resource, deferred []drift.Deferred, err error) {
	var lacking []drift.Resource
	points := mountPoints(all)
	for _, r := range all {
		if path := r.Text("path"); (len(r.Secrets) > 0 && path != "" || volatile(path) || onMount(path, points)) && r.Text("state") != "absent" {
			lacking = append(lacking, r)
		}
	}
	onDisk = slices.Clone(all)
	for i := range onDisk {
		r := &onDisk[i]
		if why := whole(r, all, points, live); why != "" {
			deferred = append(deferred, drift.Deferred{Resource: r.ID, Reason: why})
			continue
		}
		for _, part := range parts(r, lacking) {
			part.Resource = r.ID
			part.Fields = slices.DeleteFunc(part.Fields, func(f string) bool { return canonical.Members(r.Declared).Get(f) == nil })
			if len(part.Fields) == 0 {
				continue
			}
			if r.Declared, err = without(r.Declared, part.Fields); err == nil {
				r.View, err = without(r.View, part.Fields)
			}
			if err != nil {
				return nil, nil, err
			}
			if deferred = append(deferred, part); slices.Contains(part.Fields, "password") {
				r.Secrets = nil
			}
		}
	}
	return onDisk, deferred, nil
}

// whole returns why nothing of a resource can be applied to an image, or "".
func whole(r *drift.Resource, all []drift.Resource, mounts []string, live func(string) bool) string {
	switch kind, name := r.Owned(); {
	case live(r.Type) && livestate.Field(r.Traits(), drift.LivePackageInput) == "": // the image's packages need their inputs
		return "live state"
	case volatile(r.Text("path")):
		return "the path is not on disk"
	case onMount(r.Text("path"), mounts), onMount(r.Text("creates"), mounts):
		return "it waits for a mount"
	case len(r.Secrets) > 0 && kind != drift.User && r.Text("state") != "absent":
		return "it holds a secret"
	case r.Field("run_on") != nil:
		return "run_on needs the host's journal"
	case kind == drift.Unit && slices.ContainsFunc(all, func(file drift.Resource) bool { return isQuadletOf(file.Text("path"), name) }):
		return "the unit is generated at boot"
	}
	return ""
}

// volatile reports whether a path is on a file system that every boot mounts anew. A chroot may share it with the build machine.
func volatile(path string) bool {
	return slices.ContainsFunc([]string{"/run/", "/var/run/", "/var/lock/", "/dev/", "/proc/", "/sys/"}, func(dir string) bool {
		return strings.HasPrefix(path+"/", dir)
	})
}

func isQuadletOf(file, unit string) bool {
	return slices.ContainsFunc(unitfile.QuadletDirs(), func(dir string) bool { return strings.HasPrefix(file, dir+"/") }) && unitfile.Defines(file, unit)
}

// parts returns the fields to defer if the resource has them. lacking are the files that the image does not get.
func parts(r *drift.Resource, lacking []drift.Resource) (found []drift.Deferred) {
	add := func(reason string, fields ...string) {
		found = append(found, drift.Deferred{Fields: fields, Reason: reason})
	}
	switch kind, _ := r.Owned(); kind {
	case drift.User:
		if len(r.Secrets) > 0 {
			add("it is a secret", "password", "locked")
		}
	case drift.Unit:
		add(atBoot(r), "state", "health")
	}
	if r.Field("validate") != nil {
		inputs := string(r.Field("restart_on")) + string(r.Field("reload_on"))
		for _, s := range lacking {
			if s.Role == r.Role || strings.Contains(inputs, string(canonical.AppendString(nil, s.ID))) {
				add("the validator may need "+s.ID, "validate")
				break
			}
		}
	}
	return found
}

// atBoot describes whether a boot alone brings a unit into its declared state.
func atBoot(r *drift.Resource) string {
	declared := canonical.Members(r.Declared)
	switch enabled, started := string(declared.Get("enabled")), r.Text("state") == "started"; {
	case started && enabled == "true":
		return "it starts at boot"
	case started:
		return "without enabled: true, it may stay stopped until an apply"
	case enabled == "false" || string(declared.Get("masked")) == "true":
		return "it is not enabled at boot"
	}
	return "without enabled: false, it may run until an apply"
}

func without(record json.RawMessage, names []string) (json.RawMessage, error) {
	var fields map[string]json.RawMessage
	if err := json.Unmarshal(record, &fields); err != nil {
		return nil, err
	}
	for _, name := range names {
		delete(fields, name)
	}
	return canonical.Marshal(fields)
}
