package sysctl

import (
	"path"
	"slices"
	"strings"
)

var (
	// spread lists the IPv6 parameters whose value for all is copied to default and to every interface.
	spread = []string{"forwarding", "disable_ipv6", "ignore_routes_with_linkdown", "addr_gen_mode"}
	// exclusive lists pairs of parameters of which the one that is set last zeroes the other.
	exclusive = [][2]string{
		{"vm/dirty_bytes", "vm/dirty_ratio"}, {"vm/dirty_background_bytes", "vm/dirty_background_ratio"}, {"vm/overcommit_kbytes", "vm/overcommit_ratio"},
	}
)

// sideEffect returns the value that the kernel gives another key when the setting changes its own, or "".
func (s setting) sideEffect(key string) string {
	scope, name, on := path.Dir(path.Dir(key)), path.Base(key), !Equal(s.value, "0")
	switch forwards := slices.Contains(forwarding, s.key); {
	case !s.assigns || s.names(key):
	case forwards && scope == "net/ipv4/conf" && name == "forwarding",
		scope == "net/ipv6/conf" && slices.Contains(spread, name) && s.key == scope+"/all/"+name:
		return s.value
	case forwards && key == "net/ipv4/conf/all/accept_redirects" && !on:
		return "1"
	case forwards && key == "net/ipv4/conf/all/accept_redirects",
		on && (slices.Contains(exclusive, [2]string{s.key, key}) || slices.Contains(exclusive, [2]string{key, s.key})):
		return "0"
	}
	return ""
}

// write is a setting with its file.
type write struct {
	setting
	from string
}

// writes returns the settings that concern a key, in the order in which systemd-sysctl writes them. A repeated key keeps its first
// position unless its value differs.
func writes(files []File, key string) (all []write) {
	for _, f := range files {
		for line := range strings.Lines(f.Text) {
			s := parse(line)
			if !s.names(key) && !s.matches(key) && !slices.Contains(forwarding, s.key) && s.sideEffect(key) == "" {
				continue
			}
			if !slices.ContainsFunc(all, func(w write) bool { return w.setting == s }) {
				all = append(slices.DeleteFunc(all, func(w write) bool { return w.key == s.key }), write{s, f.Path})
			}
		}
	}
	return all
}

// ResetBy returns the parameter whose side effect leaves a key with another value after a boot, and the file that sets that parameter.
// Both are empty if there is none. Each run has the files that one program loads.
func ResetBy(key, value string, runs ...[]File) (name, from string) {
	forwards := "0"
	for _, files := range runs {
		all := writes(files, key)
		named := slices.ContainsFunc(all, func(w write) bool { return w.key == key })
		for _, w := range all {
			effect := w.sideEffect(key)
			if w.assigns && slices.Contains(forwarding, w.key) {
				if Equal(w.value, forwards) {
					continue // only a change has side effects
				}
				forwards = w.value
			}
			if w.assigns && w.names(key) || w.matches(key) && !named || effect != "" && Equal(effect, value) {
				name, from = "", ""
			} else if effect != "" {
				name, from = strings.NewReplacer("/", ".", ".", "/").Replace(w.key), w.from
			}
		}
	}
	return name, from
}

// With returns the files of systemd-sysctl with one more, or with another text for one of them.
func With(files []File, f File) []File {
	files = append(slices.DeleteFunc(slices.Clone(files), func(o File) bool { return path.Base(o.Path) == path.Base(f.Path) }), f)
	slices.SortFunc(files, func(a, b File) int { return strings.Compare(path.Base(a.Path), path.Base(b.Path)) })
	return files
}
