package adopt

import (
	"fmt"
	"os"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/catalog/lint"
	"gyrum.ai/internal/system/machine"
)

// StoreFacts writes a machine's facts into the host record with the given file name, and reports whether that changed it.
func StoreFacts(root *os.Root, name string, facts machine.Facts) (changed bool, err error) {
	const plain = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	for _, word := range []string{facts.Arch, facts.OS.ID, facts.OS.Version, facts.OS.Codename} {
		if strings.Trim(word, plain) != "" { // it may come from another host, and must not add fields
			return false, fmt.Errorf("%s was not changed, because %.80q is not an architecture or a release; write the field machine by hand", name, word)
		}
	}
	raw, err := root.ReadFile(name)
	if err != nil {
		return false, err
	}
	info, err := root.Stat(name)
	if err != nil {
		return false, err
	}
	written, err := catalog.SetFields(raw, facts.YAML())
	if err != nil {
		return false, fmt.Errorf("%s was not changed: %w; add this by hand:\n%s", name, err, facts.YAML())
	}
	if string(written) == string(raw) {
		return false, nil
	}
	return true, lint.Replace(root, name, written, info.Mode().Perm())
}
