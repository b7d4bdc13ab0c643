package sshd

import (
	"maps"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/format/envfile"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/livestate"
)

const program = "/usr/sbin/sshd"

const sshService, sshSocket, sshdDefaults = "ssh.service", "ssh.socket", "/etc/default/ssh"

// Options returns the command line options that ssh.service gives sshd. Without a unit that runs
// sshd, they are those of the init script.
func (srv *Server) Options() (string, error) {
	return srv.optionsIn(srv.disk())
}

// Command returns the command line with which ssh.service starts sshd, with some flags before the options. With an error, it lacks these.
func (srv *Server) Command(flags ...string) ([]string, error) {
	options, err := srv.Options()
	return slices.Concat([]string{program}, flags, unitfile.Words(options)), err
}

func (srv *Server) optionsIn(source sshdconfig.Source) (string, error) {
	settings, err := srv.unitSettingsIn(source, sshService)
	if err != nil {
		return "", err
	}
	args := settings.Words("Service", "ExecStart")
	at := slices.IndexFunc(args, func(arg string) bool { return path.Base(arg) == "sshd" })
	if at < 0 {
		defaults, err := source.Read(sshdDefaults)
		return envfile.Read(defaults).Vars["SSHD_OPTS"], err
	}
	vars := map[string]string{}
	for _, assignment := range settings.Words("Service", "Environment") {
		name, value, _ := strings.Cut(assignment, "=")
		vars[name] = value
	}
	for _, pattern := range settings.Values("Service", "EnvironmentFile") {
		found, err := source.Glob(path.Join("/", strings.TrimPrefix(pattern, "-")))
		if err != nil {
			return "", err
		}
		for _, file := range found {
			text, err := source.Read(file)
			if err != nil {
				return "", err
			}
			maps.Copy(vars, envfile.Read(text).Vars)
		}
	}
	var options []string
	for _, arg := range args[at+1:] {
		value := os.Expand(arg, func(name string) string { return vars[name] })
		if !strings.HasPrefix(arg, "$") || strings.HasPrefix(arg, "${") { // systemd splits only $NAME into words
			value = strconv.Quote(value)
		}
		options = append(options, value)
	}
	return strings.Join(options, " "), nil
}

// unitSettingsIn returns the settings that a unit has in some files whenever it can start, that is without a mask.
func (srv *Server) unitSettingsIn(source sshdconfig.Source, name string) (unitfile.Settings, error) {
	unit := unitfile.NewFinder(livestate.UnitSource(srv.host, source.Read)).FindUnmasked(name)
	settings, err := unit.Settings()
	return settings.Expand(unit.Name), err
}

// UnitSettings is unitSettingsIn for the files as they are.
func (srv *Server) UnitSettings(name string) (unitfile.Settings, error) {
	return srv.unitSettingsIn(srv.disk(), name)
}
