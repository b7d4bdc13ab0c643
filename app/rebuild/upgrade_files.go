package rebuild

import (
	"cmp"
	"crypto/md5"
	"errors"
	"fmt"
	"maps"
	"os"
	"path"
	"slices"
	"strings"

	"gyrum.ai/app/rehearse"
	"gyrum.ai/app/rehearse/watched"
	"gyrum.ai/app/ui/filediff"
	"gyrum.ai/internal/drift"
)

const adviceMoveSettings = "Declare these settings where the new version reads them, and the old file as absent on the new release."

// judgeUnread names the declared files that a service read before, and that none with a future reads now. A service that fails has its
// own decision.
func (u *upgrade) judgeUnread(resources []drift.Resource, before, after state) {
	if why := cmp.Or(before.opened.Unavailable, after.opened.Unavailable); why != "" {
		u.notShown("declared files that nothing reads afterwards", why)
		return
	}
	before.opened.Services = slices.DeleteFunc(before.opened.Services, func(s rehearse.RecordedService) bool {
		return u.decided(s.Unit) && !slices.Contains(u.explained, s.Unit) && !after.Units[s.Unit].Active()
	})
	wasRead := watched.Read(resources, before.opened)
	isRead := watched.Read(resources, after.opened)
	for _, r := range resources {
		if wasRead[r.ID] && !isRead[r.ID] {
			u.decide(Decision{Kind: UnreadFile, Subject: r.ID, Text: fmt.Sprintf("no service of %s reads %s", u.to, r.ID),
				Advice: adviceMoveSettings})
		}
	}
}

// judgeConfiguration names the edited files next to which dpkg or ucf has put a new version. If the catalog has given the file other
// content for the new release, the decision has been made.
func (u *upgrade) judgeConfiguration(resources []drift.Resource) error {
	list, err := u.ask("find", "/etc", "(", "-name", "*.dpkg-dist", "-o", "-name", "*.ucf-dist", ")", "-type", "f", "-print0")
	if err != nil {
		return err
	}
	for _, packaged := range slices.Sorted(strings.SplitSeq(strings.TrimSuffix(list, "\x00"), "\x00")) {
		name := strings.TrimSuffix(packaged, path.Ext(packaged))
		live, err := os.ReadFile(name)
		if err != nil { // the administrator has deleted it
			continue
		}
		now, nowErr := u.ask("cat", name)
		shipped, shippedErr := u.ask("cat", packaged)
		if err := errors.Join(nowErr, shippedErr); err != nil {
			return err
		}
		earlier, _ := os.ReadFile(packaged) // an earlier upgrade may have left one
		if now != string(live) || shipped == now || shipped == string(earlier) {
			continue
		}
		d := Decision{Kind: ChangedDefault, Subject: name, Text: fmt.Sprintf("%s is edited, and %s ships another version", name, u.to),
			Advice: "Merge the new version, or move your edits into a drop-in; --diff shows the differences."}
		if declaresPartOf(resources, name) {
			d.Advice = "If --diff shows no edits besides the declared ones, take the new version when dpkg asks; the next apply repeats them."
		}
		if u.diff {
			d.Diff = difference(name, live, []byte(shipped))
		}
		u.decide(d)
	}
	return nil
}

// declaresPartOf reports whether the catalog has lines or settings in a file.
func declaresPartOf(resources []drift.Resource, name string) bool {
	return slices.ContainsFunc(resources, func(r drift.Resource) bool {
		return (r.Type == "line" || r.Type == "setting") && r.Text("path") == name
	})
}

// difference returns the lines that lead from the host's file to the packaged one, without secrets.
func difference(name string, live, shipped []byte) []string {
	info, err := os.Stat(name)
	private := err != nil || info.Mode()&0o004 == 0 || strings.Contains(string(live), "PRIVATE KEY")
	if private || !filediff.IsText(live) || !filediff.IsText(shipped) {
		return []string{"(not shown, because the file is private or not text)"}
	}
	lines := filediff.Between(live, shipped)
	filediff.HideSecrets(lines)
	return lines
}

// shippedFile is a configuration file as dpkg or ucf has recorded it.
type shippedFile struct{ owner, md5 string }

// shippedFiles returns the configuration files that the copy's packages ship, by path.
func (u *upgrade) shippedFiles() (files map[string]shippedFile, err error) {
	ask := u.inCopy(&err)
	files = parseUcf(ask("cat", "/var/lib/ucf/registry"), ask("cat", "/var/lib/ucf/hashfile"))
	for name, conffile := range rehearse.Packages().Conffiles(ask) {
		files[name] = shippedFile{owner: conffile.Package, md5: conffile.MD5}
	}
	return files, err
}

// parseUcf reads ucf's owners and checksums.
func parseUcf(registry, sums string) map[string]shippedFile {
	files := map[string]shippedFile{}
	owners := map[string]string{}
	for line := range strings.Lines(registry) {
		if words := strings.Fields(line); len(words) == 2 {
			owners[words[1]] = words[0]
		}
	}
	for line := range strings.Lines(sums) {
		if words := strings.Fields(line); len(words) == 2 && owners[words[1]] != "" {
			files[words[1]] = shippedFile{owner: owners[words[1]], md5: words[0]}
		}
	}
	return files
}

// isEdited reports whether a configuration file of this machine differs from what its package has shipped.
func (u *upgrade) isEdited(name string) bool {
	live, err := os.ReadFile(name)
	return err == nil && fmt.Sprintf("%x", md5.Sum(live)) != u.old.shipped[name].md5
}

// judgeDropped names the edited files that no package of the new release ships, such as /etc/sysctl.conf. dpkg renames or forgets such a
// file without a question, so that its settings silently lose their effect.
func (u *upgrade) judgeDropped(resources []drift.Resource, after state) error {
	shipped, err := u.shippedFiles()
	if err != nil {
		return err
	}
	settled := map[string]bool{}
	for _, r := range resources {
		if _, name := r.Owned(); r.Text("state") == "absent" || u.decided(r.ID) {
			settled[name] = true
		}
	}
	for _, service := range after.opened.Services {
		for _, file := range service.Files {
			settled[file.Path] = true
		}
	}
	for _, name := range slices.Sorted(maps.Keys(u.old.shipped)) {
		if !u.isEdited(name) || settled[name] || u.hasFuture(shipped[name].owner) {
			continue
		}
		u.decide(Decision{Kind: UnreadFile, Subject: name, Text: fmt.Sprintf("%s is edited, and no package of %s uses it", name, u.to), Advice: adviceMoveSettings})
	}
	return nil
}
