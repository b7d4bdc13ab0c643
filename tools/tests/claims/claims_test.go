// Package claims checks that every security claim in the documentation names a test that exists.
package claims

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

const root = "../../.."

// link matches a link to a test or a fuzz target. The path is relative to docs/dev.
var link = regexp.MustCompile(`\[((?:Test|Fuzz)\w+)\]\(([^)]+)\)`)

// Every row in the tables of claims must name a test that exists in the given file.
func TestEveryClaimNamesItsTests(t *testing.T) {
	raw, err := os.ReadFile(filepath.Join(root, "docs/dev/threat-model.md"))
	if err != nil {
		t.Fatal(err)
	}
	claims := 0
	for i, line := range strings.Split(string(raw), "\n") {
		row := strings.HasPrefix(line, "| ") && line != "| claim | test |"
		links := link.FindAllStringSubmatch(line, -1)
		if row {
			claims++
			if len(links) == 0 {
				t.Errorf("line %d: a claim without a test: %s", i+1, line)
			}
		}
		for _, l := range links {
			name, file := l[1], filepath.Join(root, "docs/dev", l[2])
			source, err := os.ReadFile(file)
			if err != nil {
				t.Errorf("line %d: %v", i+1, err)
				continue
			}
			if !regexp.MustCompile(`(?m)^func ` + name + `\(`).Match(source) {
				t.Errorf("line %d: there is no %s in %s", i+1, name, l[2])
			}
		}
	}
	if claims < 30 {
		t.Errorf("only %d claims were found", claims)
	}
}

// apt has options that accept packages without a valid signature. The engine must never use them.
func TestAptIsNeverToldToTrust(t *testing.T) {
	forbidden := regexp.MustCompile(`(?i)allow-unauthenticated|AllowUnauthenticated|AllowInsecureRepositories|allow-insecure-repositories|AllowWeakRepositories|trusted=yes|--force-yes|--no-check-certificate|Verify-Peer`)
	literals(t, func(file, text string) {
		readsSettings := file == "app/fleet/download/transport.go" // a download follows apt's proxy and its trust
		if forbidden.MatchString(text) && !readsSettings {
			t.Errorf("%s: %s", file, forbidden.FindString(text))
		}
	}, productDirectories...)
}

// The page about the architecture leaves it to the doc comments to say what each package does.
func TestEveryPackageSaysWhatItDoes(t *testing.T) {
	documented := map[string]bool{}
	sources(t, func(file string, _ *ast.File) {
		header, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, file), nil, parser.PackageClauseOnly|parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		dir := path.Dir(file)
		describesPackage := strings.HasPrefix(header.Doc.Text(), "Package "+header.Name.Name+" ")
		documented[dir] = documented[dir] || describesPackage
	}, "engine", "app", "internal")
	if len(documented) == 0 {
		t.Fatal("no packages were found")
	}
	for dir, hasComment := range documented {
		if !hasComment {
			t.Errorf("%s has no doc comment that begins with \"Package NAME\"", dir)
		}
	}
}

// Every row of a table in the documentation has as many columns as the table's head. Other rows are shown wrongly.
func TestTablesHaveEvenRows(t *testing.T) {
	pages, err := filepath.Glob(filepath.Join(root, "docs/*.md"))
	if err != nil || len(pages) == 0 {
		t.Fatalf("no pages: %v", err)
	}
	deeper, err := filepath.Glob(filepath.Join(root, "docs/*/*.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, page := range append(pages, deeper...) {
		raw, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		columns, fenced := 0, false
		for i, line := range strings.Split(string(raw), "\n") {
			fenced = fenced != strings.HasPrefix(line, "```")
			if fenced || !strings.HasPrefix(line, "|") {
				columns = 0
				continue
			}
			n := strings.Count(strings.ReplaceAll(line, `\|`, ""), "|")
			if columns == 0 {
				columns = n
			} else if n != columns {
				t.Errorf("%s:%d: the row has %d columns, the table has %d", filepath.Base(page), i+1, n-1, columns-1)
			}
		}
	}
}
