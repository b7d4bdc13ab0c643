package compose

import (
	"context"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/docker"
	"gyrum.ai/internal/util/tool"
)

// pluginDirectories are those in which the command docker finds Compose.
var pluginDirectories = []string{"/usr/libexec/docker", "/usr/lib/docker", "/usr/local/libexec/docker", "/usr/local/lib/docker", rootHome + "/.docker"}

// programs finds the installed programs. It reports whether the host has a file.
type programs func(path string) bool

// find returns the path of an installed program, or "".
func (has programs) find(name string) string {
	for _, dir := range append(strings.Split(tool.StandardPath, ":"), "/snap/bin") {
		if file := path.Join(dir, name); has(file) {
			return file
		}
	}
	return ""
}

// compose returns the command of the installed Compose, or nil. It prefers the plugin, because a separate program is usually older.
func (has programs) compose() []string {
	hasPlugin := slices.ContainsFunc(pluginDirectories, func(dir string) bool { return has(dir + "/cli-plugins/docker-compose") })
	if client := has.find("docker"); hasPlugin && client != "" {
		return []string{client, "compose"}
	}
	for _, name := range []string{"docker-compose", "docker.compose"} { // the second is that of the snap
		if program := has.find(name); program != "" {
			return []string{program}
		}
	}
	return nil
}

func programsOf(h Host) programs { return func(p string) bool { return isFile(h, p) } }

func findProgram(h Host, name string) string { return programsOf(h).find(name) }

func findCompose(h Host) []string { return programsOf(h).compose() }

// environment returns the beginning of a command line for Docker or Compose. It selects the daemon that a check reads, whatever root's
// context is.
func environment(dir string) []string {
	return []string{"/usr/bin/env", "DOCKER_HOST=unix://" + docker.Socket, "HOME=" + rootHome, "PWD=" + dir}
}

// exporting returns the beginning of a command line that gives the rest the variables of a file. With --env-file, each version of Compose
// would read the quotes differently. The values stay out of the command line.
func exporting(file string) []string {
	if file == "" {
		return nil
	}
	return []string{"/bin/sh", "-aec", `. "$0"; exec "$@"`, file}
}

// composeLine returns a command line of Compose for a project. It names the files, because Compose would look for missing ones in the
// parent directories.
func composeLine(program []string, d declaration, name string, files []string, args ...string) []string {
	argv := slices.Concat(exporting(d.Exports), environment(d.Path), program, []string{"--project-directory", d.Path, "--project-name", name})
	for _, file := range files {
		argv = append(argv, "--file", file)
	}
	for _, profile := range d.Profiles {
		argv = append(argv, "--profile", profile)
	}
	if d.EnvFile != "" {
		argv = append(argv, "--env-file", absolute(d.Path, d.EnvFile))
	}
	return append(argv, args...)
}

// Validator is how Compose validates the files that a catalog gives to a project.
type Validator struct {
	// Argv is the command. It is nil if Compose or one of the files is not there yet; the project's own action validates them then.
	Argv []string
	// Sources are the files that it reads.
	Sources []string
	// Hide returns its output without what looks like a secret in the environment files.
	Hide func(output string) string
}

// ValidatorOf returns the validator of a project that is declared up. It does not ask the daemon.
func ValidatorOf(ctx context.Context, h Host, res *drift.Resource) (Validator, error) {
	declared, err := declarationOf(res)
	if err != nil || declared.State != up {
		return Validator{}, err
	}
	definition, err := Load(declared.Path, declared.Options, plannedFiles(ctx, h))
	if err != nil {
		return Validator{}, err
	}
	v := Validator{Sources: definition.Sources}
	v.Hide = func(output string) string { return withoutSecrets(h, definition.EnvFiles, output) }
	isCreatedLater := func(other *drift.Resource) bool {
		file := other.Text("creates")
		return slices.Contains(v.Sources, file) && !isFile(h, file)
	}
	program := findCompose(h)
	if program != nil && definition.Missing == "" && !slices.ContainsFunc(h.Resources(), isCreatedLater) {
		v.Argv = composeLine(program, declared, "validation", definition.Files, "config", "--quiet")
	}
	return v, nil
}
