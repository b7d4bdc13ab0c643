package runnable

import (
	"fmt"
	"io"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/effect/access"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/services"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// searchPath is where systemd looks for a program without a directory.
var searchPath = []string{"/usr/local/sbin", "/usr/local/bin", "/usr/sbin", "/usr/bin", "/sbin", "/bin"}

// interpreter matches the programs whose first argument is a script.
var interpreter = lazy.Regexp(`^(sh|bash|dash|perl|ruby|node|nodejs|(python|php)[\d.]*)$`)

// command is the value of a setting such as ExecStart=.
type command struct {
	program string
	args    []string
	// isOptional is set if it may fail, and isPrivileged if it runs as root.
	isOptional, isPrivileged bool
}

func (v *service) commands() (all []command) {
	for _, key := range []string{"ExecStartPre", "ExecStart", "ExecStartPost"} {
		for _, value := range v.settings.Values("Service", key) {
			words := unitfile.Words(value)
			if len(words) == 0 {
				continue
			}
			program := strings.TrimLeft(words[0], "@-:+!")
			prefix := strings.TrimSuffix(words[0], program)
			c := command{program: program, args: words[1:], isOptional: strings.Contains(prefix, "-")}
			c.isPrivileged = strings.ContainsAny(prefix, "+!") || key != "ExecStart" && v.enables("PermissionsStartOnly")
			if strings.Contains(prefix, "@") && len(c.args) > 0 {
				c.args = c.args[1:]
			}
			all = append(all, c)
		}
	}
	return all
}

func (v *service) checkCommands() {
	for _, c := range v.commands() {
		if c.isOptional {
			continue
		}
		if c.isPrivileged {
			v.checkProgram(root, c.program)
			continue
		}
		v.checkProgram(v.user, c.program)
		if interpreter().MatchString(path.Base(c.program)) && len(c.args) > 0 && !strings.HasPrefix(c.args[0], "-") {
			script := v.absolute(c.args[0])
			v.try(use{user: v.user, verb: "read its script", path: script, needs: access.Read, isRequired: path.Ext(script) != ""})
		}
		for _, arg := range c.args {
			file := arg[strings.LastIndexByte(arg, '=')+1:]
			if v.isFile(file) && !v.prepares(file) {
				v.try(use{user: v.user, verb: "read", path: file, needs: access.Read})
			}
		}
	}
}

func (v *service) absolute(p string) string {
	dir := strings.TrimPrefix(v.last("WorkingDirectory"), "-")
	if path.IsAbs(p) || dir == "" {
		return p
	}
	return path.Join(dir, p)
}

func (v *service) isFile(p string) bool {
	if !path.IsAbs(p) {
		return false
	}
	s, _, err := v.host.Tree().Follow(p)
	return err == nil && s.Kind == fsys.KindFile
}

// prepares reports whether a command that runs as root names a path or one of its parents, and so may change its owner or mode.
func (v *service) prepares(p string) bool {
	return slices.ContainsFunc(v.commands(), func(c command) bool {
		return c.isPrivileged && slices.ContainsFunc(c.args, func(arg string) bool { return path.IsAbs(arg) && subpath.Within(p, arg) })
	})
}

// checkProgram also checks the interpreter of a script.
func (v *service) checkProgram(user access.User, program string) {
	if !strings.ContainsAny(program, "/%$") && v.last("ExecSearchPath") == "" {
		at := slices.IndexFunc(searchPath, func(dir string) bool { return v.isFile(path.Join(dir, program)) })
		if at < 0 && !v.mayLack(program) {
			const text = "%s cannot run its program %s, which is in no directory that systemd searches"
			v.add(program, fmt.Sprintf(text, v.name, program)+toProvide)
		}
		if at < 0 {
			return
		}
		program = path.Join(searchPath[at], program)
	}
	isInHome := subpath.Below(program, "/home") || subpath.Below(program, "/root")
	if isInHome && user.UID != 0 && v.enables("ProtectHome") {
		const text = "%s cannot run its program %s, because ProtectHome= hides it; move it, or change that setting"
		v.add(program, fmt.Sprintf(text, v.name, program))
	}
	if !v.try(use{user: user, verb: "run its program", path: program, needs: access.Execute, isRequired: true}) {
		return
	}
	if line, isScript := strings.CutPrefix(v.firstLine(program), "#!"); isScript {
		v.try(use{user: user, verb: "read its script", path: program, needs: access.Read})
		name, _, _ := strings.Cut(strings.TrimLeft(strings.ReplaceAll(line, "\t", " "), " "), " ")
		v.try(use{user: user, verb: "run the interpreter", path: name, needs: access.Execute, isRequired: true})
	}
}

// firstLine returns as much of a file's first line as the kernel reads, or "" if it cannot be read.
func (v *service) firstLine(file string) string {
	const length = 256
	tree := v.host.Tree()
	dir, err := tree.FS.Root()
	if err != nil {
		return ""
	}
	defer dir.Close()
	names := strings.Split(v.files.Resolve(file), "/")[1:]
	for _, name := range names[:len(names)-1] {
		dir, err = dir.OpenDir(name)
		if err != nil {
			return ""
		}
		defer dir.Close()
	}
	f, err := dir.Open(names[len(names)-1])
	if err != nil {
		return ""
	}
	defer f.Close()
	head, err := io.ReadAll(io.LimitReader(f, length))
	if err != nil {
		return ""
	}
	line, _, _ := strings.Cut(string(head), "\n")
	return line
}

// checkInputs checks the files in restart_on and reload_on, unless something else than the user's processes may be what reads them.
func (v *service) checkInputs() {
	mayReadAsRoot := func(c command) bool { return c.isPrivileged && !isFileTool(c.program) }
	if v.user.UID == 0 || slices.ContainsFunc(v.commands(), mayReadAsRoot) {
		return
	}
	inputs := slices.DeleteFunc(v.host.InputsOf(v.name), func(p string) bool { return unitfile.Holds(p) || v.isReadBySystemd(p) || v.prepares(p) })
	if len(inputs) == 0 {
		return
	}
	// A pattern for the directory of a known service also matches the files of its clients.
	for _, known := range services.OfUnit(v.files, v.name) {
		config := known.Configuration(v.files)
		inputs = slices.DeleteFunc(inputs, func(p string) bool { return known.Covers(p) && !config.Loads(p) })
	}
	for _, p := range inputs {
		v.try(use{user: v.user, verb: "read its input", path: p, needs: access.Read,
			otherRemedy: ", or take the file out of restart_on and reload_on if the service does not read it"})
	}
}

// checkConfiguration checks the files that a known service includes as the user of its unit. Some programs skip those that they cannot read.
func (v *service) checkConfiguration() {
	for _, known := range services.All() {
		if known.Unit != v.name || !known.AsUnitUser || v.user.UID == 0 {
			continue
		}
		for _, file := range known.Configuration(v.files).Included {
			if known.LoadOf(file) != services.AtEachUse {
				v.try(use{user: v.user, verb: "read its configuration", path: file, needs: access.Read})
			}
		}
	}
}

// isFileTool reports whether a program touches only the files in its arguments.
func isFileTool(program string) bool {
	return slices.Contains([]string{"mkdir", "chown", "chmod", "install", "rm", "touch", "cp", "ln"}, path.Base(program))
}

// isReadBySystemd reports whether the manager opens a file for the service.
func (v *service) isReadBySystemd(p string) bool {
	if strings.HasPrefix(p, "/etc/credstore") {
		return true
	}
	real := v.files.Resolve(p)
	return slices.ContainsFunc(v.settings.InEffect(), func(s unitfile.Setting) bool {
		at := strings.IndexByte(s.Value, '/')
		if at < 0 || !s.KeyBegins("EnvironmentFile", "LoadCredential", "Standard", "OpenFile") {
			return false
		}
		named, _, _ := strings.Cut(s.Value[at:], ":")
		matches, err := path.Match(named, p)
		return err == nil && matches || subpath.Within(real, v.files.Resolve(named)) || subpath.Below(named, p)
	})
}

// checkServed checks that the workers of a web server reach the directories of its sites. A site may get its directory later.
func (v *service) checkServed() {
	for _, known := range services.All() {
		if known.Unit != v.name || len(known.Serves) == 0 {
			continue
		}
		config := known.Configuration(v.files)
		user := v.user
		if config.WorkerUser != "" && user.UID == 0 {
			worker, isKnown, err := v.host.Identity(config.WorkerUser)
			if err != nil || !isKnown {
				continue
			}
			user = worker
		}
		for _, dir := range config.Served {
			v.try(use{user: user, verb: "serve", path: dir, needs: access.Read})
		}
	}
}
