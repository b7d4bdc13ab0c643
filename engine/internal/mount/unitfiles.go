package mount

import (
	"path"
	"slices"
	"strings"

	"gyrum.ai/engine/host/fault"
	"gyrum.ai/engine/internal/livestate"
	"gyrum.ai/engine/internal/systemdpath"
)

// generatorDir is where systemd puts the units that it generates from fstab.
const generatorDir = "/run/systemd/generator"

// setting is an assignment in a unit file or a drop-in.
type setting struct{ file, key, value string }

// parseSettings returns the assignments of a unit file. No key that matters here occurs in two sections.
func parseSettings(file, text string) (all []setting) {
	for line := range strings.Lines(strings.ReplaceAll(text, "\\\n", " ")) {
		line = strings.TrimSpace(line)
		key, value, found := strings.Cut(line, "=")
		if found && line[0] != '#' && line[0] != ';' {
			all = append(all, setting{file, strings.TrimSpace(key), strings.TrimSpace(value)})
		}
	}
	return all
}

// plannedText returns the content that a file has once the catalog is applied, as far as the catalog has it. It is nil for no file.
func plannedText(r livestate.Host, file string) ([]byte, error) {
	owner := r.Owner(file)
	switch {
	case owner == nil:
	case owner.Text("state") == "absent" && !owner.Traits().Shared:
		return nil, nil
	case owner.Content != nil && owner.Content.Open != nil:
		if text, err := owner.Content.Open(); err == nil {
			return text, nil
		}
	}
	text, err := r.ReadSettings(file)
	if err != nil && fault.Of(err).Code == fault.PermissionDenied {
		return nil, err
	}
	return text, nil // the name may be too long for a file
}

// dropInFiles returns the drop-ins of a unit that exist or are declared, in the order in which systemd reads them.
func dropInFiles(r livestate.Host, unit string) []string {
	var dirs []string
	for _, folder := range systemdpath.Folders() {
		for _, d := range systemdpath.Definitions(unit) {
			if d.DropIn {
				dirs = append(dirs, folder+"/"+d.Name+".d")
			}
		}
	}
	var declared []string
	for _, res := range r.Resources() {
		if file := res.Text("path"); path.Ext(file) == ".conf" {
			declared = append(declared, file)
		}
	}
	var files []string
	for _, dir := range dirs {
		found, _ := r.Glob(dir + "/[^.]*.conf") // the name may be too long for a directory
		for _, file := range slices.Concat(found, declared) {
			hidden := slices.ContainsFunc(files, func(earlier string) bool { return path.Base(earlier) == path.Base(file) })
			if path.Dir(file) == dir && !hidden {
				files = append(files, file)
			}
		}
	}
	slices.SortFunc(files, func(a, b string) int { return strings.Compare(path.Base(a), path.Base(b)) })
	return files
}

func readSettings(r livestate.Host, files []string) (all []setting, err error) {
	for _, file := range files {
		text, err := plannedText(r, file)
		if err != nil {
			return nil, err
		}
		all = append(all, parseSettings(file, string(text))...)
	}
	return all, nil
}

// fragmentFile returns the file that defines a unit or is declared to, or "". It can be a mask.
func fragmentFile(r livestate.Host, unit string, folders []string) string {
	for _, d := range systemdpath.Definitions(unit) {
		if d.DropIn {
			break
		}
		for _, folder := range folders {
			file := folder + "/" + d.Name
			if owner := r.Owner(file); owner != nil && !owner.Traits().Shared {
				if owner.Text("state") != "absent" {
					return file
				}
				continue
			}
			if s, _ := r.Tree().StatUnchecked(file); s.Exists { // the name may be too long for a file
				return file
			}
		}
	}
	return ""
}

func isMask(r livestate.Host, file string) bool {
	s, _ := r.Tree().StatUnchecked(file) // what cannot be read is no mask
	return s.Target == "/dev/null"
}

// Setting is an assignment in the files of a unit.
type Setting struct{ Key, Value string }

// UnitSettings returns the unit file and the assignments that a unit has once the catalog is applied. It has none if a file is unreadable.
func UnitSettings(r livestate.Host, unit string) (fragment string, all []Setting) {
	fragment = fragmentFile(r, unit, systemdpath.Folders())
	if fragment == "" || isMask(r, fragment) {
		return fragment, nil
	}
	settings, _ := readSettings(r, append([]string{fragment}, dropInFiles(r, unit)...))
	for _, s := range settings {
		all = append(all, Setting{s.key, s.value})
	}
	return fragment, all
}

// EnvironmentFilesAfter returns the environment files that a unit reads after one of them.
func EnvironmentFilesAfter(r livestate.Host, unit, file string) []string {
	_, settings := UnitSettings(r, unit)
	var files []string
	for _, s := range settings {
		switch {
		case s.Key != "EnvironmentFile":
		case s.Value == "":
			files = nil
		default:
			files = append(files, strings.TrimPrefix(s.Value, "-"))
		}
	}
	if i := slices.Index(files, file); i >= 0 {
		return files[i+1:]
	}
	return nil
}
