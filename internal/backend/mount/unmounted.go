package mount

import (
	"path"
	"slices"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/subpath"
)

// BeneathUnmounted returns the resources whose actions would write beneath an undeclared entry of /etc/fstab that is not mounted, and why
// they must not. It is for an undo, which only an entry that is known to be unmounted may stop.
func BeneathUnmounted(h Host, actions map[string]drift.Verb) (ids []string, why string) {
	fstab, err := h.ReadSettings(mounttab.Fstab)
	if err != nil {
		return nil, ""
	}
	entries, _ := mounttab.ParseFstab(string(fstab)) // a malformed line does not hide the others
	table, err := h.MountTable()
	if err != nil {
		return nil, ""
	}
	mounts, _ := mounttab.ParseInfo(table) // nor does one of the kernel
	for _, entry := range entries {
		mounted := slices.ContainsFunc(mounts, func(m mounttab.Mount) bool { return m.Path == entry.Path || m.Path == h.RealPath(entry.Path) })
		declared := slices.ContainsFunc(h.Resources(), func(res *drift.Resource) bool { return livestate.IsMount(res) && declares.Path(res) == entry.Path })
		if mounted || declared || !path.IsAbs(entry.Path) || entry.Path == "/" {
			continue
		}
		for _, res := range h.Resources() {
			at := declares.Path(res)
			if actions[res.ID] == drift.Write && at != entry.Path && path.IsAbs(at) && subpath.Within(h.RealPath(at), entry.Path) {
				ids = append(ids, res.ID)
				why = "it would write beneath " + entry.Path + ", which /etc/fstab lists and which is not mounted; mount it first"
			}
		}
	}
	return ids, why
}
