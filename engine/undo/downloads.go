package undo

import (
	"slices"
	"strings"

	"gyrum.ai/internal/history"
)

func (t *thing) isDownload() bool { return t.kind() == history.Download }

func (t *thing) isCheckout() bool { return t.kind() == history.Checkout }

// sharedPaths returns the resources that declared the mode or owners of tracked paths in a checkout, and that the run did not change.
// Without them, the checkout would give these paths its own.
func (t *thing) sharedPaths(things []*thing) (resources []map[string]any) {
	shared, _ := fieldsOf(t.Observed)["shared"].([]any)
	for _, element := range shared {
		r, _ := element.(map[string]any)
		if p, ok := r["path"].(string); ok && !slices.ContainsFunc(things, func(other *thing) bool { return other.place() == t.on.realPath(p) }) {
			resources = append(resources, r)
		}
	}
	return resources
}

// newArchives returns the paths of the downloads that did not exist before the run.
func newArchives(things []*thing) (paths []string) {
	for _, t := range things {
		if t.isDownload() && string(t.Observed) == "null" {
			paths = append(paths, t.place())
		}
	}
	return paths
}

// below reports whether the thing lies in one of the directories.
func (t *thing) below(dirs []string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool { return strings.HasPrefix(t.place(), dir+"/") })
}

// restoresBelow reports whether one of the resources declares that a path in a directory exists.
func restoresBelow(resources []map[string]any, dir string) bool {
	return slices.ContainsFunc(resources, func(r map[string]any) bool {
		p, _ := r["path"].(string)
		return r["state"] != "absent" && strings.HasPrefix(p, strings.TrimSuffix(dir, "/")+"/")
	})
}
