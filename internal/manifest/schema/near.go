package schema

import (
	"slices"
	"strings"

	"gyrum.ai/internal/util/suggest"
)

// peers maps common words, many of them from Ansible, Puppet and CFEngine, to the names that gyrum uses. didYouMean
// suggests the first name that is allowed at the place of the mistake. The synonyms of resource types are in the
// definitions.
var peers = map[string][]string{
	// fields
	"ensure": {"state"}, "status": {"state"}, "running": {"started", "state"}, "enable": {"enabled"}, "onboot": {"enabled"},
	"dest": {"path"}, "destination": {"path"}, "target": {"path"}, "filename": {"path"},
	"src": {"source"}, "text": {"content", "line"}, "contents": {"content"}, "data": {"content"}, "body": {"content"}, "value": {"content"},
	"user": {"owner"}, "uid": {"owner"}, "gid": {"group"}, "perm": {"mode"}, "perms": {"mode"}, "permissions": {"mode"}, "chmod": {"mode"},
	"cmd": {"run"}, "command": {"run", "command"}, "argv": {"run"}, "chdir": {"cwd"}, "workdir": {"cwd"}, "onlyif": {"creates"}, "unless": {"creates"},
	"variables": {"vars"}, "subscribe": {"restart_on"}, "unitfile": {"unit_file"}, "depends": {"requires"},
	"require": {"requires"}, "dependencies": {"requires"}, "conflicts": {"mutually_exclusive"}, "excludes": {"mutually_exclusive"},
	"tasks": {"resources"}, "items": {"resources"}, "hostname": {"name"}, "rolename": {"role"},
	"regexp": {"match"}, "makedirs": {"parents"}, "createhome": {"create_home"}, "managehome": {"create_home"},
	// modules of Ansible whose work another type does
	"cron": {"file"}, "pamlimits": {"file"}, "replace": {"line"},
	"mount": {"systemd_unit"}, "timezone": {"symlink"}, "aptkey": {"apt_source"},
	// words
	"installed": {"present"}, "latest": {"present"}, "exists": {"present"}, "removed": {"absent"}, "purged": {"absent"}, "uninstalled": {"absent"},
	"file": {"present"}, "touch": {"present"}, "missing": {"absent"}, "deleted": {"absent"}, "active": {"started"}, "start": {"started"}, "up": {"started"},
	"inactive": {"stopped"}, "stop": {"stopped"}, "dead": {"stopped"}, "down": {"stopped"},
}

// DidYouMean returns a hint that names the most similar of the words, or "" when none is similar.
func DidYouMean(got string, words []string) string {
	if len(got) > 64 {
		return ""
	}
	plain := strings.ToLower(strings.ReplaceAll(got, "_", ""))
	candidates := append(slices.Clip(peers[plain]), TypeFor(plain))
	if slices.Contains(words, Definitions.Types[0].Name) { // among types, one with this synonym beats a substitute
		candidates = append([]string{TypeFor(plain)}, peers[plain]...)
	}
	for _, w := range candidates {
		if slices.Contains(words, w) {
			return "did you mean " + w + "?"
		}
	}
	if near := suggest.Nearest(got, words); near != "" {
		return "did you mean " + near + "?"
	}
	return ""
}

// TypeFor returns the resource type with a name or a synonym, which is written without underscores. It returns "" if there is none.
func TypeFor(plain string) string {
	for i := range Definitions.Types {
		t := &Definitions.Types[i]
		if slices.ContainsFunc(append(slices.Clip(t.Synonyms), t.Name), func(name string) bool { return strings.ReplaceAll(name, "_", "") == plain }) {
			return t.Name
		}
	}
	return ""
}
