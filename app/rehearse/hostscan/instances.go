package hostscan

import (
	"bytes"
	"io/fs"
	"slices"
	"strings"
	"sync"

	"gyrum.ai/app/discover"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/plugins"
)

// ThisHost returns this machine, with the built-in types that list their instances, and these custom ones.
func ThisHost(custom ...*plugin.Manifest) discover.Host {
	h := discover.ThisHost()
	h.Types = slices.Concat(listingTypes(), custom)
	return h
}

var listingTypes = sync.OnceValue(func() []*plugin.Manifest {
	var all []*plugin.Manifest
	modules := plugins.Modules()
	names, _ := fs.Glob(modules, "*.json") // the pattern is valid
	for _, name := range names {
		raw, _ := fs.ReadFile(modules, name) // the files are embedded, and the build has checked them
		if !bytes.Contains(raw, []byte(`"list"`)) {
			continue
		}
		if m, err := plugin.ParseManifest(raw); err == nil {
			all = append(all, m)
		}
	}
	return all
})

// addInstances adds what the live types have listed. An instance in a server counts as a database.
func (s *survey) addInstances() {
	for _, instance := range s.facts.Instances {
		if slices.ContainsFunc(s.Items, func(it Item) bool { return it.ID == instance.ID() }) {
			continue
		}
		it := Item{ID: instance.ID(), Kind: Configuration}
		if instance.Server != "" {
			it.Kind = Database
		}
		if owners := s.owners[instance.Server]; len(owners) > 0 {
			it.Package = owners[0]
		}
		it.setFields(instance.Fields())
		s.add(it)
	}
}

// addCredentials adds to the listed accounts what tells their passwords apart.
func (s *survey) addCredentials(host discover.Host) {
	for _, instance := range s.facts.Instances {
		word, err := host.Credential(s.ctx, instance)
		s.fail(Database, err)
		at := slices.IndexFunc(s.Items, func(it Item) bool { return it.ID == instance.ID() })
		if at >= 0 && word != "" {
			s.Items[at].Credential = digestOf(word)
		}
	}
}

// formerID returns the ID that release 0.4.0 gave to a difference, which a host record may accept.
func formerID(id string) string {
	if name, found := strings.CutPrefix(id, "alternative:"); found {
		return "symlink:/etc/alternatives/" + name
	}
	if at := strings.LastIndex(id, "#"); at >= 0 && strings.HasPrefix(id, "mysql_user:") {
		return id[:at] + "@" + id[at+1:]
	}
	return id
}
