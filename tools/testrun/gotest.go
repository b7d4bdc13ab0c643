package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"time"

	"gyrum.ai/tools/tests/realhost"
)

// test is the outcome of a test or subtest.
type test struct {
	name   string
	action string // pass, fail or skip
	wall   time.Duration
	reason string // of a skip
}

// command is a program that a job runs.
type command struct {
	dir  string
	env  []string
	args []string
	// background gives the program the lowest CPU weight. It is for work without time limits, such as compiling, which must not slow down tests.
	background bool
}

// execute runs a job's command. It may print the events of go test -json, other text, or both.
func execute(ctx context.Context, j *job) result {
	if j.unable != "" {
		return result{tests: []test{{name: "TestMain", action: "skip", reason: j.unable}}}
	}
	c := j.command
	args := c.args
	if c.background {
		args = append([]string{"nice", "-n", "19"}, args...)
	}
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	var out bytes.Buffer
	cmd.Dir, cmd.Env, cmd.Stdout, cmd.Stderr = c.dir, slices.Concat(os.Environ(), realhost.QuietGit, c.env), &out, &out
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	cmd.WaitDelay = 30 * time.Second
	r, err := measure(cmd)
	var output string
	r.tests, output = readEvents(out.Bytes())
	if err != nil {
		r.failure = fmt.Sprintf("%s%s: %v\n", output, strings.Join(slices.Concat(c.env, c.args), " "), err)
		return r
	}
	for _, name := range j.subtests {
		hasRun := func(t test) bool { return t.name == name || t.name == "TestMain" } // the latter is a skip, which the report shows
		if !slices.ContainsFunc(r.tests, hasRun) {
			r.failure += fmt.Sprintf("%s did not run. If it has a new name, change it in tools/testrun/core.go.\n", name)
		}
	}
	return r
}

// logLine matches the position that t.Skip puts before its message.
var logLine = regexp.MustCompile(`^\s+\S+\.go:\d+: `)

// readEvents returns the tests in a stream of events, and all output except that of tests that passed or were skipped. If TestMain
// prints a line that begins with "skipped: ", that counts as a skipped test.
func readEvents(stream []byte) (tests []test, output string) {
	type event struct {
		Action, Package, Test, Output string
		Elapsed                       float64
	}
	type testID struct{ pkg, name string }
	var printed []event
	harmless, message := map[testID]bool{}, map[testID]string{}
	for line := range bytes.Lines(stream) {
		var e event
		if json.Unmarshal(line, &e) != nil {
			e = event{Output: string(line)}
		}
		id := testID{e.Package, e.Test}
		switch {
		case e.Output != "":
			if reason, is := strings.CutPrefix(e.Output, "skipped: "); is && e.Test == "" {
				tests = append(tests, test{name: "TestMain", action: "skip", reason: strings.TrimSpace(reason)})
			} else if at := logLine.FindString(e.Output); at != "" {
				message[id] = strings.TrimSpace(e.Output[len(at):])
			}
			printed = append(printed, e)
		case e.Test != "" && (e.Action == "pass" || e.Action == "fail" || e.Action == "skip"):
			t := test{name: e.Test, action: e.Action, wall: time.Duration(e.Elapsed * float64(time.Second))}
			if e.Action == "skip" {
				t.reason = message[id]
			}
			tests = append(tests, t)
			harmless[id] = e.Action != "fail"
		}
	}
	var text strings.Builder
	for _, e := range printed {
		if !harmless[testID{e.Package, e.Test}] && !strings.HasPrefix(e.Output, "=== ") {
			text.WriteString(e.Output)
		}
	}
	return tests, text.String()
}

// testPackage is a package with tests.
type testPackage struct {
	dir   string // relative to the repository
	files []string
	// startsPrograms is set if the tests or any code of this repository that they import can start a program.
	startsPrograms bool
}

// listPackages returns the packages of the workspace that have tests.
func listPackages(ctx context.Context) ([]testPackage, error) {
	root, err := os.Getwd()
	if err != nil {
		return nil, err
	}
	list := exec.CommandContext(ctx, goProgram(), "list", "-e", "-f", `{{.Dir}}	{{.ImportPath}}{{range .TestGoFiles}}	{{.}}{{end}}{{range .XTestGoFiles}}	{{.}}{{end}}`, "work")
	list.Stderr = os.Stderr
	out, err := list.Output()
	if err != nil {
		return nil, fmt.Errorf("go list: %w", err)
	}
	starters, err := listStarters(ctx)
	if err != nil {
		return nil, err
	}
	var all []testPackage
	for line := range strings.Lines(string(out)) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		dir, err := filepath.Rel(root, fields[0])
		if err != nil {
			return nil, err
		}
		if len(fields) > 2 {
			all = append(all, testPackage{dir: dir, files: fields[2:], startsPrograms: starters[fields[1]]})
		}
	}
	return all, nil
}

// testNames returns the functions that go test runs in the package.
func (p testPackage) testNames() ([]string, error) {
	var names []string
	for _, name := range p.files {
		file, err := parser.ParseFile(token.NewFileSet(), filepath.Join(p.dir, name), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		for _, decl := range file.Decls {
			test, isTest := nameOfTest(decl)
			if isTest {
				names = append(names, test)
			}
		}
	}
	return names, nil
}

// nameOfTest returns the name of a declaration, and whether it is a function that go test runs.
func nameOfTest(decl ast.Decl) (string, bool) {
	f, isFunction := decl.(*ast.FuncDecl)
	if !isFunction || f.Recv != nil {
		return "", false
	}
	return f.Name.Name, f.Name.Name != "TestMain" && testName.MatchString(f.Name.Name)
}

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)($|\P{Ll})`)
