package main

import (
	"fmt"
	"os"
	"strings"

	"gyrum.ai/app/author/starter"
	"gyrum.ai/app/ui/text"
	"gyrum.ai/engine/catalog"
)

// takenError explains how to replace the catalog's own roles that have the names of some library roles. err is that of starter.AddRoles.
func takenError(roles []starter.Role, err error) error {
	var taken []string
	for _, r := range roles {
		if strings.Contains(err.Error(), "host-roles/"+r.Name+".yaml") {
			taken = append(taken, r.Name)
		}
	}
	if len(taken) == 0 {
		return fmt.Errorf("%w; no role was added. Rename the catalog's own role, or move the files away", err)
	}
	return fmt.Errorf("%w; no role was added. The catalog has its own role %s, perhaps from adopt. To replace it, move host-roles/%s.yaml and "+
		"host-roles/%[3]s/ out of the catalog, run this command again, and carry their settings over into the values", err, strings.Join(taken, " and "), taken[0])
}

// noteRivals names the catalog's own roles that some new library roles have to replace.
func (p *program) noteRivals(root *os.Root, roles []starter.Role) {
	c, err := catalog.Open(p.flags.catalog)
	if err != nil {
		return // the next command reports it
	}
	defer c.Close()
	others, record := c.RoleNames(), "the host's record"
	if p.flags.host != "" {
		others, record = nil, catalog.Locate(root.FS(), "hosts/"+p.flags.host+".yaml")
		uses, _ := c.Effective(p.flags.host) // the record may still lack values
		for _, use := range uses {
			others = append(others, use.Name)
		}
	}
	for _, r := range roles {
		for _, rival := range r.Rivals(root, others) {
			p.say("warning: no host can have both %s and the catalog's role %s, which also declares %s. To replace %[2]s, carry its settings over into the "+
				"values of %[1]s, and remove it from %[4]s and from the requires of other roles", r.Name, rival.Role, text.Clean(rival.Resource), record)
		}
	}
}
