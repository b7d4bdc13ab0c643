// Package sysctl observes and sets kernel parameters, in the kernel and in sysctl.d(5) files.
package sysctl

import (
	"path"
	"slices"
	"strconv"
	"strings"

	"gyrum.ai/internal/manifest/declares"
)

// Dirs lists the configuration directories. A file hides those of the same name in later directories.
var Dirs = []string{"/etc/sysctl.d", "/run/sysctl.d", "/usr/local/lib/sysctl.d", "/usr/lib/sysctl.d", "/lib/sysctl.d"}

// ConfPath is the file that sysctl -p loads. systemd reads it only through a link in one of Dirs.
const ConfPath = "/etc/sysctl.conf"

// Key returns the path of a parameter below /proc/sys. If the first separator of the name is a dot, dots and slashes are swapped.
func Key(name string) string {
	if i := strings.IndexAny(name, "./"); i >= 0 && name[i] == '.' {
		name = strings.NewReplacer(".", "/", "/", ".").Replace(name)
	}
	return path.Clean("/" + name)[1:]
}

// Path returns the file in which gyrum saves a parameter. That of net.ipv4.ip_forward sorts first, because it resets other parameters.
func Path(name string) string {
	const forward = declares.IPForward
	first := strings.ReplaceAll(strings.ReplaceAll(name, "/", "%"), forward, "0-"+forward)
	return "/etc/sysctl.d/zz-gyrum-" + strings.ReplaceAll(first, "0-"+forward+"_", forward+"_") + ".conf"
}

// Compact returns a value with single spaces between its words.
func Compact(value string) string { return strings.Join(strings.Fields(value), " ") }

// Equal reports whether two values differ only in spacing and in the base of their integers.
func Equal(a, b string) bool {
	return slices.EqualFunc(strings.Fields(a), strings.Fields(b), func(x, y string) bool {
		m, errX := strconv.ParseInt(x, 0, 64)
		n, errY := strconv.ParseInt(y, 0, 64)
		return x == y || errX == nil && errY == nil && m == n && !strings.ContainsAny(x+y, "_oO+")
	})
}

// isCutShort reports whether the kernel has kept only the first words of a written value. For some
// parameters, it ignores surplus numbers and still reports a complete write.
func isCutShort(kept, written string) bool {
	count := len(strings.Fields(kept))
	words := strings.Fields(written)
	return count > 0 && count < len(words) && Equal(kept, strings.Join(words[:count], " "))
}

// File is a configuration file.
type File struct{ Path, Text string }

// setting is one line. A line "-name" has no value: it cancels earlier assignments and exempts the name from patterns.
type setting struct {
	key, value string
	assigns    bool
}

func parse(line string) (s setting) {
	line = strings.TrimSpace(line)
	name, value, assigns := strings.Cut(line, "=")
	if line == "" || line[0] == '#' || line[0] == ';' || !assigns && line[0] != '-' {
		return s
	}
	return setting{Key(strings.TrimSpace(strings.TrimPrefix(name, "-"))), strings.TrimSpace(value), assigns}
}

// forwarding lists two names of one kernel variable.
var forwarding = []string{"net/ipv4/ip_forward", "net/ipv4/conf/all/forwarding"}

func (s setting) names(key string) bool {
	return s.key == key || s.assigns && slices.Contains(forwarding, key) && slices.Contains(forwarding, s.key)
}

func (s setting) matches(key string) bool {
	matches, _ := path.Match(strings.ReplaceAll(s.key, "[!", "[^"), key)
	return matches && s.assigns
}

// Winner returns the value that the files give a key when they are read in order, and the file that has it. from is empty if they
// give none. As in systemd-sysctl, a pattern applies only to keys that no line names.
func Winner(files []File, key string) (value, from string) {
	named := false
	for _, f := range files {
		for line := range strings.Lines(f.Text) {
			s := parse(line)
			switch {
			case s.names(key) && !s.assigns:
				value, from, named = "", "", true
			case s.names(key):
				value, from, named = s.value, f.Path, true
			case s.matches(key) && !named:
				value, from = s.value, f.Path
			}
		}
	}
	return value, from
}

func marker(key string) string { return "# overridden by gyrum (" + key + "): " }

// Disable comments out the lines that give a key another value.
func Disable(text, key, value string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		if s := parse(line); s.names(key) && (!s.assigns || !Equal(s.value, value)) {
			b.WriteString(marker(key))
		}
		b.WriteString(line)
	}
	return b.String()
}

// Restore reverts Disable.
func Restore(text, key string) string {
	return strings.ReplaceAll("\n"+text, "\n"+marker(key), "\n")[1:]
}
