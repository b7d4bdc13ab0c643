package host

import (
	"cmp"
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/engine/host/envfile"
	"gyrum.ai/engine/internal/unitfile"
)

// sshdOptions returns the command line options that ssh.service gives sshd. Without a unit that runs sshd, they are those of the init script.
func (r *Reader) sshdOptions() (string, error) {
	settings, err := r.sshdService()
	if err != nil {
		return "", err
	}
	args := unitfile.Words(strings.Join(settings["ExecStart"], " "))
	program := slices.IndexFunc(args, func(arg string) bool { return path.Base(arg) == "sshd" })
	if program < 0 {
		defaults, err := r.readSettings("/etc/default/ssh")
		return envfile.Read(defaults).Vars["SSHD_OPTS"], err
	}
	vars := map[string]string{}
	for _, assignment := range unitfile.Words(strings.Join(settings["Environment"], " ")) {
		name, value, _ := strings.Cut(assignment, "=")
		vars[name] = value
	}
	for _, pattern := range settings["EnvironmentFile"] {
		found, err := r.expandGlob(path.Join("/", strings.TrimPrefix(pattern, "-")))
		if err != nil {
			return "", err
		}
		for _, file := range found {
			text, err := r.readSettings(file)
			if err != nil {
				return "", err
			}
			maps.Copy(vars, envfile.Read(text).Vars)
		}
	}
	var options []string
	for _, arg := range args[program+1:] {
		value := os.Expand(arg, func(name string) string { return vars[name] })
		if !strings.HasPrefix(arg, "$") || strings.HasPrefix(arg, "${") { // systemd splits only $NAME into words
			value = strconv.Quote(value)
		}
		options = append(options, value)
	}
	return strings.Join(options, " "), nil
}

// sshdService returns the [Service] settings of ssh.service on disk, with its drop-ins and those of its alias sshd.service.
func (r *Reader) sshdService() (map[string][]string, error) {
	var fragment []byte
	dropIns, names := map[string]string{}, []string{"ssh.service"}
	if alias, _ := r.own.StatUnchecked("/etc/systemd/system/sshd.service"); path.Base(alias.Target) == names[0] {
		names = append(names, "sshd.service")
	}
	for _, prefix := range []string{"/etc", "/run", "/usr/local/lib", "/lib"} {
		for _, name := range names {
			file := prefix + "/systemd/system/" + name
			found, err := r.expandGlob(file + ".d/*.conf")
			if err == nil && fragment == nil && name == names[0] {
				fragment, err = r.readSettings(file)
			}
			if err != nil {
				return nil, err
			}
			for _, p := range found {
				dropIns[path.Base(p)] = cmp.Or(dropIns[path.Base(p)], p)
			}
		}
	}
	settings, specifiers := map[string][]string{}, strings.NewReplacer("\\\n", " ", "%%", "%", "%E", "/etc", "%t", "/run", "%h", "/root", "%u", "root", "%U", "0")
	unitfile.Merge(settings, fragment, specifiers)
	for _, name := range slices.Sorted(maps.Keys(dropIns)) {
		text, err := r.readSettings(dropIns[name])
		if err != nil {
			return nil, err
		}
		unitfile.Merge(settings, text, specifiers)
	}
	return settings, nil
}
