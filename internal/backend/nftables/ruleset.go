package nftables

import (
	"path"
	"strings"

	"gyrum.ai/internal/util/lazy"
)

var includeOrNo = lazy.Regexp(`\binclude\s*"([^"]*)"|"[^"]*"|#.*`)

// Includes returns the absolute patterns of the files that a script may include. nft looks for a relative name in dirs.
func Includes(script string, dirs []string) (patterns []string) {
	for _, m := range includeOrNo().FindAllStringSubmatch(script, -1) {
		switch name := m[1]; {
		case name == "":
		case path.IsAbs(name) || strings.HasPrefix(name, "./"): // a service runs in /
			patterns = append(patterns, path.Join("/", name))
		default:
			for _, dir := range dirs {
				patterns = append(patterns, path.Join("/", dir, name))
			}
		}
	}
	return patterns
}
