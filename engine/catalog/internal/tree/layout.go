package tree

import (
	"errors"
	"io/fs"
	"path"
	"slices"
	"strings"

	"gyrum.ai/internal/manifest/document"
	"gyrum.ai/internal/util/lazy"
)

// Stem returns a path without its extension.
func Stem(name string) string { return strings.TrimSuffix(name, path.Ext(name)) }

// Short returns a path with the extension .yml.
func Short(name string) string { return Stem(name) + ShortExtension }

// IsYAML reports whether a file has one of the two extensions of YAML.
func IsYAML(name string) bool { return path.Ext(name) == Extension || path.Ext(name) == ShortExtension }

// Locate returns name, which ends in .yaml, or the same name with .yml if only that file exists.
func Locate(files fs.FS, name string) string {
	if _, err := fs.Lstat(files, name); errors.Is(err, fs.ErrNotExist) {
		if _, err := fs.Lstat(files, Short(name)); err == nil {
			return Short(name)
		}
	}
	return name
}

// lookalike matches the names of files that are probably meant as manifests. Notepad appends .txt.
var lookalike = lazy.Regexp(`(?i)^([^.].*?)\.(ya?ml|json|ya?ml\.txt)$`)

// Stray is a file that is meant as a manifest but is not read.
type Stray struct {
	document.Finding
	// Meant is the path of that manifest without its extension.
	Meant string
}

func stray(file, meant, message, hint string) Stray {
	r := &document.Report{File: file}
	r.Add(0, 0, "R3", "", message, hint)
	return Stray{r.Findings[0], meant}
}

// List returns the extension of each manifest in a directory, by name, and the strays. In "." the only manifest is catalog.yaml.
func (d *Directory) List(dir string) (manifests map[string]string, strays []Stray, err error) {
	entries, err := fs.ReadDir(d.Root.FS(), dir)
	manifests = map[string]string{}
	var others []fs.DirEntry
	for _, e := range entries {
		name, stem := e.Name(), Stem(e.Name())
		manifest := IsYAML(name) || dir == RolesDir && path.Ext(name) == CueExtension && !e.IsDir()
		switch first := manifests[stem]; {
		case strings.HasPrefix(name, "."):
		case !manifest || dir == "." && stem != Stem(CatalogFile):
			others = append(others, e)
		case first == CueExtension:
			strays = append(strays, stray(path.Join(dir, name), path.Join(dir, stem), "the role "+stem+" is written twice, in YAML and in CUE", "delete one of the two files"))
		case first != "":
			strays = append(strays, stray(path.Join(dir, name), path.Join(dir, stem), stem+first+" exists too", "delete one of the two files"))
		default:
			manifests[stem] = path.Ext(name)
		}
	}
	for _, e := range others {
		file := path.Join(dir, e.Name())
		if e.IsDir() {
			if dir == HostsDir || dir == RolesDir && manifests[e.Name()] == "" {
				strays = append(strays, d.nested(dir, file)...)
			}
		} else if m := lookalike().FindStringSubmatch(e.Name()); m != nil {
			stem := strings.ToLower(m[1])
			if dir == "." && stem != Stem(CatalogFile) || manifests[stem] != "" && m[2] == "json" {
				continue
			}
			strays = append(strays, stray(file, path.Join(dir, stem), "a manifest's file name is in lower case and ends in .yaml or .yml", "rename it to "+stem+Extension))
		} else if name := d.selfNamed(file, e); name != "" && manifests[name] == "" {
			strays = append(strays, stray(file, path.Join(dir, name), "a manifest's file name ends in .yaml or .yml", "rename it to "+name+Extension))
		}
	}
	return manifests, strays, err
}

var nameLine = lazy.Regexp(`(?m)^(?:name|role): *["']?([\w.-]+)`)

// selfNamed returns the name of a manifest whose extension is missing or mistyped, or "" for any other file.
func (d *Directory) selfNamed(file string, e fs.DirEntry) string {
	if info, err := e.Info(); path.Dir(file) == "." || err != nil || !info.Mode().IsRegular() || info.Size() > 64<<10 {
		return ""
	}
	text, _ := fs.ReadFile(d.Root.FS(), file) // lint reports an unreadable one as a stray file
	m := nameLine().FindStringSubmatch(string(text))
	if m != nil && (m[1] == e.Name() || m[1] == Stem(e.Name()) && slices.Contains([]string{".yam", ".ymal", ".yalm", ".yamll"}, path.Ext(file))) {
		return m[1]
	}
	return ""
}

// nested returns the YAML files in a subdirectory of dir.
func (d *Directory) nested(dir, sub string) (strays []Stray) {
	_ = fs.WalkDir(d.Root.FS(), sub, func(name string, e fs.DirEntry, err error) error {
		switch {
		case err != nil, e.IsDir() && (e.Name()[0] == '.' || dir == RolesDir && e.Name() == FilesDir):
			return fs.SkipDir
		case !e.IsDir() && IsYAML(name) && e.Name()[0] != '.':
			meant := path.Join(dir, strings.ToLower(Stem(e.Name())))
			strays = append(strays, stray(name, meant, "manifests in subdirectories of "+dir+"/ are not read", "move it to "+meant+Extension+", or out of "+dir+"/"))
		}
		return nil
	})
	return strays
}
