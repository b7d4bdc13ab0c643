package rebuild

import (
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse/copyjob"
	"gyrum.ai/engine/host"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/unitfile"
)

// limits has the resources whose effect a container cannot show, as patterns for their IDs. The first match counts.
var limits = []struct {
	id, text string
	// leftOut is set if the resource cannot even be applied.
	leftOut bool
}{
	{`^sysctl:`, "a kernel parameter: the container shares this machine's kernel", false},
	{`^mount:|^systemd_unit:.*\.(mount|automount|swap)$`, "not applied: the container has no disks", true},
	{`^\w+:/(proc|sys|dev)/`, "not applied: the container shares this machine's kernel", true},
	{`^systemd_unit:(systemd-(modules-load|udevd)|kmod)\.service$`, "not applied: the container shares this machine's kernel", true},
	{`^\w+:/etc/sysctl\.(conf|d/)`, "kernel parameters: written, but the container shares this machine's kernel", false},
	{`^\w+:/etc/(modules($|#|-load\.d/)|modprobe\.d/)|^package:.*-dkms$`, "kernel modules: the container loads none", false},
	{`^\w+:/etc/(fstab|crypttab|mdadm/|lvm/|udev/|systemd/system/[^/]*\.(mount|automount|swap)$)`, "written, but the container has no disks or devices", false},
	{`^\w+:/(boot/|etc/(default/grub|grub\.d/|initramfs-tools/|kernel/))|^package:(linux-image|grub)-`, "the container uses no boot loader or kernel of its own", false},
	{`^\w+:/etc/(network|netplan|systemd/network|NetworkManager|wireguard)/`, "written, but the container has no network interfaces", false},
	{`^\w+:/etc/(apparmor\.d|selinux|audit)/`, "written, but the container loads no security policy", false},
}

// selectResources returns the resources to apply, and reports those that are left out or whose effect is not shown.
func (r *run) selectResources() (selected []drift.Resource) {
	if len(r.Selection.Only)+len(r.Selection.Skip) > 0 {
		r.skipped(strings.Join(r.Selection.Arguments(), " "), "the other resources were not applied")
	}
	keeps := r.Selection.Plan().Keeper()
	selected = slices.DeleteFunc(slices.Clone(r.Engine.Target().Resources), func(res drift.Resource) bool { return !keeps(res) })
	for _, l := range limits {
		pattern := regexp.MustCompile(l.id)
		for _, res := range selected {
			if pattern.MatchString(res.ID) && l.leftOut {
				r.leaveOut(res.ID, l.text)
			} else if pattern.MatchString(res.ID) {
				r.notShown(res.ID, l.text)
			}
		}
	}
	needDocker := copyjob.NeedDocker(r.Engine.Target().Resources)
	for _, res := range selected {
		if slices.Contains(needDocker, res.ID) {
			r.leaveOut(res.ID, "not applied: "+copyjob.NoDocker)
		}
	}
	return selected
}

// notShown keeps the first reason for a subject.
func (r *run) notShown(subject, text string) {
	if !slices.ContainsFunc(r.report.NotShown, func(other Remark) bool { return other.Subject == subject }) {
		r.report.NotShown = append(r.report.NotShown, Remark{subject, text})
	}
}

// skipped is notShown for what a container could have shown, unless one of its limits applies to the subject too.
func (r *run) skipped(subject, text string) {
	known := len(r.report.NotShown)
	if r.notShown(subject, text); len(r.report.NotShown) > known {
		r.report.Skipped = append(r.report.Skipped, subject)
	}
}

func (r *run) leaveOut(id, why string) {
	r.Selection.Ignore = append(slices.Clone(r.Selection.Ignore), id)
	r.notShown(id, why)
}

// inContainer runs a program in the system, as a rehearse.Runner.
func (r *run) inContainer(argv ...string) (string, int) {
	out, err := r.system.Run(nil, argv...)
	if err != nil {
		return "", -1 // the next step reports the error
	}
	return string(out.Stdout), out.Exit
}

// conditionsTest returns a command that prints the unmet conditions of a unit. systemd-analyze takes the name of a unit only from version
// 250 on.
func conditionsTest(files unitfile.Source, name string) []string {
	argv := []string{"sh", "-c", `SYSTEMD_LOG_COLOR=0 systemd-analyze condition "$@" 2>&1 | grep 'Condition.* failed\.$'`, "sh"}
	settings, _ := unitfile.NewFinder(files).Find(name).Settings() // an unreadable unit is not excused
	for _, setting := range settings.InEffect().Expand(name) {
		if setting.Section == "Unit" && setting.KeyBegins("Condition") {
			argv = append(argv, setting.String())
		}
	}
	return argv
}

// probedAddresses returns the addresses of the host that its health probes use.
func probedAddresses(resources []drift.Resource) (all []netip.Addr) {
	for i := range resources {
		h, _ := host.HealthOf(&resources[i]) // the apply reports an error
		if h == nil {
			continue
		}
		names := []string{h.Address}
		if u, err := url.Parse(h.HTTP); err == nil {
			names = append(names, u.Hostname())
		}
		for _, name := range names {
			if a, err := netip.ParseAddr(name); err == nil && a.IsGlobalUnicast() && !slices.Contains(all, a.Unmap()) {
				all = append(all, a.Unmap())
			}
		}
	}
	return all
}
