package rebuild

import (
	"fmt"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/lazy"
)

// programUse is a program that a job needs, or that was installed without a package. No service fails if an upgrade breaks it.
type programUse struct {
	// By is the crontab, script or unit that starts the program. It is empty for a program that only people may start.
	By      string
	Program string
	// Lacks is the reason why the program cannot start, or "".
	Lacks string
}

var (
	commandSeparator = lazy.Regexp("[;|&`\n]", `\$\(`)
	// commandPrefix matches a word of the shell that can precede the name of a program.
	commandPrefix  = lazy.Regexp(`^(if|then|elif|else|while|until|do|exec|!|\{|\(|\w+=.*)$`)
	literalProgram = lazy.Regexp(`^(/[\w.+/-]+|\w[\w.+-]*)$`)
	shellComment   = lazy.Regexp(`(?m)(^|\s)#.*`)
	shellScript    = lazy.Regexp(`^#!.*[/ ](ba|da)?sh\b`)
	execSetting    = lazy.Regexp(`(?m)^ExecStart(?:Pre|Post)?=[+!]*(.*)`)
	missingLibrary = lazy.Regexp(`(\S+) => not found`)
)

// programsIn returns the words of a shell text that may name programs: the first of each command, and all absolute paths, because
// wrappers such as flock take a program as an argument. A word that names no program before the upgrade never leads to a decision.
func programsIn(shell string) (programs []string) {
	for _, command := range commandSeparator().Split(shellComment().ReplaceAllString(shell, ""), -1) {
		isFirst := true
		for word := range strings.FieldsSeq(command) {
			if commandPrefix().MatchString(word) {
				continue
			}
			word = strings.Trim(word, `'"`)
			if literalProgram().MatchString(word) && (isFirst || path.IsAbs(word)) {
				programs = append(programs, word)
			}
			isFirst = false
		}
	}
	return programs
}

// glob returns the files that match well-formed patterns.
func (j jobs) glob(patterns ...string) (names []string) {
	for _, pattern := range patterns {
		found, _ := filepath.Glob(j.root + pattern)
		for _, name := range found {
			names = append(names, strings.TrimPrefix(name, j.root))
		}
	}
	return names
}

func (j jobs) isExecutable(name string) bool {
	info, err := os.Stat(j.root + name)
	return err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0
}

// scheduledPrograms returns the programs of all cron jobs and of the custom services that wait for a trigger, by crontab, script or unit.
func (j jobs) scheduledPrograms(units map[string]verdict.UnitStatus) map[string][]string {
	programs := map[string][]string{}
	for _, name := range j.glob(crontab.SystemFile, crontab.SystemDir+"/*", crontab.UserDir+"/*", "/etc/cron.*/*") {
		format, isTable := crontab.FormatOf(name)
		isIgnored := format == crontab.System && !cronName().MatchString(path.Base(name))
		switch {
		case isIgnored:
		case isTable:
			table, _ := crontab.Parse(hostscan.ReadText(j.root+name), format) // the well-formed lines are enough
			for _, job := range table.Of(crontab.Job) {
				command, _ := job.ShellCommand()
				programs[name] = append(programs[name], programsIn(command)...)
			}
		case cronScript().MatchString(name) && j.isExecutable(name):
			programs[name] = []string{name}
		}
	}
	for name, unit := range units {
		if !unit.Custom() || len(unit.ActiveTriggers(units)) == 0 {
			continue
		}
		for _, setting := range execSetting().FindAllStringSubmatch(hostscan.ReadText(j.root+unit.File), -1) {
			programs[name] = append(programs[name], programsIn(setting[1])...)
		}
	}
	return programs
}

// withCalled returns distinct programs, together with those that the shell scripts among them call. The upgrade replaces the scripts of
// packages, so it does not read those.
func (j jobs) withCalled(programs []string) []string {
	all := slices.Clone(programs)
	for _, name := range programs {
		isPackaged := slices.ContainsFunc([]string{"/bin/", "/sbin/", "/lib/", "/usr/"}, func(dir string) bool { return strings.HasPrefix(name, dir) })
		isOwn := path.IsAbs(name) && (!isPackaged || strings.HasPrefix(name, "/usr/local/"))
		if isOwn && j.isExecutable(name) && shellScript().MatchString(head(j.root+name)) {
			all = append(all, programsIn(hostscan.ReadText(j.root+name))...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// programLacks returns why a program cannot start, or "". It runs only ldd, and not the program.
func (j jobs) programLacks(program string) string {
	if _, why := j.commandLacks(program, ""); why != "" {
		return why
	}
	if !path.IsAbs(program) {
		return ""
	}
	if !j.isExecutable(program) {
		return program + " is not a program"
	}
	if !strings.HasPrefix(head(j.root+program), "\x7fELF") {
		return ""
	}
	// Any user can name a program in a crontab, and a crafted one can make ldd load its code, so ldd runs without privileges.
	libraries := j.ask("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--no-new-privs", "ldd", program)
	if library := missingLibrary().FindStringSubmatch(libraries); library != nil {
		return program + " needs " + library[1] + ", which is not installed"
	}
	return ""
}

// programUses examines the programs of all jobs, and then those in /usr/local and /opt.
func (j jobs) programUses(units map[string]verdict.UnitStatus) (uses []programUse) {
	scheduled := j.scheduledPrograms(units)
	for _, by := range slices.Sorted(maps.Keys(scheduled)) {
		for _, program := range j.withCalled(scheduled[by]) {
			uses = append(uses, programUse{By: by, Program: program, Lacks: j.programLacks(program)})
		}
	}
	for _, program := range j.glob("/usr/local/bin/*", "/usr/local/sbin/*", "/opt/*/bin/*", "/opt/*/sbin/*") {
		if j.missing(path.Dir(path.Dir(program)) + "/pyvenv.cfg") { // a Python environment has its own decision
			uses = append(uses, programUse{Program: program, Lacks: j.programLacks(program)})
		}
	}
	return uses
}

// judgePrograms names the programs that could start before the upgrade, and cannot afterwards.
func (u *upgrade) judgePrograms(before, after []programUse) {
	for _, use := range after {
		worked := slices.Contains(before, programUse{By: use.By, Program: use.Program})
		if use.Lacks == "" || !worked {
			continue
		}
		isReported := slices.ContainsFunc(u.result.Decisions, func(d Decision) bool {
			return strings.HasPrefix(d.Text, use.By) && strings.HasSuffix(d.Text, use.Lacks)
		})
		_, isShipped := u.old.shipped[use.By]
		belongsToPackage := isShipped && !u.isEdited(use.By) // such a job tests whether its package is still installed
		if isReported || belongsToPackage {
			continue
		}
		d := Decision{Kind: BrokenProgram, Subject: use.Program, Text: use.Lacks,
			Advice: fmt.Sprintf("Install what is missing from %s, change or rebuild the program, or remove it.", u.to)}
		if use.By != "" {
			d.Subject = use.By
			d.Text = use.By + " would fail: " + use.Lacks
		}
		u.decide(d)
	}
}
