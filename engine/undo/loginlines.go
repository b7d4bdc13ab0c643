package undo

import (
	"errors"
	"path"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/format/sudoers"
)

// undeclaredLines returns the SSH keys and sudo rules that a dropped file, block or line has left, and that no resource declares. Those of
// expired users are closed. After an error, there may be more. byBaseName is from filesByBaseName.
func (l *logins) undeclaredLines(
	old *drift.Resource, byBaseName map[string][]drift.Resource, declared func(drift.ThingKind, string) bool,
) (working, closed []string, err error) {
	file := l.on.realPath(old.Text("path"))
	inFile := slices.DeleteFunc(slices.Clone(byBaseName[path.Base(file)]), func(r drift.Resource) bool {
		_, name := r.Owned()
		return l.on.realPath(name) != file
	})
	isIgnored := len(inFile) == 0 && declared(drift.File, file)
	isRemoved := slices.ContainsFunc(inFile, func(r drift.Resource) bool { return !r.Traits().Shared && r.Text("state") == "absent" })
	if isIgnored || isRemoved || declared("", "the content of "+file) {
		return nil, nil, nil
	}
	owners := l.ownersOfKeys(file)
	text, err := l.on.read(file)
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		admitted := l.admittedBy(file, line, owners)
		isOfOthers := old.Traits().Shared && !managesLine(old, line)
		if len(admitted) == 0 || isOfOthers || slices.ContainsFunc(inFile, func(r drift.Resource) bool { return managesLine(&r, line) }) {
			continue
		}
		switch {
		case hasDeclaredKey(owners, line, declared):
		case slices.ContainsFunc(admitted, func(name string) bool { return !l.hasExpired(name) }):
			working = append(working, line)
		default:
			closed = append(closed, line)
		}
	}
	if text == nil {
		return nil, nil, err
	}
	return working, closed, errors.Join(err, l.unknown)
}

// withoutOwnKeys omits the SSH keys that no file of a catalog has declared. If an undo has brought
// such a key back, it is the host's own, and nobody has deleted it.
func withoutOwnKeys(lines []string, declared baseline.FileKeys) []string {
	return slices.DeleteFunc(lines, func(line string) bool {
		_, wasDeclared := declared[sshdconfig.KeyBlob(line)]
		return isKeyLine(line) && !wasDeclared
	})
}

// filesByBaseName returns the resources that own a file or a part of one, by the name of that file.
func filesByBaseName(resources []drift.Resource) map[string][]drift.Resource {
	found := map[string][]drift.Resource{}
	for _, r := range resources {
		if kind, name := r.Owned(); kind == drift.File {
			found[path.Base(name)] = append(found[path.Base(name)], r)
		}
	}
	return found
}

// admittedBy returns whom a line of a file lets in or allows sudo, apart from the rules that sudo ships. owners is from ownersOfKeys.
func (l *logins) admittedBy(file, line string, owners []string) []string {
	_, isSudoers := l.sudoers[file]
	if !isSudoers && isKeyLine(line) {
		return owners
	}
	entries := sudoers.Parse(line)
	if !isSudoers || len(entries) == 0 || entries[0].IsAlias || entries[0].IsShipped(file) {
		return nil
	}
	return entries[0].Users
}

// ownersOfKeys returns the users whose keys sshd reads from a file.
func (l *logins) ownersOfKeys(file string) []string { return l.keyOwners()[l.on.realPath(file)] }

// hasDeclaredKey reports whether a resource declares the SSH key in a line for one of some users.
func hasDeclaredKey(users []string, line string, declared func(drift.ThingKind, string) bool) bool {
	return slices.ContainsFunc(users, func(name string) bool { return declared("", name+"#"+sshdconfig.KeyBlob(line)) })
}

// hasLine reports whether a line without its indentation is that of a resource, or in its block.
func hasLine(r *drift.Resource, line string) bool {
	own := strings.Split(r.Text("line")+r.Text("block"), "\n")
	return slices.ContainsFunc(own, func(text string) bool { return containsLines(line, strings.TrimSpace(text)) })
}

// managesLine is like hasLine, but includes the lines that the resource would replace or remove.
func managesLine(r *drift.Resource, line string) bool {
	matches, err := regexp.MatchString(r.Text("match"), line)
	return hasLine(r, line) || r.Text("match") != "" && err == nil && matches
}
