package discover

import (
	"context"
	"maps"
	"slices"
	"strings"
	"time"

	"gyrum.ai/app/discover/passwords"
	"gyrum.ai/engine/host/process"
	"gyrum.ai/internal/backend/compose"
	"gyrum.ai/internal/manifest/placeholder"
	"gyrum.ai/internal/util/tool"
)

// filterOf returns the filter for the secrets in one of the project's sources.
func (proj *project) filterOf(source string) string {
	if slices.Contains(proj.EnvFiles, source) {
		return placeholder.ComposeEnv
	}
	return placeholder.Compose
}

// readVariables finds the variables that a project uses as passwords, and those that its Compose files use and no file defines.
func (proj *project) readVariables(m *Machine) error {
	defined := []string{"HOME", "PWD"}
	proj.unset = map[string]string{}
	for _, source := range proj.Sources {
		raw, err := m.readSource(source)
		if err != nil {
			return err
		}
		f := passwords.File{Path: source, Content: string(raw), Compose: passwords.Compose{Filter: proj.filterOf(source)}}
		used, names := f.Variables()
		defined = append(defined, names...)
		for _, v := range used {
			if v.IsPassword {
				proj.passwords = append(proj.passwords, v.Name)
			}
			if f.Compose.Filter == placeholder.Compose {
				proj.unset[v.Name] += linesWith(f.Content, v.Name)
			}
		}
	}
	maps.DeleteFunc(proj.unset, func(name, _ string) bool { return slices.Contains(defined, name) })
	return nil
}

func linesWith(text, part string) string {
	lines := slices.DeleteFunc(strings.Split(text, "\n"), func(line string) bool { return !strings.Contains(line, part) })
	return strings.Join(lines, "\n")
}

// composeReads returns how the adopted projects read the files that they have, by path.
func (p *proposal) composeReads() map[string]passwords.Compose {
	reads := map[string]passwords.Compose{}
	for _, proj := range p.composed {
		for _, source := range proj.Sources {
			path := p.m.resolved(source)
			reads[path] = passwords.Compose{Filter: proj.filterOf(source), Passwords: slices.Concat(reads[path].Passwords, proj.passwords)}
		}
	}
	return reads
}

// compareProjects finds the projects to whose containers the next deployment would do something that no file shows.
func (m *Machine) compareProjects(ctx context.Context) {
	m.undeployed = map[string]string{}
	for _, found := range m.facts.Docker.Projects() {
		proj, err := m.readProject(found)
		if err == nil && m.host.runDocker != nil { // the proposal reports the error
			m.undeployed[found.Project] = m.compareProject(ctx, proj)
		}
	}
}

// compareProject returns how a project's containers differ from what Compose resolves its files to, or "". It names no value.
func (m *Machine) compareProject(ctx context.Context, proj *project) string {
	existing := compose.Existing{Dir: proj.WorkingDir, Name: proj.Project.Project, Options: proj.options, Containers: proj.Containers}
	isFile := func(path string) bool {
		info, err := m.stat(m.resolved(path))
		return err == nil && info.Mode().IsRegular()
	}
	differences, err := proj.Differences(ctx, existing, isFile, m.host.runDocker)
	if err != nil {
		return "its containers cannot be compared with its files: " + compose.WithoutSecrets(m.readSource, proj.EnvFiles, err.Error())
	}
	if len(differences) == 0 {
		return ""
	}
	var clauses []string
	for _, d := range differences {
		clauses = append(clauses, d.String())
	}
	if suspects := proj.suspects(differences); len(suspects) > 0 {
		clauses = append(clauses, "no file sets "+strings.Join(suspects, ", "))
	}
	return strings.Join(clauses, "; ") + "; add what came from a shell to its environment file, or bring it up with its present files"
}

// suspects returns the unset variables that may cause some differences.
func (proj *project) suspects(differences []compose.Difference) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(proj.unset)), func(name string) bool {
		isOnItsLines := func(variable string) bool { return strings.Contains(proj.unset[name], variable) }
		return !slices.ContainsFunc(differences, func(d compose.Difference) bool {
			return len(d.Fields) > 0 || slices.ContainsFunc(d.Variables, isOnItsLines)
		})
	})
}

// runDockerOnThisHost is a compose.Run. Like an apply, it passes on no variable of the user's shell.
func runDockerOnThisHost(ctx context.Context, argv []string) (string, error) {
	answer, err := tool.Query{Argv: argv, Name: "Docker or Compose", Env: process.CommandEnv(nil), Timeout: time.Minute}.Run(ctx)
	return answer.Output, err
}
