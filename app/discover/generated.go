package discover

import (
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover/sieve"
	"gyrum.ai/internal/system/pkgdb"
	"gyrum.ai/internal/util/lazy"
)

// generated reports whether Survey leaves a file out.
func generated(path string) bool {
	return IsGenerated(path) || IsOfMachine(path) || notProposed().MatchString(path)
}

// notProposed matches the files that differ between machines, or that other types or tools manage. Unlike generated files, reports list them.
var notProposed = sieve.Regexp(`^(` + strings.Join([]string{
	`/etc/(hosts|fstab|localtime|timezone|papersize|locale\.gen|locale\.conf|shells|os-release|debian_version|lsb-release)`,
	`/etc/(X11|udev|python3.*|emacs|letsencrypt|dpkg)/.*`, `/etc/(.*/)?\.git/.*`, `/etc/default/locale`, `/etc/ca-certificates\.conf.*`,
	`/etc/apt/sources\.list`, `.*\.(bak|orig|rej)`,
}, "|") + `)$`)

// toolWritten matches the files that the scripts of packages write through other programs.
var toolWritten = lazy.Regexp(`^/etc/(environment|nsswitch\.conf|motd|issue.*|modules(-load\.d/modules\.conf)?|apparmor\.d/local/.*|pam\.d/common-.*|apt/trusted\.gpg\.d/.*)$`)

// scripted reports whether the script of a package may have written a file.
func (m *Machine) scripted(path string) bool {
	return m.mentioned[path] || toolWritten().MatchString(path)
}

// inScript matches the paths in /etc that a script of a package names.
var inScript = lazy.Regexp(`/etc/[A-Za-z0-9._@+/-]*[A-Za-z0-9_@+-]`)

// inWebRoot matches a page that a script may copy into a package's web root.
var inWebRoot = lazy.Regexp(`/var/www/[\w./-]+\.html\b`)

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
	m.namedBy, m.placesOfScripts = map[string][]string{}, map[string]bool{}
	for _, script := range pkgdb.Open(m.host.Root).Scripts() {
		raw, _ := os.ReadFile(script.Path)
		for _, name := range inScript().FindAllString(string(raw), -1) {
			name = filepath.Clean(name)
			m.mentioned[name] = true
			if !slices.Contains(m.namedBy[name], script.Package) {
				m.namedBy[name] = append(m.namedBy[name], script.Package)
			}
		}
		if script.Kind == "postinst" {
			m.defaultPages = append(m.defaultPages, inWebRoot().FindAllString(string(raw), -1)...)
		}
		for _, place := range ownPlace().FindAllString(string(raw), -1) {
			m.placesOfScripts[place] = true
		}
		for _, made := range makesLink().FindAllStringSubmatch(string(raw), -1) {
			if p := m.packages[script.Package]; p != nil && script.Kind == "postinst" {
				m.links[made[2]] = link{made[1], p}
			}
		}
	}
	m.readApacheLinks()
	m.readPHPLinks()
	known, _ := os.ReadFile(m.host.path("/var/lib/ucf/hashfile"))
	for line := range strings.Lines(string(known)) {
		if words := strings.Fields(line); len(words) == 2 {
			m.shipped[words[1]] = words[0]
		}
	}

	registry, _ := os.ReadFile(m.host.path("/var/lib/ucf/registry")) // PACKAGE PATH
	for line := range strings.Lines(string(registry)) {
		words := strings.Fields(line)
		if len(words) == 2 {
			m.namedBy[words[1]] = append(m.namedBy[words[1]], pkgdb.BaseName(words[0]))
		}
	}
}
