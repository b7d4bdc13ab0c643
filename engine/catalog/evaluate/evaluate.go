// Package evaluate turns roles that are written in CUE into manifests.
//
// gyrum does not contain CUE. A second program, gyrum-eval, evaluates the roles. It gets the text of all files that it may
// read, and it can open neither files nor connections. A cache remembers what it returned:
//
//	results := evaluate.Cached(cacheDir, &evaluate.Program{}).Evaluate([]evaluate.Host{{Name: "/srv/catalog/hosts/web-1.yaml", Tasks: tasks}})
package evaluate

import (
	"crypto/sha256"
	"encoding/json"
	"io"
	"maps"
	"slices"
	"strconv"
	"sync"
)

// Evaluator evaluates the roles of some hosts. The results have the order of the hosts and of their tasks.
type Evaluator interface {
	Evaluate([]Host) [][]Result
	// Identity changes when the same task could get another result.
	Identity() string
}

// Host is a host with those of its roles that are written in CUE.
type Host struct {
	// Name is the path of the host's record, which no host of another catalog has.
	Name  string
	Tasks []Task
}

// Source is a role in CUE with all files that it can use, by their paths in the catalog.
type Source struct {
	Role  string
	Files map[string]string

	once   sync.Once
	digest [sha256.Size]byte
}

// Digest returns the digest of the role's files.
func (s *Source) Digest() [sha256.Size]byte {
	s.once.Do(func() {
		h := sha256.New()
		for _, name := range slices.Sorted(maps.Keys(s.Files)) {
			field(h, name)
			field(h, s.Files[name])
		}
		h.Sum(s.digest[:0])
	})
	return s.digest
}

// field writes a text with its length, so that no two lists of texts write the same bytes.
func field(w io.Writer, text string) {
	_, _ = io.WriteString(w, strconv.Itoa(len(text))+":"+text)
}

// Task asks for the manifest of one role on one host.
type Task struct {
	Source *Source `json:"-"`
	Role   string  `json:"role"`
	// Values has the settings for the role as JSON. What it leaves out has the role's defaults.
	Values json.RawMessage `json:"values,omitempty"`
	// Host describes the host as JSON. It is filled in only if the role declares the field host.
	Host json.RawMessage `json:"host,omitempty"`
	// Selected has the hosts of each of the role's selections, as JSON arrays. Without it, such a role returns its Selections.
	Selected []json.RawMessage `json:"selected,omitempty"`
	// Partial asks for as much of the manifest as can be known without a host. Missing values are no problem then.
	Partial bool `json:"partial,omitempty"`
	// Settings asks for the role's settings, too.
	Settings bool `json:"settings,omitempty"`
}

// Result is the manifest of a role, or what is wrong with it.
type Result struct {
	// Manifest has the fields of a role manifest as JSON.
	Manifest json.RawMessage `json:"manifest,omitempty"`
	// Places has the position of each resource in the manifest, and Fields that of each other field.
	Places   []Place          `json:"places,omitempty"`
	Fields   map[string]Place `json:"fields,omitempty"`
	Settings []Setting        `json:"settings,omitempty"`
	Problems []Problem        `json:"problems,omitempty"`
	// Incomplete is true if a partial manifest lacks its resources, because they depend on values.
	Incomplete bool `json:"incomplete,omitempty"`
	// Wanted has the types of the task's values if the role does not accept them.
	Wanted *Shape `json:"wanted,omitempty"`
	// Selections replace the manifest if the role needs other hosts. Repeat the task with Selected.
	Selections []Selection `json:"selections,omitempty"`
}

// Selection is a role's request for the hosts that have a role and labels.
type Selection struct {
	// Name is the field that declares it.
	Name   string            `json:"name"`
	Role   string            `json:"role,omitempty"`
	Labels map[string]string `json:"labels,omitempty"`
	// Optional allows an empty result.
	Optional bool `json:"optional,omitempty"`
	Place
}

// Shape is the type that a role declares for a value.
type Shape struct {
	// Kinds lists the accepted kinds: null, bool, int, float, string, list or struct.
	Kinds []string `json:"kinds"`
	// Words lists the accepted strings, if there are no others.
	Words []string `json:"words,omitempty"`
	// Fields has those fields of a struct that the task sets.
	Fields map[string]*Shape `json:"fields,omitempty"`
	Items  *Shape            `json:"items,omitempty"`
}

// Place is a position in a file of the catalog.
type Place struct {
	File   string `json:"file,omitempty"`
	Line   int    `json:"line,omitempty"`
	Column int    `json:"column,omitempty"`
}

// Setting is one value that a host can set.
type Setting struct {
	Path  []string        `json:"path"`
	Value json.RawMessage `json:"value,omitempty"`
	// Rule is what the role says about the value, such as int & >0 | *8080.
	Rule string `json:"rule,omitempty"`
	Place
}

// Problem is a reason why a role has no manifest.
type Problem struct {
	// Kind is the rule that a finding names, such as wrong-value.
	Kind string `json:"kind"`
	// Path leads to the wrong value: values or host, and the fields below it. It is empty if the role itself is wrong.
	Path    []string `json:"path,omitempty"`
	Message string   `json:"message,omitempty"`
	Hint    string   `json:"hint,omitempty"`
	// Rule is what the role says about the value. Place is where it says it, or where the role is wrong.
	Rule string `json:"rule,omitempty"`
	Place
}

// Request is what gyrum-eval reads from its standard input. It answers with one Result for each task, a line each.
type Request struct {
	// Files has all files that the roles can use.
	Files map[string]string `json:"files"`
	Tasks []Task            `json:"tasks"`
	// Convert is the path of a YAML role manifest. The only answer is that role in CUE, as text.
	Convert string `json:"convert,omitempty"`
	// Digests has the digests of the modules of a catalog's own types, by path. Files then has the sources of these types, and the
	// only answer is an Exported.
	Digests map[string]string `json:"digests,omitempty"`
}

// Exported has the files that are made of the sources of a catalog's own types, by path, or the reason why there are none.
type Exported struct {
	Files   map[string]string `json:"files,omitempty"`
	Problem string            `json:"problem,omitempty"`
}
