package hostscan

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"gyrum.ai/app/discover"
	"gyrum.ai/internal/format/crontab"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

const (
	// A data directory with more entries or bytes than these is only measured.
	maxEntries = 5000
	maxHashed  = 256 << 20
	// maxCounted is the number of files at which measuring stops.
	maxCounted = 200_000
)

var (
	// dataParents are the directories in which each entry is a data directory.
	dataParents = strings.Fields("/ /home /media /mnt /opt /srv /var /var/lib /var/local /var/opt /var/spool /var/www")
	notData     = lazy.Regexp(`^/(bin|boot|dev|efi|etc|lib\w*|proc|run|sbin|sys|tmp|usr|var/(cache|lock|log|run|tmp)|(vmlinuz|initrd\.img)(\.old)?|swap(file|\.img)|\.[^/]*)$`)
)

func (s *survey) addData() {
	for _, parent := range dataParents {
		if s.isForeign(parent) || s.apart[parent] {
			continue
		}
		entries, err := os.ReadDir(s.root + parent)
		if !os.IsNotExist(err) {
			s.fail(Data, err)
		}
		for _, e := range entries {
			if path := filepath.Join(parent, e.Name()); !slices.Contains(dataParents, path) && !notData().MatchString(path) {
				s.addDirectory(path)
			}
		}
	}
}

func (s *survey) addDirectory(top string) {
	if s.apart[top] || s.foreign[top] {
		return
	}
	it := s.measure(top)
	if it.Files > 0 || len(it.Entries) > 0 || it.BackedUp {
		s.add(it)
	}
}

// measure describes the files below a path that neither a package nor useradd put there.
func (s *survey) measure(top string) Item {
	it := Item{ID: "data:" + top, Kind: Data, Package: s.packageOf(top), Entries: map[string]string{}, OfMachine: discover.IsOfMachine(top + "/x")}
	if it.Package == "base-files" {
		it.Package = ""
	}
	if subpath.Within(top, "/home") || top == "/root" {
		it.Package, it.Application = "", "users"
	} else if it.Package == "" && !subpath.Within(top, "/etc") {
		it.Application = discover.RoleName(filepath.Base(top))
	}
	it.Checkout = ReadEntry(s.root+top+"/.git").Kind == Directory
	// Programs create their empty directories themselves.
	emptyCounts := !subpath.Within(top, "/var/lib") && !subpath.Within(top, "/var/spool") && !subpath.Within(top, "/usr") && !subpath.Within(top, "/home") && top != "/root"
	hasCoveredFiles := false
	s.walk(Data, top, func(path string, d fs.DirEntry) error {
		info, err := d.Info()
		switch {
		case path == crontab.UserDir:
			return fs.SkipDir
		case err != nil, d.IsDir() && (!emptyCounts || s.owners[path] != nil && (!installedTree().MatchString(path) || isPlainDirectory(s.attributes(path)))), info.Mode()&(fs.ModeSocket|fs.ModeNamedPipe|fs.ModeDevice) != 0,
			s.keys[path], !d.IsDir() && (s.origin(path, info) == "" || s.isSkeleton(path, info)):
			return nil
		case s.backups.Covers(path):
			hasCoveredFiles = true
			return nil
		case d.IsDir() && s.backups.LeadsTo(path):
			return nil
		case it.Files == maxCounted:
			it.Partial = true
			return fs.SkipAll
		case !d.IsDir():
			it.Files++
			it.Size += info.Size()
			it.Gap = cmp.Or(it.Gap, s.backups.Gap(path))
		}
		if len(it.Entries) == maxEntries || it.Size > maxHashed {
			it.Entries = nil
		} else if it.Entries != nil && !checkoutRecord().MatchString(path) {
			it.Entries[path] = cmp.Or(map[fs.FileMode]string{fs.ModeDir: Directory, fs.ModeSymlink: Symlink}[d.Type()], Regular)
			if !s.onlyLists {
				it.Entries[path] += fmt.Sprintf(" %.12x", sha256.Sum256(fmt.Append(nil, s.attributes(path))))
			}
		}
		return nil
	})
	hasRest := it.Files > 0 || it.Entries == nil || len(it.Entries) > 0
	it.BackedUp = !hasRest && (hasCoveredFiles || s.backups.Covers(top))
	if hasRest && hasCoveredFiles {
		it.Gap = cmp.Or(it.Gap, "the other files are backed up")
	}
	if it.Size <= maxAdoptedSize {
		it.Produced = slices.DeleteFunc(Keys(it.Entries), func(path string) bool { return !s.isProduced(path) })
	}
	return it
}

// isProduced reports whether a file looks like the output of a program, such as an upload, a mailbox or a dump: it belongs to a
// service's account, lies in the part of /var that is no web root, or is not text.
func (s *survey) isProduced(path string) bool {
	info, err := os.Lstat(s.root + path)
	if err != nil || !info.Mode().IsRegular() {
		return false
	}
	uid := info.Sys().(*syscall.Stat_t).Uid
	ofService := uid > 0 && uid < inventory.FirstRegularID && int(uid) != os.Geteuid()
	variable := subpath.Within(path, "/var") && !subpath.Within(path, "/var/www")
	return ofService || variable || strings.ContainsRune(ReadText(s.root+path), 0)
}

// checkoutRecord matches what differs between two clones of one commit.
var checkoutRecord = lazy.Regexp(`/\.git/`)

// isSkeleton reports whether a file is the one that a new home directory gets.
func (s *survey) isSkeleton(path string, info fs.FileInfo) bool {
	name := filepath.Base(path)
	if name[0] != '.' || !info.Mode().IsRegular() || info.Size() > 1<<20 {
		return false
	}
	sum := digest(s.root + path)
	return sum != "" && (sum == digest(s.root+"/etc/skel/"+name) || sum == digest(s.root+"/usr/share/base-files/dot"+name))
}
