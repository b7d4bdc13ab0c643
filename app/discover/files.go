package discover

import (
	"crypto/md5" // dpkg and ucf record files by it
	"encoding/hex"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/system/fsys"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// maxAdopted is the largest file that belongs into a catalog.
const maxAdopted = 1 << 20

// file is a file, folder or link that somebody made, changed or removed.
type file struct {
	path string
	info fs.FileInfo // nil if it was removed
	// target is set for a link, also for one that was removed.
	target string
	raw    []byte
	// of is the package that it belongs to, or nil.
	of *pkg
	// closed is true if some users cannot reach it, because of a folder on the way.
	closed bool
	// private is true if some users cannot read it, for that reason or by its own permissions.
	private bool
	// tooLarge is true if its content was not read.
	tooLarge bool
	// content is set for a file of a web root or an application, which is no configuration, and unread if no service loads it.
	content, unread bool
	// denies is set if it stands for the settings of a unit that only take access away.
	denies bool
	// plain is set if the user has asked for the file as plain text, and whole if the user has named it.
	plain, whole bool
	// isDeclared is set if the catalog has the file as a secret.
	isDeclared bool
	// isDoubtful is set if it is adopted although it may have no edit.
	isDoubtful bool
	use        use
}

// changedFiles returns what somebody changed, added or removed in /etc, /usr/local and the crontabs, sorted by path.
func (m *Machine) changedFiles() []*file {
	var found, unchanged []*file
	for _, dir := range []string{"/etc", "/usr/local", crontab.UserDir} {
		_ = filepath.WalkDir(m.host.path(dir), func(name string, e fs.DirEntry, err error) error {
			if err != nil {
				return nil // the folder is missing, or only root may read it
			}
			path := m.host.name(name)
			if e.IsDir() {
				if m.host.isForeign(path) || generated(path+"/x") || m.isCheckout(path) || m.isSoftware(path) || m.isWrittenByContainer(path) && len(m.owners[path]) == 0 {
					return fs.SkipDir
				}
				return nil
			}

			f := m.look(path)
			if f == nil || m.leftoverOf(path) != nil {
				return nil
			}
			isByHand := m.byHand(f)
			f.isDoubtful = !isByHand && m.isTakenInDoubt(f)
			isChanged := isByHand || f.isDoubtful
			if isChanged && (len(m.owners[path]) > 0 || !m.isWrittenByContainer(path)) {
				found = append(found, f)
			} else if len(m.owners[path]) == 0 {
				unchanged = append(unchanged, f)
			}
			return nil
		})
	}
	found = append(found, otherHalves(found, unchanged)...)
	for path, owners := range m.owners {
		for _, p := range owners {
			if p.Conffiles[path] == "" || m.host.isForeign(path) {
				continue
			}
			if _, err := os.Lstat(m.host.path(path)); os.IsNotExist(err) && !m.partOfImage(path) {
				found = append(found, &file{path: path, of: p})
			}
		}
	}
	for path, l := range m.links {
		if _, err := os.Lstat(m.host.path(path)); os.IsNotExist(err) && !l.of.base {
			found = append(found, &file{path: path, of: l.of, target: l.target})
		}
	}
	found = slices.DeleteFunc(found, func(f *file) bool { return m.sourceOf(f.path) != "" })
	slices.SortFunc(found, func(a, b *file) int { return strings.Compare(a.path, b.path) })
	return found
}

// software matches the directories in /usr/local that hold one program or library.
var software = lazy.Regexp(`^/usr/local/((lib|share|include|src|libexec)/)?[^/]+$`)

// isSoftware reports whether a directory has installed software with too many files for a catalog.
func (m *Machine) isSoftware(dir string) bool {
	if !software().MatchString(dir) || standard().MatchString(dir) {
		return false
	}
	n := 0
	_ = filepath.WalkDir(m.host.path(dir), func(string, fs.DirEntry, error) error {
		if n++; n > maxTree {
			return fs.SkipAll
		}
		return nil
	})
	return n > maxTree
}

// partOfImage reports whether nothing in the folder of a missing file has changed since the installation, or the folder is missing.
func (m *Machine) partOfImage(path string) bool {
	info, err := os.Stat(m.host.path(filepath.Dir(path)))
	return err != nil || !info.ModTime().After(m.installed.at)
}

// look is read for a file that adopt has come upon. It returns nil in a FUSE or network file system.
func (m *Machine) look(path string) *file {
	if m.host.isForeign(path) {
		return nil
	}
	return m.read(path)
}

// read reads a file, and returns nil if it is neither a regular file nor a link.
func (m *Machine) read(path string) *file {
	info, err := os.Lstat(m.host.path(path))
	if err != nil {
		return nil
	}
	f := &file{path: path, info: info, of: m.ownerOf(path)}
	switch {
	case info.Mode()&fs.ModeSymlink != 0:
		f.target, err = os.Readlink(m.host.path(path))
	case !info.Mode().IsRegular():
		return nil
	case info.Size() > maxAdopted:
		f.tooLarge = true
	default:
		f.info, f.raw, err = readFile(m.host.path(path))
		f.tooLarge = len(f.raw) > maxAdopted
		f.closed = m.isClosed(filepath.Dir(path))
		f.private = f.closed || err != nil || !m.everyoneMay(path, f.info, fsys.MayRead)
	}
	if err != nil {
		return nil
	}
	return f
}

// readFile returns the content of a file, and what the file system says about that very file. Users can exchange files that lie in their
// folders, and the mode decides whether the content may be in a catalog.
func readFile(name string) (fs.FileInfo, []byte, error) {
	f, err := os.OpenFile(name, os.O_RDONLY|syscall.O_NOFOLLOW|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err == nil && !info.Mode().IsRegular() {
		err = fs.ErrInvalid
	}
	if err != nil {
		return nil, nil, err
	}
	raw, err := io.ReadAll(io.LimitReader(f, maxAdopted+1))
	return info, raw, err
}

// byHand reports whether somebody made or changed the file.
func (m *Machine) byHand(f *file) bool {
	if generated(f.path) || slices.Contains(m.host.Skip, f.path) || m.installed.came(f.info) {
		return false
	}
	if f.isEmptyKeyring() {
		return false
	}
	byGyrum := m.writtenByGyrum(f)
	mayBeMerged := m.shipped[f.path] != "" && m.isRewritten(f.path, f.info.ModTime()) // ucf's record decides
	if len(m.owners[f.path]) == 0 && m.madeByPackage(f.info) && !isForPeople(f.path, f.info) && !byGyrum && !mayBeMerged {
		return false
	}
	if f.target != "" {
		return len(m.owners[f.path]) == 0 && (byGyrum || !m.mentioned[f.path]) && !subpath.Within(f.path, "/etc/systemd") && !f.enabledByPackage(m) &&
			!(subpath.Within(f.path, "/etc/runit/runsvdir") && len(m.owners[f.target]) > 0) &&
			!(subpath.Within(f.path, "/etc/ssl/certs") && strings.Contains(f.target, "/share/ca-certificates/"))
	}
	sum := md5.Sum(f.raw)
	digest := hex.EncodeToString(sum[:])
	for _, p := range m.owners[f.path] {
		if shipped := p.Conffiles[f.path]; shipped != "" {
			return shipped != digest
		}
	}
	if shipped, ok := m.shipped[f.path]; ok {
		return shipped != digest
	}
	if shipped := m.obsoleteDigest(f.path); shipped != "" {
		return shipped != digest
	}
	isScripted := m.scripted(f.path) || m.cameWithTemplate(f)
	notByScript := byGyrum || !isScripted || m.betweenInstalls(f.info.ModTime()) || m.writtenBesideDpkg(f)
	return len(m.owners[f.path]) == 0 && notByScript
}

// isEmptyKeyring reports whether the file is what apt-key leaves when it has deleted its last key.
func (f *file) isEmptyKeyring() bool { return f.path == "/etc/apt/trusted.gpg" && f.info.Size() == 0 }

// enabledByPackage reports whether a package made a link, and not an administrator.
func (f *file) enabledByPackage(m *Machine) bool {
	return m.scriptsLinks[f.path] || EnabledByPackage(m.host.Root, f.path)
}

// ownerOf returns the package that a file belongs to: the one that has it, or the only one that has its folder.
func (m *Machine) ownerOf(path string) *pkg {
	for dir := path; strings.Count(dir, "/") > 1; dir = filepath.Dir(dir) {
		owners := m.owners[dir]
		if len(owners) == 0 {
			continue
		}
		for _, p := range owners {
			if p.Source != owners[0].Source {
				return nil
			}
		}
		if i := slices.IndexFunc(owners, func(p *pkg) bool { return !p.base }); i >= 0 {
			return owners[i] // as openssh-server, and not openssh-client, which every Debian has
		}
		return owners[0]
	}
	return nil
}
