// Package machine reads what a machine is: its architecture, processors, memory and release. Roles in CUE can use these facts, but
// only as the host's record in the catalog has them, so that every machine computes the same plan.
//
//	now := machine.Read(os.DirFS("/"))
package machine

import (
	"cmp"
	"fmt"
	"io/fs"
	"runtime"
	"slices"
	"strconv"
	"strings"
)

// Facts describe a machine. A fact that could not be read is empty.
type Facts struct {
	// Arch is the architecture in Debian's words.
	Arch     string
	CPUs     int
	MemoryMB int
	OS       Release
}

// Release is the release of the operating system, as /etc/os-release describes it.
type Release struct{ ID, Version, Codename string }

// debian has Debian's words for architectures that Go calls otherwise.
var debian = map[string]string{"386": "i386", "arm": "armhf", "ppc64le": "ppc64el", "mips64le": "mips64el"}

// Read reads the facts from the files of a machine, / for this one.
func Read(files fs.FS) Facts {
	f := Facts{Arch: Arch(), CPUs: processors(files)}
	kib, _ := strconv.Atoi(strings.TrimSuffix(pairs(files, "proc/meminfo", ":")["MemTotal"], " kB"))
	f.MemoryMB = kib >> 10
	release := pairs(files, "etc/os-release", "=")
	f.OS = Release{release["ID"], release["VERSION_ID"], release["VERSION_CODENAME"]}
	return f
}

// Arch returns this machine's architecture in Debian's words.
func Arch() string { return cmp.Or(debian[runtime.GOARCH], runtime.GOARCH) }

// processors returns the number of processors that are switched on, however many of them this process may use.
func processors(files fs.FS) int {
	raw, err := fs.ReadFile(files, "sys/devices/system/cpu/online") // such as 0-3,6
	n := 0
	for part := range strings.SplitSeq(strings.TrimSpace(string(raw)), ",") {
		first, last, span := strings.Cut(part, "-")
		if !span {
			last = first
		}
		from, _ := strconv.Atoi(first)
		to, wrong := strconv.Atoi(last)
		if err != nil || wrong != nil || to < from {
			return runtime.NumCPU()
		}
		n += to - from + 1
	}
	return n
}

// pairs reads a file with a name and a value in each line.
func pairs(files fs.FS, name, separator string) map[string]string {
	out := map[string]string{}
	raw, err := fs.ReadFile(files, name)
	if err != nil {
		return out
	}
	for line := range strings.Lines(string(raw)) {
		if key, value, ok := strings.Cut(line, separator); ok {
			out[key] = strings.Trim(strings.TrimSpace(value), `"'`)
		}
	}
	return out
}

// Fact is one fact with its name in a host's record.
type Fact struct{ Name, Value string }

// List returns the facts that are known.
func (f Facts) List() []Fact {
	all := []Fact{{"arch", f.Arch}, {"cpus", number(f.CPUs)}, {"memory_mb", number(f.MemoryMB)},
		{"os.id", f.OS.ID}, {"os.version", f.OS.Version}, {"os.codename", f.OS.Codename}}
	return slices.DeleteFunc(all, func(fact Fact) bool { return fact.Value == "" })
}

func number(n int) string {
	if n == 0 {
		return ""
	}
	return strconv.Itoa(n)
}

// YAML returns the field machine of a host's record.
func (f Facts) YAML() string {
	var b strings.Builder
	b.WriteString("machine:\n")
	var release []string
	for _, fact := range f.List() {
		value := fact.Value
		if _, err := strconv.ParseFloat(value, 64); err == nil && strings.HasPrefix(fact.Name, "os.") {
			value = strconv.Quote(value)
		}
		if name, of := strings.CutPrefix(fact.Name, "os."); of {
			release = append(release, name+": "+value)
			continue
		}
		fmt.Fprintf(&b, "  %s: %s\n", fact.Name, value)
	}
	if len(release) > 0 {
		fmt.Fprintf(&b, "  os: {%s}\n", strings.Join(release, ", "))
	}
	return b.String()
}

// Fits reports whether a recorded value is still true. The memory that the kernel reports varies a little from boot to boot.
func (f Fact) Fits(recorded string) bool {
	if f.Name != "memory_mb" {
		return recorded == f.Value
	}
	a, _ := strconv.Atoi(recorded)
	b, _ := strconv.Atoi(f.Value)
	return max(a, b)-min(a, b) <= b/20
}
