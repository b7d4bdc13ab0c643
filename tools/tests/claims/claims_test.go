// Package claims checks that every security claim in the documentation names a test that exists.
package claims

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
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
	err := filepath.WalkDir(filepath.Join(root, "engine"), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		raw, err := os.ReadFile(path)
		if err == nil && forbidden.Match(raw) {
			t.Errorf("%s: %s", path, forbidden.Find(raw))
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// Newcomers find a package through the page about the architecture, which has a section for each of these directories.
// A directory in them that has no code of its own is a group, and its README says what belongs there.
func TestArchitectureNamesEveryDirectory(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(root, "docs/dev/architecture.md"))
	if err != nil {
		t.Fatal(err)
	}
	parents := []string{"engine", "engine/internal", "cmd/gyrum/internal"}
	for _, parent := range parents {
		_, rest, _ := strings.Cut(string(page), "### Directories of `"+parent+"`\n")
		section, _, _ := strings.Cut(rest, "\n#")
		firstColumn := strings.Join(firstCell.FindAllString(section, -1), "")
		for name, hasCode := range directoriesIn(t, parent) {
			dir := path.Join(parent, name)
			if slices.Contains(parents, dir) {
				continue
			}
			if !strings.Contains(firstColumn, "`"+name+"`") {
				t.Errorf("docs/dev/architecture.md does not say what %s is for", dir)
			}
			if hasCode {
				continue
			}
			readme := dir + "/README.md"
			_, err := os.Stat(filepath.Join(root, readme))
			if err != nil {
				t.Errorf("the group %s needs a README that says what belongs there: %v", dir, err)
			}
			if !strings.Contains(firstColumn, "(../../"+readme+")") {
				t.Errorf("docs/dev/architecture.md does not link to %s", readme)
			}
		}
	}
}

// firstCell matches the first cell of a row in a table.
var firstCell = regexp.MustCompile(`(?m)^\|[^|\n]+`)

// directoriesIn returns the directories directly below parent that contain packages, and whether each is a package itself.
func directoriesIn(t *testing.T, parent string) map[string]bool {
	t.Helper()
	hasCode := map[string]bool{}
	sources(t, func(file string, _ *ast.File) {
		name, below, isInDirectory := strings.Cut(strings.TrimPrefix(file, parent+"/"), "/")
		if !isInDirectory {
			return
		}
		isOwnFile := !strings.Contains(below, "/")
		hasCode[name] = hasCode[name] || isOwnFile
	}, parent)
	if len(hasCode) == 0 {
		t.Fatalf("%s has no packages", parent)
	}
	return hasCode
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
