package fleet

import (
	"slices"

	"gyrum.ai/app/protocol/message"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/util/compat"
)

// version returns the version of gyrum that made the report, without the part that names a build.
func (r *Found) version() string { return compat.OfProgram(r.Gyrum) }

// neverChecked reports whether the host's heartbeats show that it has not been able to check itself since it joined. Its version is
// unknown then: a stored report is from the machine that it has replaced.
func (h *Host) neverChecked() bool { return h.announced == 0 && h.cannotCheck != "" }

// versionNote returns what the versions of gyrum explain about a host that does not follow its
// release, or "".
func (h *Host) versionNote() string {
	if h.Release == nil {
		return ""
	}
	if h.neverChecked() {
		if h.needs == "" {
			return ""
		}
		return "it has not checked its catalog yet, which needs gyrum " + h.needs + " or later: " + h.cannotCheck
	}

	r := h.Found
	if r == nil || r.Problem == "" {
		return ""
	}
	if compat.Before(r.version(), h.needs) {
		return compat.Refusal(h.needs, r.Gyrum)
	}

	hasRefused := r.Failed.IsZero() && r.Digest != h.Digest
	if hasRefused && compat.Before(r.version(), compat.Current) {
		return "its gyrum " + r.Gyrum + " is older than the hub's " + compat.Current + ": " + r.Problem
	}
	return ""
}

// ChangesOf returns the changes in a host's report. Those of a host that is too old are blocked, so
// that no approval includes it, whichever version the approver has.
func ChangesOf(r *message.Report) []view.Change {
	if !compat.IsOutdated(r.Gyrum) {
		return view.ChangesOf(r)
	}

	blocked := *r
	blocked.Items = slices.Clone(r.Items)
	blocked.Changes = nil
	for i := range blocked.Items {
		item := &blocked.Items[i]
		if r.Changes[item.Resource.ID] != "" {
			item.Blocked = "gyrum is too old for this hub; upgrade it on the host to " + compat.Oldest + " or later"
		}
	}
	return view.ChangesOf(&blocked)
}

// Versions returns the names of the hosts that have reported, by their version of gyrum.
func (f *Fleet) Versions() map[string][]string {
	f.mu.RLock()
	defer f.mu.RUnlock()
	hosts := map[string][]string{}
	for _, h := range f.order {
		if h.Found != nil && !h.neverChecked() {
			version := h.Found.version()
			hosts[version] = append(hosts[version], h.Name)
		}
	}
	return hosts
}
