package hostscan

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/lazy"
	"gyrum.ai/internal/util/subpath"
)

// ownership is what the package database records about paths.
type ownership struct {
	// applications are by package, and owners has the packages of each path.
	applications map[string]string
	owners       map[string][]string
	// shipped has the MD5 digests of configuration files, from dpkg and ucf.
	shipped map[string]string
	// lists has each package's list of files, which is as old as its installation.
	lists map[string]fileList
	// accountScripts has the maintainer scripts that create accounts, by package.
	accountScripts map[string]string
	// alternativeWords has the words of the maintainer scripts that install alternatives.
	alternativeWords map[string]bool
}

type fileList struct {
	path    string
	written time.Time
}

// machinePackage matches the packages for booting, hardware and cloud providers, and those that gyrum needs for itself.
var machinePackage = lazy.Regexp(`^(linux-(image|headers|base|kbuild|modules)|grub|shim-|firmware-|initramfs-tools|dracut|cloud-|netplan|systemd-boot)`, `-microcode$`,
	`^(efibootmgr|os-prober|qemu-guest-agent|open-vm-tools|hyperv-daemons|ifupdown|isc-dhcp-(client|common)|dhcpcd(-base)?|udev|console-setup(-linux)?|keyboard-configuration)$`,
	`^(gyrum|systemd-container|mmdebstrap)$`)

// merged returns a path as it is on a system whose /bin and /lib are links into /usr.
func merged(path string) string {
	for _, dir := range []string{"/bin", "/sbin", "/lib", "/lib64"} {
		if subpath.Within(path, dir) {
			return "/usr" + path
		}
	}
	return path
}

var commandWord = lazy.Regexp(`[\w.+-]+`)

var createsAccount = lazy.Regexp(`\b(adduser|addgroup|useradd|groupadd)\b`)

// readOwnership reads the package database below a root directory.
func readOwnership(root string) (o ownership, err error) {
	o = ownership{owners: map[string][]string{}, shipped: map[string]string{}, lists: map[string]fileList{}, accountScripts: map[string]string{},
		alternativeWords: map[string]bool{}}
	db := rehearse.PackagesBelow(root + "/")
	for _, list := range db.FileLists() {
		raw, unread := os.ReadFile(list.Path)
		info, missing := os.Stat(list.Path)
		if err = errors.Join(err, unread); missing != nil {
			continue
		}
		o.lists[list.Package] = fileList{list.Path, info.ModTime()}
		for path := range strings.SplitSeq(string(raw), "\n") {
			path = merged(path)
			if o.owners[path] = append(o.owners[path], list.Package); strings.HasPrefix(path, "/usr/lib/sysusers.d/") {
				o.accountScripts[list.Package] += ReadText(root + path)
			}
		}
	}
	for _, script := range db.Scripts() {
		text := ReadText(script.Path)
		if strings.HasSuffix(script.Kind, "inst") && createsAccount().MatchString(text) {
			o.accountScripts[script.Package] += text
		}
		if script.Kind == "postinst" && strings.Contains(text, "update-alternatives") {
			for _, word := range commandWord().FindAllString(text, -1) {
				o.alternativeWords[word] = true
			}
		}
	}
	return o, err
}

// packageOf returns the package that has a path, or the nearest directory above it that only one application uses.
func (o *ownership) packageOf(path string) string {
	for _, p := range append([]string{path}, Parents(path)...) {
		owners := o.owners[p]
		if len(owners) == 0 || strings.Count(p, "/") < 2 {
			continue
		}
		for _, other := range owners {
			if o.applications[other] != o.applications[owners[0]] {
				return o.namesake(path)
			}
		}
		if name := o.namesake(path); name != "" && p != path && strings.HasSuffix(p, ".d") { // as /etc/cron.d/nginx
			return name
		} else if owners[0] != "base-files" || p == path {
			return owners[0]
		}
	}
	return o.namesake(path)
}

// namesake returns the package that is named like a directory in /etc or /var/lib, or like the file.
func (o *ownership) namesake(path string) string {
	top, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(path, "/etc/"), "/var/lib/"), "/")
	stem, _, _ := strings.Cut(filepath.Base(path), ".")
	for _, name := range []string{top, strings.Replace(top, "ssh", "openssh-server", 1), stem} {
		if o.applications[name] != "" {
			return name
		}
	}
	return ""
}

func (s *survey) addPackages() {
	var err error
	s.ownership, err = readOwnership(s.root)
	s.fail(Package, err)
	if !s.onlyLists {
		s.applications, err = discover.Applications(discover.Host{Root: s.root + "/"})
		s.fail(Package, err)
	}
	db := rehearse.PackagesBelow(s.root + "/")
	installed, err := db.Installed()
	s.fail(Package, err)
	s.fail(Configuration, err)
	for _, p := range installed {
		held := s.facts.Packages[p.Name].Held
		s.add(Item{ID: "package:" + p.Name, Kind: Package, Package: p.Name, Automatic: p.Automatic, Depends: p.Depends,
			Held: held, Attributes: map[string]string{"hold": strconv.FormatBool(held)}})
		for path, sum := range p.Conffiles {
			s.shipped[path] = sum
		}
	}
	for _, e := range db.History() {
		if e.Action == "remove" {
			s.Uninstalled = append(s.Uninstalled, "package:"+e.Package)
		}
	}
	for line := range strings.Lines(s.read(Configuration, "/var/lib/ucf/hashfile")) {
		if fields := strings.Fields(line); len(fields) > 1 {
			s.shipped[fields[1]] = fields[0]
		}
	}
}

func (s *survey) addAccounts() {
	for name, u := range s.facts.Users {
		s.addAccount(Item{ID: "user:" + name, Aging: u.Aging, PrimaryGroup: u.Group}, name, u.UID, u.Fields())
	}
	for name, g := range s.facts.Groups {
		s.addAccount(Item{ID: "group:" + name}, name, g.GID, g.Fields())
	}
	for name, m := range s.facts.Memberships {
		s.addAccount(Item{ID: "membership:" + name}, m.User, s.facts.Users[m.User].UID, m.Fields())
	}
}

// addAccount adds an item that belongs to the account with a name and an id.
func (s *survey) addAccount(it Item, name string, id uint32, fields []inventory.Field) {
	it.Kind = Account
	it.setFields(fields)
	if id > 0 && id < inventory.FirstRegularID {
		delete(it.Attributes, inventory.FieldID) // it depends on the order of installation
		it.Package = s.creator(name)
	} else {
		it.Application = "users"
	}
	s.add(it)
}

var scriptWord = lazy.Regexp(`[\w-]+`)

// creator returns the package whose scripts create accounts and name this one. It prefers a package with a similar name.
func (o *ownership) creator(account string) (found string) {
	for _, name := range Keys(o.accountScripts) {
		if !strings.Contains(o.accountScripts[name], account) {
			continue
		}
		for _, word := range scriptWord().FindAllString(o.accountScripts[name], -1) {
			if word == account && (found == "" || strings.Contains(name, strings.TrimLeft(account, "_"))) {
				found = name
			}
		}
	}
	return found
}
