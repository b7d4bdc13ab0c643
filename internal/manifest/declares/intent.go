package declares

import (
	"bytes"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/util/lazy"
)

var setAside = lazy.Regexp(`^(\.|README)|~$`, `\.conf[._-](disabled?|bak|bkp|backup|old|orig)\d*$`,
	`\.(disabled?|off|bak|old|orig|save|dist|example|sample|template|(dpkg|ucf)-\w+|[\d-]{6,})$`)

// IsSetAside reports whether a file's name shows that it is for people, a copy, or switched off.
func IsSetAside(file string) bool { return setAside().MatchString(path.Base(file)) }

// Writes reports whether one of some resources puts a text into one of some files.
func Writes(resources []*drift.Resource, text string, files ...string) bool {
	return slices.ContainsFunc(resources, func(res *drift.Resource) bool {
		return slices.Contains(files, FilePath(res)) && bytes.Contains(writtenBy(res), []byte(text))
	})
}

// writtenBy returns the content of a resource, or else its declaration, which has its lines.
func writtenBy(res *drift.Resource) []byte {
	if Absent(res) {
		return nil
	}
	if res.Content == nil || res.Content.Open == nil {
		return res.Declared
	}

	content, _ := res.Content.Open() // its observation reports an error
	return content
}

var (
	moduleFile = lazy.Regexp(`/(modprobe|modules-load)\.d/|^/etc/(modules$|default/grub)`)
	moduleName = lazy.Regexp(`\\n|[\w-]+`) // a declaration has its line breaks as in JSON
)

// ConfiguresModule reports whether one of some resources names a kernel module in a file that loads
// it or gives it options. The module's name has underscores.
func ConfiguresModule(resources []drift.Resource, module string) bool {
	isModule := func(word string) bool { return strings.ReplaceAll(word, "-", "_") == module }
	return slices.ContainsFunc(resources, func(res drift.Resource) bool {
		return moduleFile().MatchString(FilePath(&res)) &&
			slices.ContainsFunc(moduleName().FindAllString(string(writtenBy(&res)), -1), isModule)
	})
}
