package manifest

import "gyrum.ai/internal/drift"

// wholeFileID returns the id by which inputs can name all parts of the file that a line or a setting is in, and "" for other resources.
func wholeFileID(r *drift.Resource) string {
	if !r.Traits().Shared {
		return ""
	}
	_, p := r.Owned()
	return cleanID("file:" + p)
}

// partsByFile returns the ids of the lines and settings of each file that no resource declares, by the id that such a resource would have.
func partsByFile(resources []drift.Resource) map[string][]string {
	parts := map[string][]string{}
	for i := range resources {
		if file := wholeFileID(&resources[i]); file != "" {
			parts[file] = append(parts[file], resources[i].ID)
		}
	}
	for i := range resources {
		delete(parts, resources[i].ID)
	}
	return parts
}

// withParts replaces each file in a list of ids by its parts, if it has any.
func withParts(ids []string, parts map[string][]string) (all []string) {
	for _, id := range ids {
		if parts[id] == nil {
			all = append(all, id)
		}
		all = append(all, parts[id]...)
	}
	return all
}
