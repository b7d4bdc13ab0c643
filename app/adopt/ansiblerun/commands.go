package ansiblerun

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/tool"
)

var (
	// queryPrograms change nothing, unless their output is redirected.
	queryPrograms = "cat grep egrep echo printf true false test [ ls id getent uname which head tail cut tr wc sort stat readlink lsb_release sleep set cd " +
		strings.Join(hostscan.PackageFiles.QueryTools, " ") + " "
	// filePrograms have only effects that are compared.
	filePrograms = "mkdir touch cp mv rm ln chmod chown chgrp install sed tee useradd usermod groupadd a2enmod a2dismod a2ensite a2dissite a2enconf a2disconf"
)

// refreshCommand has the commands that activate the files of some modules.
var refreshCommand = map[string]string{
	"locale_gen": "locale-gen",
	"hostname":   "hostname -F /etc/hostname",
	"ufw":        "if grep -q ^ENABLED=yes /etc/ufw/ufw.conf; then /lib/ufw/ufw-init force-reload; else /lib/ufw/ufw-init force-stop; fi",
}

var (
	shellSeparator = lazy.Regexp("[|;&(`\n]+")
	shellSyntax    = lazy.Regexp("[|;&()<>*?#`\n[]")
	shellWord      = lazy.Regexp(`(?s)(?:[^\s'"\\]|\\.|'[^']*'|"(?:[^"\\]|\\.)*")+`)
	shellToken     = lazy.Regexp(`(?s)\\.|'[^']*'|"(?:[^"\\]|\\.)*"|.`)
)

// commandLine returns what a task runs, for /bin/sh. The module command has no shell, so its operators are escaped.
func (t *task) commandLine() string {
	line := strings.TrimSpace(t.arg("_raw_params", "cmd"))
	if !t.is("command") || t.yes("_uses_shell") {
		return line
	}
	var words []string
	for _, word := range t.list("argv") {
		words = append(words, tool.ShellQuote(word))
	}
	for _, word := range shellWord().FindAllString(line, -1) {
		words = append(words, shellToken().ReplaceAllStringFunc(word, func(token string) string {
			if len(token) == 1 && shellSyntax().MatchString(token) {
				return `\` + token
			} else if token[0] == '"' {
				return strings.NewReplacer("`", "\\`", "$(", `\$(`).Replace(token)
			}
			return token
		}))
	}
	return strings.Join(words, " ")
}

// usesOnly reports whether every part of a command line starts with one of the programs.
func (t *task) usesOnly(programs string) bool {
	for _, part := range shellSeparator().Split(t.commandLine(), -1) {
		words := strings.Fields(part)
		if len(words) == 0 || oneOf(filepath.Base(words[0]), programs) {
			continue
		}
		if len(words) != 2 || !oneOf(words[1], "--version daemon-reload configtest") || !strings.HasPrefix(programs, queryPrograms) {
			return false
		}
	}
	return true
}

// replay decides whether a step becomes a command. That needs a condition that tells gyrum when to run it.
func (d *deriver) replay(s *step) {
	switch {
	case s.Failed, d.declaresRules(s):
	case refreshCommand[s.Module] != "", s.is(commandModules) && s.Handler != "":
		d.replayed[s] = true // connectHandlers declares it
	case s.is("git") && !s.yes("bare") && !s.no("clone"):
		d.replayed[s] = true
		d.declareCheckout(s)
	case s.is("debconf") && s.arg("question", "selection", "setting") != "":
		d.replayed[s] = true
		question := s.arg("question", "selection", "setting")
		if s.arg("vtype") == "password" || s.NoLog {
			d.refuse(s, question, "a command cannot hold a password")
			return
		}
		answer := strings.Join([]string{s.arg("name", "pkg"), question, s.arg("vtype"), s.arg("value", "answer")}, " ")
		debconf := d.declare(s, discover.NewResource("package", "name", "debconf"))
		d.declareRun(s, "debconf "+question, `printf '%s\n' `+tool.ShellQuote(answer)+" | debconf-set-selections").trigger("run_on", []*item{debconf})
	case s.is(commandModules) && d.guardHolds(s) && !d.managedElsewhere(s) && !d.usesTemporaryFile(s.commandLine()+" "+s.arg("chdir")) && !d.isConfidential(&s.task):
		d.replayed[s] = true
		it := d.declareCommand(s, &s.task)
		it.Set(s.guard())
	}
}

// guard returns the argument that makes a command idempotent.
func (t *task) guard() (field, path string) {
	if field = "creates"; t.arg(field) == "" {
		field = "removes"
	}
	if path = t.arg(field); path != "" && !filepath.IsAbs(path) {
		path = filepath.Join(t.arg("chdir"), path)
	}
	return field, path
}

// guardHolds reports whether the command would be skipped at the end of the playbook.
func (d *deriver) guardHolds(s *step) bool {
	field, path := s.guard()
	return filepath.IsAbs(path) && (d.State.At(filepath.Clean(path), d.machine).Kind != hostscan.Absent) == (field == "creates")
}

// managedElsewhere reports whether another task writes the path in a command's guard.
func (d *deriver) managedElsewhere(s *step) bool {
	_, path := s.guard()
	_, own := s.Files[filepath.Clean(path)]
	return path != "" && (s.Changed && !own || slices.ContainsFunc(d.Steps, func(other *step) bool {
		return !other.is("file") && slices.Contains(other.Named, path)
	}))
}

// usesTemporaryFile reports whether a command names a path that the playbook writes and then removes.
func (d *deriver) usesTemporaryFile(line string) bool {
	for path, h := range d.paths {
		if len(h.writers) > 0 && strings.Contains(line, filepath.Base(path)) && d.State.At(path, d.machine).Kind == hostscan.Absent {
			return true
		}
	}
	return tempfile().MatchString(line)
}

func (d *deriver) isConfidential(t *task) bool {
	return t.NoLog || d.hidden.FoundIn(fmt.Sprint(t.Args, t.Env)) || discover.HasSecret([]byte(t.commandLine()))
}

// script returns the command line with the task's shell and standard input.
func (t *task) script() string {
	run := t.commandLine()
	if shell := t.arg("executable"); shell != "" && !t.is("command") {
		run = tool.ShellQuote(shell) + " -c " + tool.ShellQuote(run)
	}
	if input := t.arg("stdin"); input != "" {
		if !t.no("stdin_add_newline") {
			input += "\n"
		}
		run = "printf %s " + tool.ShellQuote(input) + " | {\n" + run + "\n}"
	}
	return run
}

// sameCommand returns the item that a handler has become, or nil.
func (d *deriver) sameCommand(t *task) *item {
	for _, it := range d.items {
		if it.handler != nil && it.handler.Handler == t.Handler && it.Text("run") == t.script() && it.Text("cwd") == t.arg("chdir") {
			return it
		}
	}
	return nil
}

func (d *deriver) declareCommand(s *step, t *task) *item {
	if it := d.sameCommand(t); it != nil {
		return it
	}
	it := d.declare(s, discover.NewResource("command", "id", "command:"+d.freeName("command:", t.Name)))
	if it.Set("run", t.script()); t.Handler != "" {
		it.handler = t
	}
	if dir := t.arg("chdir"); dir != "" {
		it.Set("cwd", dir)
	}
	if t.User != "" && t.User != "root" {
		it.Set("user", t.User)
	}
	if len(t.Env) > 0 {
		it.Set("env", t.Env)
	}
	if d.isConfidential(t) {
		it.dropped = true
		d.refuse(s, "handler "+t.Name, "its command has a secret")
	}
	return it
}

// declareRun declares a command that stands for a module, once for all its tasks.
func (d *deriver) declareRun(s *step, name, run string) *item {
	it := d.declare(s, discover.NewResource("command", "id", "command:"+strings.ToLower(strings.Join(alphanumeric().FindAllString(name, -1), "-"))))
	it.Set("run", run)
	return it
}
