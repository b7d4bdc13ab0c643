package engine

import (
	"gyrum.ai/engine/host"
	"gyrum.ai/engine/host/system"
)

// thisMachine returns the machine that the program runs on.
func thisMachine(c Config, catalog *Catalog, cacheDir string) (Machine, error) {
	endpoints := host.LocalEndpoints()
	if c.Endpoints != nil {
		endpoints = *c.Endpoints
	}

	return system.Open(system.Options{
		StateDir: c.StateDir, CacheDir: cacheDir, Endpoints: endpoints,
		Catalog: catalog.ReadFile, PackageWait: c.PackageWait, Decrypted: c.Decrypted,
	}), nil
}
