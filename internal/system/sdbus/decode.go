package sdbus

import (
	"math"
	"slices"
	"sync"
	"time"

	"github.com/godbus/dbus/v5"
)

// property returns one property of a unit, or the zero value.
type property func(name string) dbus.Variant

func lookUp(all map[string]dbus.Variant) property {
	return func(name string) dbus.Variant { return all[name] }
}

// decoded has the names of all properties that a reply to GetAll needs. So decode must ask for each of them even if all are missing.
var decoded = sync.OnceValue(func() map[string]bool {
	names := map[string]bool{"UnitFileState": true, "Job": true} // for queryProperties
	decode(func(name string) dbus.Variant {
		names[name] = true
		return dbus.Variant{}
	})
	return names
})

// decode returns the properties of a unit.
func decode(u property) Properties {
	return Properties{
		ID: get[string](u, "Id"), LoadState: get[string](u, "LoadState"), LoadError: loadError(u),
		ActiveState: get[string](u, "ActiveState"), SubState: get[string](u, "SubState"),
		Fragment: get[string](u, "FragmentPath"), Source: get[string](u, "SourcePath"), DropIns: get[[]string](u, "DropInPaths"),
		NeedReload: get[bool](u, "NeedDaemonReload"), CanStart: get[bool](u, "CanStart"), CanStop: get[bool](u, "CanStop"), CanReload: get[bool](u, "CanReload"),
		TriggeredBy: get[[]string](u, "TriggeredBy"), Triggers: get[[]string](u, "Triggers"), What: get[string](u, "What"),
		StopWith: slices.Concat(get[[]string](u, "RequiredBy"), get[[]string](u, "BoundBy"), get[[]string](u, "ConsistsOf")),
		Accept:   get[bool](u, "Accept"), Where: get[string](u, "Where"), Parts: get[[]string](u, "ConsistsOf"),
		WantedBy:     slices.Concat(get[[]string](u, "WantedBy"), get[[]string](u, "RequiredBy")),
		Before:       get[[]string](u, "Before"),
		Invocation:   invocation(get[[]byte](u, "InvocationID")),
		InactiveExit: nanoseconds(u("InactiveExitTimestamp")), InactiveEnter: nanoseconds(u("InactiveEnterTimestamp")),
		ActiveEnter: nanoseconds(u("ActiveEnterTimestamp")),
		Unmet:       append(unmet(u, "Condition"), unmet(u, "Assert")...),

		Type: get[string](u, "Type"), RemainAfterExit: get[bool](u, "RemainAfterExit"), Result: get[string](u, "Result"),
		ReloadResult: get[string](u, "ReloadResult"),
		MainStart:    nanoseconds(u("ExecMainStartTimestamp")),
		ExecMainCode: int(get[int32](u, "ExecMainCode")), ExecMainStatus: int(get[int32](u, "ExecMainStatus")),
		Restarts: get[uint32](u, "NRestarts"), MainPID: get[uint32](u, "MainPID"), StoredFiles: get[uint32](u, "NFileDescriptorStore"),
		EnvironmentFiles: environmentFiles(u("EnvironmentFiles")),
		StartTimeout:     timeout(u, "TimeoutStartUSec"), StopTimeout: timeout(u, "TimeoutStopUSec"),

		ActiveExit:   nanoseconds(u("ActiveExitTimestamp")),
		RestartDelay: time.Duration(nanoseconds(u("RestartUSec"))),
		ControlGroup: get[string](u, "ControlGroup"),
		Delegates:    get[bool](u, "Delegate"),
		MayRestart:   !slices.Contains([]string{"", "no"}, get[string](u, "Restart")),

		IsPersistent:   get[bool](u, "Persistent"),
		nextOnCalendar: nextOnCalendar(u("TimersCalendar")),
	}
}

// get returns a property, or the zero value if it is missing or has another type.
func get[T any](m property, name string) T {
	v, _ := m(name).Value().(T)
	return v
}

// nanoseconds converts a timestamp from systemd's microseconds. Zero and infinity both mean never.
func nanoseconds(v dbus.Variant) int64 {
	t, _ := v.Value().(uint64)
	if t > math.MaxInt64/1000 {
		return 0
	}
	return int64(t) * 1000
}

// timeout returns a timeout. Mounts and sockets have one for start and stop together.
func timeout(m property, name string) time.Duration {
	v := m(name)
	if v.Value() == nil {
		v = m("TimeoutUSec")
	}
	return time.Duration(nanoseconds(v))
}

// loadError returns the text of the (name, text) pair.
func loadError(m property) string {
	if pair, ok := m("LoadError").Value().([]any); ok && len(pair) == 2 {
		text, _ := pair[1].(string)
		return text
	}
	return ""
}

// jobPath returns the object path of the unit's job, or "" if there is none.
func jobPath(m property) dbus.ObjectPath {
	if pair, ok := m("Job").Value().([]any); ok && len(pair) == 2 {
		if id, _ := pair[0].(uint32); id != 0 {
			path, _ := pair[1].(dbus.ObjectPath)
			return path
		}
	}
	return ""
}

// unmet lists the conditions, or the assertions, that failed when systemd last tested them. systemd describes each as
// (name, trigger, negate, parameter, state); a state below zero means that it failed. Of the conditions with a |,
// only one has to hold.
func unmet(u property, what string) []string {
	rows, tested := get[[][]any](u, what+"s"), nanoseconds(u(what+"Timestamp"))
	if get[bool](u, what+"Result") || tested == 0 {
		return nil
	}
	var texts []string
	for _, r := range rows {
		if len(r) != 5 {
			continue
		}
		name, _ := r[0].(string)
		trigger, _ := r[1].(bool)
		negate, _ := r[2].(bool)
		parameter, _ := r[3].(string)
		if state, _ := r[4].(int32); state >= 0 {
			continue
		}
		if negate {
			parameter = "!" + parameter
		}
		if trigger {
			parameter = "|" + parameter
		}
		texts = append(texts, name+"="+parameter)
	}
	if texts == nil {
		return []string{map[string]string{"Condition": "a condition", "Assert": "an assertion"}[what]}
	}
	return texts
}

// environmentFiles converts the (pattern, may be missing) pairs.
func environmentFiles(v dbus.Variant) []EnvironmentFile {
	var files []EnvironmentFile
	rows, _ := v.Value().([][]any)
	for _, r := range rows {
		if len(r) == 2 {
			pattern, _ := r[0].(string)
			missing, _ := r[1].(bool)
			files = append(files, EnvironmentFile{pattern, missing})
		}
	}
	return files
}

// nextOnCalendar returns the earliest time in the property TimersCalendar, or zero.
func nextOnCalendar(timers dbus.Variant) (next int64) {
	rows, _ := timers.Value().([][]any)
	for _, row := range rows {
		if len(row) != 3 {
			continue
		}
		at := nanoseconds(dbus.MakeVariant(row[2]))
		if at > 0 && (next == 0 || at < next) {
			next = at
		}
	}
	return next
}
