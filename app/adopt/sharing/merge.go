package sharing

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"gyrum.ai/engine/catalog"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/manifest/document"
)

// merge gives the host a role of other hosts in place of its own, if that can be proved.
func (d *draft) merge(ownName, sharedName string, onlyEqual bool) (Merge, error) {
	merge := Merge{Own: ownName, Shared: sharedName, Hosts: d.now.hostsOf[sharedName]}
	plan := d.now.plans[d.host.Name]
	if plan == nil || slices.Contains(merge.Hosts, d.host.Name) {
		return merge, errors.New("the host has errors, or has that role already")
	}

	own, err := d.manifest(ownName)
	if err != nil {
		return merge, err
	}
	next := changes{}
	u, err := d.newUnifier(sharedName, next)
	if err == nil {
		err = u.join(d.host.Name, plan.Items(ownName))
	}
	if err != nil {
		return merge, err
	}
	merge.LostComments, err = d.compare(own, u.role)
	if err != nil {
		return merge, err
	}

	hasRole := func(name string) bool { return slices.Contains(d.now.hostsOf[name], d.host.Name) }
	if err := u.rewrite(hasRole); err != nil {
		return merge, err
	}
	if u.perHostFiles*3 > u.allFiles {
		return merge, fmt.Errorf("more than a few words differ in %d of %d files", u.perHostFiles, u.allFiles)
	}
	if onlyEqual && (len(next) > 0 || bytes.Contains(own.raw, []byte("secret_ref"))) {
		return merge, errUnequal
	}
	merge.Differing = u.differing

	if err := d.replaceRole(own, sharedName, next); err != nil {
		return merge, err
	}
	return merge, d.try(next, func(after *rendering) error {
		if err := d.now.proveSame(after, map[string]*catalog.HostPlan{d.host.Name: plan}); err != nil {
			return err
		}
		return proveOrder(plan, after.plans[d.host.Name], ownName, sharedName)
	})
}

// revise gives the hosts of some merged roles what their plans have for those.
func (d *draft) revise(roles []string, wanted map[string]*catalog.HostPlan) error {
	next := changes{}
	for _, name := range roles {
		u, err := d.newUnifier(name, next)
		if err != nil {
			return err
		}

		for i, host := range u.hosts {
			if wanted[host] == nil {
				return fmt.Errorf("%s has returned nothing for it", host)
			}
			if u.items[i], err = inOrderOf(u.items[i], host, wanted[host].Items(name), host); err != nil {
				return err
			}
		}
		if err := u.rewrite(func(string) bool { return true }); err != nil {
			return err
		}
	}
	return d.try(next, func(after *rendering) error { return d.now.proveSame(after, wanted) })
}

// mayDiffer has the fields of a role that a merge need not find equal.
var mayDiffer = []string{"role", "version", "description", "requires", "values", "constraints", "resources"}

// compare returns an error if a merge would lose something that the host's role has besides its
// resources. It returns the comments that a person may have written, and that the other role lacks.
func (d *draft) compare(own, shared *manifest) (lost []string, err error) {
	switch {
	case d.isWrittenByPerson(own, false):
		return nil, fmt.Errorf("somebody has given %s values, templates or loops", own.name)
	case d.host.IsConverted && own.origin() != shared.origin():
		return nil, errors.New("that role has another origin")
	case !document.Equal(own.root.Without(mayDiffer...), shared.root.Without(mayDiffer...)):
		return nil, errors.New("they differ in a field besides their resources")
	}

	for _, file := range d.files(own)[1:] {
		isSource := func(res drift.Resource) bool { return res.Content != nil && res.Content.Source == file }
		if !slices.ContainsFunc(d.now.plans[d.host.Name].Resources, isSource) {
			return nil, fmt.Errorf("no resource uses %s, which would be lost", file)
		}
	}

	known := shared.comments()
	for _, comment := range own.comments() {
		switch {
		case slices.Contains(known, comment):
		case strings.Contains(comment, "lint:allow"):
			return nil, fmt.Errorf("only %s has the comment %q", own.name, comment)
		case !slices.Contains(d.host.New, own.name):
			lost = append(lost, comment)
		}
	}
	return lost, nil
}

// replaceRole deletes a role of the host, and names another one wherever that was named.
func (d *draft) replaceRole(own *manifest, shared string, next changes) error {
	rename := func(field string) func(*document.Node) error {
		return func(root *document.Node) error {
			for n := range cmp.Or(root.Get(field), &document.Node{}).All() {
				if n.Text == own.name {
					*n = *document.StringNode(shared)
				}
			}
			return nil
		}
	}

	err := d.edit(next, "hosts/"+d.host.Name+".yaml", rename("roles"))
	for _, use := range d.now.plans[d.host.Name].Roles {
		role := d.now.catalog.Role(use.Name)
		if role == nil || !slices.Contains(role.Requires, own.name) {
			continue
		}

		err = errors.Join(err, d.edit(next, role.File, rename("requires")))
		if !slices.Contains(d.host.New, use.Name) {
			err = errors.Join(err, d.raiseVersion(role.File, next))
		}
	}

	settings := catalog.Locate(d.now.catalog.Files(), "catalog.yaml")
	if bytes.Contains(d.read(settings), []byte(own.name)) {
		err = errors.Join(err, d.edit(next, settings, func(root *document.Node) error {
			isOwn := func(n *document.Node) bool { return n.Text == own.name }
			if listed := root.Get("roles"); listed != nil {
				listed.Items = slices.DeleteFunc(listed.Items, isOwn)
			}
			return nil
		}))
	}

	for _, name := range d.files(own) {
		next[name] = nil
	}
	return err
}

// raiseVersion raises the version of a changed role once, as lint demands.
func (d *draft) raiseVersion(file string, next changes) error {
	if _, isRaised := d.originals[file]; isRaised {
		return nil
	}

	return d.edit(next, file, func(root *document.Node) error {
		version := root.Get("version")
		if version == nil {
			return nil
		}
		number, err := document.Integer(version.Text)
		version.Text = fmt.Sprint(number + 1)
		return err
	})
}
