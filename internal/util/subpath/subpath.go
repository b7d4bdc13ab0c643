// Package subpath decides whether one path lies in another. It compares only the text, so both paths must be clean, and it does not
// follow symbolic links.
package subpath

import "strings"

// Within reports whether path is dir or below it. Every absolute path is within "/". An empty string is no path, so it neither
// contains a path nor is within one.
func Within(path, dir string) bool {
	return Below(path, dir) || (path != "" && path == dir)
}

// Below reports whether path is within dir, and is not dir itself.
func Below(path, dir string) bool {
	rest, hasPrefix := strings.CutPrefix(path, dir)
	if !hasPrefix || rest == "" || dir == "" {
		return false
	}
	return dir == "/" || rest[0] == '/'
}
