package mount

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// spellings has, for each driver, what the kernel reports for an option. It reports nothing for a default, which holds unless the option
// after ! is there. They only save a remount of a mount that is right: no entry is written on their word.
var spellings = map[string]map[string]string{
	"ext4": {
		"acl": "!noacl", "user_xattr": "!nouser_xattr", "barrier": "!nobarrier", "barrier=1": "!nobarrier", "barrier=0": "nobarrier",
		"nodiscard": "!discard", "data=ordered": "!data", "errors=continue": "!errors",
	},
	"xfs": {
		"nodiscard": "!discard", "nolargeio": "!largeio", "nogrpid": "!grpid", "sysvgroups": "!grpid", "bsdgroups": "grpid",
		"quota": "usrquota", "uquota": "usrquota", "gquota": "grpquota", "pquota": "prjquota",
	},
	"btrfs": {
		"acl": "!noacl", "barrier": "!nobarrier", "nodiscard": "!discard", "datacow": "!nodatacow", "datasum": "!nodatasum",
		"treelog": "!notreelog", "noautodefrag": "!autodefrag", "noflushoncommit": "!flushoncommit", "commit=30": "!commit", "compress=no": "!compress",
	},
	"tmpfs": {"mode=1777": "!mode", "mode=01777": "!mode", "uid=0": "!uid", "gid=0": "!gid", "huge=never": "!huge"},
	"": {
		"acl": "!noacl", "user_xattr": "!nouser_xattr", "nodiscard": "!discard", "mode=1777": "!mode", "mode=01777": "!mode", "uid=0": "!uid",
		"gid=0": "!gid", "tcp": "proto=tcp", "udp": "proto=udp", "hidepid=0": "!hidepid", "hidepid=1": "hidepid=noaccess", "hidepid=2": "hidepid=invisible",
	},
}

// spellingsOf returns the spellings of a file system type. Those under "" are for all types that have none of their own.
func spellingsOf(fstype string) map[string]string {
	if fstype == "ext2" || fstype == "ext3" {
		fstype = "ext4"
	}
	if own, found := spellings[fstype]; found {
		return own
	}
	return spellings[""]
}

// synonyms has the names under which the kernel reports an option's value.
var synonyms = map[string]string{"nfsvers": "vers", "umask": "dmask"}

// memory describes the machine's memory, in bytes. The size of a tmpfs depends on it.
type memory struct{ total, page float64 }

// amount returns a number with a suffix of tmpfs, or NaN.
func (m memory) amount(text string) float64 {
	factor := 1.0
	if last := strings.ToLower(text[max(len(text)-1, 0):]); last == "%" {
		text, factor = text[:len(text)-1], m.total/100
	} else if i := strings.Index("kmgtpe", last); i >= 0 && last != "" {
		text, factor = text[:len(text)-1], math.Pow(1024, float64(i+1))
	}
	n, err := strconv.ParseUint(text, 0, 64)
	if err != nil {
		return math.NaN()
	}
	return float64(n) * factor
}

// sameValue reports whether the kernel's value of an option is a declared one.
func (m memory) sameValue(name, want, have string) bool {
	switch name {
	case "size":
		if strings.HasSuffix(want, "%") { // the total varies a little after the boot
			return math.Abs(m.amount(want)-m.amount(have)) <= max(m.amount(want)/50, m.page)
		}
		return math.Ceil(m.amount(want)/m.page)*m.page == m.amount(have)
	case "nr_inodes", "allocsize", "logbsize", "max_inline":
		return m.amount(want) == m.amount(have)
	case "uid", "gid":
		return m.amount(want) == m.amount(have)
	case "subvol":
		return strings.Trim(want, "/") == strings.Trim(have, "/")
	case "vers", "compress", "compress-force", "discard": // the kernel adds the minor version, the level or the mode
		return want == have || want == "" || strings.HasPrefix(have, want+".") || strings.HasPrefix(have, want+":")
	case "mode", "dmask", "fmask", "file_mode", "dir_mode":
		return strings.TrimLeft(want, "0") == strings.TrimLeft(have, "0")
	}
	return strings.Trim(want, `"`) == strings.Trim(have, `"`)
}

// compareData returns the driver's options for which the kernel reports another value, and those that it does not report.
func (m memory) compareData(want []string, live *mounted) (other, unreported []string) {
	have := live.options()
	if _, sized := have.value("size"); !sized && live.fstype == "tmpfs" {
		have.data = append(have.data, fmt.Sprintf("size=%.0f", math.Ceil(m.total/2/m.page)*m.page))
	}
	for i, option := range want {
		spelled, known := spellingsOf(live.fstype)[option]
		if !known || slices.Contains(have.data, option) {
			spelled = option
		}
		name, value, _ := strings.Cut(spelled, "=")
		got, found := have.value(strings.TrimPrefix(name, "!"))
		if synonym := synonyms[name]; !found && synonym != "" {
			name = synonym
			got, found = have.value(name)
		}
		switch isDefault := strings.HasPrefix(name, "!"); {
		case slices.ContainsFunc(want[i+1:], func(later string) bool { return nameOf(later) == nameOf(option) }):
		case isDefault && !found, !isDefault && found && m.sameValue(name, value, got):
		case found, live.fstype == "tmpfs" && slices.Contains(fixedAtMount, name):
			other = append(other, option)
		default:
			unreported = append(unreported, option)
		}
	}
	return other, unreported
}

// fixedAtMount lists options that a remount ignores or, like dirsync on Debian 13, rejects.
var fixedAtMount = strings.Fields("mode uid gid umask dmask fmask subvol subvolid lowerdir upperdir workdir dirsync")

// remountable reports whether a remount can change an option of a mount's driver.
func (m *mounted) remountable(option string) bool {
	return m.fstype == "proc" || m.fstype == "devpts" || !m.remote() && !slices.Contains(fixedAtMount, nameOf(option))
}

// remote reports whether a server or a process provides the file system. Those get their options only when they are mounted.
func (m *mounted) remote() bool {
	return strings.HasPrefix(m.fstype, "fuse") || slices.Contains([]string{"nfs", "nfs4", "cifs", "smb3", "ceph", "9p"}, m.fstype)
}

// stableData returns the driver's options without those that change from one mount to the next.
func (m *mounted) stableData() string {
	return redact(strings.Join(slices.DeleteFunc(m.options().data, func(o string) bool {
		return strings.HasSuffix(nameOf(o), "addr") || nameOf(o) == "mountport"
	}), ","))
}
