package claims

import (
	"go/ast"
	"go/types"
	"path"
	"strings"
	"testing"
)

// maxReaderMethods may only shrink.
const maxReaderMethods = 183

// Every method of host.Reader can use all the others. A subject that is not a capability gets a package and an interface instead.
func TestTheHostReaderDoesNotGrow(t *testing.T) {
	methods := 0
	sources(t, func(file string, parsed *ast.File) {
		for _, decl := range parsed.Decls {
			f, isFunc := decl.(*ast.FuncDecl)
			if !isFunc || f.Recv == nil || path.Dir(file) != "engine/host" {
				continue
			}
			if strings.TrimPrefix(types.ExprString(f.Recv.List[0].Type), "*") == "Reader" {
				methods++
			}
		}
	}, "engine/host")
	if methods == 0 || methods > maxReaderMethods {
		t.Errorf("host.Reader has %d methods, and at most %d are allowed: move a subject to internal/effect, as readers and sshd are", methods, maxReaderMethods)
	}
}

// A subject cannot come back to engine/host without the package that has its facts.
func TestSubjectsStayOutOfPackageHost(t *testing.T) {
	belongsTo := map[string]string{
		"gyrum.ai/internal/system/services":   "internal/effect/readers",
		"gyrum.ai/internal/format/sshdconfig": "internal/effect/sshd",
	}
	literals(t, func(file, text string) {
		if owner := belongsTo[text]; owner != "" && path.Dir(file) == "engine/host" {
			t.Errorf("%s imports %s: put that code into %s", file, text, owner)
		}
	}, "engine/host")
}
