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

	"gyrum.ai/internal/state"
)

// A second store has to lock, check a format, write durably, or name its file. So it shows here.
func TestStateHasOneStore(t *testing.T) {
	type use struct{ file, text string }
	var all []use
	sources(t, func(file string, parsed *ast.File) {
		if path.Dir(file) == "internal/state" {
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
	}, productModules...)

	for _, c := range []struct {
		use, instead string
		// allowed has the packages with such a use. None of them is for a state file, and the list may only shrink.
		allowed []string
	}{
		{`^(syscall|unix)\.Flock\(\)$`, "call state.Lock", nil},
		{`^state\.File\{\}$`, "declare the file in internal/state", nil},
		{`^(drift|state)\.CheckFormat\(\)$`, "call state.File.Read", []string{
			"engine/drift",                                                                                                                              // the released name
			"engine/catalog/catalogtest", "engine/internal/manifest/schema", "engine/plugin", "engine/plugin/lock", "cmd/gyrum/internal/author/starter", // a catalog
			"cmd/gyrum-hub/internal/keys",
		}},
		{`^atomicfile\.(Write|Stream)\(\)$`, "call state.File.Write", []string{
			"engine/catalog/lint", "engine/catalog/internal/pin", "cmd/gyrum/internal/author/starter", "cmd/gyrum/internal/author/secrets", // a catalog
			"cmd/gyrum/internal/author/typeset",
			"engine/host/own", "cmd/gyrum/internal/rehearse/tapes", "cmd/gyrum/internal/ssh/schedule", // tapes, reports and metrics
			"cmd/gyrum/internal/fleet/orders", "cmd/gyrum/internal/ssh/remote", "fleet/member", // queues, uploads and signers
			"cmd/gyrum-hub", "cmd/gyrum-hub/internal/keys",
		}},
		{`^"/?[a-z][a-z-]*\.json"$`, "declare the file in internal/state", []string{
			"engine/catalog", "engine/catalog/owntype", "cmd/gyrum/internal/author/plugintest", "cmd/gyrum/internal/author/starter", "bundle/definitions", // a catalog
			"engine/rehearse", "cmd/gyrum/internal/adopt/ansiblerun", // in a temporary copy of a host
			"cmd/gyrum-hub/internal/backup", "cmd/gyrum-hub/internal/keys",
			"fleet/message", "fleet/operator", // URLs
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
