package claims

import (
	"go/ast"
	"go/types"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"gyrum.ai/internal/record/state"
)

// A second store has to lock, check a format, write durably, or name its file. So it shows here.
func TestStateHasOneStore(t *testing.T) {
	type use struct{ file, text string }
	var all []use
	sources(t, func(file string, parsed *ast.File) {
		if path.Dir(file) == "internal/record/state" {
			return
		}
		for n := range ast.Preorder(parsed) {
			switch n := n.(type) {
			case *ast.BasicLit:
				all = append(all, use{file, n.Value})
			case *ast.CallExpr:
				all = append(all, use{file, types.ExprString(n.Fun) + "()"})
			case *ast.CompositeLit:
				if n.Type != nil {
					all = append(all, use{file, types.ExprString(n.Type) + "{}"})
				}
			}
		}
	}, productDirectories...)

	for _, c := range []struct {
		use, instead string
		// allowed has the packages with such a use. None of them is for a state file, and the list may only shrink.
		allowed []string
	}{
		{`^(syscall|unix)\.Flock\(\)$`, "call state.Lock", nil},
		{`^state\.File\{\}$`, "declare the file in internal/record/state", nil},
		{`^(drift|state)\.CheckFormat\(\)$`, "call state.File.Read", []string{
			"internal/drift",                                                                                                      // the released name
			"engine/catalog/catalogtest", "internal/manifest/schema", "engine/plugin", "engine/plugin/lock", "app/author/starter", // a catalog
			"app/hub/keys",
		}},
		{`^atomicfile\.(Write|Stream)\(\)$`, "call state.File.Write", []string{
			"engine/catalog/lint", "engine/catalog/internal/pin", "app/author/starter", "app/author/secrets", // a catalog
			"app/author/typeset",
			"internal/system/own", "app/author/tapes", "app/agent/schedule", // tapes, reports and metrics
			"app/fleet/hostagent", "app/ssh/remote", "app/fleet/member", // queues, uploads and signers
			"cmd/gyrum-hub", "app/hub/keys",
		}},
		{`^"/?[a-z][a-z-]*\.json"$`, "declare the file in internal/record/state", []string{
			"engine/catalog", "engine/catalog/owntype", "app/author/plugintest", "app/author/starter", "app/evaluator/definitions", // a catalog
			"app/rehearse", "app/adopt/ansiblerun", // in a temporary copy of a host
			"app/hub/backup", "app/hub/keys",
			"app/protocol/message", "app/fleet/operator", // URLs
		}},
	} {
		pattern := regexp.MustCompile(c.use)
		used := map[string]bool{}
		for _, u := range all {
			if !pattern.MatchString(u.text) {
				continue
			}
			used[path.Dir(u.file)] = true
			if !slices.Contains(c.allowed, path.Dir(u.file)) {
				t.Errorf("%s has %s: %s", u.file, u.text, c.instead)
			}
		}
		for _, dir := range c.allowed {
			if !used[dir] {
				t.Errorf("%s does not match %s: remove it from the list", dir, c.use)
			}
		}
	}
}

func TestTheManualListsTheStateFiles(t *testing.T) {
	for _, page := range []string{"docs/reference/system.md", "docs/reference/compatibility.md"} {
		raw, err := os.ReadFile(filepath.Join(root, page))
		if err != nil {
			t.Fatal(err)
		}
		for _, file := range state.Files(state.StateDir) {
			entry, _, _ := strings.Cut(file.Name, "/")
			if !strings.Contains(string(raw), "`"+entry) {
				t.Errorf("%s lacks %s", page, entry)
			}
		}
	}
}
