package hostscan

import (
	"gyrum.ai/engine/catalog/owntype"
	"gyrum.ai/engine/plugin"
)

// CustomTypes returns the manifests of a catalog's custom types that list their instances and that its lock accepts. There are none
// without a catalog, which a dry run does not need.
func CustomTypes(catalogDir string) []*plugin.Manifest {
	c, err := owntype.Open(catalogDir)
	if err != nil {
		return nil
	}
	defer c.Close()
	return listingManifests(c)
}

// CustomTypeFiles returns the files with which CustomTypes finds the same types on another host, by their paths.
func CustomTypeFiles(catalogDir string) (map[string][]byte, error) {
	c, err := owntype.Open(catalogDir)
	if err != nil {
		return nil, err
	}
	defer c.Close()
	var names []string
	for _, m := range listingManifests(c) {
		names = append(names, m.Type)
	}
	return c.Files(names)
}

func listingManifests(c *owntype.Catalog) []*plugin.Manifest {
	var all []*plugin.Manifest
	for _, t := range c.Types {
		usable := len(t.Problems) == 0
		if usable && t.Manifest.Programs != nil && t.Manifest.Programs.List != nil {
			all = append(all, t.Manifest)
		}
	}
	return all
}
