package undo

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"

	"gyrum.ai/engine/baseline"
	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/format/sshdconfig"
	"gyrum.ai/internal/record/leftover"
	"gyrum.ai/internal/util/lazy"
)

// revokedKeys returns the declarations of the SSH keys that the catalog has dropped, has deleted
// from a file or declares absent, and gives to nobody, by sshdconfig.KeyBlob. dropped is keyed by
// baseline.KeyOf.
func revokedKeys(
	dropped map[string]json.RawMessage, wereInFiles baseline.FileKeys, resources []drift.Resource,
	declared func() func(drift.ThingKind, string) bool,
) map[string]drift.Resource {
	areInFiles := baseline.FileKeys{}.With(resources)
	revoked := map[string]drift.Resource{}
	for blob, key := range wereInFiles {
		_, isStillThere := areInFiles[blob]
		if !isStillThere && !isLeftToOthers(key.Path, resources, declared()) {
			revoked[blob] = key.AsResource()
		}
	}

	for _, key := range slices.Sorted(maps.Keys(dropped)) {
		r := baseline.ResourceOf(dropped[key])
		for _, blob := range blobsOf(&r) {
			isIgnoredOrOfOthers := declared()("", r.Text("user")+"#"+blob)
			if !isIgnoredOrOfOthers {
				revoked[blob] = r
			}
		}
	}

	given := slices.Collect(maps.Keys(areInFiles))
	for i := range resources {
		r := &resources[i]
		for _, blob := range blobsOf(r) {
			if r.Text("state") == "absent" {
				revoked[blob] = *r
			} else {
				given = append(given, blob)
			}
		}
	}

	for _, blob := range given {
		delete(revoked, blob)
	}
	return revoked
}

// isLeftToOthers reports whether a file's keys are unknown rather than revoked: the catalog manages
// it without a readable content, or ignores it, or another catalog declares it.
func isLeftToOthers(file string, resources []drift.Resource, declared func(drift.ThingKind, string) bool) bool {
	for i := range resources {
		r := &resources[i]
		if _, name := r.Owned(); name == file {
			return r.Content == nil && r.Text("state") != "absent"
		}
	}
	return declared(drift.File, file)
}

// blobsOf returns the SSH keys that a key, a line or a block names, whatever state it declares.
func blobsOf(r *drift.Resource) []string {
	if !baseline.IsKeyOrRule(r) {
		return nil
	}
	return blobsIn(r.Text("key") + "\n" + r.Text("line") + r.Text("block"))
}

// forcedCommand matches the option of a key that runs one program in place of a login. Such lines
// belong to a program such as Gitea, or print a message, as that of root does on a cloud image.
var forcedCommand = lazy.Regexp(`(?i)(^|,)command="`)

// copiesOf returns the remains of revoked keys in the files of all local accounts, apart from those
// that the catalog declares or that are among the found ones. One more stands for all files that
// cannot be examined.
func (l *logins) copiesOf(
	revoked map[string]drift.Resource, found []Remains, declared func() func(drift.ThingKind, string) bool,
) (copies []Remains) {
	if len(revoked) == 0 {
		return nil
	}

	reported := l.placesOf(found)
	isUnknown := false
	for _, file := range slices.Sorted(maps.Keys(l.keyOwners())) {
		owners := slices.Compact(slices.Clone(l.keyOwners()[file]))
		text, err := l.on.read(file)
		if err != nil && !isUnknown && l.firstAdmitted(owners) != "" {
			isUnknown = true
			anyKey := revoked[slices.Min(slices.Collect(maps.Keys(revoked)))]
			copies = append(copies, remainsOfCopy(anyKey, leftover.KeyCopy{Account: owners[0], File: file}))
		}

		for line := range strings.Lines(string(text)) {
			line = strings.TrimSpace(line)
			blob := sshdconfig.KeyBlob(line)
			earlier, isRevoked := revoked[blob]
			if !isRevoked || !isKeyLine(line) || forcedCommand().MatchString(line) {
				continue
			}

			isDeclaredText := declared()("", "the content of "+file) || declared()("", "the line "+line+" in "+file)
			isDeclared := isDeclaredText || hasDeclaredKey(owners, line, declared())
			account := l.firstAdmitted(owners)
			if isDeclared || reported[file+"#"+blob] || account == "" {
				continue
			}

			reported[file+"#"+blob] = true
			place := leftover.KeyCopy{Account: account, File: file, Line: line, IsShared: len(owners) > 1}
			copies = append(copies, remainsOfCopy(earlier, place))
		}
	}
	return copies
}

func remainsOfCopy(earlier drift.Resource, place leftover.KeyCopy) Remains {
	return Remains{Key: baseline.KeyOf(&earlier), Earlier: earlier, Copy: &place}
}

// placesOf returns the SSH keys of some remains, each as its file, "#" and the key.
func (l *logins) placesOf(found []Remains) map[string]bool {
	places := map[string]bool{}
	for i := range found {
		r := &found[i].Earlier
		for _, line := range found[i].Lines {
			places[l.on.realPath(r.Text("path"))+"#"+sshdconfig.KeyBlob(line)] = true
		}
		if baseline.AccessOf(r) != baseline.SSHKey {
			continue
		}

		if u, exists := l.user(r.Text("user")); exists {
			files, _ := l.keyFiles(u) // the default files remain
			for _, file := range files {
				places[file+"#"+sshdconfig.KeyBlob(r.Text("key"))] = true
			}
		}
	}
	return places
}

// firstAdmitted returns the first of some users who may be able to log in by SSH, or "".
func (l *logins) firstAdmitted(names []string) string {
	for _, name := range names {
		u, _ := l.user(name) // the names are those of l.users
		if !l.hasExpired(name) && !l.isRefusedBySSHD(u) {
			return name
		}
	}
	return ""
}

// isRefusedBySSHD reports whether sshd is known to refuse a user with any key.
func (l *logins) isRefusedBySSHD(u passwd.User) bool {
	config, err := l.sshdFor(u)
	if err != nil {
		return false
	}

	excluded, _ := config.Excluded() // after an error, it names no keyword
	return excluded != "" || u.UID == 0 && config.Always("permitrootlogin", "no", "prohibit-password")
}
