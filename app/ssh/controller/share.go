package controller

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"gyrum.ai/app/adopt"
	"gyrum.ai/app/adopt/sharing"
	"gyrum.ai/app/ssh/remote"
	"gyrum.ai/internal/util/tool"
	"gyrum.ai/internal/util/words"
)

func (c *Controller) sharingHost(name string, newRoles []string) sharing.Host {
	return sharing.Host{Name: name, Catalog: c.Catalog, Modules: c.Modules, New: newRoles}
}

// share gives an adopted host the roles of other hosts in place of its own: equal ones at once, and
// similar ones if the user agrees.
func (a *Adoption) share(c *Controller, h sharing.Host, result *adopt.Result) error {
	if a.Role == "" {
		equal, err := h.Equal()
		if err != nil {
			return err
		}
		if err := result.Share(equal); err != nil {
			return err
		}
	}

	if len(a.Things) > 0 {
		return nil // an offer is repeated by the same command, which would refuse them then
	}

	similar, err := h.Similar()
	if err != nil {
		return err
	}
	result.Notes = append(result.Notes, similar.Apart...)
	if len(similar.Merges) == 0 {
		return nil
	}

	isConfirmed, err := a.confirmSharing(c, similar)
	if err != nil {
		return err
	}
	if !isConfirmed {
		result.Offered, result.OnlyRole = similar.Merges, a.Role
		return nil
	}
	return result.Share(similar)
}

func (a *Adoption) confirmSharing(c *Controller, offer *sharing.Offer) (isConfirmed bool, err error) {
	c.atConsole(func() {
		if !c.JSON {
			offer.Print(c.Out, c.Style)
		}

		isConfirmed = a.AutoConfirm
		if !isConfirmed && c.Ask != nil {
			roles := words.Count(len(offer.Merges), "role")
			isConfirmed, err = c.Ask(c.ctx, "Each host keeps the same resources. Share "+roles+"?")
		}
	})
	return isConfirmed, err
}

// revisions has the merged roles in which --plain changes a file, and for each of their hosts the
// directory of a catalog with what it has returned.
type revisions struct {
	roles []string
	dirs  map[string]string
}

// revision returns the merged roles of a host that declare a file for --plain. A resource cannot be
// encrypted for only some hosts, so the command must name all hosts of such a role.
func (a *Adoption) revision(c *Controller, h *host) (revision remote.Revision, err error) {
	if !a.Plain {
		return revision, nil
	}

	for _, res := range h.declared.Resources {
		if !slices.Contains(a.Things, res.ID) {
			continue
		}
		manifest, _ := fs.ReadFile(c.catalog.Files(), "host-roles/"+res.Role+".yaml") // a role in CUE has none
		if !sharing.IsShared(manifest) {
			continue
		}

		if other := a.unnamedHostOf(c, res.Role); other != "" {
			return revision, fmt.Errorf("%s also has the role %s; read the file of each host, and run: %s --plain %s",
				other, res.Role, c.command("role:"+res.Role, "adopt"), tool.ShellQuote(res.ID))
		}
		revision.Roles = append(revision.Roles, res.Role)
	}

	if len(revision.Roles) > 0 {
		revision.Dir, err = os.MkdirTemp("", "gyrum-adopt-")
		a.revisions.roles, a.revisions.dirs[h.Name] = append(a.revisions.roles, revision.Roles...), revision.Dir
	}
	return revision, err
}

// unnamedHostOf returns a host of a role that the command does not name, or "".
func (a *Adoption) unnamedHostOf(c *Controller, role string) string {
	for _, name := range c.catalog.HostNames() {
		hasRole := slices.Contains(c.catalog.RolesOf(name), role) // the proof refuses a record with errors
		isNamed := slices.ContainsFunc(a.Destinations, func(destination string) bool {
			return c.recordOf(destination) == name
		})
		if hasRole && !isNamed {
			return name
		}
	}
	return ""
}

// write changes the merged roles, once all their hosts have answered.
func (r revisions) write(c *Controller) error {
	if len(r.roles) == 0 {
		return nil
	}

	err := c.sharingHost("", nil).Revise(slices.Compact(slices.Sorted(slices.Values(r.roles))), r.dirs)
	for _, dir := range r.dirs {
		err = errors.Join(err, os.RemoveAll(dir))
	}
	return err
}
