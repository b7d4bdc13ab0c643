package undo

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"gyrum.ai/engine/drift"
	"gyrum.ai/engine/internal/format/authorizedkeys"
	"gyrum.ai/internal/lazy"
)

// sudoRule matches a line of a sudoers file that may allow commands. Its group is the first word.
var sudoRule = lazy.Regexp(`^([^#@\s]\S*)\s[^#]*=`)

// undeclaredLines returns the SSH keys and sudo rules that a dropped file, block or line has left, and that no resource declares. Those of
// expired users are closed.
func (l *logins) undeclaredLines(old *drift.Resource, resources []drift.Resource, declared func(drift.ThingKind, string) bool) (working, closed []string) {
	file := l.on.realPath(old.Text("path"))
	inFile := slices.DeleteFunc(slices.Clone(resources), func(r drift.Resource) bool {
		kind, name := r.Owned()
		return kind != drift.File || path.Base(name) != path.Base(file) || l.on.realPath(name) != file
	})
	isIgnored := len(inFile) == 0 && declared(drift.File, file)
	isRemoved := slices.ContainsFunc(inFile, func(r drift.Resource) bool { return !r.Traits().Shared && r.Text("state") == "absent" })
	if isIgnored || isRemoved || declared("", "the content of "+file) {
		return nil, nil
	}
	owners := l.ownersOfKeys(file)
	text, _ := l.on.read(file)
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line)
		admitted := l.admittedBy(file, line, owners)
		isOfOthers := old.Traits().Shared && !hasLine(old, line)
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
	return working, closed
}

// admittedBy returns whom a line of a file lets in or allows sudo, apart from the rules that sudo ships. owners is from ownersOfKeys.
func (l *logins) admittedBy(file, line string, owners []string) []string {
	if _, isSudoers := l.sudoers[file]; !isSudoers {
		if strings.HasPrefix(line, "#") || authorizedkeys.Blob(line) == "" {
			return nil
		}
		return owners
	}
	rule := sudoRule().FindStringSubmatch(line)
	if rule == nil {
		return nil
	}
	who := rule[1]
	isShipped := path.Base(file) == "sudoers" && slices.Contains([]string{"%sudo", "%admin"}, who)
	if isShipped || who == "root" || strings.HasPrefix(who, "Defaults") || strings.HasSuffix(who, "_Alias") {
		return nil
	}
	return strings.Split(who, ",")
}

// ownersOfKeys returns the users whose keys sshd reads from a file.
func (l *logins) ownersOfKeys(file string) (names []string) {
	for _, u := range l.users {
		if slices.ContainsFunc(l.keyFiles(u), func(own string) bool { return l.on.realPath(own) == l.on.realPath(file) }) {
			names = append(names, u.Name)
		}
	}
	return names
}

// hasDeclaredKey reports whether a resource declares the SSH key in a line for one of some users.
func hasDeclaredKey(users []string, line string, declared func(drift.ThingKind, string) bool) bool {
	return slices.ContainsFunc(users, func(name string) bool { return declared("", name+"#"+authorizedkeys.Blob(line)) })
}

// hasLine reports whether a line without its indentation is that of a resource, or in its block.
func hasLine(r *drift.Resource, line string) bool {
	own := strings.Split(r.Text("line")+r.Text("block"), "\n")
	return slices.ContainsFunc(own, func(text string) bool { return containsLines([]byte(line), strings.TrimSpace(text)) })
}

// managesLine is like hasLine, but includes the lines that the resource would replace or remove.
func managesLine(r *drift.Resource, line string) bool {
	matches, err := regexp.MatchString(r.Text("match"), line)
	return hasLine(r, line) || r.Text("match") != "" && err == nil && matches
}
