package ansiblerun

import "gyrum.ai/app/rehearse/hostscan"

// isMadeWithUser reports whether a user task has created a directory, as a home or a parent of one.
// Such a directory stays at that task if a later one changes it, because the tasks between need it.
func (d *deriver) isMadeWithUser(path string) bool {
	h := d.paths[path]
	if h == nil || len(h.managers) == 0 {
		return false
	}

	first := h.managers[0]
	_, changed := first.Files[path]
	return first.is("user") && changed
}

// placeOfOwners returns the first place at which both the owner and the group of an entry exist.
func (d *deriver) placeOfOwners(e hostscan.Entry) int {
	owner, group := d.State.Owners(e)
	at := 0
	for _, s := range d.Steps {
		if earlier, changed := s.Changes.Users[owner]; changed && earlier.Name == "" {
			at = d.place(s)
		}
		if earlier, changed := s.Changes.Groups[group]; changed && earlier.Name == "" {
			at = d.place(s)
		}
	}
	return at
}

// placeAfterHomes moves SSH keys and the commands of fillHome behind a new home that has to wait
// for its owner, its group or its parent.
func (d *deriver) placeAfterHomes() {
	for _, it := range d.items {
		needsHome := it.Type == "ssh_key" || it.Type == "command" && it.steps[0].is("user")
		path := d.State.Facts.Users[it.Text("user")].Home
		home := d.byID["directory:"+path]
		if needsHome && home != nil && d.isMadeWithUser(path) {
			it.at = max(it.at, home.at)
		}
	}
}
