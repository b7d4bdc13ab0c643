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
	"strings"
	"sync"
	"testing"
)

// sources calls visit with each file of the hand-written product code below some directories.
func sources(t *testing.T, visit func(file string, parsed *ast.File), dirs ...string) {
	t.Helper()
	for _, dir := range dirs {
		err := fs.WalkDir(os.DirFS(root), dir, func(file string, _ fs.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(file, ".go") || strings.HasSuffix(file, "_test.go") || strings.HasSuffix(file, "_gen.go") || strings.Contains(file, "/testdata/") {
				return err
			}
			parsed, err := parseOnce(file)
			if err != nil {
				return err
			}
			visit(file, parsed)
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
}

// parsedFiles has the syntax trees by file. Most guards read the whole product, and none changes a tree.
var parsedFiles = struct {
	sync.Mutex
	trees map[string]*ast.File
}{trees: map[string]*ast.File{}}

func parseOnce(file string) (*ast.File, error) {
	parsedFiles.Lock()
	defer parsedFiles.Unlock()
	known := parsedFiles.trees[file]
	if known != nil {
		return known, nil
	}
	parsed, err := parser.ParseFile(token.NewFileSet(), filepath.Join(root, file), nil, parser.SkipObjectResolution)
	if err != nil {
		return nil, err
	}
	parsedFiles.trees[file] = parsed
	return parsed, nil
}

// literals calls visit with each string literal and import path in these files.
func literals(t *testing.T, visit func(file, text string), dirs ...string) {
	t.Helper()
	sources(t, func(file string, parsed *ast.File) {
		for n := range ast.Preorder(parsed) {
			if l, ok := n.(*ast.BasicLit); ok && l.Kind == token.STRING {
				visit(file, l.Value[1:len(l.Value)-1])
			}
		}
	}, dirs...)
}

func TestOnlyThePackageBackEndReachesDpkg(t *testing.T) {
	access := regexp.MustCompile(`/var/(lib|log)/dpkg|extended_states|DPKG_ADMINDIR|dpkg-query|^(/usr/bin/)?(dpkg|apt-mark)$|engine/host/dpkg$`)
	reaches := map[string]bool{ // this list may only shrink
		"internal/system/pkgdb": false, // the inventory
		"engine/host/dpkg":      false, // host.Packages and host.PackageWriter
		"engine/host/hosttest":  false, // their model
		"engine/host/system":    false, // picks the back end
	}
	literals(t, func(file, text string) {
		if !access.MatchString(text) {
			return
		}
		if _, may := reaches[path.Dir(file)]; !may {
			t.Errorf("%s has %.80q: use pkgdb.Database or host.Packages", file, text)
			return
		}
		reaches[path.Dir(file)] = true
	}, "app", "engine", "cmd", "internal", "plugins")
	for dir, does := range reaches {
		if !does {
			t.Errorf("%s does not reach dpkg: remove it from the list", dir)
		}
	}
}

func TestFormatsArePure(t *testing.T) {
	impure := regexp.MustCompile(`^(os|os/.*|io/fs|net|net/http|syscall|time|golang.org/x/sys/.*|gyrum.ai/.*)$`)
	pure := regexp.MustCompile(`^gyrum.ai/internal/(format.*|util/lazy|util/subpath)$`)
	// These also find their files on a machine, or parse times and addresses. The list may only
	// shrink.
	exempt := regexp.MustCompile(`^internal/format/(certfile/.*|mounttab/mountinfo|passwd/shadow|procnet/procnet|` +
		`sshdconfig/ports|unitfile/source)\.go$`)
	literals(t, func(file, text string) {
		if impure.MatchString(text) && !pure.MatchString(text) && !exempt.MatchString(file) {
			t.Errorf("%s imports %s: a format only parses, edits and renders bytes", file, text)
		}
	}, "internal/format")
}

func TestOnlyPackageMainKnowsFlags(t *testing.T) {
	literals(t, func(file, text string) {
		if strings.HasPrefix(text, "github.com/spf13/") && path.Dir(file) != "app/ui/reference" { // it documents the commands
			t.Errorf("%s imports %s: take a request or options instead of flags", file, text)
		}
	}, "app")
}
