package hostscan

import (
	"cmp"
	"crypto/md5" // dpkg and ucf record files by it
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// The origins of configuration.
const (
	Unpackaged = "unpackaged"
	Modified   = "modified"
	Removed    = "removed"
	// Permissions is for a file with its package's content and unusual permissions, which may also be the package's.
	Permissions = "permissions"
)

// kernelMount matches the types of the kernel's own file systems.
var kernelMount = lazy.Regexp(`^(proc|sysfs|nsfs|devtmpfs|rpc_pipefs|nfsd|fusectl)$`)

// readMounts finds the mount points that the survey does not enter.
func (s *survey) readMounts() {
	var err error
	s.fstab, err = mounttab.ParseFstab(s.read(Configuration, mounttab.Fstab))
	s.fail(Configuration, err)
	inMemory := map[string]bool{}
	for _, e := range s.fstab {
		inMemory[e.Path] = e.Type == "tmpfs" && e.Path != "/"
	}

	mounts, err := mounttab.ParseInfo(s.read(Data, mounttab.InfoPath(mounttab.Self)))
	s.fail(Data, err)
	s.foreign = map[string]bool{}
	for _, m := range mounts {
		containerRoot := m.Type == "overlay" && strings.Count(m.Path, "/") > 3
		lostAtReboot := m.Type == "tmpfs" && inMemory[m.Path]
		s.foreign[m.Path] = kernelMount().MatchString(m.Type) || containerRoot || lostAtReboot
	}
	for _, m := range mounttab.Foreign(mounts) {
		s.foreign[m.Path] = true
		if !systemMount().MatchString(m.Path) {
			s.add(Item{ID: "data:" + m.Path, Kind: Data, Use: "a file system of the type " + m.Type + ", which gyrum does not read",
				IsUnread: true, BackedUp: s.backups.Covers(m.Path)})
		}
	}
}

// systemMount matches the mount points that have no data, whatever their file system is.
var systemMount = lazy.Regexp(`^/(proc|sys|dev|run|tmp|boot|efi|var/lib/(lxcfs|docker|containers))(/|$)`)

// isForeign reports whether a path is at or below a mount point that the survey does not enter.
func (s *survey) isForeign(path string) bool {
	return slices.ContainsFunc(append(Parents(path), path), func(dir string) bool { return s.foreign[dir] })
}

// walk visits what is at and below a path, except generated files, and adds the ACLs of the directories.
// visit can return fs.SkipDir or fs.SkipAll.
func (s *survey) walk(kind Kind, top string, visit func(path string, d fs.DirEntry) error) {
	if s.isForeign(top) {
		return
	}
	s.fail(kind, filepath.WalkDir(s.root+top, func(name string, d fs.DirEntry, err error) error {
		path := name[len(s.root):]
		switch {
		case s.ctx.Err() != nil:
			return s.ctx.Err()
		case os.IsNotExist(err), errors.Is(err, syscall.ENOTDIR):
		case err != nil:
			s.fail(kind, err)
		case s.apart[path] && path != top && !d.IsDir():
		case d.IsDir() && (s.foreign[path] || s.apart[path] && path != top || slices.Contains(s.skip, path) || discover.IsGenerated(path+"/x")):
			return fs.SkipDir
		case d.IsDir() || !slices.Contains(s.skip, path) && (s.owners[path] != nil || !discover.IsGenerated(path)):
			next := visit(path, d)
			if d.IsDir() && path != journalDir {
				s.addACL(path)
			}
			return next
		}
		return nil
	}))
}

// software matches the directories in /usr/local that hold installed software, and are measured like data.
var software = lazy.Regexp(`^/usr/local/((lib|share|include|src|libexec|games)/)?[^/]+$`)

func isSoftware(path string) bool {
	return software().MatchString(path) && !slices.Contains(strings.Fields("bin sbin etc lib share include src libexec games ca-certificates systemd keyrings"), filepath.Base(path))
}

func (s *survey) addConfiguration() {
	s.keys = map[string]bool{}
	for _, path := range s.keyFiles() {
		s.keys[path] = true
	}
	for _, top := range append([]string{"/etc", "/usr", crontab.UserDir}, Keys(s.keys)...) {
		s.walk(Configuration, top, func(path string, d fs.DirEntry) error {
			switch {
			case !d.IsDir():
				s.addFile(path, d)
			case path == "/etc/.git", s.owners[path] == nil && strings.HasPrefix(path, "/usr/") && (isSoftware(path) || !subpath.Within(path, "/usr/local") && !subpath.Within(path, "/usr/lib/systemd")):
				s.addDirectory(path)
				return fs.SkipDir
			case subpath.Within(path, "/etc") && !subpath.Within(path, "/etc/systemd"):
				if e := s.attributes(path); !isPlainDirectory(e) { // others matter only through their files
					it := Item{ID: "directory:" + path, Kind: Configuration, Package: s.packageOf(path), Origin: Unpackaged, OfMachine: discover.IsOfMachine(path + "/x")}
					it.setFile(e)
					if s.owners[path] != nil {
						it.Origin, it.Package = Permissions, cmp.Or(it.Package, s.owners[path][0])
					}
					s.add(it)
				}
			}
			return nil
		})
	}
	lingering, _ := os.ReadDir(s.root + lingerDir) // it exists only after loginctl enable-linger
	for _, user := range lingering {
		s.addFile(lingerDir+"/"+user.Name(), user)
	}
	s.addRemoved()
	s.addMounts()
	s.addAlternatives()
	for name, value := range discover.UnsavedParameters(discover.Host{Root: s.root + "/"}) {
		s.add(Item{ID: "sysctl:" + name, Kind: Configuration, Origin: Unpackaged, Value: value})
	}
}

func isPlainDirectory(f File) bool { return f.Mode == "0755" && f.Owner == "root" }

// lingerDir has a file for each user whose services run without a login.
const lingerDir = "/var/lib/systemd/linger"

var (
	// installedTree matches where packages have files that no program deletes, and stripped those that images omit.
	installedTree = lazy.Regexp(`^/(usr|opt|srv|var/www)/`)
	stripped      = lazy.Regexp(`^/usr/share/(doc|doc-base|groff|help|info|linda|lintian|locale|man)(/|$)`)
)

// addRemoved adds the packaged files that are missing. Except for configuration, a missing directory stands for its content.
func (s *survey) addRemoved() {
	missing := func(path string) bool {
		_, err := os.Lstat(s.root + path)
		return os.IsNotExist(err)
	}
	for path := range s.owners {
		isConfiguration := s.shipped[path] != ""
		if !isConfiguration && (!installedTree().MatchString(path) || s.isForeign(path)) {
			continue
		}
		if missing(path) && (isConfiguration || !stripped().MatchString(path) && !discover.IsGenerated(path) && !missing(filepath.Dir(path))) {
			s.add(Item{ID: "file:" + path, Kind: Configuration, Package: s.packageOf(path), Origin: Removed, OfMachine: discover.IsOfMachine(path)})
		}
	}
}

// keyFiles returns the default locations of authorized SSH keys.
func (s *survey) keyFiles() (paths []string) {
	for _, user := range s.facts.Users {
		if home := filepath.Clean(user.Home); filepath.IsAbs(home) && !s.isForeign(home) {
			if info, err := os.Stat(s.root + home); err == nil && info.IsDir() {
				paths = append(paths, filepath.Join(home, ".ssh/authorized_keys"), filepath.Join(home, ".ssh/authorized_keys2"))
			}
		}
	}
	return paths
}

// attributes describes a path, with its owners by name.
func (s *survey) attributes(path string) File {
	e := ReadEntry(s.root + path)
	if e.Kind == Regular && e.Digest == "" {
		s.fail(Configuration, fmt.Errorf("%s cannot be read", path))
	}
	if e.Kind == Symlink {
		return File{Target: e.Target}
	}
	return File{Mode: e.Mode, Owner: s.facts.UserName(e.UID), Group: s.facts.GroupName(e.GID), Digest: e.Digest, Xattrs: e.Xattrs}
}

// IsDerivedLink reports whether a link is the state of a unit, or a tool derives it from other files.
func IsDerivedLink(path, target string) bool {
	return path != "/etc/systemd/system/default.target" && derivedLink().MatchString(path+" "+target)
}

var derivedLink = lazy.Regexp(`^/etc/systemd/system/[^/]+\.(wants|requires)/[^/]+\.(service|timer|socket|path|mount|automount) `,
	`^/etc/systemd/system/[^/]+ (/dev/null$|(/usr)?/lib/systemd/system/)`, `^/usr/.* /etc/alternatives/`, `^/etc/runit/runsvdir/\w+/\w+ /etc/sv/`,
	`^/etc/ssl/certs/.* /usr/(local/)?share/ca-certificates/`, `^/etc/fonts/conf\.d/.* /usr/share/fontconfig/`)

func (s *survey) addFile(path string, d fs.DirEntry) {
	info, err := d.Info()
	if err != nil || !info.Mode().IsRegular() && info.Mode()&fs.ModeSymlink == 0 || path == mounttab.Fstab {
		return // it vanished, is a socket, or is read as mounts
	}
	it := Item{ID: "file:" + path, Kind: Configuration, Origin: s.origin(path, info)}
	if it.Origin == "" {
		return
	}
	it.Package = s.packageOf(path)
	it.OfMachine = discover.IsOfMachine(path)
	file := s.attributes(path)
	if s.keys[path] {
		it.Package, it.Application = "", "users"
	}
	switch target := file.Target; {
	case it.Origin == Permissions:
		file.Digest = "" // it depends on the package's version
	case IsDerivedLink(path, target):
		return
	case target != "":
		it.ID = "symlink:" + path
		if owners := s.owners[merged(target)]; len(owners) == 1 && machinePackage().MatchString(owners[0]) { // as the link to machines.target
			it.Package = owners[0]
		}
		if path == "/etc/localtime" {
			file.Target = strings.Replace(strings.TrimPrefix(target, ".."), "/Etc/UTC", "/UTC", 1)
		}
	case path == "/etc/hosts", path == "/etc/networks", subpath.Within(path, crontab.UserDir):
		text := ownLines().ReplaceAllString(s.read(Configuration, path)+"\n", "")
		if text == "" {
			return
		}
		file.Digest = digestOf(text)
	}
	it.setFile(file)
	s.add(it)
}

// ownLines matches the machine's own names in /etc/hosts, the networks that netbase writes, and comments, in which crontab(1) writes the date.
var ownLines = lazy.Regexp(`(?m)^[ \t]*((#|127\.0\.[01]\.1\s|::1\s|f[ef]0\d::\d?\s|(default|loopback|link-local)\s+(0\.0|127\.0|169\.254)\.0\.0\b).*)?\n`)

// origin returns "" for a file that is as its package shipped it.
func (s *survey) origin(path string, info fs.FileInfo) string {
	owners, sum := s.owners[path], s.shipped[path]
	switch {
	case owners == nil && sum == "":
		return Unpackaged
	case !info.Mode().IsRegular() && sum != "":
		return Modified
	case !info.Mode().IsRegular():
		return ""
	case sum == "" && info.ModTime().After(s.lists[owners[0]].written): // dpkg gives files the time of the package's build
		sum = s.recordedSum(path)
	}
	if sum != "" && sum != md5Of(s.root+path) {
		return Modified
	}
	if st := info.Sys().(*syscall.Stat_t); (subpath.Within(path, "/etc") || isProgram(path)) && (st.Uid+st.Gid != 0 || st.Mode&0o7777 != 0o644 && st.Mode&0o7777 != 0o755) ||
		info.Mode()&(fs.ModeSetuid|fs.ModeSetgid|0o002) != 0 || info.Mode()&0o111 == 0 && (isProgram(path) || runParts().MatchString(path)) ||
		HasPrivileges(xattrs(s.root+path)) {
		return Permissions
	}
	return ""
}

// runParts matches the scripts that chmod -x turns off.
var runParts = lazy.Regexp(`^/etc/(cron\.(hourly|daily|weekly|monthly)|update-motd\.d|init\.d|grub\.d|kernel/\w+\.d|network/if-[a-z-]+\.d)/[\w-]+$`)

func isProgram(path string) bool {
	return subpath.Within(path, "/usr/bin") || subpath.Within(path, "/usr/sbin")
}

// OverrideAdvice is for a packaged program with another mode or owner.
const OverrideAdvice = "declare a command that runs dpkg-statoverride"

// recordedSum returns the digest of a packaged file that is not configuration, or "" if there is no single one.
func (s *survey) recordedSum(path string) string {
	owners := s.owners[path]
	if len(owners) != 1 { // it is diverted
		return ""
	}

	if s.recordedSums[owners[0]] == nil {
		if s.recordedSums == nil {
			s.recordedSums = map[string]map[string]string{}
		}
		s.recordedSums[owners[0]] = readSums(strings.TrimSuffix(s.lists[owners[0]].path, "list") + "md5sums")
	}
	return s.recordedSums[owners[0]][path]
}

// readSums returns the first digest of each path in a package's file md5sums.
func readSums(file string) map[string]string {
	sums := map[string]string{}
	for line := range strings.Lines(ReadText(file)) {
		sum, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		path := merged("/" + name)
		sums[path] = cmp.Or(sums[path], sum)
	}
	return sums
}

// md5Of returns "" for a file that cannot be read.
func md5Of(path string) string { return hashFile(path, md5.New()) }

// addMounts adds the entries of /etc/fstab. Those that the system starts from belong to the machine.
func (s *survey) addMounts() {
	for _, e := range s.fstab {
		ofMachine := e.Path == "/" || e.Type == "swap" || subpath.Within(e.Path, "/boot") || strings.HasPrefix(e.Path, "/media/cdrom")
		s.add(Item{ID: "mount:" + e.Path, Kind: Configuration, Origin: Unpackaged, OfMachine: ofMachine,
			Attributes: map[string]string{"source": e.Device, "type": e.Type},
			Withheld:   map[string]string{"options": digestOf(e.Options)}}) // they may have a password
	}
}

// addAlternatives adds the commands of update-alternatives that no package's script names. The type alternative lists the choices.
func (s *survey) addAlternatives() {
	records, _ := filepath.Glob(s.root + PackageFiles.Dir + "/alternatives/*")
	for _, record := range records {
		name := filepath.Base(record)
		_, rest, _ := strings.Cut(ReadText(record), "\n")
		link, _, _ := strings.Cut(rest, "\n")
		if !strings.HasSuffix(filepath.Dir(link), "bin") || s.alternativeWords[name] {
			continue
		}
		it := Item{ID: "alternative:" + name, Kind: Configuration, Origin: Unpackaged}
		it.setFile(s.attributes("/etc/alternatives/" + name))
		s.add(it)
	}
}
