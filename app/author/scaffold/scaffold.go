// Package scaffold creates a new resource type, in gyrum's repository or in a catalog: a working plugin with its definition, its
// cases and the draft of a decision record. The new type compiles and passes the conformance suite. In the repository, tools/lint
// fails until the decision record is accepted and the generators have written the rest.
package scaffold

import (
	"embed"
	"errors"
	"fmt"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
)

//go:embed files
var files embed.FS

// Result lists what New did.
type Result struct {
	// Made are the new files and Changed the changed ones, relative to the repository.
	Made, Changed []string
	// Record is the file with the draft of the decision record.
	Record string
}

var (
	// ErrNotHere is returned if the folder is not the root of gyrum's repository.
	ErrNotHere = errors.New("this is not the root of gyrum's repository")
	// ErrName is returned if a type cannot have the name.
	ErrName = errors.New("a type cannot have this name")
)

// isName reports whether a name has the form of a type's name.
func isName(name string) bool {
	return regexp.MustCompile(`^[a-z][a-z0-9]*(_[a-z0-9]+)*$`).MatchString(name)
}

// maxNameLength is the maximum length of a type's name in bytes.
const maxNameLength = 41

// New creates a type. If a file or the type exists already, it returns an error and changes nothing.
func New(root, name string, now time.Time) (*Result, error) {
	for _, p := range []string{"plugins/guest", "engine", "docs/adr", "cue/role.cue", "cue/types.cue"} {
		if _, err := os.Stat(filepath.Join(root, p)); err != nil {
			return nil, fmt.Errorf("%w: %s is missing", ErrNotHere, p)
		}
	}
	if problem := nameProblem(root, name); problem != "" {
		return nil, fmt.Errorf("%q: %w: %s", name, ErrName, problem)
	}
	number := nextNumber(root)
	stem := number + "-" + strings.ReplaceAll(name, "_", "-")
	words := strings.NewReplacer("NAME", name, "PKG", strings.ReplaceAll(name, "_", ""), "STEM", stem, "NUMBER", number,
		"DATE", now.UTC().Format(time.DateOnly))
	t := &newType{root: root, contents: map[string]string{}, result: &Result{Record: "docs/adr/" + stem + ".md"}}
	if err := errors.Join(t.make(files, "files", words), t.register(name, words)); err != nil {
		return nil, err
	}
	return t.result, t.write()
}

// register computes the changed list of types and the changed list of decision records. It writes nothing.
func (t *newType) register(name string, words *strings.Replacer) error {
	types, err := t.read("cue/types.cue")
	if err != nil {
		return err
	}
	body, ok := strings.CutSuffix(types, "}")
	switch {
	case strings.Contains(types, "\n\t"+name+": {\n"):
		return fmt.Errorf("cue/types.cue names the type %s: %w", name, fs.ErrExist)
	case !ok:
		return fmt.Errorf("the layout of cue/types.cue is not the expected one; add the type %s there by hand", name)
	}
	records, err := t.read("docs/adr/README.md")
	t.contents["cue/types.cue"] = body + words.Replace(definition)
	t.contents["docs/adr/README.md"] = records + words.Replace("\n| [NUMBER](STEM.md) | type NAME (draft) |\n")
	t.result.Changed = []string{"cue/types.cue", "docs/adr/README.md"}
	return err
}

// nameProblem returns the reason why a type cannot have the name, or "" if it can.
func nameProblem(root, name string) string {
	switch {
	case !isName(name) || len(name) < 2 || len(name) > maxNameLength:
		return fmt.Sprintf("use 2 to %d lower-case letters, digits and single underscores; begin with a letter and do "+
			"not end with an underscore", maxNameLength)
	case strings.HasPrefix(name, "x_"):
		return "names with x_ are reserved for custom types"
	case token.IsKeyword(name):
		return "it is a Go keyword, and the type is a Go package"
	case slices.Contains([]string{"main", "vendor", "testdata", "internal"}, name):
		return "this name has a special meaning for the go command"
	}
	if _, err := os.Lstat(filepath.Join(root, "plugins", name)); err != nil {
		return ""
	}
	if _, err := os.Lstat(filepath.Join(root, "plugins", name, "plugin.cue")); err != nil {
		return "plugins/" + name + " exists and is not a type"
	}
	return ""
}

// newType is the type that New creates.
type newType struct {
	root string
	// contents has the content of each new or changed file.
	contents map[string]string
	result   *Result
}

// make computes the contents of the new files. It writes nothing.
func (t *newType) make(from fs.FS, dir string, words *strings.Replacer) error {
	return fs.WalkDir(from, dir, func(p string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		raw, err := fs.ReadFile(from, p)
		if err != nil {
			return err
		}
		name := words.Replace(strings.TrimSuffix(strings.TrimPrefix(p, dir+"/"), ".txt"))
		if _, err := os.Lstat(filepath.Join(t.root, name)); err == nil {
			return fmt.Errorf("%s: %w", name, fs.ErrExist)
		}
		t.contents[name] = words.Replace(string(raw))
		t.result.Made = append(t.result.Made, name)
		return nil
	})
}

// read returns an existing file without the line breaks at its end.
func (t *newType) read(name string) (string, error) {
	raw, err := os.ReadFile(filepath.Join(t.root, name))
	return strings.TrimRight(string(raw), "\n"), err
}

func (t *newType) write() error {
	for name, content := range t.contents {
		p := filepath.Join(t.root, name)
		if err := os.MkdirAll(filepath.Dir(p), 0o755); err != nil {
			return err
		}
		mode := fs.FileMode(0o644)
		if strings.HasPrefix(content, "#!") {
			mode = 0o755
		}
		if err := os.WriteFile(p, []byte(content), mode); err != nil {
			return err
		}
	}
	return nil
}

// nextNumber returns the number of the next decision record.
func nextNumber(root string) string {
	records, _ := filepath.Glob(filepath.Join(root, "docs/adr/[0-9][0-9][0-9][0-9]-*.md"))
	highest := 0
	for _, r := range records {
		n, _ := strconv.Atoi(filepath.Base(r)[:4])
		highest = max(highest, n)
	}
	return fmt.Sprintf("%04d", highest+1)
}

// definition is the entry for the type in #types.
const definition = `
	// The mode of an existing file.
	NAME: {
		type!: "NAME"
		// NAME:<path>; may be left out.
		id?: "NAME:\(path)" | error("the id of a NAME is NAME:<path>, exactly")
		// The file whose mode it is.
		path!: #Path | error("an absolute path below /, without .. elements or NUL")
		// Permission bits.
		mode!: #Mode | error("a quoted octal string such as \"0644\"")
	}
}
`
