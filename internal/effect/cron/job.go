package cron

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/overrides"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/fetch"
	"gyrum.ai/internal/system/files"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/tool"
)

// maxJobFile is the size in bytes of the largest file whose jobs are counted.
const maxJobFile = 4 << 20

// Host is what Describe needs of engine/host.
type Host interface {
	livestate.Host
	// ResourceTree reaches the paths that a resource may declare.
	ResourceTree() files.Tree
	Account(name string) (Account, error)
	Shadow(name string) (passwd.Shadow, error)
	// Journal returns nil unless the system runs.
	Journal() Journal
}

// Account is the user of a job. Local is set if it is a line of /etc/passwd.
type Account struct {
	Exists, Local bool
	UID, GID      uint32
}

// Journal is the log of a running system.
type Journal interface {
	// Log returns the messages of this boot that journalctl selects with the arguments. There are none without a journal.
	Log(ctx context.Context, args ...string) (string, error)
}

// Findings are what keeps cron from running a job. Each may be "".
type Findings struct {
	// Stale is why cron has to read the job's file again.
	Stale string
	// Refused is why cron does not run the jobs of that user.
	Refused string
	// Warning is another reason why the job may not run.
	Warning string
	// WarningCode is its reason code, unless that is the usual one.
	WarningCode string
}

// Describe returns the findings about the job that is declared at a path, if there is one. s is what is there.
func Describe(ctx context.Context, h Host, p string, s files.Stat) (found Findings, err error) {
	res := h.Owner(p)
	if res == nil || path.Dir(p) != Dir || !res.Traits().Reads("user") {
		return found, nil
	}
	if s.Kind == fsys.KindFile {
		// An unreadable file is reported when its content is compared.
		if text, err := h.ResourceTree().Read(p, maxJobFile); err == nil && Jobs(text) > 1 {
			found.Warning = fmt.Sprintf("all %d jobs in %s go; to keep them, move them to another file", Jobs(text), p)
			return found, nil
		}
	}
	if declares.Absent(res) {
		return found, nil
	}
	user := res.Text("user")
	entry, err := h.Account(user)
	if err != nil || !entry.Exists {
		return found, err
	}
	shadow, unread := h.Shadow(user)
	found.Refused = Refusal(shadow, time.Now())
	if unread != nil {
		found.Warning = "only root can check whether the account " + user + " has expired"
	}
	j := job{command: res.Text("command"), searchPath: res.Text("search_path"), shell: defaultShell, pathRemedy: "give search_path", installed: s.Exists}
	found.Warning = cmp.Or(j.obstacle(h), found.Warning)
	log := h.Journal()
	if log == nil || !s.Exists || !isThere(h, "/run/systemd/system") {
		return found, nil
	}
	pid, started := daemon(h)
	if pid == 0 {
		if !isThere(h, "/lib/systemd/system/cron.target") { // systemd-cron has no daemon
			found.WarningCode = withoutDaemon(h)
			found.Warning = "cron is not running; declare the package cron, and cron.service with state: started"
		}
		return found, nil
	}
	if isThere(h, "/lib/systemd/system/cron.service") && !h.IsWanted("multi-user.target", "cron.service") {
		found.Warning = cmp.Or(found.Warning, "cron does not start at boot; declare cron.service with enabled: true")
	}
	read := time.Unix(0, max(started, s.MTime)) // cron reads a file when it starts, and again within a minute of a change
	users, err := h.Tree().StatUnchecked(passwd.UsersFile)
	if err != nil {
		return found, err
	}
	changed := time.Unix(0, users.MTime)
	if entry.UID == 0 || entry.Local && !changed.After(read) {
		return found, nil
	}
	changedSince := entry.Local && changed.Before(time.Now())
	if changedSince && lastChangeGaveIDs(h, user, entry) {
		found.Stale = "cron read the file before " + user + " had its present ids"
		return found, nil
	}
	messages, err := log.Log(ctx, "_PID="+strconv.Itoa(pid), "--since="+tool.JournalTime(time.Unix(0, s.MTime)))
	switch {
	case err != nil:
		found.Warning = cmp.Or(found.Warning, "it is unknown whether cron accepted the file: "+err.Error())
	case strings.Contains(messages, Rejection(path.Base(p))):
		found.Stale = "cron rejected the file, as it does while " + user + " does not exist"
	}
	return found, nil
}

// withoutDaemon returns the code of the warning that cron is not running.
func withoutDaemon(h Host) string {
	for _, res := range h.Resources() {
		kind, name := res.Owned()
		isUnit := kind == drift.Unit && name == "cron.service"
		isRemoved := kind == drift.Package && name == "cron" && declares.Absent(res)
		switch {
		case isUnit && res.Text("state") == "started": // its own item has the difference
			return reasonIgnored
		case isUnit && declares.KeepsDown(res), isRemoved:
			return drift.Overruled
		}
	}

	// hidepid hides the processes of other users, and a rehearsal does not start cron.
	if !isThere(h, "/proc/1") || isThere(h, path.Dir(fetch.RehearsalNetwork)) {
		return reasonIgnored
	}
	return reasonBlocked
}

// isThere reports whether a path is known to lead to something.
func isThere(h Host, p string) bool {
	s, _, err := h.Tree().Follow(p)
	return err == nil && s.Exists
}

// daemon returns the process id of cron, or 0 if none is known, and when it started, in nanoseconds since the epoch.
func daemon(h Host) (pid int, started int64) {
	s, unknown := h.Tree().StatUnchecked(PIDFile)
	text, unread := h.ReadSettings(PIDFile)
	pid, malformed := strconv.Atoi(strings.TrimSpace(string(text)))
	if cmp.Or(unknown, unread, malformed) != nil {
		return 0, 0
	}
	if process, err := h.Tree().StatUnchecked("/proc/" + strconv.Itoa(pid)); err != nil || !process.Exists {
		return 0, 0
	}
	return pid, s.MTime
}

// lastChangeGaveIDs reports whether the backup that the account tools keep of /etc/passwd lacks a user, or has other ids for it.
// The backup has only the previous version, so a change is missed if another account has changed
// since. cron then needs a restart by hand.
func lastChangeGaveIDs(h Host, user string, entry Account) bool {
	backup, err := h.ReadSettings(passwd.UsersFile + "-")
	if err != nil || len(backup) == 0 {
		return false
	}
	earlier, found := passwd.FindUser(string(backup), user)
	return !found || earlier.UID != entry.UID || earlier.GID != entry.GID
}

const defaultShell = "/bin/sh"

// job is a command with the variables that its table sets.
type job struct {
	command, searchPath, shell string
	// pathRemedy is how the declaration sets PATH.
	pathRemedy string
	// hasProfile is set if the shell reads a file first. installed is set if the job is in its table already.
	hasProfile, installed bool
}

// obstacle describes why the job's command does not run, or returns "".
func (j job) obstacle(h Host) string { return cmp.Or(j.programOutsidePath(h), j.failingCommand(h)) }

// searched returns the job's PATH.
func (j job) searched(h Host) string {
	searched := DefaultPath
	if assigned, err := overrides.VariablesIn(h, "/etc/environment"); err == nil { // PAM sets it on Ubuntu
		searched = cmp.Or(assigned["PATH"], searched)
	}
	return cmp.Or(j.searchPath, searched)
}

// programOutsidePath describes a program of a job that is not where the job looks for it, or returns "".
func (j job) programOutsidePath(h Host) string {
	searched, isOtherShell := j.searched(h), j.shell != defaultShell
	if isOtherShell && (j.hasProfile || strings.Contains(searched, "~")) {
		return ""
	}
	for _, name := range Programs(j.command) {
		if isOtherShell && strings.Contains(bashWords, " "+name+" ") {
			continue
		}
		has := func(dir string) bool { return isThere(h, path.Join(dir, name)) }
		if slices.ContainsFunc(strings.Split(searched, ":"), has) {
			continue
		}
		if i := slices.IndexFunc(OtherDirs, has); i >= 0 {
			return "the job's PATH is " + searched + ", so it does not find " + name + "; write " + OtherDirs[i] + "/" + name + ", or " + j.pathRemedy
		}
		// Until the job is installed, a package may yet bring its program. A later command may be conditional.
		if j.installed && BeginsWithProgram(j.command, name) {
			return "the job's program " + name + " is in no directory of its PATH " + searched + "; write its path, or declare what installs it"
		}
	}
	return ""
}

// failingCommand describes why the shell cannot run a job's command, or returns "". Until the job is installed, a package may yet bring its program.
func (j job) failingCommand(h Host) string {
	if word := Bashism(j.command); word != "" {
		if _, shell, err := h.Tree().Follow(j.shell); err == nil && path.Base(shell) == "dash" {
			return "cron runs the command with dash, which does not know " + word + "; use bash -c, or a script"
		}
	}
	program := FirstProgram(j.command)
	if declared := h.Owner(program); program == "" || !j.installed || declared != nil && !declares.Absent(declared) && declared.Text("mode") != "0644" {
		return ""
	}
	switch s, _, err := h.Tree().Follow(program); {
	case err != nil:
	case !s.Exists:
		return "the job's program " + program + " does not exist; correct the path, or declare what installs it"
	case s.Kind != fsys.KindFile || s.Mode&0o111 == 0:
		return "the job's program " + program + " is not an executable file; correct the path or its mode"
	}
	return ""
}
