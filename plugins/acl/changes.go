package acl

import "gyrum.ai/plugins/guest"

// entryChanges describes the entries that go, come and change, as in -user:ann:r-x and +group:adm:r--. Each gets the prefix.
func entryChanges(prefix string, have, wanted list) []guest.Change {
	var changes []guest.Change
	for _, e := range have.named() {
		if !wanted.has(e.key()) {
			changes = append(changes, guest.Change{What: "-" + prefix + e.String()})
		}
	}
	for _, e := range wanted {
		old := entry{tag: e.tag, name: e.name, permissions: have.permissionsOf(e.key())}
		switch {
		case old.permissions == "":
			changes = append(changes, guest.Change{What: "+" + prefix + e.String()})
		case old != e:
			changes = append(changes, guest.Change{From: prefix + old.String(), To: prefix + e.String()})
		}
	}
	return changes
}

// accessChanges describes the change of an access ACL. One that is cleared also loses its mask.
func accessChanges(have, wanted list, isCleared bool) []guest.Change {
	changes := entryChanges("", have, wanted)
	if isCleared && have.isExtended() {
		changes = append(changes, guest.Change{What: "-mask::" + have.permissionsOf("mask:")})
	}
	return changes
}

// defaultChanges describes the change of a default ACL.
func defaultChanges(have, wanted list) []guest.Change {
	changes := entryChanges("default:", have, wanted)
	switch {
	case len(wanted) == 0 && len(have) > 0:
		return append(changes, guest.Change{What: "remove the default ACL"})
	case have.masked() != "" && !wanted.has("mask:"):
		return append(changes, guest.Change{What: "recalculate the default mask"})
	}
	return changes
}
