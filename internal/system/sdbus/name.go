package sdbus

import (
	"strings"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/record/fault"
)

// CheckName returns an error if a unit name is invalid.
func CheckName(name string) error {
	if !unitfile.IsUnit(name) {
		return fault.New(fault.Invalid, "%q is not a unit name: write it whole, with its suffix, such as ssh.service", name)
	}
	return nil
}

// IsTemplate reports whether a name is that of a template. A template has no instance and cannot run.
func IsTemplate(name string) bool {
	i := strings.IndexByte(name, '@')
	return i >= 0 && i+1 == strings.LastIndexByte(name, '.')
}
