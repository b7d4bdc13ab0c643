package adopt

import (
	"fmt"
	"slices"

	"gyrum.ai/engine/adopt/internal/passwords"
	"gyrum.ai/engine/internal/manifest/placeholder"
	"gyrum.ai/internal/docker"
)

// filterOf returns the filter for the secrets in one of the project's sources.
func (proj *project) filterOf(source string) string {
	if slices.Contains(proj.EnvFiles, source) {
		return placeholder.ComposeEnv
	}
	return placeholder.Compose
}

// readVariables finds the variables that a project uses as passwords, and those that its Compose files need and no file defines.
func (proj *project) readVariables(m *Machine) error {
	defined := []string{"HOME", "PWD"}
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
			if !v.IsOptional && f.Compose.Filter == placeholder.Compose {
				proj.unset = append(proj.unset, v.Name)
			}
		}
	}
	proj.unset = slices.DeleteFunc(sortedSet(proj.unset), func(name string) bool { return slices.Contains(defined, name) })
	return nil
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

// noteVariables names the signs that the containers have other variables than the files. gyrum does not read those of a container.
func (m *Machine) noteVariables(proj *project) {
	r := proj.role
	if len(proj.unset) > 0 {
		r.Notes = append(r.Notes, fmt.Sprintf("the project %s uses %s, which no file sets; add what came from a shell to its environment file, or the next deployment goes without it",
			proj.Project.Project, firstOf(proj.unset)))
	}
	for _, path := range proj.EnvFiles {
		info, err := m.stat(m.resolved(path))
		isNewer := err == nil && !slices.ContainsFunc(proj.Containers, func(c docker.Container) bool { return !c.Created.Before(info.ModTime()) })
		if isNewer {
			r.Notes = append(r.Notes, fmt.Sprintf("%s is newer than the containers of the project %s, so the next deployment may change their variables", path, proj.Project.Project))
		}
	}
}
