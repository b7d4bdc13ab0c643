package hostname

import (
	"slices"
	"strings"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/system/livestate"
	"gyrum.ai/internal/util/lazy"
)

// bootWarning returns what may replace a name at boot, or "". A file that cannot be read counts as empty, which errs towards a warning.
func bootWarning(r Host, name string) (code, text string) {
	read := func(p string) string {
		text, _ := r.ReadSettings(p)
		return string(text)
	}
	cmdline := strings.Fields(read("/proc/cmdline"))
	inContainer := read("/run/systemd/container") != "" // systemd ignores the command line there
	for _, word := range cmdline {
		if other, ok := strings.CutPrefix(word, "systemd.hostname="); ok && other != name && !inContainer {
			return drift.LostAtBoot, "the kernel command line has " + livestate.Shown(word) +
				", which takes precedence at boot; remove it there"
		}
	}
	if !cloudInitRuns(r) || Parse(read("/var/lib/cloud/data/previous-hostname")) == name {
		return "", ""
	}
	if preserves(cloudConfig(r)) {
		return "", ""
	}
	return "", `cloud-init may revert the hostname at boot; ` +
		`declare the file /etc/cloud/cloud.cfg.d/99_hostname.cfg with "preserve_hostname: true"`
}

var preserveLine = lazy.Regexp(`(?m)^["']?preserve_hostname["']?[ \t]*:[ \t]+["']?(\w*)`)

// preserves reports whether the last of cloud-init's files that has preserve_hostname enables it.
func preserves(texts []string) (on bool) {
	for _, m := range preserveLine().FindAllStringSubmatch(strings.Join(texts, "\n"), -1) {
		on = slices.Contains([]string{"true", "yes", "on", "1"}, strings.ToLower(m[1]))
	}
	return on
}

func cloudInitRuns(r livestate.Host) bool {
	installed, _, _ := r.Tree().Exists("/usr/bin/cloud-init")
	disabled, _, _ := r.Tree().Exists("/etc/cloud/cloud-init.disabled")
	cmdline, _ := r.ReadSettings("/proc/cmdline")
	return installed && !disabled && !slices.Contains(strings.Fields(string(cmdline)), "cloud-init=disabled")
}

// cloudConfig returns the texts of cloud-init's files. A later one takes precedence.
func cloudConfig(r livestate.Host) (texts []string) {
	parts, _ := r.Glob("/etc/cloud/cloud.cfg.d/*.cfg")
	for _, p := range slices.Concat([]string{"/etc/cloud/cloud.cfg"}, slices.Sorted(slices.Values(parts)), []string{"/var/lib/cloud/instance/cloud-config.txt"}) {
		text, _ := r.ReadSettings(p)
		texts = append(texts, string(text))
	}
	return texts
}

var manageHostsLine = lazy.Regexp(`(?m)^["']?manage_etc_hosts["']?[ \t]*:[ \t]+["']?(\w*)`)

// HostsWarning returns a warning if cloud-init writes /etc/hosts anew at each boot, or "".
func HostsWarning(r livestate.Host) string {
	if !cloudInitRuns(r) {
		return ""
	}
	rewrites := false
	for _, m := range manageHostsLine().FindAllStringSubmatch(strings.Join(cloudConfig(r), "\n"), -1) {
		rewrites = slices.Contains([]string{"true", "yes", "on", "1", "template"}, strings.ToLower(m[1]))
	}
	if !rewrites {
		return ""
	}
	return "cloud-init rewrites /etc/hosts at each boot; set manage_etc_hosts: false, or declare this in its template in /etc/cloud/templates"
}

// InHosts reports whether /etc/hosts has a name.
func InHosts(r livestate.Host, name string) bool {
	hosts, _ := r.ReadSettings("/etc/hosts") // only for a warning
	return lists(string(hosts), name)
}
