package mount

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
)

// flag is an option that the kernel reports for every file system. super is set if it belongs to the file system and not to one mount.
type flag struct {
	on, off string
	super   bool
}

var (
	flags = []flag{
		{"ro", "rw", false}, {"nosuid", "suid", false}, {"nodev", "dev", false}, {"noexec", "exec", false}, {"nodiratime", "diratime", false},
		{"nosymfollow", "symfollow", false}, {"sync", "async", true}, {"lazytime", "nolazytime", true},
	}
	// implies has the options that switch on flags.
	implies = map[string][]string{
		"user": {"nosuid", "nodev", "noexec"}, "users": {"nosuid", "nodev", "noexec"}, "owner": {"nosuid", "nodev"}, "group": {"nosuid", "nodev"},
	}
	// forPrograms lists the options that mount(8) or systemd read, and that the kernel never reports. They are not compared with a mount,
	// but a trial tests them like all others.
	forPrograms = strings.Fields(`auto noauto nofail _netdev user users nouser owner group comment bind rbind loop offset sizelimit helper uhelper
		silent loud iversion noiversion atime norelatime nostrictatime`)
	// forHelpers lists the same for mount.nfs and mount.cifs. Other file systems pass them on to their driver.
	forHelpers   = strings.Fields("bg fg retry sloppy intr nointr credentials cred guest")
	propagations = strings.Fields("shared slave private unbindable rshared rslave rprivate runbindable")
)

// options is a parsed list of mount options. Of two that contradict each other, the later one counts.
type options struct {
	// flags has those that the list names.
	flags              map[string]bool
	atime, propagation string
	// programs has the options for programs, and data those for the file system's driver.
	programs, data []string
}

// split returns the options of a list. A comma in double quotes, as in an SELinux context, separates none.
func split(list string) []string {
	quoted := false
	var all []string
	start := 0
	for i, c := range []byte(list) {
		if c == '"' {
			quoted = !quoted
		} else if c == ',' && !quoted {
			all, start = append(all, list[start:i]), i+1
		}
	}
	return slices.DeleteFunc(append(all, list[start:]), func(o string) bool { return o == "" })
}

func nameOf(option string) string {
	name, _, _ := strings.Cut(option, "=")
	return name
}

func parseOptions(list string) options {
	o := options{flags: map[string]bool{}}
	for _, option := range split(list) {
		for _, name := range implies[option] {
			o.flags[name] = true
		}
		switch i := slices.IndexFunc(flags, func(f flag) bool { return option == f.on || option == f.off }); {
		case i >= 0:
			o.flags[flags[i].on] = option == flags[i].on
		case option == "defaults":
		case option == "noatime", option == "relatime", option == "strictatime":
			if o.atime == "" || option == "strictatime" || option == "noatime" && o.atime == "relatime" { // the kernel's precedence
				o.atime = option
			}
		case slices.Contains(propagations, option):
			o.propagation = option
		case slices.Contains(forPrograms, nameOf(option)), slices.Contains(forHelpers, nameOf(option)), strings.HasPrefix(strings.ToLower(option), "x-"):
			o.programs = append(o.programs, option)
		default:
			o.data = append(o.data, option)
		}
	}
	return o
}

func (o options) has(option string) bool { return slices.Contains(o.programs, option) }
func (o options) binds() bool            { return o.has("bind") || o.has("rbind") }

// key is equal for lists that differ only in an order without effect.
func (o options) key() string {
	byName := func(list []string) []string {
		return slices.SortedStableFunc(slices.Values(list), func(a, b string) int {
			return cmp.Compare(strings.TrimPrefix(nameOf(a), "no"), strings.TrimPrefix(nameOf(b), "no"))
		})
	}
	set := map[string]bool{}
	for name, on := range o.flags {
		if on || o.binds() { // a bind mount inherits what it does not name
			set[name] = on
		}
	}
	return fmt.Sprintf("%v %q %q %q %q", set, o.atime, o.propagation, byName(o.programs), byName(o.data))
}

// value returns the last value of a driver's option.
func (o options) value(name string) (value string, found bool) {
	for _, option := range o.data {
		if n, v, _ := strings.Cut(option, "="); n == name {
			value, found = v, true
		}
	}
	return value, found
}

// everyFlag names the state of each flag, because a remount may keep those that it does not name. What o does not name is as in inherited.
func (o options) everyFlag(inherited options) (list []string) {
	for _, f := range flags {
		on, named := o.flags[f.on]
		switch {
		case f.super && o.binds():
		case on, !named && inherited.flags[f.on]:
			list = append(list, f.on)
		default:
			list = append(list, f.off)
		}
	}
	return append(list, cmp.Or(o.atime, inherited.atime, "relatime"))
}

// differingFlags returns the flags that a mount lacks. One that o does not name may be off, or as in inherited.
func (o options) differingFlags(m *mounted, inherited options) (lacks []string) {
	live := m.options()
	for _, f := range flags {
		on, named := o.flags[f.on]
		switch is := live.flags[f.on]; {
		case on == is, f.super && o.binds(), !named && inherited.flags[f.on]:
		case on:
			lacks = append(lacks, f.on)
		default:
			lacks = append(lacks, f.off)
		}
	}
	if want := cmp.Or(o.atime, "relatime"); live.atime != want && (o.atime != "" || live.atime != inherited.atime) {
		lacks = append(lacks, want)
	}
	if o.propagation != "" && !m.propagates(o.propagation) {
		lacks = append(lacks, o.propagation)
	}
	return lacks
}

// redact hides the password in a list of options.
func redact(list string) string {
	for _, name := range []string{"password=", "password2=", "pass=", "passwd=", "secret="} {
		if at := strings.Index(","+list, ","+name); at >= 0 {
			list = list[:at] + name + "…" // a password may have commas
		}
	}
	return list
}
