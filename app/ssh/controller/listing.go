package controller

import (
	"maps"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/app/ssh/remote"
)

// listsInstances reports whether a request is for adopt, a dry run or a comparison.
func listsInstances(r *remote.Request) bool {
	compares := slices.ContainsFunc(r.Args, func(argument string) bool { return strings.HasPrefix(argument, "--compare") })
	return r.Kind == remote.Adopt || compares || len(r.Command) > 0
}

// attachListingTypes adds the custom types that can find instances on a host that declares none of them, if the request needs them.
func (c *Controller) attachListingTypes(r *remote.Request) error {
	if !listsInstances(r) {
		return nil
	}
	files, err := hostscan.CustomTypeFiles(c.Catalog)
	if err != nil || len(files) == 0 {
		return err
	}
	maps.Copy(files, r.Files)
	r.Files = files
	return nil
}
