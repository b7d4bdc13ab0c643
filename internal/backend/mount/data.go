package mount

import (
	"fmt"
	"path"
	"slices"
	"strings"
)

// dataOf returns the options that the driver of the mounted file system gets of an entry.
func (p *point) dataOf(e Entry) []string { return p.dataFor(e, p.live) }

// dataFor returns the options that the driver of a mount gets of an entry, with the defaults of tmpfs.
func (p *point) dataFor(e Entry, m *mounted) []string {
	o := parseOptions(e.Options)
	if o.binds() {
		return nil // the kernel ignores them
	}
	var data []string
	if m.fstype == "tmpfs" && !slices.Contains(early, p.path) {
		data = []string{"size=50%", "mode=1777", "uid=0", "gid=0"}
	}
	for _, option := range o.data {
		data = append(data, p.withNumericOwner(option))
	}
	for _, option := range o.programs {
		if !m.remote() && slices.Contains(forHelpers, nameOf(option)) {
			data = append(data, option)
		}
	}
	if blocks, found := o.value("nr_blocks"); found && m.fstype == "tmpfs" { // the kernel reports a size
		data = slices.DeleteFunc(data, func(option string) bool { return nameOf(option) == "size" || nameOf(option) == "nr_blocks" })
		data = append(data, fmt.Sprintf("size=%.0f", p.memory.amount(blocks)*p.memory.page))
	}
	return data
}

// withNumericOwner replaces the name in uid= or gid= by its number, as mount(8) does before the kernel sees the option.
func (p *point) withNumericOwner(option string) string {
	name, account, _ := strings.Cut(option, "=")
	lookUp := p.r.UserID
	if name == "gid" {
		lookUp = p.r.GroupID
	} else if name != "uid" {
		return option
	}
	id, exists, err := lookUp(account)
	if err != nil || !exists {
		return option // it differs from every number, and mount(8) rejects it
	}
	return fmt.Sprintf("%s=%d", name, id)
}

// compareData is memory.compareData with the defaults that ext4 lists in /proc/fs, and omits from the mount table.
func (p *point) compareData(want []string, m *mounted) (other, unreported []string) {
	complete := *m
	if strings.HasPrefix(m.fstype, "ext") {
		// Without the list, a default costs one remount.
		device, _ := p.r.Tree().StatUnchecked("/sys/dev/block/" + m.number)
		list, _ := p.r.ReadSettings("/proc/fs/ext4/" + path.Base(device.Target) + "/options")
		complete.super = strings.Join(append([]string{m.super}, strings.Fields(string(list))...), ",")
	}
	return p.memory.compareData(want, &complete)
}
