package main

import (
	"bytes"
	_ "embed"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/format"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/tools/go/packages"
	"golang.org/x/tools/go/types/typeutil"
)

//go:embed probe.go.txt
var probeSource string

// programs has the import and the statements with which the probe reaches each program's commands and routes.
var programs = map[string]struct{ imports, body string }{
	"cmd/gyrum":     {"", `probeRoot(newRootCmd(&program{getenv: func(string) string { return "" }}))`},
	"cmd/gyrum-hub": {`"gyrum.ai/cmd/gyrum-hub/internal/web"`, `probeRoot(newRootCmd()); new(web.Server).Handler()`},
}

// wildcard matches the name of a wildcard in a route, which clients do not see.
var wildcard = regexp.MustCompile(`\{\w+`)

// probe returns the commands, flags and routes. Code computes them, so it runs the programs with an overlay that prints them and exits.
func probe(dir string, all []*packages.Package) ([]string, error) {
	files := map[string][]byte{}
	for _, p := range all {
		if err := traceRoutes(p, files); err != nil {
			return nil, err
		}
	}
	for name, p := range programs {
		files[filepath.Join(dir, name, "zz_probe.go")] = []byte(strings.NewReplacer("IMPORTS", p.imports, "BODY", p.body).Replace(probeSource))
	}
	scratch, err := os.MkdirTemp("", "gyrum-compat-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(scratch)
	overlay := filepath.Join(scratch, "overlay.json")
	if err := writeOverlay(overlay, files); err != nil {
		return nil, err
	}
	var offers []string
	for name := range programs {
		cmd := exec.Command("go", "run", "-trimpath", "-buildvcs=false", "-overlay", overlay, "./"+name)
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "CGO_ENABLED=0")
		out, err := cmd.CombinedOutput()
		if err != nil {
			return nil, fmt.Errorf("the probe of %s failed; adapt tools/compat/probe.go: %w\n%s", name, err, out)
		}
		for line := range strings.Lines(string(out)) {
			if offer, is := strings.CutPrefix(strings.TrimSpace(line), "offers "); is {
				offers = append(offers, wildcard.ReplaceAllString(offer, "{"))
			}
		}
	}
	slices.Sort(offers)
	return slices.Compact(offers), nil
}

// traceRoutes adds the sources that register routes to files, changed so that they print each pattern.
func traceRoutes(p *packages.Package, files map[string][]byte) error {
	for _, file := range p.Syntax {
		changed := false
		ast.Inspect(file, func(n ast.Node) bool {
			call, is := n.(*ast.CallExpr)
			if !is {
				return true
			}
			f := typeutil.StaticCallee(p.TypesInfo, call)
			if f == nil || strings.TrimSuffix(f.FullName(), "Func") != "(*net/http.ServeMux).Handle" {
				return true
			}
			call.Args[0] = &ast.CallExpr{Fun: ast.NewIdent(`func(p string) string { println("offers route", p); return p }`), Args: []ast.Expr{call.Args[0]}}
			changed = true
			return false
		})
		if changed {
			var source bytes.Buffer
			if err := format.Node(&source, p.Fset, file); err != nil {
				return err
			}
			files[p.Fset.File(file.Pos()).Name()] = source.Bytes()
		}
	}
	return nil
}

// writeOverlay writes a file for go's -overlay flag, with the replacements beside it.
func writeOverlay(overlay string, files map[string][]byte) error {
	replace := map[string]string{}
	for name, content := range files {
		copied := fmt.Sprintf("%s.%d", overlay, len(replace))
		if err := os.WriteFile(copied, content, 0o600); err != nil {
			return err
		}
		replace[name] = copied
	}
	raw, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		return err
	}
	return os.WriteFile(overlay, raw, 0o600)
}
