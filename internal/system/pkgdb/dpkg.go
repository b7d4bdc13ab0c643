package pkgdb

import (
	"bytes"
	"cmp"
	"compress/gzip"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/internal/format/aptsource"
)

// Dpkg is the Database of dpkg and apt. The zero value is that of this machine. Info overrides the directory of the records.
type Dpkg struct{ Root, Info string }

// Path returns a path in dpkg's administrative directory.
func (d Dpkg) Path(name string) string {
	return filepath.Join(d.Root, cmp.Or(os.Getenv("DPKG_ADMINDIR"), "/var/lib/dpkg"), name)
}

// LocalDiversions returns the paths that an administrator has diverted.
func (d Dpkg) LocalDiversions() (paths []string) {
	raw, _ := os.ReadFile(d.Path("diversions")) // a host without any may lack the file
	for entry := range slices.Chunk(strings.Split(string(raw), "\n"), 3) {
		const noPackage = ":"
		if len(entry) == 3 && entry[2] == noPackage {
			paths = append(paths, entry[0])
		}
	}
	return paths
}

// Override is an entry of dpkg-statoverride.
type Override struct{ User, Group, Mode, Path string }

// Overrides returns the entries of dpkg-statoverride, whoever has added them.
func (d Dpkg) Overrides() (all []Override) {
	raw, _ := os.ReadFile(d.Path("statoverride")) // a host without any may lack the file
	for line := range strings.SplitSeq(string(raw), "\n") {
		if words := strings.SplitN(line, " ", 4); len(words) == 4 {
			all = append(all, Override{User: words[0], Group: words[1], Mode: words[2], Path: words[3]})
		}
	}
	return all
}

func (d Dpkg) Installed() ([]Package, error) { return d.inState("installed") }

func (d Dpkg) Removed() []Package {
	all, _ := d.inState("config-files") // Installed reports the error
	return all
}

func (d Dpkg) inState(state string) (all []Package, err error) {
	raw, err := os.ReadFile(d.Path("status"))
	if err != nil {
		return nil, fmt.Errorf("the list of installed packages cannot be read: %w", err)
	}
	automatic, err := d.Automatic()
	if err != nil && !os.IsNotExist(err) {
		return nil, fmt.Errorf("apt's list of automatically installed packages cannot be read: %w", err)
	}
	for s := range aptsource.Stanzas(string(raw)) {
		if !strings.HasSuffix(s["status"], " "+state) {
			continue
		}
		p := Package{Name: s["package"], Essential: s["essential"] == "yes", Automatic: automatic[s["package"]+":"+s["architecture"]],
			Standard: slices.Contains([]string{"required", "important", "standard"}, s["priority"]),
			Depends:  aptsource.PackageNames(s["pre-depends"], s["depends"]), Provides: aptsource.PackageNames(s["provides"]), Conffiles: map[string]string{}}
		for relation := range strings.SplitSeq(s["recommends"], ",") {
			if names := aptsource.PackageNames(relation); names != nil {
				p.Recommends = append(p.Recommends, names)
			}
		}
		kibibytes, _ := strconv.ParseInt(s["installed-size"], 10, 64) // the field is optional
		p.Size = kibibytes << 10
		p.Summary, _, _ = strings.Cut(s["description"], "\n")
		p.Source, _, _ = strings.Cut(cmp.Or(s["source"], p.Name), " ")
		p.Obsolete = map[string]string{}
		for line := range strings.Lines(s["conffiles"]) {
			words := strings.Fields(line)
			if len(words) == 2 {
				p.Conffiles[words[0]] = words[1]
			} else if len(words) == 3 && words[2] == "obsolete" {
				p.Obsolete[words[0]] = words[1]
			}
		}
		all = append(all, p)
	}
	return all, nil
}

// Automatic returns the packages that apt installed for others, each as name:architecture, and as name:all because apt records a
// package for all architectures under the native one.
func (d Dpkg) Automatic() (map[string]bool, error) {
	raw, err := os.ReadFile(d.Layout().Marks)
	automatic := map[string]bool{}
	for s := range aptsource.Stanzas(string(raw)) {
		if s["auto-installed"] == "1" {
			automatic[s["package"]+":"+s["architecture"]], automatic[s["package"]+":all"] = true, true
		}
	}
	return automatic, err
}

func (d Dpkg) FileLists() []Record { return d.records("list") }

func (d Dpkg) Scripts() []Record {
	return d.records("preinst", "postinst", "prerm", "postrm", "config")
}

func (d Dpkg) records(kinds ...string) (all []Record) {
	paths, _ := filepath.Glob(cmp.Or(d.Info, d.Path("info")) + "/*.*")
	for _, p := range paths {
		if ext := filepath.Ext(p); slices.Contains(kinds, ext[1:]) {
			all = append(all, Record{BaseName(strings.TrimSuffix(filepath.Base(p), ext)), ext[1:], p})
		}
	}
	return all
}

// logs returns the texts of a log and of its rotated files, as far as the user may read them.
func (d Dpkg) logs(name string) (texts []string) {
	files, _ := filepath.Glob(filepath.Join(d.Root, name+"*"))
	for _, file := range files {
		raw, _ := os.ReadFile(file)
		if rotated, err := gzip.NewReader(bytes.NewReader(raw)); err == nil {
			raw, _ = io.ReadAll(rotated)
		}
		texts = append(texts, string(raw))
	}
	return texts
}

func (d Dpkg) Requests() (all [][]string) {
	for _, log := range d.logs("/var/log/apt/history.log") {
		var typed []string
		for line := range strings.Lines(log) {
			field, value, _ := strings.Cut(line, ": ")
			switch field {
			case "Commandline":
				typed = strings.Fields(value)
			case "Install": // NAME:ARCHITECTURE (VERSION), …
				isOther := func(word string) bool { return !strings.Contains(" "+value, " "+word+":") }
				all = append(all, slices.DeleteFunc(typed, isOther))
				typed = nil
			}
		}
	}
	return all
}

func (d Dpkg) History() (events []Event) {
	for _, log := range d.logs("/var/log/dpkg.log") {
		for line := range strings.Lines(log) { // DATE TIME [status] ACTION NAME:ARCHITECTURE …
			if words := strings.Fields(strings.Replace(line, " status ", " ", 1)); len(words) >= 4 {
				if at, err := time.ParseInLocation(time.DateTime, words[0]+" "+words[1], time.Local); err == nil {
					isFirst := words[2] == "install" && slices.Contains(words, "<none>")
					events = append(events, Event{at, words[2], BaseName(words[3]), isFirst})
				}
			}
		}
	}
	return events
}

func (d Dpkg) InstallMarkers(name, arch string) []string {
	return []string{d.Path("info/" + name + ":" + arch + ".list"), d.Path("info/" + name + ".list")}
}

func (d Dpkg) Watched() []string {
	return []string{d.Path("status"), d.Path("lock"), d.Path("lock-frontend")}
}

func (d Dpkg) Busy() bool { return d.Holder() != "" }

// Holder describes the process that makes the database Busy, or returns "".
func (d Dpkg) Holder() string {
	f, err := os.Open(d.Path("lock-frontend"))
	if err != nil {
		return ""
	}
	defer f.Close()
	lock := unix.Flock_t{Type: unix.F_WRLCK}
	if unix.FcntlFlock(f.Fd(), unix.F_GETLK, &lock) != nil || lock.Type == unix.F_UNLCK {
		return ""
	}
	name, err := os.ReadFile(fmt.Sprintf("/proc/%d/comm", lock.Pid))
	if err != nil {
		return "another process"
	}
	return fmt.Sprintf("%s (PID %d)", bytes.TrimSpace(name), lock.Pid)
}

var showStates = []string{"dpkg-query", "--show", `--showformat=${db:Status-Status} ${binary:Package} ${Version}\n`}

func (Dpkg) Versions(run Run) map[string]string {
	versions := map[string]string{}
	for line := range strings.Lines(run(showStates...)) {
		if f := strings.Fields(line); len(f) == 3 && f[0] == "installed" {
			versions[f[1]] = f[2]
		}
	}
	return versions
}

func (Dpkg) Files(run Run, names ...string) []string {
	return strings.Split(run(append([]string{"dpkg-query", "--listfiles"}, names...)...), "\n")
}

func (Dpkg) Unfinished(run Run) (packages []string, repair string) {
	for line := range strings.Lines(run(showStates...)) {
		if f := strings.Fields(line); len(f) > 1 && !slices.Contains([]string{"installed", "not-installed", "config-files"}, f[0]) {
			packages = append(packages, f[1]+" is "+f[0])
		}
	}
	return packages, "dpkg --configure -a"
}

// FileListPattern returns the pattern of the files that list the paths of the packages whose names match a pattern.
func FileListPattern(names string) string { return Dpkg{Root: "/"}.Path("info/" + names + ".list") }
