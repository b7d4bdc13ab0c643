package pkgdb

import (
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// State is what the package manager records about a package that is at least partly on the machine.
type State struct {
	// Name has an architecture only if it is a foreign one.
	Name, Status, Version, Provides string
	Held, Manual                    bool
}

func (Dpkg) States(run Run) (all []State) {
	manual, native := strings.Fields(run("apt-mark", "showmanual")), ":"+strings.TrimSpace(run("dpkg", "--print-architecture"))
	for line := range strings.SplitSeq(run("dpkg-query", "--show", `--showformat=${binary:Package}|${db:Status-Status}|${db:Status-Want}|${Version}|${Provides}\n`), "\n") {
		if f := strings.Split(line, "|"); len(f) >= 5 && f[1] != "not-installed" {
			name := strings.TrimSuffix(f[0], native)
			all = append(all, State{Name: name, Status: f[1], Held: f[2] == "hold", Version: f[3], Provides: f[4], Manual: slices.Contains(manual, name)})
		}
	}
	return all
}

// Layout describes the files of a database.
type Layout struct {
	// Dir also holds configuration, such as alternatives and diversions.
	Dir string
	// Status and Marks are the files that States depends on.
	Status, Marks string
	// Bookkeeping is a regular expression for the paths that differ between machines with equal States.
	Bookkeeping string
	// QueryTools are programs that change nothing.
	QueryTools []string
}

func (d Dpkg) Layout() Layout {
	return Layout{
		Dir: d.Path(""), Status: d.Path("status"), Marks: filepath.Join(d.Root, "/var/lib/apt/extended_states"),
		Bookkeeping: "^" + regexp.QuoteMeta(d.Path("")) + "/(info|triggers|updates|status|lock|available|.*-old$)",
		QueryTools:  []string{"dpkg-query", "apt-cache"},
	}
}
