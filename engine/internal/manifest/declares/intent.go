package declares

import (
	"bytes"
	"path"
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/internal/lazy"
)

var setAside = lazy.Regexp(`^(\.|README)|~$`,
	`\.(disabled?|off|bak|old|orig|save|dist|example|sample|template|(dpkg|ucf)-\w+|[\d-]{6,})$`)

// IsSetAside reports whether a file's name shows that it is for people, a copy, or switched off.
func IsSetAside(file string) bool { return setAside().MatchString(path.Base(file)) }

// Writes reports whether one of some resources puts a text into one of some files.
func Writes(resources []*drift.Resource, text string, files ...string) bool {
	return slices.ContainsFunc(resources, func(res *drift.Resource) bool {
		if Absent(res) || !slices.Contains(files, FilePath(res)) {
			return false
		}
		if res.Content == nil || res.Content.Open == nil {
			return bytes.Contains(res.Declared, []byte(text))
		}

		content, err := res.Content.Open()
		return err == nil && bytes.Contains(content, []byte(text))
	})
}
