package main

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/tools/internal/generated"
)

func TestGeneratedFilesAreUpToDate(t *testing.T) {
	stale, err := generated.Update("../..", true, files)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range stale {
		t.Errorf("%s is out of date; run go run ./tools/guestgen", name)
	}
}

// added returns what is generated when engine/host has one more file.
func added(t *testing.T, text string) (map[string][]byte, error) {
	t.Helper()
	path, err := filepath.Abs("../../engine/host/added.go")
	if err != nil {
		t.Fatal(err)
	}
	s, err := load("../..", map[string][]byte{path: []byte(text)})
	if err != nil {
		return nil, err
	}
	return s.files()
}

const handler = `package host

import "context"

type bootRequest struct {
	Path   string   ` + "`json:\"path\"`" + `
	Names  []string ` + "`json:\"names,omitempty\"`" + `
}

// bootReply is how the host was started.
type bootReply struct {
	// Seconds counts from the start.
	Seconds int ` + "`json:\"seconds\"`" + `
	Stat    *statReply ` + "`json:\"stat,omitempty\"`" + `
}

func (r *Reader) boot(context.Context, bootRequest) (bootReply, error) { return bootReply{}, nil }
`

// A new capability needs only one row with its handler.
func TestARowBringsItsFunction(t *testing.T) {
	out, err := added(t, handler+`
var bootQuestions = []Capability{{Name: "boot_state", Side: Read, Keys: []string{"path"}, Doc: "returns how the host was started", Handler: ask((*Reader).boot)}}
`)
	if err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string][]string{
		"engine/host/table_gen.go":          {"bootQuestions"},
		"plugins/guest/read/host_wasip1.go": {"//go:wasmimport gyrum:read boot_state\n"},
		"plugins/guest/read/host_native.go": {`h.Ask("boot_state", request)`},
		"plugins/guest/read/capabilities.go": {
			"// BootState returns how the host was started.\n//\n// The capability is boot_state. Its scope limits these arguments: path.\n" +
				"func (h Host) BootState(path string, names []string) (Boot, *guest.Error) {\n",
			"if len(names) > 0 {\n", "// Boot is how the host was started.\ntype Boot struct{ guest.Value }\n",
			"// Seconds counts from the start.\nfunc (b Boot) Seconds() int64 {", "func (b Boot) Stat() Stat {",
		},
	} {
		for _, text := range want {
			if !strings.Contains(string(out[name]), text) {
				t.Errorf("%s lacks %s", name, text)
			}
		}
	}
}

func TestWhatARowNeeds(t *testing.T) {
	_, err := added(t, handler+`
var bootQuestions = []Capability{
	{Name: "no_handler", Side: Read, Doc: "x"},
	{Name: "no_text", Side: Read, Handler: ask((*Reader).boot)},
	{"no_fields", Read},
}
`)
	holds(t, err, `added.go:20:2: the row of no_handler needs a Handler`, `the row of "no_text" needs a Name, a Side and a Doc`, "write the names of the row's fields")
	_, err = added(t, handler+`
type countedRequest struct { N int `+"`json:\"n\"`"+` }

func answer[Q, R any](*Reader, context.Context, Q) (r R, err error) { return r, nil }

var bootQuestions = []Capability{
	{Name: "no_names", Side: Read, Doc: "x", Handler: ask(answer[InputFact, bootReply])},
	{Name: "a_number", Side: Read, Doc: "x", Handler: ask(answer[countedRequest, bootReply])},
	{Name: "no_type", Side: Read, Doc: "x", Handler: ask(answer[bootRequest, struct{ N int }])},
	{Name: "taken", Side: Read, Doc: "x", Handler: ask(answer[bootRequest, Boot])},
	{Name: "boot_state", Side: Read, Doc: "x", Handler: ask((*Reader).boot)},
}

type Boot struct { N int `+"`json:\"n\"`"+` }
`)
	holds(t, err, "the request of no_names: the field Exists has no name in JSON", "the request of a_number: n is a int; a request holds string",
		"the reply of no_type: give its struct a name", "would both be Boot; rename one")
}

func holds(t *testing.T, err error, texts ...string) {
	t.Helper()
	if err == nil {
		t.Fatal("nothing is wrong")
	}
	for _, text := range texts {
		if !strings.Contains(err.Error(), text) {
			t.Errorf("%v\nlacks %s", err, text)
		}
	}
}

func TestComment(t *testing.T) {
	lines := strings.Split(strings.TrimSuffix(comment(strings.Repeat("word ", 60)), "\n"), "\n")
	if len(lines) != 3 || slices.ContainsFunc(lines, func(l string) bool { return len(l) > 120 || !strings.HasPrefix(l, "// word") }) {
		t.Errorf("%q", lines)
	}
}
