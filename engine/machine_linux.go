package engine

import "gyrum.ai/engine/host/system"

// thisMachine returns the machine that the program runs on.
func thisMachine(c Config, catalog *Catalog) (Machine, error) {
	return system.Open(system.Options{StateDir: c.StateDir, Catalog: catalog.ReadFile, PackageWait: c.PackageWait, Decrypted: c.Decrypted}), nil
}
