package secrets

import (
	"fmt"
	"slices"

	"gyrum.ai/app/protocol/invite"
	"gyrum.ai/app/protocol/signature"
	"gyrum.ai/engine/catalog"
)

// EnsurePerson pins the caller's key if nobody could read the secrets otherwise.
func (v *Vault) EnsurePerson(user string) error {
	if len(v.People) > 0 {
		return nil
	}
	id, err := v.identity()
	if err != nil {
		return err
	}
	v.Notes = append(v.Notes, PinnedNote)
	return v.Pin(id.As(user))
}

// Learn pins the key that a hub offers for a host, if an approver's invitation vouches for it. It never replaces a pinned key.
func (v *Vault) Learn(host Recipient, offered *invite.Recipient, hub string, signers signature.Signers) error {
	if offered == nil || offered.Age == host.Key {
		return nil
	}
	if host.Key != "" {
		return fmt.Errorf("%s pins another: either the machine was replaced or the hub is compromised", RecipientsFile)
	}
	inviter, err := offered.Verify(hub, host.Name, signers)
	if err != nil {
		return err
	}
	host.Key, v.Notes = offered.Age, append(v.Notes, fmt.Sprintf("pinned the key of %s, invited by %s", host.Name, inviter))
	return v.Pin(host)
}

// FindUsers records who uses which file, and returns the kind of each host record. With findings, the users are unknown.
func (v *Vault) FindUsers(c *catalog.Catalog) (kinds map[string]string, wrong []catalog.Finding) {
	kinds = map[string]string{}
	c.Plans(func(name string, plan *catalog.HostPlan, found []catalog.Finding) {
		if plan == nil {
			wrong = append(wrong, found...)
			return
		}
		if kinds[name] = Host; plan.IsPool() {
			kinds[name] = Pool
		}
		for _, r := range plan.Resources {
			if len(r.Secrets) > 0 {
				v.resources = append(v.resources, r)
			}
			for _, ref := range r.Secrets {
				if ref.Provider == "age" {
					v.Use(ref.Name, kinds[name], name)
				}
			}
		}
	})
	return kinds, wrong
}

// Sealed is what gyrum secret prints about a file.
type Sealed struct {
	File    string   `json:"file"`
	Changed bool     `json:"changed"`
	People  []string `json:"people"`
	// Hosts can read the file. Missing are those that use it and whose key is unknown.
	Hosts   []string `json:"hosts"`
	Missing []string `json:"missing,omitempty"`
}

// Describe returns who can read a file.
func (v *Vault) Describe(file string, changed bool) Sealed {
	s := Sealed{File: file, Changed: changed, Hosts: []string{}}
	for _, u := range slices.Concat(v.People, v.Users(file)) {
		switch {
		case u.Kind == Person:
			s.People = append(s.People, u.Name)
		case u.Key == "":
			s.Missing = append(s.Missing, u.Name)
		default:
			s.Hosts = append(s.Hosts, u.Name)
		}
	}
	return s
}
