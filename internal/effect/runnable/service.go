package runnable

import (
	"cmp"
	"fmt"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/effect/access"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/tool"
)

// service is the examination of one unit.
type service struct {
	*Search
	name       string
	settings   unitfile.Settings
	definition []string
	// isPackaged is set if the unit is as its package has it.
	isPackaged bool
	user       access.User
	found      []Obstacle
}

var root = access.User{Name: "root"}

// toProvide ends the text about something that a service lacks.
const toProvide = "; declare it, or correct or disable the unit"

// dynamicID stands for the ids that systemd allocates. Nothing on the disk belongs to them.
const dynamicID = 61184

func (v *service) last(key string) string    { return v.settings.Last("Service", key) }
func (v *service) words(key string) []string { return v.settings.Words("Service", key) }
func (v *service) enables(key string) bool {
	return slices.Contains([]string{"yes", "true", "on", "1"}, strings.ToLower(v.last(key)))
}

func (v *service) add(need, text string, causes ...string) {
	if !slices.ContainsFunc(v.found, func(o Obstacle) bool { return o.Need == need }) {
		v.found = append(v.found, Obstacle{Unit: v.name, Need: need, Text: text, Causes: append(causes, v.definition...)})
	}
}

// hasOwnRoot reports whether the service's paths can be others than the host's.
func (v *service) hasOwnRoot() bool {
	return slices.ContainsFunc(v.settings.InEffect(), func(s unitfile.Setting) bool {
		return s.KeyBegins("RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths", "MountImages", "Extension")
	})
}

// checkRequirements looks for the units without which systemd does not start the service.
func (v *service) checkRequirements() {
	for _, name := range slices.Concat(v.settings.Words("Unit", "Requires"), v.settings.Words("Unit", "BindsTo")) {
		if v.isMissing(name) {
			text := fmt.Sprintf("%s cannot start, because it requires %s, which does not exist", v.name, name)
			v.add(name, text+toProvide)
		}
	}
}

// isMissing reports whether a unit lacks its file. Units of other types need none.
func (v *service) isMissing(name string) bool {
	needsFile := slices.Contains([]string{".service", ".socket", ".target"}, path.Ext(name)) && !strings.Contains(name, "%")
	return needsFile && v.find(name).File == ""
}

// checkEnablement finds a service, or its timer, socket or path, that is enabled only for units which do not exist.
func (v *service) checkEnablement() {
	mayStartIt := func(wanter string) bool { return unitfile.IsUnit(wanter) && !v.isMissing(wanter) }
	for _, name := range v.starters[v.name] {
		wanters := v.wantedBy[name]
		file := v.find(name).File
		if len(wanters) == 0 || file == "" || unitfile.Packaged(file) || slices.ContainsFunc(wanters, mayStartIt) {
			continue
		}
		const text = "%s does not start at boot, because it is enabled only for %s, which does not exist; " +
			"correct its section [Install], and run systemctl reenable %s"
		v.add(wanters[0], fmt.Sprintf(text, name, wanters[0], tool.ShellQuote(name)), file)
	}
}

// findUser sets the identity of the service's processes, and reports whether it is known.
func (v *service) findUser() bool {
	name := v.last("User")
	isDynamic := v.enables("DynamicUser")
	if isDynamic {
		name = cmp.Or(name, strings.TrimSuffix(v.name, ".service"))
	}
	name = cmp.Or(name, root.Name)
	_, exists, err := v.host.UserID(name)
	isKnown := false
	switch {
	case err != nil || strings.Contains(name, "%"):
	case exists:
		v.user, isKnown, err = v.host.Identity(name)
	case isDynamic:
		v.user, isKnown = access.User{Name: "a dynamic user", UID: dynamicID, GIDs: []uint32{dynamicID}}, true
	default:
		v.add("user "+name, fmt.Sprintf("%s cannot start, because its user %s does not exist"+toProvide, v.name, name))
	}
	if err != nil || !isKnown || !v.addGroups(isDynamic) {
		return false
	}
	capabilities := v.settings.Values("Service", "AmbientCapabilities")
	overridesModes := slices.ContainsFunc(capabilities, func(c string) bool { return strings.Contains(strings.ToUpper(c), "CAP_DAC_") || c[0] == '~' })
	if overridesModes {
		v.user = root
	}
	return true
}

// addGroups gives the user the unit's groups, and reports whether they all exist. Group= replaces the primary group.
func (v *service) addGroups(isDynamic bool) bool {
	groups := v.words("SupplementaryGroups")
	primary := v.last("Group")
	if primary != "" {
		groups = append(groups, primary)
		v.user.GIDs = v.user.GIDs[1:]
	}
	for _, name := range groups {
		gid, exists, err := v.host.GroupID(name)
		switch {
		case err != nil || strings.Contains(name, "%"):
			return false
		case exists:
			v.user.GIDs = append(v.user.GIDs, gid)
		case !isDynamic || name != primary:
			text := fmt.Sprintf("%s cannot start, because its group %s does not exist", v.name, name)
			v.add("group "+name, text+toProvide)
			return false
		}
	}
	return true
}

// use is something that a service does with a path.
type use struct {
	user access.User
	// verb continues "UNIT cannot".
	verb, path string
	// needs is the permission on a file. A directory must only be entered.
	needs access.Permission
	// isRequired is set if the path must exist.
	isRequired bool
	// otherRemedy continues the advice for a path that the user may not use.
	otherRemedy string
}

// try records the obstacle to a use, and reports whether the path is there and usable.
func (v *service) try(u use) bool {
	if !path.IsAbs(u.path) || strings.ContainsAny(u.path, "%$*?[") || v.isProvided(u.path) {
		return false
	}
	if v.isPackaged && u.user.UID == 0 && v.host.Owner(u.path) == nil { // the package provides it, and no mode stops root
		return false
	}
	tree := v.host.Tree()
	s, real, err := tree.Follow(u.path)
	if s.Kind == fsys.KindDirectory {
		u.needs = access.Execute
	}
	var obstacle *access.Obstacle
	if err == nil {
		obstacle, err = access.Find(tree.FS, u.user, u.path, u.needs)
	}
	switch {
	case err != nil:
		v.add(u.path, "")
	case obstacle == nil:
		return true
	case obstacle.Missing && (!u.isRequired || v.mayLack(u.path)):
	case obstacle.Missing:
		v.add(u.path, fmt.Sprintf("%s cannot %s %s, which does not exist"+toProvide, v.name, u.verb, u.path), u.path)
	default:
		text := fmt.Sprintf("%s cannot %s %s as %s: %s", v.name, u.verb, u.path, u.user.Name, obstacle.Describe(v.host))
		v.add(u.path, text+"; correct the mode or the owner"+u.otherRemedy, obstacle.Path, u.path, real)
	}
	return false
}

// isProvided reports whether a path gets its state only when the host boots or the service starts.
func (v *service) isProvided(p string) bool {
	dirs := []string{"/run", "/var/run", "/tmp", "/dev", "/proc", "/sys"}
	for key, base := range map[string]string{"StateDirectory": "/var/lib", "CacheDirectory": "/var/cache", "LogsDirectory": "/var/log"} {
		for _, name := range v.words(key) {
			name, _, _ = strings.Cut(name, ":")
			dirs = append(dirs, path.Join(base, name))
		}
	}
	return slices.ContainsFunc(dirs, func(dir string) bool { return subpath.Within(p, dir) })
}

// mayLack reports whether the unit seems to expect that a path is missing: it has a condition for it, or an earlier command names it.
func (v *service) mayLack(p string) bool {
	return slices.ContainsFunc(v.settings.InEffect(), func(s unitfile.Setting) bool {
		isConditional := s.Key == "ExecCondition" || s.KeyBegins("ConditionPath", "ConditionFile", "ConditionDirectory") && !strings.HasPrefix(s.Value, "!")
		return isConditional || s.Key == "ExecStartPre" && slices.Index(unitfile.Words(s.Value), p) > 0
	})
}

// checkSetUp checks the paths that systemd itself uses for the service.
func (v *service) checkSetUp() {
	for _, file := range v.settings.Values("Service", "EnvironmentFile") {
		v.try(use{user: root, verb: "read its environment file", path: file, isRequired: true})
	}
	v.try(use{user: v.user, verb: "enter its working directory", path: v.last("WorkingDirectory"), isRequired: true})
}
