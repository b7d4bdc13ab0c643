package mount

import (
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/tool"
)

// deferToBoot takes away the action in the kernel from a resource with next_boot. The mount is pending from the apply that writes the
// entry until the next boot. A difference after that is an error, because another boot would not change it.
func (p *point) deferToBoot() error {
	if !p.nextBoot {
		return nil
	}
	if p.boot != nil && p.BootDiffers && p.boot.mountsAtBoot() && !p.holdsDeclared {
		if err := p.checkSource(*p.boot); err != nil {
			return err
		}
	}
	action, lacks := p.Action, p.Lacks
	p.Action, p.Lacks, p.AlsoChanges = "", "", ""
	switch action {
	case "":
		return nil
	case actMount:
		p.Pending = "the next boot mounts it"
	case actUnmount:
		p.Pending = "it stays mounted until the next boot"
	default:
		p.Pending = "the next boot mounts the declared file system in place of the present one"
		if lacks != "" {
			p.Pending = "the next boot sets " + lacks
		}
	}
	p.hidesAtBoot = action == actMount
	if p.BootDiffers || p.r.Undoing() {
		return nil
	}
	written, err := p.r.Readback(p.writtenRecord())
	if written.Input != livestate.Digest(p.bootID()) {
		p.Pending = ""
		p.Action, p.Lacks = action, lacks
		p.refuse("no apply has changed the entry since the boot, and yet the mount differs; see systemctl status %s, and reboot or remove next_boot",
			tool.ShellQuote(unitName(p.path)))
	}
	return err
}

// writtenRecord returns the name of the readback that has the boot in which an apply last wrote the entry.
func (p *point) writtenRecord() string { return "written " + p.path }

func (p *point) bootID() string {
	id, _ := p.r.ReadSettings("/proc/sys/kernel/random/boot_id") // without it, a warning only lasts longer
	return string(id)
}
