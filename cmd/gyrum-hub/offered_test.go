package main

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"html"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"gyrum.ai/app/hub/web"
	"gyrum.ai/app/protocol/signature/signaturetest"
	"gyrum.ai/app/protocol/view"
	"gyrum.ai/internal/drift"
)

// TestEveryOfferedCommandIsAccepted brings fleets into the states of offered_states_test.go. In
// each, it reads all pages, and runs their commands with the real command line. It also fails if
// the source of the pages has a command that no state has shown.
func TestEveryOfferedCommandIsAccepted(t *testing.T) {
	if testing.Short() {
		t.Skip("builds and runs the command line")
	}
	all := &offers{programs: programs(t), mention: commandPattern(t)}
	stories := 0
	t.Run("states", func(t *testing.T) {
		for name, story := range offerStories {
			t.Run(name, func(t *testing.T) {
				stories++
				t.Parallel()
				story(all.newFleet(t))
			})
		}
	})
	if t.Failed() || stories < len(offerStories) {
		return
	}

	for source, pattern := range all.inSource(t) {
		if !slices.ContainsFunc(all.shown, pattern.MatchString) {
			t.Errorf("no state shows %s; add one to offerStories", source)
		}
	}
}

// offers is what the fleets of the test share.
type offers struct {
	programs string
	// mention matches the name of any command of gyrum.
	mention *regexp.Regexp

	mu sync.Mutex
	// shown has the texts with a command that were on a page.
	shown []string
}

// commandPattern returns a pattern for the commands in the list of all flags. In a sentence, a
// command can end with the name of a host, which has a hyphen in these tests.
func commandPattern(t *testing.T) *regexp.Regexp {
	list, err := os.ReadFile("../flags.txt")
	noError(t, err)
	names := regexp.MustCompile(`(?m)^gyrum( [a-z][a-z-]*)+$`).FindAllString(string(list), -1)
	pattern := regexp.MustCompile(`(` + strings.Join(names, "|") + `)\b( \w+-[\w-]+)?`)
	pattern.Longest()
	return pattern
}

// inSource returns a pattern for each text with a command that the hub can put on a page, by its
// place in the source.
func (o *offers) inSource(t *testing.T) map[string]*regexp.Regexp {
	patterns := map[string]*regexp.Regexp{}
	add := func(file, text, begin, end string) {
		if o.mention.MatchString(text) {
			pattern := regexp.MustCompile(`%[sdv]`).ReplaceAllString(regexp.QuoteMeta(text), ".*")
			patterns[file+": "+text] = regexp.MustCompile(begin + pattern + end)
		}
	}

	for _, file := range sourceFiles(t, "web/pages/*.html") {
		raw, err := os.ReadFile(file)
		noError(t, err)
		for _, text := range regexp.MustCompile(`["<>{}\n]`).Split(string(raw), -1) {
			add(file, strings.ReplaceAll(strings.TrimSpace(text), `\n`, "\n"), "^", "$")
		}
	}
	for _, file := range sourceFiles(t, "web/*.go", "fleet/*.go", "../protocol/view/*.go") {
		syntax, err := parser.ParseFile(token.NewFileSet(), file, nil, 0)
		noError(t, err)
		ast.Inspect(syntax, func(n ast.Node) bool {
			if literal, is := n.(*ast.BasicLit); is && literal.Kind == token.STRING {
				text, _ := strconv.Unquote(literal.Value)
				add(file, text, "", "")
			}
			return !isNotForPages(n)
		})
	}
	return patterns
}

func sourceFiles(t *testing.T, patterns ...string) (files []string) {
	for _, pattern := range patterns {
		found, err := filepath.Glob("../../app/hub/" + pattern)
		if err != nil || len(found) == 0 {
			t.Fatalf("%s matches no file: %v", pattern, err)
		}
		files = append(files, found...)
	}
	return slices.DeleteFunc(files, func(file string) bool { return strings.HasSuffix(file, "_test.go") })
}

// isNotForPages reports whether code is a field's tag, or an answer to the command line.
func isNotForPages(n ast.Node) bool {
	switch n := n.(type) {
	case *ast.Field:
		return true
	case *ast.CallExpr:
		function, is := n.Fun.(*ast.Ident)
		return is && function.Name == "refuse"
	case *ast.CompositeLit:
		name, is := n.Type.(*ast.SelectorExpr)
		return is && (name.Sel.Name == "UndoPlan" || name.Sel.Name == "PatchPlan")
	}
	return false
}

// offerFleet is a fleet with the workstation of its approvers alice and bob.
type offerFleet struct {
	*guardedFleet
	*offers
	// home has their keys, and a stand-in for ssh.
	home string
}

func (o *offers) newFleet(t *testing.T) *offerFleet {
	guarded := &guardedFleet{testFleet: newTestFleet(t, small), bob: signaturetest.New("bob")}
	f := &offerFleet{guardedFleet: guarded, offers: o, home: t.TempDir()}
	f.others = "bob " + f.bob.Public() + "\n"
	f.write(signers, f.signers())
	f.configure = (*testHost).useMachine
	f.restartWith(func(c *config) {
		c.People = append(c.People, web.Person{Name: "bob", Role: view.Approver, Key: f.bob.Public()})
	})

	for name, content := range map[string]string{
		"alice": string(f.alice.File()), "alice.pub": f.alice.Public() + "\n",
		"bob": string(f.bob.File()), "bob.pub": f.bob.Public() + "\n",
		"ssh": "#!/bin/sh\necho '" + sshWasCalled + "' >&2\nexit 255\n",
	} {
		noError(t, os.WriteFile(filepath.Join(f.home, name), []byte(content), 0o700))
	}
	return f
}

const sshWasCalled = "the stand-in for ssh connects nowhere"

// secondSignature matches the command for an approval that alice has begun.
var secondSignature = regexp.MustCompile(`^gyrum fleet approve [0-9A-Z]{26}`)

// enter runs a command on the workstation, and returns its output and its exit code.
func (f *offerFleet) enter(command string) (string, int) {
	f.t.Helper()
	key := "alice"
	if secondSignature.MatchString(command) {
		key = "bob"
	}

	cmd := exec.Command("sh", "-c", command)
	cmd.Dir = f.dir
	cmd.Env = append(os.Environ(), "PATH="+f.home+":"+f.offers.programs+":"+os.Getenv("PATH"),
		"GYRUM_HUB="+f.address+"#"+f.pin, "GYRUM_KEY="+filepath.Join(f.home, key), "GYRUM_CATALOG="+f.dir,
		"GYRUM_STATE_DIR="+filepath.Join(f.home, "state"))
	out, err := cmd.CombinedOutput()
	if _, hasRun := errors.AsType[*exec.ExitError](err); err != nil && !hasRun {
		f.t.Fatal(err)
	}
	return string(out), cmd.ProcessState.ExitCode()
}

// accepts runs a command as far as it leaves the fleet in its state, and reports whether it has come
// that far.
func (f *offerFleet) accepts(command string) (output string, ok bool) {
	words := strings.Fields(strings.TrimPrefix(command, "sudo "))
	switch {
	case words[1] == "ssh":
		out, _ := f.enter(command)
		return out, strings.Contains(out, sshWasCalled)
	case words[1] != "fleet": // it is for the host itself, where tools/tests/packaging runs it
		out, code := f.enter(strings.Join(words, " ") + " --help")
		return out, code == drift.ExitOK
	}

	out, code := f.enter(command)
	switch words[2] {
	case "approve", "undo", "patch": // only the answer to "Sign this?" is missing; see sign
		return out, code == drift.ExitRefused && strings.Contains(out, "nothing was signed: add --yes")
	case "status": // its exit code is the state of the hosts
		return out, code <= drift.ExitDrift && strings.Contains(out, "web-1")
	}
	return out, code == drift.ExitOK
}

// offered is what the pages show in one state.
type offered struct {
	f     *offerFleet
	state string
	// pages has the HTML by path, and commands what all of them offer.
	pages    map[string]string
	commands []string
}

var (
	linkToPage = regexp.MustCompile(`href="(/infra/(?:hosts|changes|rollouts|reports)/[^"?#.]+)"`)
	textOfPage = regexp.MustCompile(`<([a-z0-9/]+)[^>]*>([^<]+)`)
)

// in reads all pages in the present state, and runs each command that they offer.
func (f *offerFleet) in(state string) *offered {
	f.t.Helper()
	f.hubDecided()
	o := &offered{f: f, state: state, pages: map[string]string{}}
	_, o.pages["/signin"] = f.client(f.t).get("/signin")
	paths := []string{"/infra", "/infra/hosts", "/infra/rollouts", "/infra/events", "/infra/health"}
	for ; len(paths) > 0; paths = paths[1:] {
		if path := paths[0]; o.pages[path] == "" {
			o.pages[path] = f.get(path)
			for _, link := range linkToPage.FindAllStringSubmatch(o.pages[path], -1) {
				paths = append(paths, link[1])
			}
		}
	}

	for _, path := range slices.Sorted(maps.Keys(o.pages)) {
		for _, command := range f.commandsOn(o.pages[path]) {
			if slices.Contains(o.commands, command) {
				continue
			}
			o.commands = append(o.commands, command)
			if out, ok := f.accepts(command); !ok {
				f.t.Errorf("%s: %s offers %q, which answers:\n%s", state, path, command, out)
			}
		}
	}
	return o
}

// commandsOn returns the commands of a page, and notes that they were shown.
func (o *offers) commandsOn(page string) (commands []string) {
	for _, match := range textOfPage.FindAllStringSubmatch(page, -1) {
		tag, text := match[1], strings.TrimSpace(html.UnescapeString(match[2]))
		if !o.mention.MatchString(text) {
			continue
		}

		o.mu.Lock()
		o.shown = append(o.shown, text)
		o.mu.Unlock()
		if tag == "code" {
			commands = append(commands, strings.Split(text, "\n")...)
		} else {
			commands = append(commands, o.mention.FindAllString(text, -1)...)
		}
	}
	return commands
}

// command returns the offered command that matches a pattern.
func (o *offered) command(pattern string) string {
	o.f.t.Helper()
	i := slices.IndexFunc(o.commands, regexp.MustCompile(pattern).MatchString)
	if i < 0 {
		o.f.t.Fatalf("%s: no page offers %q, only %q\n%s", o.state, pattern, o.commands, o.pages["/infra"])
	}
	return o.commands[i]
}

// lacks fails if a page offers a command that matches a pattern.
func (o *offered) lacks(pattern string) {
	o.f.t.Helper()
	if slices.ContainsFunc(o.commands, regexp.MustCompile(pattern).MatchString) {
		o.f.t.Errorf("%s: a page offers %q: %q", o.state, pattern, o.commands)
	}
}

// says fails unless a page has some texts. It must not have those that begin with "!".
func (o *offered) says(path string, texts ...string) {
	o.f.t.Helper()
	page := o.f.get(path)
	for _, text := range texts {
		if text, isUnwanted := strings.CutPrefix(text, "!"); strings.Contains(page, text) == isUnwanted {
			o.f.t.Errorf("%s: %s should have %q: %t\n%s", o.state, path, text, !isUnwanted, page)
		}
	}
}

// link returns the address of the link with a text.
func (o *offered) link(path, text string) string {
	o.f.t.Helper()
	pattern := `href="(/infra/(?:changes|reports)/[^"]+)"[^>]*>` + regexp.QuoteMeta(text) + `</a>`
	match := regexp.MustCompile(pattern).FindStringSubmatch(o.pages[path])
	if match == nil {
		o.f.t.Fatalf("%s: %s has no link %q\n%s", o.state, path, text, o.pages[path])
	}
	return match[1]
}

// sign confirms a command, and returns the ID of the rollout that the hub has accepted.
func (f *offerFleet) sign(command string, flags ...string) string {
	f.t.Helper()
	out, code := f.enter(command + " --yes --soak 0s " + strings.Join(flags, " "))
	match := regexp.MustCompile(`signed; .*([0-9A-Z]{26})`).FindStringSubmatch(out)
	if code != drift.ExitOK || match == nil {
		f.t.Fatalf("%s: exit code %d\n%s", command, code, out)
	}
	return match[1]
}
