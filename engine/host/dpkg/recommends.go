package dpkg

import "slices"

// recommendsOf returns the Recommends setting of the first installation, and the index of the first one with another setting, or -1.
// apt has one setting for a whole transaction.
func recommendsOf(open []target) (setting string, other int) {
	if first := slices.IndexFunc(open, func(t target) bool { return !t.Absent }); first >= 0 {
		setting = open[first].Recommends
	}
	return setting, slices.IndexFunc(open, func(t target) bool { return !t.Absent && t.Recommends != setting })
}
