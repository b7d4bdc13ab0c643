package discover

import (
	"bytes"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"gyrum.ai/internal/drift"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/manifest/declares"
	"gyrum.ai/internal/system/own"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// addFile adds a file to a role. It gets its content from addContents, once the passwords of all files are known.
func (r *Role) addFile(m *Machine, f *file) {
	r.added, r.runsAs = append(r.added, f), append(r.runsAs, cronUsers(f)...)
	if f.isDoubtful {
		r.Notes = append(r.Notes, f.path+unprovenNote)
	}
	if f.tooLarge {
		r.omit(f.path, Unsupported, "larger than 1 MiB; declare a package or a download")
		return
	}
	if job, ok := cronJob(f); ok {
		job.from = f
		r.Resources = append(r.Resources, job)
		return
	}
	r.Resources = append(r.Resources, m.fileResource(f))
	r.trust(m, f)
	r.createVolatile(m, f)
}

// fileResource declares a link, a removed file, or a file with an empty content.
func (m *Machine) fileResource(f *file) Resource {
	x := NewResource("file", "path", f.path)
	switch {
	case f.target != "":
		x.Type = "symlink"
		x.Set("target", f.target)
	case f.info != nil:
		x.from = f
		x.Set("content", "")
		x.SetUnless("mode", modeOf(f.info), "0644")
	}
	if f.info == nil {
		x.Set("state", "absent")
	} else {
		m.addOwner(&x, f.info)
		x.Comment = remark(f.path)
	}
	x.unread = f.unread
	return x
}

// trust adds the command that makes programs trust an added certificate authority, or the list of them.
func (r *Role) trust(m *Machine, f *file) {
	const bundle = "/etc/ssl/certs/ca-certificates.crt"
	name := strings.TrimSuffix(filepath.Base(f.path), ".crt")
	made := "/etc/ssl/certs/" + name + ".pem"
	target, _ := os.Readlink(m.host.path(made))
	isAdded := target == f.path && subpath.Within(f.path, "/usr/local/share/ca-certificates")
	if f.path == "/etc/ca-certificates.conf" {
		made = bundle
	} else if !isAdded {
		return
	}

	x := NewResource("command", "id", "command:trust-"+RoleName(name))
	x.Set("run", "update-ca-certificates")
	x.Set("creates", made)
	x.Set("run_on", r.idsOf(f.path))
	if !m.isNewer(f.path, bundle) {
		r.upToDate = append(r.upToDate, x.ID())
	}
	r.Resources = append(r.Resources, x)
	r.needs = append(r.needs, "ca-certificates")
}

// remark returns what people have to know about a file on another host.
func remark(path string) string {
	if strings.HasPrefix(path, "/etc/sysctl.") {
		return "The kernel takes these settings at the next boot, or after systemctl restart systemd-sysctl."
	}
	if filepath.Dir(path) == crontab.UserDir {
		return "Edit the jobs here. A header that says DO NOT EDIT is from crontab, and you can delete it."
	}
	return ""
}

// addOwner adds the user and the group if they are not root.
func (m *Machine) addOwner(x *Resource, info fs.FileInfo) {
	uid, gid := ownerOf(info)
	set := func(field, name string, id uint32) {
		if name == declares.Keep {
			name = strconv.Itoa(int(id))
		}
		if name != "root" {
			x.Set(field, name)
		}
	}
	set("owner", m.accounts.userName(uid), uid)
	set("group", m.accounts.groupName(gid), gid)
}

// modeOf returns the permissions of a file in the words of a manifest.
func modeOf(info fs.FileInfo) string {
	return fmt.Sprintf("%04o", own.Info(info).Mode)
}

// shortest is the longest content that stands in a manifest.
const shortest = 240

// public returns the field for a content without secrets: a short text stands in the manifest.
func (r *Role) public(path string, raw []byte) (name string, value any) {
	if text := string(raw); len(text) <= shortest && strings.Count(text, "\n") <= 4 && plain(raw) {
		return "content", text
	}
	return "source", r.store(path, raw)
}

// SetContent adds a content to a file resource, where it belongs. If it seems to have a secret, the resource refers to the file that is
// returned, and nothing keeps the content.
func (r *Role) SetContent(x *Resource, raw []byte) (secret string) {
	if HasSecret(raw) {
		ref := r.secret(filepath.Base(x.Name()), raw)
		secret = strings.TrimPrefix(ref.Ref, "file:")
		r.Secrets[secret] = []byte{} // the host has to get it from somebody
		x.Set("content", ref)
		return secret
	}
	r.SetPublicContent(x, raw)
	return ""
}

// SetPublicContent is SetContent for a content that the caller knows to be free of secrets.
func (r *Role) SetPublicContent(x *Resource, raw []byte) { x.Set(r.public(x.Name(), raw)) }

// plain reports whether a text looks the same in a manifest.
func plain(raw []byte) bool {
	return utf8.Valid(raw) && !bytes.ContainsFunc(raw, func(r rune) bool { return r < ' ' && r != '\n' || r == 0x7f || r == 0xfeff }) &&
		!bytes.Contains(raw, []byte(" \n")) && !bytes.HasPrefix(raw, []byte("\n")) && !bytes.HasSuffix(raw, []byte("\n\n")) && !bytes.HasPrefix(raw, []byte(" "))
}

// store puts a content into the role's files folder and returns its name there.
func (r *Role) store(path string, raw []byte) string {
	name := filepath.Base(path)
	if strings.HasPrefix(name, ".env") { // git often ignores that name
		name = name[1:]
	}
	for dir := filepath.Dir(path); r.isTaken(name) && dir != "/"; dir = filepath.Dir(dir) {
		name = filepath.Join(filepath.Base(dir), name)
	}
	for r.isTaken(name) { // a file has the name of a directory
		name = "_" + name
	}
	if r.Files == nil {
		r.Files = map[string][]byte{}
	}
	r.Files[name] = slices.Concat([]byte{}, raw) // never nil, also for an empty file

	if r.filesBelow == nil {
		r.filesBelow = map[string][]string{}
	}
	for dir := filepath.Dir(name); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		r.filesBelow[dir] = append(r.filesBelow[dir], name)
	}
	return name
}

// isTaken reports whether a name in the role's files folder is in use, or collides with a directory.
func (r *Role) isTaken(name string) bool {
	isStored := func(other string) bool {
		_, found := r.Files[other]
		return found
	}
	for above := name; above != filepath.Dir(above); above = filepath.Dir(above) {
		if isStored(above) {
			return true
		}
	}

	collides := func(other string) bool { return subpath.Within(name, other) || subpath.Within(other, name) }
	return slices.ContainsFunc(r.filesBelow[name], isStored) || slices.ContainsFunc(r.sources, collides)
}

func (m *Machine) stat(path string) (fs.FileInfo, error) { return os.Lstat(m.host.path(path)) }

// folder declares a folder without its content.
func (m *Machine) folder(path string, info fs.FileInfo) Resource {
	d := NewResource("directory", "path", path)
	switch mode := modeOf(info); {
	case info.Mode()&0o005 == 0o005 && hasACL(m.host.path(path)) && !m.isMadeByInstance(drift.LivePermissions, path):
		d.Set("mode", declares.Keep)
		d.Comment = "This directory has an ACL, which another host does not get."
	case mode != "0755":
		d.Set("mode", mode)
	}
	m.addOwner(&d, info)
	return d
}

// folders declares the directories that a role's files are in or name, unless something else brings or declares them.
func (p *proposal) folders(r *Role) {
	for _, dir := range r.directories {
		p.keepOwner(r, dir)
	}

	dirs := r.directories
	for _, x := range r.Resources {
		if x.path() != "" && x.Text("state") != "absent" {
			dirs = append(dirs, filepath.Dir(x.path()))
		}
	}
	seen := map[string]bool{}
	isGiven := func(dir string) bool {
		return !isLocal(dir) && p.m.brought(dir) || p.skipsPath(dir) || p.isBroughtByCatalog(dir)
	}
	for _, dir := range dirs {
		for ; !seen[dir] && !isGiven(dir); dir = filepath.Dir(dir) {
			seen[dir] = true
			other := p.owner(dir)
			if repo := p.tracked(dir); repo != nil {
				other = repo.role
			}
			if other != nil {
				r.parents = append(r.parents, other)
				break
			}
			if info, err := p.m.stat(dir); err == nil && info.IsDir() {
				r.Resources = append(r.Resources, p.m.folder(dir, info))
			} else if f := p.m.look(dir); f != nil && f.target != "" {
				r.addFile(p.m, f)
			}
		}
	}
}

// standard are folders that every Debian has, apart from those of packages.
var standard = lazy.Whole(`/(etc|home|root|srv|opt)?`, `/etc/(default|systemd/system)`, `/usr(/lib)?`,
	`/var(/(local|lib|log|cache|spool))?`, `/usr/local(/(bin|sbin|lib|etc|share|src|include|libexec))?`)

// isLocal reports whether a directory was added to /usr/local. No package lists those, so a role cannot require the one that creates it.
func isLocal(dir string) bool {
	return subpath.Within(dir, "/usr/local") && !standard().MatchString(dir)
}

// brought reports whether Debian or a package brings a folder. A script of a package has made it if it still has a file from then.
func (m *Machine) brought(dir string) bool {
	if m.leftoverOf(dir) != nil {
		return false
	}

	info, err := os.Stat(m.host.path(dir))
	if standard().MatchString(dir) || len(m.ownersOf(dir)) > 0 || err == nil && (m.installed.came(info) || m.madeByPackage(info)) {
		return true
	}
	entries, _ := os.ReadDir(m.host.path(dir))
	return slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		info, err := e.Info()
		return err == nil && m.madeByPackage(info)
	})
}
