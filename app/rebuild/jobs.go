package rebuild

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"time"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/format/systemctl"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/verdict"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

// jobs finds what timers, sockets, path units and cron would fail to start. It runs none of them, since a job may take hours or need
// another host.
type jobs struct {
	// root is "" except in tests.
	root string
	// ask returns the output of a program, and show that of systemctl show.
	ask, show func(args ...string) string
	// assumesCron is set in a copy of a machine, which does not start cron.
	assumesCron bool
}

// negativeAnswers has the exit status with which a program says no: getent finds no account, grep in sh no line, and ldd under
// setpriv no dynamic program.
var negativeAnswers = map[string][]int{"getent": {2}, "sh": {1}, "setpriv": {1}}

// systemJobs returns the jobs of this system. It adds the errors of their queries to failure; with one, what they found does not count.
func systemJobs(ctx context.Context, failure *error) jobs {
	return jobs{
		ask: func(argv ...string) string {
			answer, err := tool.Query{Argv: argv, Timeout: time.Minute, Answers: negativeAnswers[argv[0]]}.Run(ctx)
			*failure = errors.Join(*failure, err)
			return answer.Output
		},
		show: func(args ...string) string {
			shown, err := tool.Systemctl(ctx, time.Minute, "show", args...)
			*failure = errors.Join(*failure, err)
			return shown
		},
	}
}

// brokenServices returns the custom services that wait for an active trigger and lack something that they need to start.
func (j jobs) brokenServices(units map[string]verdict.UnitStatus) (found []finding) {
	for _, name := range slices.Sorted(maps.Keys(units)) {
		u := units[name]
		triggers := u.ActiveTriggers(units)
		if len(triggers) == 0 || u.ActiveState != "inactive" || !u.Custom() {
			continue
		}
		why := j.serviceLacks(j.show("--property=ExecCondition,ExecStartPre,ExecStart,EnvironmentFiles,WorkingDirectory,"+
			"User,Group,DynamicUser,RootDirectory,RootImage,BindPaths,BindReadOnlyPaths,ExecSearchPath,StateDirectory,CacheDirectory,LogsDirectory", "--", name))
		if why != "" && j.ask(conditionsTest(unitfile.Disk(), name)...) == "" {
			found = append(found, finding{Kind: verdict.Down, Subject: name, Text: fmt.Sprintf("%s would fail when %s starts it: %s", name, triggers[0], why)})
		}
	}
	return found
}

// serviceLacks returns the first reason why a service with these properties cannot start, or "".
func (j jobs) serviceLacks(properties string) string {
	shown, _ := systemctl.ParseShow(properties) // the start of a job is judged only by what is known
	if len(shown) == 0 {
		return ""
	}
	values := shown[0]
	has := func(names ...string) bool {
		return slices.ContainsFunc(names, func(name string) bool { return values[name] != nil })
	}
	if has("ExecCondition", "RootDirectory", "RootImage", "BindPaths", "BindReadOnlyPaths", "ExecSearchPath") { // it may not run, or sees other files
		return ""
	}
	if !slices.Contains(values["DynamicUser"], "yes") {
		for _, kind := range []string{"User", "Group"} {
			for _, name := range values[kind] {
				if why := j.accountLacks(strings.ToLower(kind), name); why != "" {
					return why
				}
			}
		}
	}
	needed, earlier := values["EnvironmentFiles"], ""
	if !has("StateDirectory", "CacheDirectory", "LogsDirectory") { // systemd creates those
		needed = append(needed, values["WorkingDirectory"]...)
	}
	for _, value := range needed {
		if name := strings.TrimSuffix(value, " (ignore_errors=no)"); !has("ExecStartPre") && !strings.HasSuffix(name, " (ignore_errors=yes)") && j.missing(name) {
			return name + " does not exist"
		}
	}
	command := regexp.MustCompile(`^\{ path=(.+?) ; argv\[\]=(.*) ; ignore_errors=(\w+) `)
	for _, value := range slices.Concat(values["ExecStartPre"], values["ExecStart"]) {
		m := command.FindStringSubmatch(value)
		if m == nil {
			continue
		}
		_, arguments, _ := strings.Cut(strings.TrimPrefix(m[2], m[1]), " ")
		if file, why := j.commandLacks(m[1], arguments); why != "" && m[3] == "no" && !mayCreate(earlier, file) {
			return why
		}
		earlier += arguments + " "
	}
	return ""
}

// mayCreate reports whether the arguments of earlier commands name a file, or a directory above it other than one like /opt.
func mayCreate(arguments, file string) bool {
	for ; strings.Count(file, "/") > 1; file = path.Dir(file) {
		if strings.Contains(arguments, file+" ") || strings.Contains(arguments, file+"/ ") {
			return true
		}
	}
	return false
}

func (j jobs) accountLacks(kind, name string) string {
	if strings.Trim(name, "0123456789") != "" && j.ask("getent", strings.Replace(kind, "user", "passwd", 1), "--", name) == "" {
		return fmt.Sprintf("the %s %s does not exist", kind, name)
	}
	return ""
}

// missing reports whether a name is a literal path that does not exist. Those in /run may come and go.
func (j jobs) missing(name string) bool {
	_, err := os.Stat(j.root + name)
	return os.IsNotExist(err) && path.IsAbs(name) && !strings.ContainsAny(name, "$*?[{`\\'\"%;&|<>()") && !strings.HasPrefix(name, "/run/")
}

// commandLacks looks for a program, for the interpreter of a script, and for the script of an interpreter. It returns the file at fault.
func (j jobs) commandLacks(program, arguments string) (file, why string) {
	if !path.IsAbs(program) {
		dirs := []string{"/usr/local/sbin/", "/usr/local/bin/", "/usr/sbin/", "/usr/bin/"}
		at := slices.IndexFunc(dirs, func(dir string) bool { return !j.missing(dir + program) })
		if at < 0 {
			return program, "the program " + program + " does not exist"
		}
		program = dirs[at] + program
	}
	info, err := os.Stat(j.root + program)
	script, _, _ := strings.Cut(arguments, " ")
	switch {
	case j.missing(program):
		return program, program + " does not exist"
	case err != nil || !info.Mode().IsRegular():
		return "", ""
	case info.Mode()&0o111 == 0:
		return program, program + " is not executable"
	case regexp.MustCompile(`^(sh|bash|python|perl|php|ruby|node)[\d.]*$`).MatchString(path.Base(program)) && j.missing(script):
		return script, script + " does not exist"
	}
	m := regexp.MustCompile(`^#![ \t]*(/\S+)[ \t]*(\S*)`).FindStringSubmatch(head(j.root + program))
	switch {
	case m == nil:
	case j.missing(m[1]):
		return m[1], program + " needs " + m[1] + ", which does not exist"
	case path.Base(m[1]) == "env" && regexp.MustCompile(`^(python3?|perl|php|ruby|bash)$`).MatchString(m[2]) && j.missing("/usr/bin/"+m[2]) && j.missing("/usr/local/bin/"+m[2]):
		return m[2], program + " needs " + m[2] + ", which is not installed"
	}
	return "", ""
}

var (
	cronScript = lazy.Regexp(`^/etc/cron\.(hourly|daily|weekly|monthly)/[^/]+$`)
	// cronName matches the names of the files in /etc that cron and run-parts do not ignore.
	cronName = lazy.Regexp(`^[\w-]+$`)
)

// brokenCronJobs returns the declared cron files that nothing runs, or that have a job whose user or program is missing.
func (j jobs) brokenCronJobs(units map[string]verdict.UnitStatus, resources []drift.Resource) (found []finding) {
	runs := slices.ContainsFunc(slices.Collect(maps.Values(units)), func(u verdict.UnitStatus) bool {
		return u.Active() && regexp.MustCompile(`^(cron|crond|cronie|fcron|anacron|cron-update|bcron-sched)\.`).MatchString(u.Name)
	})
	for _, res := range resources {
		_, name := res.Owned()
		if job, isJob := strings.CutPrefix(res.ID, "cron_job:"); isJob {
			name = "/etc/cron.d/" + job
		}
		format, isTable := crontab.FormatOf(name)
		isScript := cronScript().MatchString(name)
		ignored := format == crontab.System && !cronName().MatchString(path.Base(name))
		if ignored || !(isTable || isScript) {
			continue
		}
		raw, err := os.ReadFile(j.root + name)
		if err != nil { // it is declared absent
			continue
		}
		var why string
		table, _ := crontab.Parse(string(raw), format) // a script is no table
		tableJobs := table.Of(crontab.Job)
		switch {
		case isTable && len(tableJobs) == 0:
		case !runs && !j.assumesCron:
			why = "cron is not running; declare the package cron"
		case isTable:
			why = j.tableLacks(tableJobs)
		}
		if why != "" {
			found = append(found, finding{Kind: verdict.Down, Resource: res.ID, Text: name + " would not run: " + why})
		}
	}
	return found
}

// tableLacks looks at the jobs of a crontab. Only an absolute path is certain to be a program, and not a word of the shell.
func (j jobs) tableLacks(table []crontab.Line) string {
	for _, job := range table {
		if why := j.accountLacks("user", job.User); why != "" {
			return why
		}
		words := strings.Fields(job.Command)
		if len(words) > 0 && path.IsAbs(words[0]) {
			if _, why := j.commandLacks(words[0], strings.Join(words[1:], " ")); why != "" {
				return why
			}
		}
	}
	return ""
}
