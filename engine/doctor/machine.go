package doctor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"gyrum.ai/engine/host/system"
	"gyrum.ai/engine/journal"
	"gyrum.ai/engine/patch"
	"gyrum.ai/engine/status"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/manifest/validate"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/advice"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// almostFull is the part of a disk, in percent, from which it is reported.
const almostFull = 95

// secrets finds references that cannot be resolved.
func secrets(ctx context.Context, m Machine) []Finding {
	if m.Secrets == nil {
		return nil
	}
	wrong := m.Secrets(ctx)
	var found []Finding
	for _, ref := range slices.Sorted(maps.Keys(wrong)) {
		found = append(found, Finding{Kind: "secret", Subject: ref, What: fmt.Sprintf("the secret %s cannot be read: %v", ref, wrong[ref]), Next: "gyrum explain secret_ref"})
	}
	return found
}

// mounted returns where the disks of this machine are mounted, the root first. Those of other machines are left out, because one that
// does not answer would stop the examination.
func mounted(table []mounttab.Mount) []string {
	dirs := []string{"/"}
	for _, m := range table {
		local := strings.HasPrefix(m.Source, "/dev/") || m.Type == "zfs"
		if local && !m.Has("ro") { // a read-only disk, such as a package of snap, is always full
			dirs = append(dirs, m.Path)
		}
	}
	return dirs
}

// disks finds disks that are almost full.
func disks(_ context.Context, m Machine) []Finding {
	var found []Finding
	seen := map[unix.Fsid]bool{}
	table, _ := mounttab.Read(mounttab.Self) // without it, the root is still examined
	for _, dir := range append(mounted(table), "/tmp", m.StateDir) {
		var s unix.Statfs_t
		if unix.Statfs(dir, &s) != nil || seen[s.Fsid] || s.Blocks == 0 {
			continue
		}
		seen[s.Fsid] = true
		for _, part := range []struct {
			what string
			used uint64
			next string
		}{
			{"of its space", percentUsed(s.Blocks, s.Bfree, s.Bavail),
				"du -xh --max-depth=2 " + tool.ShellQuote(dir) + " | sort -h | tail"},
			{"of its inodes", percentUsed(s.Files, s.Ffree, s.Ffree),
				"du -x --inodes --max-depth=2 " + tool.ShellQuote(dir) + " | sort -n | tail"},
		} {
			if part.used >= almostFull {
				found = append(found, Finding{Kind: "disk", Subject: dir, Aspect: part.what,
					What: fmt.Sprintf("the disk of %s has used %d %% %s", dir, part.used, part.what), Next: part.next})
			}
		}
	}
	return found
}

// percentUsed returns the figure that df prints. What is free but reserved counts neither as used nor as available.
func percentUsed(all, free, available uint64) uint64 {
	usable := all - min(free, all) + available
	if usable == 0 {
		return 0
	}
	return 100 - 100*available/usable
}

// stateFolder finds out whether an apply could be recorded.
func stateFolder(_ context.Context, m Machine) []Finding {
	dir := m.StateDir
	for {
		err := unix.Access(dir, unix.W_OK)
		if err == nil || os.Geteuid() != 0 {
			return nil
		}
		if errors.Is(err, unix.ENOENT) && dir != "/" { // an apply creates it
			dir = filepath.Dir(dir)
			continue
		}
		return []Finding{{Kind: "state-directory", What: fmt.Sprintf("no apply can run, because the state directory %s cannot be written: %v", m.StateDir, err),
			Next: "findmnt --target " + tool.ShellQuote(dir)}}
	}
}

// packages finds packages that dpkg left half installed or half configured. While dpkg or apt holds its lock, they are still in work.
func packages(ctx context.Context, _ Machine) []Finding {
	ctx, cancel := context.WithTimeout(ctx, toolTime)
	defer cancel()
	db := pkgdb.Open("/")
	var err error
	names, repair := abandonedPackages(db, func(argv ...string) (listing string) {
		listing, err = tool.Output(ctx, toolTime, argv...)
		return listing
	})
	switch failure := tool.FailureOf(err); {
	case failure == tool.Missing && !hasPackages(db):
		return nil
	case failure == tool.Exited && db.Busy(): // a transaction removes files that the query reads
		return nil
	case err != nil:
		return unanswered("packages", "packages are unfinished", err, "dpkg --audit")
	}
	if len(names) == 0 {
		return nil
	}
	return []Finding{{Kind: "packages", What: "dpkg was interrupted, so some packages may not work", Details: names, Next: repair}}
}

// hasPackages reports whether a database may list packages. A host with such a database must have its programs.
func hasPackages(db pkgdb.Database) bool {
	installed, err := db.Installed()
	isAbsent := errors.Is(err, os.ErrNotExist)
	return len(installed) > 0 || err != nil && !isAbsent
}

// abandonedPackages is Database.Unfinished without the packages of a transaction that is running. It asks twice, because one may have
// ended between the query and the look at the lock.
func abandonedPackages(db pkgdb.Database, run pkgdb.Run) (names []string, repair string) {
	for range 2 {
		names, repair = db.Unfinished(run)
		if len(names) == 0 || db.Busy() {
			return nil, ""
		}
	}
	return names, repair
}

// unfinishedPatch finds a patch that has failed or was interrupted.
func unfinishedPatch(_ context.Context, m Machine) []Finding {
	if !patch.Unfinished(m.StateDir) || errors.Is(journal.KernelLock{}.Peek(filepath.Join(m.StateDir, journal.LockName)), journal.ErrLocked) {
		return nil
	}
	return []Finding{{Kind: "unfinished-patch", What: "the last patch did not finish, so services may still use replaced libraries until " + advice.Command("patch") + " runs again",
		Next: advice.Command("patch")}}
}

// sources finds out whether apt can read its sources. One wrong file keeps it from reading all of them, and nothing can be installed.
func sources(ctx context.Context, m Machine) []Finding {
	ctx, cancel := context.WithTimeout(ctx, toolTime)
	defer cancel()
	text := system.Updates().SourceErrors(ctx)
	if ctx.Err() != nil {
		return unanswered("sources", "apt can read its sources", ctx.Err(), "apt-get indextargets")
	} else if text == "" {
		return nil
	}
	if m.Hide != nil {
		text = m.Hide(text)
	}
	var details []string
	for line := range strings.SplitSeq(text, "\n") {
		if strings.HasPrefix(line, "E: ") {
			details = append(details, validate.ConcealValues(line))
		}
	}
	return []Finding{{Kind: "sources", What: "apt cannot read its sources, so no package can be installed or upgraded", Details: details,
		Next: "grep -rE '^(deb|URIs)' /etc/apt/sources.list*"}}
}

// stalledLists finds a missing security repository, and those from which apt no longer gets lists.
func stalledLists(ctx context.Context, m Machine) []Finding {
	run := func(argv ...string) string {
		printed, _ := tool.Output(ctx, time.Minute, argv...) // sources reports an apt that does not work
		return printed
	}

	suite := pkgdb.Dpkg{}.MissingSecuritySuite(run)
	if suite != "" && !isOff(ctx, "apt-daily-upgrade.timer") {
		source := tool.ShellQuote("deb http://security.debian.org/debian-security " + suite + " main")
		return []Finding{{Kind: "package-lists",
			What: "apt has no security repository, so unattended-upgrades installs no security updates",
			Next: "echo " + source + " >>/etc/apt/sources.list.d/security.list && apt-get update"}}
	}

	problems := pkgdb.Dpkg{}.StalledLists(run, m.Now)
	if len(problems) == 0 {
		return nil
	}
	return []Finding{{Kind: "package-lists", What: strings.Join(problems, "; "), Next: "apt-get update"}}
}

// isOff reports whether somebody has disabled or masked a unit.
func isOff(ctx context.Context, unit string) bool {
	state, _ := tool.Systemctl(ctx, toolTime, "is-enabled", unit) // without systemd, cron starts apt's job
	return state == "disabled" || state == "masked"
}

// clock finds a clock that is not synchronized, or that was set back.
func clock(ctx context.Context, m Machine) []Finding {
	if known, err := status.Read(fsys.System("/"), m.StateDir); err == nil && known != nil && known.Check.At.After(m.Now.Add(time.Minute)) {
		return []Finding{{Kind: "clock", What: fmt.Sprintf("the clock is wrong: it shows %s, but the last check was at %s",
			m.Now.UTC().Format(time.DateTime), known.Check.At.UTC().Format(time.DateTime)), Next: "timedatectl"}}
	}
	return synchronization(ctx)
}

// withoutTimedated matches the errors of timedatectl on a host that has no systemd, no D-Bus or no systemd-timedated. For the
// errors of the bus, timedatectl show prints only the text of an errno: ERFKILL for a masked unit, ENOENT for a missing one, and
// EHOSTUNREACH for an unknown service.
var withoutTimedated = lazy.Regexp(`Failed to connect to|not been booted|not provided by|is masked|not found|` +
	`bus message: (Operation not possible due to RF-kill|No such file or directory|No route to host)`)

// synchronization finds a clock without NTP. If that is unknown, the finding has the same kind, which no verdict counts.
func synchronization(ctx context.Context) []Finding {
	isSynchronized, err := tool.Output(ctx, toolTime, "timedatectl", "show", "--property=NTPSynchronized", "--value")
	switch {
	case tool.FailureOf(err) == tool.Missing:
	case err != nil && !withoutTimedated().MatchString(err.Error()):
		return []Finding{{Kind: verdict.Unsynchronized, What: "it is unknown whether the clock is synchronized: " + err.Error(), Next: "timedatectl"}}
	case err == nil && isSynchronized == "no":
		return []Finding{{Kind: verdict.Unsynchronized, What: Unsynchronized, Next: "timedatectl set-ntp true"}}
	}
	return nil
}
