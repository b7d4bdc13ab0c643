package systemdunit

import "strings"

// template reports whether a name is that of a template, such as t@.service. Only instances of a template can be
// started.
func template(name string) bool {
	return strings.LastIndexByte(name, '@') == strings.LastIndexByte(name, '.')-1
}

// fragments returns the possible names of a unit's file: its own name, and for an instance also that of the template.
func fragments(name string) []string {
	at := strings.IndexByte(name, '@')
	if at < 0 {
		return []string{name}
	}

	_, kind, _ := strings.CutLast(name, ".")
	return []string{name, name[:at+1] + "." + kind}
}

// serviceOf returns the service that a timer, socket or path unit starts if its file names no other one, and "" for other units.
func serviceOf(name string) string {
	stem, kind, _ := strings.CutLast(name, ".")
	switch kind {
	case "timer", "socket", "path":
		return stem + ".service"
	}
	return ""
}
