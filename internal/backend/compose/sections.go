package compose

import (
	"cmp"
	"fmt"
	"math"
	"path"
	"strconv"
	"strings"
)

// supply is a config or a secret. Compose mounts a File, and copies the other two into a container when it creates it.
type supply struct{ File, Content, Environment string }

// addSupplies adds the configs or the secrets of a file, with their variables replaced by the values.
func (l *loader) addSupplies(kind string, sections map[string]supply, dir string) {
	for name, section := range sections {
		s := l.supplies[kind+name]
		for _, file := range l.paths(dir, section.File, "") {
			l.Mounted = append(l.Mounted, file)
			s.File = file
		}
		s.Content = cmp.Or(l.variables.expand(section.Content), s.Content)
		if section.Environment != "" {
			s.Environment = "=" + l.variables[l.variables.expand(section.Environment)]
		}
		l.supplies[kind+name] = s
	}
}

// addShared merges the networks or the volumes of a file into those of the earlier files.
func addShared(all, sections map[string]sharedSection) {
	for key, section := range sections {
		section.Name = cmp.Or(section.Name, all[key].Name)
		if section.External == nil {
			section.External = all[key].External
		}
		all[key] = section
	}
}

// addUses notes a service's number of containers, and what they get from outside its section.
func (l *loader) addUses(s *Service, section serviceSection) {
	for _, name := range texts(section.Configs, "source") {
		s.uses = append(s.uses, "config "+l.variables.expand(name))
	}
	for _, name := range texts(section.Secrets, "source") {
		s.uses = append(s.uses, "secret "+l.variables.expand(name))
	}
	for _, volume := range section.Volumes {
		source, target := l.mountOf(volume)
		s.mounts[path.Clean(target)] = source
	}
	s.borrowsVolumes = s.borrowsVolumes || section.VolumesFrom != nil
	for _, number := range []any{section.Deploy.Replicas, section.Scale} {
		if number == nil {
			continue
		}
		replicas, err := strconv.Atoi(l.variables.expand(fmt.Sprint(number)))
		if err != nil {
			replicas = math.MaxInt // Compose rejects it, and removes nothing
		}
		s.replicas = replicas
	}
}

// mountOf reads an entry of a service's volumes. Only an anonymous volume has no source.
func (l *loader) mountOf(volume any) (source, target string) {
	field := func(key string) string { return l.variables.expand(strings.Join(texts(member(volume, key), ""), "")) }
	short, isShort := volume.(string)
	switch {
	case !isShort && field("type") == "tmpfs":
		return "/dev/shm", field("target")
	case !isShort:
		return field("source"), field("target")
	}
	parts := strings.Split(l.variables.expand(short), ":")
	if len(parts) == 1 || !path.IsAbs(parts[1]) {
		return "", parts[0]
	}
	return parts[0], parts[1]
}
