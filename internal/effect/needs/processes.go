package needs

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
)

// serviceOf returns the system service of a process, which is a directory in /proc, or "" if it has none.
func serviceOf(h livestate.Host, process string) string {
	cgroup, _ := h.ReadSettings(process + "/cgroup") // it may have ended
	parts := strings.FieldsFunc(string(cgroup), func(c rune) bool { return c == '/' || c == '\n' })
	i := slices.IndexFunc(parts, func(part string) bool { return path.Ext(part) == ".service" })
	if i < 0 || !slices.Contains(parts, "system.slice") {
		return ""
	}
	return parts[i]
}

// programOf returns the executable of a process, or "" if it is unknown.
func programOf(h livestate.Host, process string) string {
	link, _ := h.Tree().StatUnchecked(process + "/exe") // it may have ended
	return link.Target
}

// hasID reports whether a process has an id in one of some lines of its status, such as Uid.
func hasID(h livestate.Host, process string, id uint32, keys ...string) bool {
	status, _ := h.ReadSettings(process + "/status") // it may have ended
	for line := range strings.Lines(string(status)) {
		key, ids, _ := strings.Cut(line, ":")
		if slices.Contains(keys, key) && slices.Contains(strings.Fields(ids), strconv.Itoa(int(id))) {
			return true
		}
	}
	return false
}

// ProcessesEnd reports whether a user that is declared absent has only processes of services that an apply ends before it removes the user.
func ProcessesEnd(h livestate.Host, user *drift.Resource, uid uint32) bool {
	if user == nil || !declares.Absent(user) {
		return false
	}
	units := livestate.DeclaredUnits(h)
	processes, _ := h.Glob("/proc/[0-9]*")
	processes = slices.DeleteFunc(processes, func(process string) bool { return !hasID(h, process, uid, "Uid") })
	ending := map[string]bool{}
	for _, process := range processes {
		service := serviceOf(h, process)
		if service == "" {
			return false
		}
		ending[service] = ending[service] || endsBefore(h, units, service, user)
		if !ending[service] {
			return false
		}
	}
	return len(ending) > 0
}

// endsBefore reports whether the catalog stops a service, or a unit that takes it along, or removes its package before a user. A plan
// removes users after all its stops.
func endsBefore(h livestate.Host, units *unitfile.Finder, name string, user *drift.Resource) bool {
	service := describe(units, name)
	stoppers := slices.Concat([]string{name}, service.values("PartOf"), service.values("BindsTo"), service.values("Requires"))
	isEarlier := true
	for _, res := range h.Resources() {
		isEarlier = isEarlier && res.ID != user.ID
		kind, owned := res.Owned()
		if kind == drift.Unit && res.Text("state") == "stopped" && (slices.Contains(stoppers, owned) || units.Find(owned).Name == name) {
			return true
		}
		if kind == drift.Package && isEarlier && declares.Absent(res) && packageFiles(h, owned)[merged(service.File)] {
			return true
		}
	}
	return false
}
