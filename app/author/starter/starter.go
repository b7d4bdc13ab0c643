// Package starter creates catalogs, and updates the files in a catalog that come from gyrum: the definitions and schemas with
// which cue and editors validate the catalog without gyrum, and the copies of library roles.
//
//	result, err := starter.Init("catalog", "web-1", "1.0")
package starter

import (
	"embed"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strconv"
	"strings"

	definitions "gyrum.ai/cue"
)

//go:embed all:files all:example library earlier
var embedded embed.FS

// The folders with manifests. A folder that has one of them is a catalog.
const (
	hostsDir = "hosts"
	rolesDir = "host-roles"
)

// The files that make a catalog a CUE module and a CUE package. cue finds the definitions through the module, and catalog.cue
// applies them to the manifests.
const (
	moduleCUE  = "cue.mod/module.cue"
	catalogCUE = "catalog.cue"
)

// gitAttributes keeps git from converting line ends, as it usually does on Windows.
const gitAttributes = ".gitattributes"

// File is a file of a catalog.
type File struct {
	// Path is relative to the catalog's root, with slashes.
	Path string
	Data []byte
	// Executable is true for scripts.
	Executable bool
	// KeepExisting is true if an existing file is kept, even with other content. That holds for files that git servers create
	// in new repositories, and for the settings of a formatter.
	KeepExisting bool
}

// vendored returns the definitions, the file that applies them, and the schemas.
func vendored() []File {
	out := []File{{Path: catalogCUE, Data: definitions.CatalogFile()}}
	for _, f := range filesIn(definitions.Definitions) {
		if path.Ext(f.Path) == ".cue" {
			out = append(out, File{Path: path.Join(definitionsDir, f.Path), Data: f.Data})
		}
	}
	for _, f := range filesIn(definitions.Schemas()) {
		if slices.Contains(editorSchemas, f.Path) {
			out = append(out, File{Path: "schemas/" + f.Path, Data: f.Data})
		}
	}
	return out
}

// editorSchemas are the schemas in the settings for editors.
var editorSchemas = []string{"catalog.v1.json", "host.v1.json", "role-manifest.v1.json"}

// definitionsDir is the folder in which cue finds the package gyrum.ai/cue without a network.
const definitionsDir = "cue.mod/pkg/gyrum.ai/cue"

// supportFiles returns the files besides manifests and definitions: hooks, CI, settings for editors, README.
func supportFiles() []File {
	out := embeddedFiles("files")
	for i := range out {
		f := &out[i]
		f.Executable = strings.HasPrefix(f.Path, "ci/")
		f.KeepExisting = slices.Contains([]string{"README.md", ".gitignore", gitAttributes, ".yamlfmt"}, f.Path)
	}
	return out
}

// example returns the manifests of the example for a host with this name. They declare only what every host already has.
func example(host string) []File {
	out := embeddedFiles("example")
	for i := range out {
		f := &out[i]
		if strings.HasPrefix(f.Path, hostsDir+"/") {
			f.Path = strings.ReplaceAll(f.Path, "NAME", host)
			f.Data = []byte(strings.ReplaceAll(string(f.Data), "NAME", yamlString(host)))
		}
	}
	return out
}

// catalogFile returns a catalog.yaml for existing roles.
func catalogFile(roles []string) File {
	list := slices.Sorted(slices.Values(roles))
	for i, role := range list {
		list[i] = yamlString(role)
	}
	return File{Path: "catalog.yaml", KeepExisting: true, Data: fmt.Appendf(nil, "# yaml-language-server: $schema=schemas/catalog.v1.json\n# All roles of this catalog. Each of them has a manifest "+
		"in host-roles/.\nroles: [%s]\n%s", strings.Join(list, ", "), scheduleOffer)}
}

// yamlWords are the words that are not strings in some version of YAML.
var yamlWords = []string{"true", "false", "yes", "no", "on", "off", "y", "n", "null"}

// yamlString returns the name of a host or a role for a YAML file. It puts the name in quotes if YAML could read it as a
// number, a date, a boolean or null.
func yamlString(name string) string {
	if slices.Contains(yamlWords, name) || name != "" && name[0] >= '0' && name[0] <= '9' {
		return strconv.Quote(name)
	}
	return name
}

// embeddedFiles returns the files of an embedded folder.
func embeddedFiles(dir string) []File {
	sub, err := fs.Sub(embedded, dir)
	if err != nil {
		panic(err) // the folder is in the program
	}
	return filesIn(sub)
}

// filesIn returns all files of a file system that is part of the program.
func filesIn(program fs.FS) []File {
	var out []File
	err := fs.WalkDir(program, ".", func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		raw, err := fs.ReadFile(program, p)
		out = append(out, File{Path: p, Data: raw})
		return err
	})
	if err != nil {
		panic(err) // the files are in the program
	}
	return out
}
