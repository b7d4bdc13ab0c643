package catalog

import (
	"fmt"
	"os"
	"strconv"

	"gyrum.ai/engine/drift"
)

// CheckFormat returns an error that wraps drift.ErrNewer if the catalog in dir has a newer format. It is for commands that write to
// a catalog without validating it, so it ignores all other mistakes.
func CheckFormat(dir string) error {
	root, err := os.OpenRoot(dir)
	if err != nil {
		return nil
	}
	defer root.Close()
	n, _ := (&directory{root: root}).parse(catalogFile)
	if marker := n.get("format"); marker != nil {
		found, _ := strconv.Atoi(marker.text) // only a number is a version
		if err := drift.CheckVersion(found, 1); err != nil {
			return fmt.Errorf("%s: %w", catalogFile, err)
		}
	}
	return nil
}
