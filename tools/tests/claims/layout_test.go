package claims

import (
	"go/ast"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// floors are the directories of the product. Each may import only those after it. An entry stands
// for its subdirectories too, except that "engine" is only that package.
var floors = strings.Fields(`
	cmd

	app/hub app/fleet app/ssh app/adopt app/rebuild app/author app/change app/rehearse app/ui
	app/discover app/agent app/protocol app/rollout app/evaluator

	engine engine/prune engine/judge engine/doctor engine/patch engine/containers engine/image
	engine/undo engine/apply engine/plan engine/baseline engine/status engine/journal engine/catalog
	engine/plugin engine/host

	internal/effect internal/backend internal/history internal/manifest internal/system internal/drift
	internal/record internal/format internal/util

	plugins cue`)

// floorOf returns the index of a directory among the floors, or -1.
func floorOf(dir string) int {
	return slices.IndexFunc(floors, func(floor string) bool {
		return dir == floor || floor != "engine" && strings.HasPrefix(dir, floor+"/")
	})
}

func TestImportsFollowTheOrderOfTheDirectories(t *testing.T) {
	entries, err := os.ReadDir(root)
	if err != nil {
		t.Fatal(err)
	}
	var dirs []string
	for _, entry := range entries {
		name := entry.Name()
		if entry.IsDir() && name[0] != '.' && name != "tools" && name != "examples" {
			dirs = append(dirs, name)
		}
	}

	hasCode := map[int]bool{}
	sources(t, func(file string, parsed *ast.File) {
		own := floorOf(path.Dir(file))
		if own < 0 {
			t.Errorf("%s is in no listed directory: add that to floors, and to docs/dev/architecture.md", file)
			return
		}

		hasCode[own] = true
		for _, spec := range parsed.Imports {
			imported, isOurs := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "gyrum.ai/")
			if isOurs && floorOf(imported) < own {
				t.Errorf("%s imports %s, which is above %s: move what it needs down", file, imported, floors[own])
			}
		}
	}, dirs...)

	for i, floor := range floors {
		if !hasCode[i] {
			t.Errorf("%s has no code: remove it from floors", floor)
		}
	}
}

func TestTheArchitectureShowsTheSameOrder(t *testing.T) {
	page, err := os.ReadFile(filepath.Join(root, "docs/dev/architecture.md"))
	if err != nil {
		t.Fatal(err)
	}

	var shown []string
	top := ""
	for _, row := range regexp.MustCompile(`(?m)^    (  )?([a-z]+)/ `).FindAllStringSubmatch(string(page), -1) {
		dir := path.Join(top, row[2])
		if row[1] == "" {
			top = row[2]
			dir = top
		}
		if dir != "app" && dir != "internal" { // they have no code of their own
			shown = append(shown, dir)
		}
	}

	if !slices.Equal(shown, floors) {
		t.Errorf("the tree in docs/dev/architecture.md has\n%v\nand floors has\n%v", shown, floors)
	}
}

func TestEachProgramLinksOnlyWhatItNeeds(t *testing.T) {
	for _, c := range []struct{ packages, forbidden string }{
		{"./cmd/gyrum", `^(cuelang\.org|github\.com/nats-io/(nats\.go|nats-server))\b`},
		{"./engine/...", `^(cuelang\.org|github\.com/spf13)/`},
		{"./plugins/...", `.`},
	} {
		list := exec.Command("go", "list", "-deps", "-f", "{{if not .Standard}}{{.ImportPath}}{{end}}", c.packages)
		list.Dir = root
		out, err := list.Output()
		if err != nil || len(out) == 0 {
			t.Fatalf("go list %s: %v", c.packages, err)
		}

		for name := range strings.FieldsSeq(string(out)) {
			isPlugin := name == "gyrum.ai/plugins" || strings.HasPrefix(name, "gyrum.ai/plugins/")
			if !isPlugin && regexp.MustCompile(c.forbidden).MatchString(name) {
				t.Errorf("%s links %s", c.packages, name)
			}
		}
	}
}

// The root of engine opens, checks and applies. Any other subject gets a package below it.
func TestTheRootOfTheEngineStaysSmall(t *testing.T) {
	const maxFiles, maxMethods = 30, 35

	files, _ := filepath.Glob(filepath.Join(root, "engine/*.go")) // the pattern is valid
	methods := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		methods += len(regexp.MustCompile(`(?m)^func \(\w+ \*Engine\) [A-Z]`).FindAll(text, -1))
	}

	if methods == 0 || methods > maxMethods || len(files) > maxFiles {
		t.Errorf("engine has %d files and %d exported methods, and may have %d and %d",
			len(files), methods, maxFiles, maxMethods)
	}
}
