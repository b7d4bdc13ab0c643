package discover

import (
	"errors"
	"fmt"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/format/mounttab"
)

// fromInstaller lists the mount points that belong to the installation of a machine.
var fromInstaller = []string{"/", "/boot", "/boot/efi", "/boot/firmware", "/efi", "/usr", "/var", "/media/cdrom0", "/media/floppy0"}

func (m *Machine) fstab() []mounttab.Entry {
	text, _ := os.ReadFile(m.host.path(mounttab.Fstab)) // a container may have none
	entries, _ := mounttab.ParseFstab(string(text))     // the scan of the host reports a malformed line
	return slices.DeleteFunc(entries, func(e mounttab.Entry) bool { return e.Type == "swap" || !path.IsAbs(e.Path) })
}

// mounts declares the entries of /etc/fstab, unless the catalog declares that file.
func (p *proposal) mounts() {
	if slices.Contains(p.known.Paths, mounttab.Fstab) {
		return
	}
	for _, e := range p.m.fstab() {
		if slices.Contains(fromInstaller, e.Path) || e.Path == "/proc" && e.Options == "defaults" || p.has("mount:"+e.Path) {
			continue
		}
		r := p.role(roleMounts, mountsText)
		if x, err := p.m.mountResource(e.Path); err != nil {
			r.omit("mount:"+e.Path, Unsupported, err.Error())
		} else {
			p.add(r, x)
			for _, helper := range p.m.ownersOf("/sbin/mount." + e.Type) {
				r.needs = append(r.needs, helper.Name)
			}
		}
		// A blank host needs the directory of a bind mount.
		if source := path.Clean(e.Device); path.IsAbs(source) && strings.Contains(e.Options, "bind") && !p.m.brought(source) && !slices.Contains(p.known.Paths, source) {
			if _, dir, err := p.takeFolder(source); err == nil {
				p.add(r, dir[0])
			}
		}
	}
}

func (p *proposal) takeMount(at string) (*Role, []Resource, error) {
	x, err := p.m.mountResource(path.Clean(at))
	if err != nil {
		return nil, nil, fmt.Errorf("mount:%s cannot be adopted: %w", at, err)
	}
	return p.role(roleMounts, mountsText), []Resource{x}, nil
}

func (m *Machine) mountResource(at string) (Resource, error) {
	if m.isPrivate(mounttab.Fstab) {
		return Resource{}, fmt.Errorf("not every user may read %s; declare the mount by hand, or adopt file:%[1]s",
			mounttab.Fstab)
	}

	entries := slices.DeleteFunc(m.fstab(), func(e mounttab.Entry) bool { return e.Path != at })
	if len(entries) != 1 {
		return Resource{}, fmt.Errorf("%s has %d entries for it, and must have one", mounttab.Fstab, len(entries))
	}
	e := entries[0]
	x := NewResource("mount", "path", at)
	x.Set("device", e.Device)
	x.Set("fstype", e.Type)
	if e.Options != "defaults" {
		x.Set("options", e.Options)
	}
	if e.Pass != 0 {
		x.Set("pass", e.Pass)
	}
	if path.Dir(path.Dir(at)) != "/" {
		x.Set("parents", true)
	}
	if x.Invalid() != "" { // the reason could quote a password
		return Resource{}, errors.New("its entry has a password, or a value that the type mount does not accept")
	}
	if strings.Contains(e.Device, "=") || strings.HasPrefix(e.Device, "/dev/") {
		x.Comment = "The device may have another name on another machine."
	}
	return x, nil
}
