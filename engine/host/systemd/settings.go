package systemd

import (
	"errors"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"gyrum.ai/internal/format/unitfile"
	"gyrum.ai/internal/system/sdbus"
)

// links returns where in /etc/systemd/system systemctl enable makes a link for a unit, by the setting that asks for it.
var links = map[string]func(named, unit string) string{
	"WantedBy":   func(named, unit string) string { return named + ".wants/" + unit },
	"RequiredBy": func(named, unit string) string { return named + ".requires/" + unit },
	"Alias":      func(named, _ string) string { return named },
}

// settings returns the values of a setting in the files that systemd has loaded for a unit. ok is false if one of them cannot be read.
func (u *Units) settings(p sdbus.Properties, section, name string) (values []string, ok bool) {
	var all unitfile.Settings
	for _, file := range append([]string{p.Fragment}, p.DropIns...) {
		text, err := u.Read(file)
		if errors.Is(err, fs.ErrNotExist) {
			continue // systemd has not noticed yet that it is gone
		}
		if err != nil {
			return nil, false
		}
		all = append(all, unitfile.Parse(file, text)...)
	}
	return all.Values(section, name), true
}

// lacksLinks reports whether an enabled unit has no link for a unit or an alias that its [Install] section names. The section may have changed
// since the unit was enabled; systemd calls it enabled as long as it has any link. More links than the section names are no
// difference, because somebody can have added them on purpose (systemctl add-wants).
func (u *Units) lacksLinks(p sdbus.Properties) bool {
	if u.Read == nil || p.Fragment == "" || unitfile.Generated(p.Fragment) {
		return false
	}
	// For this section, systemctl reads no drop-ins of a type of units, of a prefix or of an alias.
	p.DropIns = slices.DeleteFunc(slices.Clone(p.DropIns), func(file string) bool {
		return !slices.Contains(unitfile.Definitions(p.ID), unitfile.Definition{Name: unitfile.UnitOf(file)})
	})
	for setting, linkFor := range links {
		values, _ := u.settings(p, "Install", setting)
		for _, named := range strings.Fields(strings.Join(values, " ")) {
			if before, after, isTemplate := strings.Cut(named, "@."); isTemplate && setting == "Alias" {
				_, instance, _ := strings.Cut(strings.TrimSuffix(p.ID, path.Ext(p.ID)), "@")
				named = before + "@" + instance + "." + after // so systemctl names the alias of an instance
			}
			if !unitfile.IsUnit(named) || named == p.ID { // it has a specifier, such as %i, or needs no link
				continue
			}
			// Only the name of the link counts for systemd. What it leads to can have moved, so it is not followed.
			link := path.Join("/etc/systemd/system", linkFor(named, p.ID))
			if !u.exists(link) {
				return true
			}
		}
	}
	return false
}

// exists reports whether something is at a path, also a link that leads nowhere. It is true if nobody can tell.
func (u *Units) exists(link string) bool {
	found, err := u.Glob(strings.ReplaceAll(link, `\`, `\\`))
	return err != nil || len(found) > 0
}

// sameMount reports whether a mounted file system is still the one that the files of its unit describe. Then only its options can
// differ, and systemd changes them without unmounting it.
func (u *Units) sameMount(p sdbus.Properties) bool {
	if u.Read == nil || p.What == "" || p.ActiveState != "active" || p.Fragment == "" {
		return false
	}
	all, ok := u.settings(p, "Mount", "What")
	if !ok || len(all) == 0 {
		return false
	}
	what := device(all[len(all)-1])
	if strings.HasPrefix(what, "/") && what != device(p.What) {
		// The kernel does not tell from where a bind mount is, only on which device that is.
		source, err := os.Stat(what)
		target, missing := os.Stat(p.Where)
		return err == nil && missing == nil && os.SameFile(source, target)
	}
	// The kernel may have its own name for a type, such as nfs4 for nfs. Only for a source that is a mere word, such as tmpfs, can
	// another type be another file system.
	kind, _ := u.settings(p, "Mount", "Type")
	return what == device(p.What) && (strings.Contains(what, "/") || len(kind) == 0 || kind[len(kind)-1] == p.Type)
}

// device returns the path of a block device that is named by a link or by a tag, such as UUID=…, and other names as they are.
func device(name string) string {
	if tag, value, ok := strings.Cut(name, "="); ok && slices.Contains([]string{"UUID", "LABEL", "PARTUUID", "PARTLABEL"}, tag) {
		name = "/dev/disk/by-" + strings.ToLower(tag) + "/" + strings.Trim(value, `"`)
	}
	if strings.HasPrefix(name, "/dev/") {
		return target(name)
	}
	return name
}

// target returns the path to which links lead from a path.
func target(name string) string {
	if real, err := filepath.EvalSymlinks(name); err == nil {
		return real
	}
	return name
}
