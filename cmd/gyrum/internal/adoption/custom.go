package adoption

import (
	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/engine/plugin"
)

// customTypes returns the manifests of the custom types that the lock of a catalog accepts.
func customTypes(dir string) []*plugin.Manifest {
	c, err := owntype.Open(dir)
	if err != nil {
		return nil // the check of the new roles reports it
	}
	defer c.Close()
	var all []*plugin.Manifest
	for _, t := range c.Types {
		if len(t.Problems) == 0 {
			all = append(all, t.Manifest)
		}
	}
	return all
}
