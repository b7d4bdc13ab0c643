package permissions

import (
	"cmp"
	"fmt"
	"path"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/effect/access"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/system/livestate"
)

// Host is the machine that has the path of an ACL.
type Host struct {
	livestate.Host
	Disk  fsys.ReadFS
	Names access.Names
	// Users returns the local users for whom a named entry stands.
	Users func(Entry) ([]access.User, error)
	// Declares reports whether the catalog declares the mode or the ACL of a path.
	Declares func(path string) bool
}

// Warnings returns the reasons why the ACL of a resource misses its purpose. isSet is false if an action has yet to set it.
func (h Host) Warnings(res *drift.Resource, isSet bool) (all []drift.Reason) {
	p := path.Clean(res.Text("path"))
	entries, defaults := Declared(res)
	add := func(why drift.Reason, err error) {
		if err != nil {
			text := "gyrum cannot tell whether the ACL has its effect: " + err.Error()
			why = drift.Reason{Code: drift.Uncertain, Text: text}
		}
		if why.Text != "" {
			all = append(all, why)
		}
	}
	if isSet {
		text, err := h.masked(entries, p)
		add(drift.Reason{Code: drift.ACLMasked, Text: text}, err)
	}
	for _, e := range entries {
		why, err := h.unreachable(e, p, isSet)
		add(why, err)
		if why.Text == "" && isSet {
			add(h.disregarded(e, p))
		}
	}
	for _, e := range defaults {
		isJudged := slices.ContainsFunc(entries, func(other Entry) bool { return other.Tag == e.Tag && other.Name == e.Name })
		if !isJudged {
			add(h.unreachable(e, p+"/.", isSet)) // what inherits the entry is inside
		}
	}
	add(drift.Reason{Code: drift.Overridden, Text: h.narrowGroup(entries, p)}, nil)
	return all
}

// unreachable returns a warning if none of the users to whom an entry grants something gets as far as a path. Before the action, it
// disregards an obstacle that the plan may remove.
func (h Host) unreachable(e Entry, p string, isSet bool) (why drift.Reason, err error) {
	if e.Name == "" || e.Grants == 0 {
		return why, nil
	}
	users, err := h.Users(e)
	if err != nil {
		return why, err
	}

	for _, u := range slices.Backward(users) {
		o, err := access.Find(h.Disk, u, p, access.Reach)
		if err != nil || o == nil || o.Missing || !isSet && h.Declares(o.Path) {
			return drift.Reason{}, err
		}

		passage := Entry{e.Tag, e.Name, access.Execute}
		why.Code = "path-unreachable"
		remedy := fmt.Sprintf("run setfacl -m %s %s", passage, o.Path)
		if h.Declares(o.Path) {
			why.Code = drift.Overruled
			remedy = fmt.Sprintf("give that directory an acl with %s", passage)
		}
		why.Text = fmt.Sprintf("%s has no effect, because %s cannot enter a directory on the way: %s; %s",
			e, u.Name, o.Describe(h.Names), remedy)
	}
	return why, nil
}

// disregarded returns a warning if the kernel decides about a named user without the user's entry.
func (h Host) disregarded(e Entry, p string) (why drift.Reason, err error) {
	if e.Tag != "user" || e.Name == "" {
		return why, nil
	}
	users, err := h.Users(e)
	if err != nil || len(users) == 0 || users[0].UID == 0 {
		return why, err
	}
	u := users[0]
	stat, err := h.Tree().Stat(p)
	if err != nil || !stat.Exists {
		return why, err
	}

	why.Code = drift.Overridden
	owner := h.Owner(p)
	if owner != nil && cmp.Or(owner.Text("mode"), "keep") != "keep" {
		why.Code = drift.Overruled
	}

	ofOwner := access.Permission(stat.Mode >> 6 & 7)
	switch {
	case stat.UID == u.UID && ofOwner != e.Grants:
		why.Text = fmt.Sprintf("%s has no effect, because %s owns the path "+
			"and gets the owner's digit of the mode %04o; remove the entry, or change the mode", e, u.Name, stat.Mode)
		if e.Grants&^ofOwner&^access.Execute == 0 { // setfacl -R leaves such entries, and the owner lacks nothing
			why.Code = drift.Uncertain
		}
	case stat.UID != u.UID && stat.Mode&0o070 == 0 && access.Permission(stat.Mode&7)&^e.Grants != 0 &&
		!slices.Contains(u.GIDs, stat.GID):
		why.Text = fmt.Sprintf("%s denies nothing, because the kernel disregards an ACL "+
			"while the group's digit of the mode is 0; change the mode %04o to %04o",
			e, stat.Mode, stat.Mode|stat.Mode&7<<3)
	}
	return why, nil
}

// narrowGroup returns a warning if the owning group lacks what the declared mode would give it on a new host.
func (h Host) narrowGroup(entries List, p string) string {
	owner := h.Owner(p)
	_, isDeclared := entries.unnamed("group")
	if owner == nil || isDeclared || len(entries) == 0 {
		return ""
	}
	digit, isMode := groupDigit(owner.Text("mode"))
	acl, err := h.Tree().ACL(p)
	has, isExtended := access.OfOwningGroup(acl)
	if err != nil || !isMode || !isExtended || digit&^has == 0 { // the resource reports a path that cannot be read
		return ""
	}
	kept := Entry{Tag: "group", Grants: has}
	return fmt.Sprintf("the mode %s does not apply to the owning group, which keeps %s; add %s or %s to entries",
		owner.Text("mode"), kept, Entry{Tag: "group", Grants: digit}, kept)
}
