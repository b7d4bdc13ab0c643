package main

import (
	"archive/zip"
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"go/token"
	"go/types"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/exp/apidiff"
	"golang.org/x/tools/go/gcexportdata"
	"golang.org/x/tools/go/packages"
)

// surface is the public interface of one version.
type surface struct {
	// Offers has one entry for each command, flag and route.
	Offers []string `json:"offers"`
	// JSON has the fields of each struct type, and of each function that prints JSON.
	JSON map[string]shape `json:"json"`

	api []*types.Package
}

// importable reports whether other modules can import a package.
func importable(p *types.Package) bool {
	return p.Name() != "main" && !strings.Contains(p.Path()+"/", "/internal/")
}

// inspect reads the surface of the workspace in dir.
func inspect(dir string) (*surface, error) {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return nil, err
	}
	config := &packages.Config{Dir: dir, Mode: packages.NeedName, BuildFlags: []string{"-trimpath", "-buildvcs=false"},
		Env: append(os.Environ(), "GOOS=linux", "GOARCH=amd64", "CGO_ENABLED=0")}
	all, err := packages.Load(config, "work")
	if err != nil {
		return nil, err
	}
	var paths []string
	for _, p := range all {
		if !strings.HasPrefix(p.PkgPath, "gyrum.ai/tools/") && !strings.HasPrefix(p.PkgPath, "gyrum.ai/examples/") {
			paths = append(paths, p.PkgPath)
		}
	}
	slices.Sort(paths)
	config.Mode = packages.LoadSyntax
	if all, err = packages.Load(config, paths...); err != nil {
		return nil, err
	}
	if packages.PrintErrors(all) > 0 {
		return nil, errors.New("the sources do not compile")
	}
	s := &surface{JSON: map[string]shape{}}
	for _, p := range all {
		if importable(p.Types) && len(p.Syntax) > 0 {
			s.api = append(s.api, p.Types)
		}
		maps.Copy(s.JSON, shapes(p))
	}
	s.Offers, err = probe(dir, all)
	return s, err
}

// The files of a snapshot. The second one has the export data of the Go packages.
const surfaceFile, apiFile = "surface.json", "api.zip"

func (s *surface) save(dir string) error {
	text, err := json.MarshalIndent(s, "", "\t")
	var api bytes.Buffer
	w := zip.NewWriter(&api)
	for _, p := range s.api {
		entry, err := w.Create(p.Path() + ".x")
		if err == nil {
			err = gcexportdata.Write(entry, token.NewFileSet(), p) // the empty file set leaves out the paths of the sources
		}
		if err != nil {
			return err
		}
	}
	if err := errors.Join(err, w.Close(), os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	return errors.Join(os.WriteFile(filepath.Join(dir, surfaceFile), append(text, '\n'), 0o644), os.WriteFile(filepath.Join(dir, apiFile), api.Bytes(), 0o644))
}

// errExportData marks a snapshot whose export data this version of Go's tools cannot read.
var errExportData = errors.New("record the release again")

func load(dir string) (*surface, error) {
	text, err := os.ReadFile(filepath.Join(dir, surfaceFile))
	if err != nil {
		return nil, err
	}
	api, err := zip.OpenReader(filepath.Join(dir, apiFile))
	if err != nil {
		return nil, err
	}
	defer api.Close()
	s, files, imports := new(surface), token.NewFileSet(), map[string]*types.Package{}
	for _, entry := range api.File {
		raw, err := fs.ReadFile(api, entry.Name)
		if err != nil {
			return nil, err
		}
		p, err := gcexportdata.Read(bytes.NewReader(raw), files, imports, strings.TrimSuffix(entry.Name, ".x"))
		if err != nil {
			return nil, fmt.Errorf("%w; %w", err, errExportData)
		}
		s.api = append(s.api, p)
	}
	return s, json.Unmarshal(text, s)
}

// breaks lists what old offers and now does not.
func breaks(old, now *surface) []string {
	found := jsonBreaks(old.JSON, now.JSON)
	for _, offer := range old.Offers {
		if !slices.Contains(now.Offers, offer) {
			found = append(found, offer+": removed or changed")
		}
	}
	report := apidiff.ModuleChanges(&apidiff.Module{Path: "gyrum.ai", Packages: old.api}, &apidiff.Module{Path: "gyrum.ai", Packages: now.api})
	for _, change := range report.Changes {
		if !change.Compatible {
			found = append(found, "go "+change.Message)
		}
	}
	slices.Sort(found)
	return found
}
