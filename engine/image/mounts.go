package image

import (
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
)

// mountPoints returns the paths at which the booted host is to mount something.
func mountPoints(all []drift.Resource) (points []string) {
	for i := range all {
		if r := &all[i]; livestate.IsMount(r) && r.Text("state") != "absent" && r.Text("path") != "/" {
			points = append(points, r.Text("path"))
		}
	}
	return points
}

// onMount reports whether a mount would hide a path of the image.
func onMount(path string, points []string) bool {
	return slices.ContainsFunc(points, func(at string) bool { return strings.HasPrefix(path+"/", at+"/") })
}
