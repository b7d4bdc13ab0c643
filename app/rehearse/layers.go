package rehearse

import (
	"encoding/json"
	"fmt"
	"os"
)

const (
	// own is the directory of the rehearsal in the copy.
	own        = "/gyrum-rehearsal"
	layerIndex = own + "/layers.json"
)

// Layers returns the overlayfs upper directory of each file system, by mount point. Together they hold every path that changed
// in the copy. It returns an error unless the caller runs in a copy that was made with Options.Inspect.
func Layers() (layers map[string]string, err error) {
	raw, err := os.ReadFile(layerIndex)
	if err != nil {
		return nil, fmt.Errorf("not running in a rehearsal copy: %w", err)
	}
	err = json.Unmarshal(raw, &layers)
	return layers, err
}
