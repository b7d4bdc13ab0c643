package adopt

import (
	"os"
	"path/filepath"
	"strings"

	"gyrum.ai/engine/internal/lazy"
	"gyrum.ai/engine/internal/pkgdb"
)

// generated matches the files that Debian's tools write, or that differ from machine to machine. No manifest should have them.
var generated = lazy.Regexp(`^(` + strings.Join([]string{
	// Accounts, which have a type of their own.
	`/etc/(passwd|group|shadow|gshadow|subuid|subgid)-?`, `/etc/\.pwd\.lock`,
	// What the machine is, where it stands, and how it starts.
	`/etc/(machine-id|hostname|hostid|hosts|resolv\.conf|fstab|crypttab|mtab|adjtime|localtime|timezone|mailname|\.updated|papersize)`,
	`/etc/(network|netplan|cloud|initramfs-tools|kernel|grub\.d|lvm|mdadm|iscsi|console-setup|X11|udev|dracut.*|vmware-tools)/.*`,
	`/etc/NetworkManager/system-connections/.*`, `/etc/default/(grub.*|keyboard|locale|console-setup|networking)`,
	`/etc/(locale\.gen|locale\.conf|environment|vconsole\.conf|nsswitch\.conf|shells|motd|issue.*|os-release|debian_version|lsb-release)`,
	// What is made from other files.
	`/etc/ld\.so\.cache`, `/etc/(alternatives|rc[0-9S]\.d)/.*`, `/etc/ssl/certs/.*`, `/etc/ca-certificates\.conf.*`,
	`/etc/ssl/private/ssl-cert-snakeoil\.key`, `/etc/aliases\.db`, `/etc/apparmor\.d/(cache|local|cache\.d)/.*`, `/etc/pam\.d/common-.*`,
	`/etc/modules(-load\.d/modules\.conf)?`, `/etc/python3.*/.*`, `/etc/emacs/.*`, `/etc/dictionaries-common/.*`, `/etc/sgml/.*`, `/etc/xml/.*`,
	// The identity of the machine.
	`/etc/ssh/ssh_host_.*`, `/etc/letsencrypt/.*`,
	// The base of apt, and gyrum's own files.
	`/etc/apt/(sources\.list|trusted\.gpg(\.d/.*)?|apt\.conf\.d/(00CDMountPoint|00trustcdrom|01autoremove-kernels|docker-.*)|auth\.conf(\.d/.*)?)`, `/etc/gyrum/.*`, `/etc/dpkg/.*`,
	// What editors and package managers leave behind.
	`.*(~|\.(dpkg-(old|new|dist|bak|tmp)|ucf-(old|new|dist)|swp|swo|bak|orig|rej|pyc))`, `/etc/\.git/.*`, `/etc/.*/\.placeholder`, `/usr/local/(share/man|man)(/.*)?`,
}, "|") + `)$`)

// inScript matches the paths in /etc that a script of a package names.
var inScript = lazy.Regexp(`/etc/[A-Za-z0-9._@+/-]*[A-Za-z0-9_@+-]`)

// makesLink matches a link that the script of a package makes.
var makesLink = lazy.Regexp(`(?m)^\s*ln -s[fnT]* (\S+) (/etc/[^\s$*"';]+)`)

// link is a link that the script of a package makes.
type link struct {
	target string
	of     *pkg
}

// readScripts notes which files the scripts of packages create, and how ucf knows the files that it manages for them.
func (m *Machine) readScripts() {
	m.mentioned, m.links, m.shipped = map[string]bool{}, map[string]link{}, map[string]string{}
	for _, script := range pkgdb.Open(m.host.Root).Scripts() {
		raw, _ := os.ReadFile(script.Path)
		for _, name := range inScript().FindAllString(string(raw), -1) {
			m.mentioned[filepath.Clean(name)] = true
		}
		for _, made := range makesLink().FindAllStringSubmatch(string(raw), -1) {
			if p := m.packages[script.Package]; p != nil && script.Kind == "postinst" {
				m.links[made[2]] = link{made[1], p}
			}
		}
	}
	known, _ := os.ReadFile(m.host.path("/var/lib/ucf/hashfile"))
	for line := range strings.Lines(string(known)) {
		if words := strings.Fields(line); len(words) == 2 {
			m.shipped[words[1]] = words[0]
		}
	}
}
