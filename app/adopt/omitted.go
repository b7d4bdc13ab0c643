// Package adopt writes the roles of gyrum adopt into a catalog, checks them, and lists what they
// leave out.
package adopt

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/app/discover"
	"gyrum.ai/app/rehearse/hostscan"
	"gyrum.ai/internal/effect/backups"
	"gyrum.ai/internal/format/mounttab"
	"gyrum.ai/internal/format/passwd"
	"gyrum.ai/internal/system/inventory"
	"gyrum.ai/internal/util/subpath"
	"gyrum.ai/internal/util/words"
)

// maxListed is the number of paths in one directory above which only the directory is listed.
const maxListed = 5

// Omitted returns what on this machine differs from a fresh installation and is not declared, sorted by reason. known are the facts
// from which the survey was made. It skips gyrum's own directories.
func Omitted(ctx context.Context, s *discover.Survey, known inventory.Facts, covered *backups.Coverage,
	own ...string) ([]discover.Omission, error) {
	for i, dir := range own {
		if absolute, err := filepath.Abs(dir); err == nil && dir != "" {
			own[i] = absolute
		}
	}
	known.Unknown = unreported(known)
	found, err := hostscan.Complete(ctx, known, covered, own...)
	if err != nil {
		return nil, err
	}
	return account(s, found), nil
}

// unreported returns the failed queries that the roles do not list among their own omissions.
func unreported(facts inventory.Facts) []inventory.Unknown {
	return slices.DeleteFunc(slices.Clone(facts.Unknown), func(u inventory.Unknown) bool { return u.Part == inventory.Postgres })
}

func unread(u hostscan.Unknown) discover.Omission {
	return discover.Omission{What: "what could not be read (" + string(u.Kind) + ")", Reason: discover.Unsupported, Detail: u.Detail}
}

// Unwritten returns the resources of a role whose manifest exists, and so was not written.
func Unwritten(r *discover.Role) (all []discover.Omission) {
	for _, x := range r.Resources {
		o := discover.Omission{What: x.ID(), Reason: discover.Skipped, Detail: "the role " + r.Name + " exists"}
		exists := x.Text("state") != "absent" // otherwise the command for the whole role would fail
		if exists && hostscan.ThisHost().CheckRequest([]string{x.ID()}, "") == nil {
			o.Adopt, o.Role = []string{x.ID()}, r.Name
		}
		all = append(all, o)
	}
	return all
}

func account(s *discover.Survey, found *hostscan.Inventory) []discover.Omission {
	all, files, rules := slices.Clone(s.Omitted), []discover.Omission{}, map[string]int{}
	add := func(what string, reason discover.Reason, detail string) {
		all = append(all, discover.Omission{What: what, Reason: reason, Detail: detail})
	}
	for _, it := range found.Items {
		for _, path := range privileged(s, it) {
			if declaresPrivileges(s, path) {
				continue
			}
			add("the ACL or capabilities of "+path, discover.Unsupported, "declare an acl, or a command that runs setcap")
		}
		if options := agingOptions(it.Aging); options != "" {
			add("the password aging of "+it.Name(), discover.Unsupported, "declare a command that runs chage"+options)
		}
		if path := it.Name(); (it.Type() == "directory" || it.Type() == "data") && s.Covers(path) && s.ChangedDirectory(path) {
			all = append(all, discover.Omission{What: "the mode or owner of " + path, Reason: discover.Skipped, Adopt: []string{"directory:" + path}})
		}
		switch typ := it.Type(); {
		case it.Origin == hostscan.Permissions && !subpath.Within(it.Name(), "/etc"):
			what := "the mode or owner of " + it.Name()
			isListed := slices.ContainsFunc(s.Omitted, func(o discover.Omission) bool { return o.What == what })
			isChanged := !hostscan.HasPrivileges(it.File.Xattrs) && s.ChangedAfterInstall(it.Name())
			if isChanged && !isListed && !s.Provides(it.Name()) {
				add(what, discover.Unsupported, hostscan.OverrideAdvice)
			}
		case typ == "alternative" && it.Origin == hostscan.Unpackaged && s.ChangedAfterInstall("/etc/alternatives/"+it.Name()):
			add("the alternative "+it.Name(), discover.Unsupported, "declare a command that runs update-alternatives --install")
		case it.BackedUp, s.Declares(it.ID) && !it.Held:
		case typ == "sysctl":
			all = append(all, discover.Omission{What: "the kernel parameter " + it.Name() + " = " + it.Value, Reason: discover.Skipped,
				Detail: "no file sets this value", Adopt: []string{it.ID}})
		case typ == "data" && isListedData(s, it.Name()):
		case typ == "data":
			for _, part := range data(s, it) {
				part.Detail = strings.Trim(part.Detail+"; "+it.Gap, "; ")
				all = append(all, part)
			}
		case typ == "file" || typ == "symlink" || typ == "directory":
			if !s.Covers(it.Name()) {
				files = append(files, s.Explain(it.Name()))
			}
		case typ == "mount" && !s.Provides(it.ID) && !s.Covers(mounttab.Fstab):
			add("the entry for "+it.Name()+" in /etc/fstab", discover.ThisMachine, "")
		case it.Held && !s.Holds(it.Name()):
			add("the hold of package "+it.Name(), discover.Skipped, "declare the package with its version and hold: true")
		case s.SavesRules(typ), typ == "nftables_table" && s.SavesRules(inventory.NFTables):
		case typ == "iptables" || typ == "ip6tables":
			rules[typ]++
		case typ == "nftables_table":
			add("the loaded nftables table "+strings.Replace(it.Name(), "#", " ", 1), discover.Unsupported, onlyFromFiles)
		}
	}
	for tool, n := range rules {
		add(words.Count(n, "loaded "+tool+" rule"), discover.Unsupported, onlyFromFiles)
	}
	for _, u := range found.Unknown {
		all = append(all, unread(u))
	}
	all = append(all, collapsed(files)...)
	slices.SortFunc(all, func(a, b discover.Omission) int {
		return cmp.Or(cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.What, b.What), cmp.Compare(a.Detail, b.Detail))
	})
	return slices.CompactFunc(all, func(a, b discover.Omission) bool { return a.What == b.What && a.Detail == b.Detail })
}

// isListedData reports whether the survey has listed a file as data itself.
func isListedData(s *discover.Survey, path string) bool {
	return slices.ContainsFunc(s.Omitted, func(o discover.Omission) bool { return o.What == path && o.Directory == path })
}

// agingOptions returns the options of chage for the limits on a user's password, or "" if it has none.
func agingOptions(aging passwd.Aging) (options string) {
	for _, limit := range []struct {
		option string
		days   passwd.Days
		usual  int64
	}{{"-m", aging.Min, 0}, {"-M", aging.Max, 99999}, {"-W", aging.Warn, 7}, {"-I", aging.Inactive, -1}} {
		if limit.days.Set && limit.days.N != limit.usual {
			options += " " + limit.option + " " + limit.days.String()
		}
	}
	return options
}

// privileged returns the paths of an item with an ACL or capabilities that neither their resource nor their package brings back.
func privileged(s *discover.Survey, it hostscan.Item) (paths []string) {
	if hostscan.HasPrivileges(it.File.Xattrs) && (s.Provides(it.Name()) || s.ChangedAfterInstall(it.Name())) {
		paths = append(paths, it.Name())
	}
	for path := range it.Entries {
		if s.Provides(path) && hostscan.HasPrivileges(hostscan.ReadEntry(path).Xattrs) {
			paths = append(paths, path)
		}
	}
	return paths
}

// declaresPrivileges reports whether resources bring back both the ACL and the capabilities of a path.
func declaresPrivileges(s *discover.Survey, path string) bool {
	xattrs := hostscan.ReadEntry(path).Xattrs
	lacksACL := hostscan.HasACL(xattrs) && !s.DeclaresPermissions(path)
	lacksCapabilities := hostscan.HasCapabilities(xattrs) && !s.SetsCapabilities(path)
	return hostscan.HasPrivileges(xattrs) && !lacksACL && !lacksCapabilities
}

const onlyFromFiles = "another host gets only the rules that a declared file loads"

// data returns the largest parts of a data directory in which nothing is declared.
func data(s *discover.Survey, it hostscan.Item) []discover.Omission {
	whole := discover.Omission{What: it.Name(), Reason: discover.Data, Bytes: it.Size, Detail: it.Use}
	if it.OfMachine {
		whole.Reason = discover.ThisMachine
	}
	isDeclaredFile := func(path string) bool {
		return s.Provides(path) && !strings.HasPrefix(it.Entries[path], hostscan.Directory)
	}
	isContainerData := it.Use != "" && !slices.ContainsFunc(hostscan.Keys(it.Entries), isDeclaredFile)
	if it.Entries == nil || isContainerData { // without entries, there are too many to tell apart
		return []discover.Omission{whole}
	}
	mixed, left := map[string]bool{}, map[string]int64{}
	for path := range it.Entries {
		switch info, err := os.Lstat(path); {
		case err != nil: // it has vanished
		case !s.Covers(path) && info.IsDir():
			left[path] = 0
		case !s.Covers(path):
			left[path] = info.Size()
		case !info.IsDir() && s.Provides(path):
			for _, dir := range hostscan.Parents(path) {
				mixed[dir] = true
			}
		}
	}
	whole.Bytes, whole.Detail = 0, strings.TrimPrefix(it.Use+"; all that no role declares", "; ")
	parts := map[string]discover.Omission{}
	for path, size := range left {
		top := path
		for top != whole.What && !mixed[filepath.Dir(top)] {
			top = filepath.Dir(top)
		}
		if size > 0 && path != top { // a backup should cover the files that come later
			path = filepath.Dir(path)
		}
		part := discover.Omission{What: cmp.Or(parts[top].What, path), Reason: whole.Reason, Detail: it.Use, Bytes: parts[top].Bytes + size}
		for !subpath.Within(path, part.What) {
			part.What = filepath.Dir(part.What)
		}
		parts[top], whole.Bytes = part, whole.Bytes+size
	}
	if len(parts) > maxListed {
		return []discover.Omission{whole}
	}
	return slices.Collect(maps.Values(parts))
}

// collapsed replaces many omissions of one kind below a directory such as /etc/letsencrypt by one.
func collapsed(files []discover.Omission) (all []discover.Omission) {
	groups := map[[3]string][]discover.Omission{}
	for _, o := range files {
		elements := strings.SplitN(o.What, "/", 4)
		key := [3]string{strings.Join(elements[:min(3, len(elements))], "/"), string(o.Reason), o.Detail}
		groups[key] = append(groups[key], o)
	}
	for key, group := range groups {
		if len(group) <= maxListed || !filepath.IsAbs(key[0]) {
			all = append(all, group...)
			continue
		}
		one := discover.Omission{What: fmt.Sprintf("%d files in %s", len(group), key[0]), Reason: group[0].Reason, Detail: key[2]}
		for _, o := range group {
			one.Adopt = append(one.Adopt, o.Adopt...)
		}
		all = append(all, one)
	}
	return all
}
