package discover

import (
	"slices"

	"gyrum.ai/internal/format/unitfile"
)

// denials are the settings of a unit that only take access away. ReadOnlyPaths is none of them,
// because a service often names its own configuration there.
var denials = []string{"InaccessiblePaths", "InaccessibleDirectories", "NoExecPaths", "TemporaryFileSystem"}

// splitDenials separates those settings from the rest of a file. Only a unit's file has any.
func splitDenials(path, text string) (rest, denied string) {
	if !unitFile().MatchString(path) && !unitfile.Quadlet(path) {
		return text, ""
	}

	for _, s := range unitfile.Parse(path, []byte(text)) {
		if slices.Contains(denials, s.Key) {
			denied += s.String() + "\n"
		} else {
			rest += s.String() + "\n"
		}
	}
	if denied == "" { // a file with such a name may have another syntax
		return text, ""
	}
	return rest, denied
}
