package journal

import (
	"gyrum.ai/internal/record/state"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/own"
)

// PinnedHost returns the host of the last apply if gyrum has ever set this machine's hostname, and otherwise "". From then on, the
// hostname does not select the host record.
func PinnedHost(system fsys.ReadFS, stateDir string) string {
	dir, err := own.Open(system, stateDir)
	if err != nil {
		return ""
	}
	defer dir.Close()
	if _, err := dir.Lstat(state.HostnameSet.Name); err != nil {
		return ""
	}
	if last, err := Load(system, stateDir); err == nil && last.Machine == Machine(system) {
		return last.Host
	}
	return ""
}
