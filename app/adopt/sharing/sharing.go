// Package sharing merges the roles of an adopted host into the similar roles of other hosts. What
// differs between the hosts becomes a variable, and a merge is made only if every host renders the
// same resources afterwards.
package sharing

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/engine/catalog"
	"gyrum.ai/engine/plugin"
	"gyrum.ai/internal/record/manualedit"
)

// Host is an adopted host, whose new roles are in the catalog under names of their own.
type Host struct {
	Name string
	// Catalog is the catalog's directory, and Modules has its plugins.
	Catalog string
	Modules *plugin.Store
	// New has the roles that adopt has just written.
	New []string
	// IsConverted is set if they come from a playbook. Each is then shared only with a role that
	// comes from the same Ansible role.
	IsConverted bool
}

// Merge is a role of the host, in whose place it gets a role of other hosts.
type Merge struct {
	Own    string   `json:"own"`
	Shared string   `json:"shared"`
	Hosts  []string `json:"hosts"`
	// Differing has the ids of the resources in which the hosts differ.
	Differing []string `json:"differing,omitempty"`
	// LostComments are those of Own that Shared lacks, unless adopt has just written them.
	LostComments []string `json:"lost_comments,omitempty"`
}

// Offer is a proved change of the catalog.
type Offer struct {
	Merges []Merge
	// Apart says for each new role why it is not merged into the role with a similar name.
	Apart []string

	host Host
	// files lack Before if they are new, and After if they are deleted.
	files []manualedit.File
}

// Equal offers the existing roles that equal new ones, and so need no edit.
func (h Host) Equal() (*Offer, error) { return h.offer(true) }

// Similar offers the roles of other hosts that can take the place of roles which only this host
// has, also of those from an earlier adopt.
func (h Host) Similar() (*Offer, error) { return h.offer(false) }

var errUnequal = errors.New("the roles differ")

func (h Host) offer(onlyEqual bool) (*Offer, error) {
	offer := &Offer{host: h}
	pairs, err := h.pairs()
	if err != nil || len(pairs) == 0 {
		return offer, err
	}

	d, err := newDraft(h)
	if err != nil {
		return nil, err
	}
	defer d.close()

	for _, pair := range pairs {
		isNew := slices.Contains(h.New, pair.own)
		if onlyEqual && !isNew {
			continue
		}

		merge, err := d.mergeIntoOneOf(pair, onlyEqual)
		switch {
		case err == nil:
			offer.Merges = append(offer.Merges, merge)
		case isNew:
			offer.Apart = append(offer.Apart, err.Error())
		}
	}
	offer.files = d.changedFiles()
	return offer, nil
}

// pair is a role that only the adopted host has, with the roles of the same application that only
// other hosts have.
type pair struct {
	own    string
	others []string
}

// pairs returns the pairs in the order of the host's roles, so required roles come first.
func (h Host) pairs() (pairs []pair, err error) {
	c, err := h.open(h.Catalog)
	if err != nil {
		return nil, err
	}
	defer c.Close()

	hostsOf := hostsByRole(c)
	uses, _ := c.Effective(h.Name) // a host with errors shares nothing
	for _, use := range uses {
		isAdopted := slices.Contains(h.New, use.Name) || strings.HasSuffix(use.Name, "-"+discover.RoleName(h.Name))
		if !isAdopted || len(hostsOf[use.Name]) > 1 || c.InCUE(use.Name) {
			continue
		}

		others := slices.DeleteFunc(c.RoleNames(), func(other string) bool {
			isOfOthers := len(hostsOf[other]) > 0 && !slices.Contains(hostsOf[other], h.Name)
			return !isOfOthers || stem(other) != stem(use.Name) || c.InCUE(other)
		})
		if len(others) > 0 {
			pairs = append(pairs, pair{use.Name, others})
		}
	}
	return pairs, nil
}

// stem returns the part of a name that the roles of one application have in common on all hosts.
func stem(role string) string {
	first, _, _ := strings.Cut(role, "-")
	return first
}

// mergeIntoOneOf makes the first merge that can be proved. The error is about the first role.
func (d *draft) mergeIntoOneOf(p pair, onlyEqual bool) (merge Merge, first error) {
	for _, other := range p.others {
		merge, err := d.merge(p.own, other, onlyEqual)
		if err == nil {
			return merge, nil
		}
		first = cmp.Or(first, fmt.Errorf("the role %s stays apart from %s, because %w", p.own, other, err))
	}
	return Merge{}, first
}

// Revise changes merged roles so that each of their hosts gets from them what a catalog of its own
// declares for it. wanted has the directories of those catalogs by host. The ids must be the same.
func (h Host) Revise(roles []string, wanted map[string]string) error {
	plans := map[string]*catalog.HostPlan{}
	for host, dir := range wanted {
		c, err := h.open(dir)
		if err != nil {
			return err
		}
		defer c.Close()

		plan, found := c.Host(host)
		if plan == nil {
			return errors.New(found[0].String())
		}
		plans[host] = plan
	}

	d, err := newDraft(h)
	if err != nil {
		return err
	}
	defer d.close()

	if err := d.revise(roles, plans); err != nil {
		return fmt.Errorf("%s is unchanged, because %w", strings.Join(roles, " and "), err)
	}
	return (&Offer{host: h, files: d.changedFiles()}).Write()
}
