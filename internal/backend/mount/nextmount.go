package mount

import (
	"path"
	"strings"

	"gyrum.ai/internal/util/subpath"
)

// warnOfNextMount warns if the next boot would show other files at the mount point than the user can expect.
func (p *point) warnOfNextMount() error {
	if p.hidesAtBoot && !p.BootDiffers && !p.force {
		if s, _ := p.r.Tree().Stat(p.path); s.Empty != nil && !*s.Empty { // only for a warning
			p.warn("the boot will hide the files that are now in " + p.path + "; move them away, or add force: true")
		}
	}
	staysMounted := p.live != nil && p.now != nil && (p.Action == "" || p.Action == actRemount)
	if !staysMounted || !parseOptions(p.now.Options).has("rbind") {
		return nil
	}
	_, source, err := p.r.Tree().Follow(p.now.sourceFile())
	if err != nil {
		return err
	}
	for _, m := range p.table {
		if m.path == source || !subpath.Within(m.path, source) || subpath.Within(m.path, p.path) {
			continue
		}
		if mirror := path.Join(p.path, strings.TrimPrefix(m.path, source)); p.table.at(mirror) == nil {
			p.warn("rbind is not in effect: " + m.path + " is missing below it; unmount " + p.path + " and apply again, or reboot")
		}
	}
	return nil
}
