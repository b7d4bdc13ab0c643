package claims

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// typeNames has the files of the engine that still name a resource type, or treat a type's conflicts trait as its name. The list may
// only shrink: use a trait or a capability row. The table of undo knows every type.
var typeNames = map[string]string{
	// Conflict checks, suggestions, and the names of effects.
	"engine/catalog/internal/manifest/firewall.go": "ConflictNftables ConflictUFW",
	"engine/catalog/internal/manifest/inputs.go":   "directory file",
	"internal/manifest/schema/near.go":             "apt_source systemd_unit",
	"internal/manifest/validate/fields.go":         "systemd_unit",
	"internal/backend/nftables/state.go":           "ConflictUFW",
	"internal/backend/sysctl/stateboot.go":         "ConflictSysctl",
	"internal/backend/sysctl/state.go":             "sysctl",
	"internal/backend/ufw/state.go":                "ConflictUFW",
	// The input file:PATH also stands for the lines and settings of a file.
	"engine/catalog/internal/manifest/parts.go": "file",
	"engine/catalog/lint/inputs.go":             "file",
	"engine/catalog/lint/roles.go":              "file",
	// Trait values that are spelled like a type, the provider of a secret, and a URL scheme.
	"internal/drift/dispatch.go":     "apt_source ssh_key sysctl",
	"engine/host/contents.go":        "file",
	"app/change/bootstrap/source.go": "file",
	// A lock of an earlier release grants a query that was split off later.
	"engine/plugin/lock/upgrade.go": "symlink",
	// Accounts, packages and units find each other by id.
	"engine/host/declared.go": "group membership package systemd_unit user",
	// These describe a host, a manual edit or a report in the words of the built-in types.
	"app/rehearse/uncontainable.go": "systemd_unit",
	"internal/record/manualedit/keepable.go": "acl alternative directory file membership mysql_user postgres_grant " +
		"systemd_unit user",
	"internal/system/inventory/fields.go": "postgres_database postgres_role",
	// Undo and patch declare resources of built-in types.
	"internal/drift/patch.go":               "command",
	"engine/patch/patch.go":                 "package",
	"internal/history/reversal/reversal.go": "directory file package symlink systemd_unit",
	"engine/undo/contents.go":               "file",
	"engine/undo/patch.go":                  "package",
	"engine/undo/readers.go":                "package systemd_unit",
	"engine/undo/strategy.go":               "symlink",
	"engine/undo/undo.go":                   "systemd_unit",
}

// knowsTypes reports whether a file may name every type, as the jobs do that write or compare
// manifests.
func knowsTypes(file string) bool {
	isJob := strings.HasPrefix(file, "app/agent/schedule/") || path.Dir(path.Dir(file)) == "app/rehearse"
	return isJob || file == "internal/history/kinds.go"
}

var (
	aboutType     = regexp.MustCompile(`^(.*\.Type|.*\["type"\]|"type"|type[A-Z]\w*|typ)$`)
	liveConflicts = []string{"ConflictSysctl", "ConflictNftables", "ConflictUFW"}
)

// namesIn returns the types that a file names. Words such as "user" are also fields, so they count only in an id or beside a type.
func namesIn(file *ast.File, builtIn []string) (names []string) {
	note := func(e ast.Expr, certain bool) {
		if l, ok := e.(*ast.BasicLit); ok && l.Kind == token.STRING {
			name, rest, isID := strings.Cut(l.Value[1:len(l.Value)-1], ":")
			if slices.Contains(builtIn, name) && !strings.HasPrefix(rest, " ") && !strings.HasPrefix(rest, "//") && (certain || isID || strings.Contains(name, "_") || name == "sysctl") {
				names = append(names, name)
			}
		}
	}
	pairs := func(left, right []ast.Expr) {
		for i := range min(len(left), len(right)) {
			note(right[i], aboutType.MatchString(types.ExprString(left[i])))
		}
	}
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.BasicLit:
			note(n, false)
		case *ast.BinaryExpr:
			pairs([]ast.Expr{n.X, n.Y}, []ast.Expr{n.Y, n.X})
		case *ast.AssignStmt:
			pairs(n.Lhs, n.Rhs)
		case *ast.ValueSpec:
			for i, value := range n.Values {
				note(value, aboutType.MatchString(n.Names[i].Name))
			}
		case *ast.SwitchStmt:
			for _, clause := range n.Body.List {
				for _, value := range clause.(*ast.CaseClause).List {
					note(value, n.Tag != nil && aboutType.MatchString(types.ExprString(n.Tag)))
				}
			}
		case *ast.KeyValueExpr:
			if types.ExprString(n.Key) == "Name" {
				return false // of a capability or an effect
			}
			pairs([]ast.Expr{n.Key}, []ast.Expr{n.Value})
		case *ast.CompositeLit:
			fields := fieldsOf(n.Type, file)
			for i := range min(len(fields), len(n.Elts)) {
				note(n.Elts[i], aboutType.MatchString(fields[i]))
			}
			for _, element := range n.Elts { // the elements of a table leave out their type
				if pair, is := element.(*ast.KeyValueExpr); is {
					element = pair.Value
				}
				if row, is := element.(*ast.CompositeLit); is && row.Type == nil {
					row.Type = elementType(n.Type)
				}
			}
		case *ast.SelectorExpr:
			if slices.Contains(liveConflicts, n.Sel.Name) {
				names = append(names, n.Sel.Name)
			}
		}
		return true
	})
	slices.Sort(names)
	return slices.Compact(names)
}

// fieldsOf returns the field names of a struct type that is declared in place or in the same file.
func fieldsOf(typ ast.Expr, file *ast.File) (names []string) {
	if name, is := typ.(*ast.Ident); is {
		for n := range ast.Preorder(file) {
			if spec, is := n.(*ast.TypeSpec); is && spec.Name.Name == name.Name {
				typ = spec.Type
			}
		}
	}
	if s, is := typ.(*ast.StructType); is {
		for _, field := range s.Fields.List {
			if field.Names == nil {
				names = append(names, "") // it is embedded
			}
			for _, name := range field.Names {
				names = append(names, name.Name)
			}
		}
	}
	return names
}

func elementType(typ ast.Expr) ast.Expr {
	switch typ := typ.(type) {
	case *ast.ArrayType:
		return typ.Elt
	case *ast.MapType:
		return typ.Value
	}
	return nil
}

func TestTypeNamesAreFoundInTables(t *testing.T) {
	parsed, err := parser.ParseFile(token.NewFileSet(), "", `package p
		type row struct{ field, typ string }
		var a = []struct{ typ, query string }{{"symlink", "file"}}
		var b = map[int]row{1: {"file", "user"}}
		var c = row{"file", "group"}`, 0)
	if err != nil {
		t.Fatal(err)
	}
	if got := namesIn(parsed, []string{"file", "group", "symlink", "user"}); !slices.Equal(got, []string{"group", "symlink", "user"}) {
		t.Errorf("found %q", got)
	}
}

func TestTheEngineLearnsNoTypeNames(t *testing.T) {
	builtIn, _ := filepath.Glob(root + "/plugins/*/plugin.cue")
	for i, manifest := range builtIn {
		builtIn[i] = filepath.Base(filepath.Dir(manifest))
	}
	left := maps.Clone(typeNames)
	sources(t, func(file string, parsed *ast.File) {
		if got := strings.Join(namesIn(parsed, builtIn), " "); got != left[file] && !knowsTypes(file) {
			t.Errorf("%s names %q, and the list has %q", file, got, left[file])
		}
		delete(left, file)
	}, "engine", "internal", "app/agent", "app/change/bootstrap", "app/rehearse", "app/ui/terminal")
	for file := range left {
		t.Errorf("%s is gone: remove it from the list", file)
	}
}
