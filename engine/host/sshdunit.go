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
	"gyrum.ai/engine/internal/sshdconfig"
	"gyrum.ai/engine/internal/unitfile"
)

const sshService, sshSocket, sshdDefaults = "ssh.service", "ssh.socket", "/etc/default/ssh"

// sshdOptions returns the command line options that ssh.service gives sshd. Without a unit that runs sshd, they are those of the init script.
func (r *Reader) sshdOptions() (string, error) {
	return r.sshdOptionsIn(sshdconfig.Source{Read: r.readSettings, Glob: r.expandGlob})
}

// SSHDCommand returns the command line with which ssh.service starts sshd. Options that cannot be read are left out.
func (r *Reader) SSHDCommand() []string {
	options, _ := r.sshdOptions()
	return append([]string{sshdProgram}, unitfile.Words(options)...)
}

func (r *Reader) sshdOptionsIn(files sshdconfig.Source) (string, error) {
	settings, err := r.unitSettings(files, "Service", sshService)
	if err != nil {
		return "", err
	}
	args := unitfile.Words(strings.Join(settings["ExecStart"], " "))
	program := slices.IndexFunc(args, func(arg string) bool { return path.Base(arg) == "sshd" })
	if program < 0 {
		defaults, err := files.Read(sshdDefaults)
		return envfile.Read(defaults).Vars["SSHD_OPTS"], err
	}
	vars := map[string]string{}
	for _, assignment := range unitfile.Words(strings.Join(settings["Environment"], " ")) {
		name, value, _ := strings.Cut(assignment, "=")
		vars[name] = value
	}
	for _, pattern := range settings["EnvironmentFile"] {
		found, err := files.Glob(path.Join("/", strings.TrimPrefix(pattern, "-")))
		if err != nil {
			return "", err
		}
		for _, file := range found {
			text, err := files.Read(file)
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

// unitSettings returns a section of ssh.service or ssh.socket, with its drop-ins and those of the alias sshd.service.
func (r *Reader) unitSettings(files sshdconfig.Source, section, unit string) (map[string][]string, error) {
	var fragment []byte
	dropIns, names := map[string]string{}, []string{unit}
	if alias, _ := r.own.StatUnchecked("/etc/systemd/system/sshd.service"); path.Base(alias.Target) == names[0] {
		names = append(names, "sshd.service")
	}
	for _, prefix := range []string{"/etc", "/run", "/usr/local/lib", "/lib"} {
		for _, name := range names {
			file := prefix + "/systemd/system/" + name
			found, err := files.Glob(file + ".d/*.conf")
			if err == nil && fragment == nil && name == names[0] {
				fragment, err = files.Read(file)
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
	unitfile.MergeSection(settings, section, fragment, specifiers)
	for _, name := range slices.Sorted(maps.Keys(dropIns)) {
		text, err := files.Read(dropIns[name])
		if err != nil {
			return nil, err
		}
		unitfile.MergeSection(settings, section, text, specifiers)
	}
	return settings, nil
}

const sshdProgram = "/usr/sbin/sshd"
