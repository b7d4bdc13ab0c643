package discover

import (
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover/sieve"
)

// This file classifies the files that no manifest should declare. Adoption, comparisons and dry
// runs share these lists.

// IsGenerated reports whether a program derives a file from other state, so that losing it loses
// nothing. Only these files may go unreported.
func IsGenerated(path string) bool {
	return isGeneratedAnywhere(path) || generatedPath().MatchString(path)
}

// isGeneratedAnywhere reports whether a file is a cache or a leftover, in whichever directory. As a
// part of generatedPath, these would keep it from rejecting a path by its first names.
func isGeneratedAnywhere(path string) bool {
	return strings.HasSuffix(path, "~") || slices.Contains(leftoverExtensions, filepath.Ext(path)) ||
		strings.Contains(path, "/__pycache__/") || strings.Contains(path, "/lost+found/")
}

var leftoverExtensions = []string{
	".dpkg-old", ".dpkg-new", ".dpkg-dist", ".dpkg-bak", ".dpkg-tmp", ".ucf-old", ".ucf-new", ".ucf-dist",
	".swp", ".swo", ".pyc",
}

// IsOfMachine reports whether a file describes one machine: its identity, network, disks or boot.
// Reports list such files.
func IsOfMachine(path string) bool {
	decidesLogins := strings.HasPrefix(path, "/etc/ssh/sshd_config.d/") // even if cloud-init wrote it
	return !decidesLogins && ofMachine().MatchString(path)
}

var generatedPath = sieve.Whole(
	// Accounts, which are read as such.
	`/etc/(passwd|group|shadow|gshadow|subuid|subgid)-?`, `/etc/\.pwd\.lock`, `/etc/security/opasswd`,
	// What is made from other files.
	`/etc/(ld\.so\.cache|mtab|\.updated|aliases\.db|mailcap|dpkg/origins/default|udev/hwdb\.bin)`, `/etc/(alternatives|rc[0-9S]\.d|sgml|xml|dictionaries-common)/.*`,
	`/etc/ssl/certs/([0-9a-f]{8}\.\d+|ca-certificates\.crt|java/cacerts|ssl-cert-snakeoil\.pem)`, `/etc/ssl/private/ssl-cert-snakeoil\.key`,
	`/etc/apparmor\.d/cache(\.d)?/.*`, `/etc/console-setup/cached_.*`, `/etc/apt/apt\.conf\.d/0\dautoremove-(kernels|postgresql)`,
	`/usr/lib/(modules/.*|udev/hwdb\.bin|locale/locale-archive|[^/]+/(gconv/gconv-modules|gio/modules/giomodule|gdk-pixbuf[^/]*/[^/]+/loaders)\.cache)`,
	`/usr/share/(mime/.*|info/dir(\.old)?|applications/mimeinfo\.cache|icons/[^/]+/icon-theme\.cache|glib-2\.0/schemas/gschemas\.compiled|fonts/.*\.uuid)`,
	`/usr/(local/)?(share/)?man(/.*)?`,
	// The records of the package manager and of system services.
	`/var/lib/(apt|dpkg|ucf|pam|systemd|dbus|sudo|logrotate|man-db|misc|python|sgml-base|xml-core|dictionaries-common|emacsen-common|ispell|aspell|vim)/.*`,
	`/var/lib/(dhcp|dhcpcd|chrony|ntp|ntpsec|PackageKit|polkit-1|unattended-upgrades|update-rc\.d|insserv|ieee-data|usbutils|os-prober|apache2/(conf|module|site)|php/(modules|sessions))/.*`,
	`/var/lib/(shells\.state|apt-listchanges.*|nginx/(body|fastcgi|proxy|scgi|uwsgi)/.*)`, `/var/spool/(anacron|rsyslog)/.*`,
	`/var/backups/(alternatives\.tar|apt\.extended.states|dpkg\.\w+|(passwd|group|g?shadow)\.bak)(\.\d+)?(\.gz)?`,
	`/var/www/html/index\.nginx-debian\.html`,
	// snapd writes units for each revision of a snap, and removes them later.
	`/etc/systemd/(system|user)/([^/]+\.(wants|requires)/)?snap[-.][^/]*`, `/etc/udev/rules\.d/70-snap\..*`, `/snap/.*`,
	// What shells, editors and package managers leave behind.
	`(/root|/home/[^/]+)/(\.(\w+_history|lesshst|viminfo|wget-hsts|sudo_as_admin_successful|selected_editor|ssh/known_hosts\.old)|\.(cache|ansible/tmp)/.*)`,
	`/etc/.*/\.placeholder`, `/etc/ufw/\w+\.rules\.\d{8}_\d{6}`,
	// gyrum's own state, and what only a rehearsal copy has.
	`/var/lib/gyrum[^/]*/.*`, `/gyrum-rehearsal/.*`, `/(etc|usr/lib)/.*gyrum-rehearsal[^/]*`,
)

var ofMachine = sieve.Whole(
	`/etc/(machine-id|machine-info|hostname|hostid|resolv\.conf|crypttab|adjtime|mailname|vconsole\.conf|kernel-img\.conf)`, `/etc/ssh/ssh_host_.*`, `/etc/docker/key\.json`,
	`/etc/(network|netplan|cloud|initramfs-tools|kernel|grub\.d|lvm|mdadm|iscsi|console-setup|dracut.*|vmware-tools|systemd/network)/.*`,
	`/etc/NetworkManager/system-connections/.*`, `/etc/default/(grub.*|keyboard|console-setup|networking)`,
	`/etc/apt/apt\.conf\.d/(00CDMountPoint|00trustcdrom|docker-.*)`, `/var/lib/(cloud|grub|initramfs-tools|NetworkManager|shim-signed)/.*`,
	// A cloud image has its region's mirror, and cloud-init writes the provider's settings.
	`/etc/apt/sources\.list\.d/(ubuntu|debian)\.sources(\.curtin\.orig)?`, `/etc/apt/mirrors/.*`, `/etc/.*/\d\d-?(cloud-init|cloudimg|curtin)[^/]*`,
	// The installation of gyrum itself.
	`/etc/gyrum/.*`, `/opt/gyrum(-ssh)?/.*`, `/usr/(local/)?(bin|lib|libexec)/gyrum(-link|-eval|/.*)?`, `/etc/systemd/system/gyrum(-[a-z]+)?@?\.(service|socket|timer|path)`,
)
