package permissions

import (
	"fmt"
	"path"
	"slices"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/host/fsys"
	"gyrum.ai/engine/internal/backend/livestate"
	"gyrum.ai/engine/internal/effect/access"
	"gyrum.ai/internal/problem"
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
	add := func(code, text string, err error) {
		if err != nil {
			code = problem.Uncertain
			text = "gyrum cannot tell whether the ACL has its effect: " + err.Error()
		}
		if text != "" {
			all = append(all, drift.Reason{Code: code, Text: text})
		}
	}
	if isSet {
		text, err := h.masked(entries, p)
		add(problem.ACLMasked, text, err)
	}
	for _, e := range entries {
		text, err := h.unreachable(e, p, isSet)
		add("path-unreachable", text, err)
		if text == "" && isSet {
			text, err = h.disregarded(e, p)
			add("overridden", text, err)
		}
	}
	for _, e := range defaults {
		isJudged := slices.ContainsFunc(entries, func(other Entry) bool { return other.Tag == e.Tag && other.Name == e.Name })
		if !isJudged {
			text, err := h.unreachable(e, p+"/.", isSet) // what inherits the entry is inside
			add("path-unreachable", text, err)
		}
	}
	add("overridden", h.narrowGroup(entries, p), nil)
	return all
}

// unreachable returns a warning if none of the users to whom an entry grants something gets as far as a path. Before the action, it
// disregards an obstacle that the plan may remove.
func (h Host) unreachable(e Entry, p string, isSet bool) (string, error) {
	if e.Name == "" || e.Grants == 0 {
		return "", nil
	}
	users, err := h.Users(e)
	if err != nil {
		return "", err
	}
	text := ""
	for _, u := range slices.Backward(users) {
		o, err := access.Find(h.Disk, u, p, access.Reach)
		if err != nil || o == nil || o.Missing || !isSet && h.Declares(o.Path) {
			return "", err
		}
		text = fmt.Sprintf("%s has no effect, because %s cannot enter a directory on the way: %s; give that directory an acl with %s",
			e, u.Name, o.Describe(h.Names), Entry{e.Tag, e.Name, access.Execute})
	}
	return text, nil
}

// disregarded returns a warning if the kernel decides about a named user without the user's entry.
func (h Host) disregarded(e Entry, p string) (string, error) {
	if e.Tag != "user" || e.Name == "" {
		return "", nil
	}
	users, err := h.Users(e)
	if err != nil || len(users) == 0 || users[0].UID == 0 {
		return "", err
	}
	u := users[0]
	stat, err := h.Tree().Stat(p)
	if err != nil || !stat.Exists {
		return "", err
	}
	if stat.UID == u.UID {
		if access.Permission(stat.Mode>>6&7) == e.Grants {
			return "", nil
		}
		return fmt.Sprintf("%s has no effect, because %s owns the path and gets the owner's digit of the mode %04o; remove the entry, or change the mode", e, u.Name, stat.Mode), nil
	}
	if stat.Mode&0o070 == 0 && access.Permission(stat.Mode&7)&^e.Grants != 0 && !slices.Contains(u.GIDs, stat.GID) {
		return fmt.Sprintf("%s denies nothing, because the kernel disregards an ACL while the group's digit of the mode is 0; change the mode %04o", e, stat.Mode), nil
	}
	return "", nil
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
