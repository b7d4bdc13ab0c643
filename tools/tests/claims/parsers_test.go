package claims

import (
	"go/ast"
	"go/types"
	"path"
	"regexp"
	"slices"
	"testing"
)

// productDirectories are the directories with the code of the programs.
var productDirectories = []string{"internal", "engine", "app", "cmd"}

// Whoever wants to parse one of these sources has to name it. So a second parser shows here.
func TestEachSourceOfHostFactsHasOneReader(t *testing.T) {
	type literal struct{ file, text string }
	var all []literal
	literals(t, func(file, text string) { all = append(all, literal{file, text}) }, productDirectories...)

	for _, c := range []struct {
		literal, use string
		// allowed has the packages that may have such a literal. It may only shrink.
		allowed []string
	}{
		{`mountinfo$|^/proc/.*mounts$`, "internal/format/mounttab", []string{"internal/format/mounttab"}},
		{`^/etc/fstab$`, "mounttab.Fstab", []string{"internal/format/mounttab",
			"internal/format/unitfile"}}, // it lists the inputs of systemd's generators
		{`^/proc/net/`, "internal/format/procnet", []string{"internal/format/procnet"}},
		{`^/etc/(passwd|group|g?shadow)-?$`, "internal/format/passwd", []string{"internal/format/passwd",
			"engine/host/hosttest"}}, // it models the tools that write these files
		{`User_Alias|^/etc/sudoers\.d/\*$`, "internal/format/sudoers", []string{"internal/format/sudoers"}},
		{`^/var/spool/cron/crontabs/?$|@\\w\+`, "internal/format/crontab", []string{"internal/format/crontab"}},
		{`^list-unit(s|-files)$|information_schema\.schemata`, "internal/system/inventory", []string{"internal/system/inventory",
			"internal/format/systemctl"}}, // it parses the answers
		{`^ip6?tables-save$`, "internal/system/inventory", []string{"internal/system/inventory",
			"internal/system/packetfilter"}}, // it follows one connection through the chains
		{`(^|/)docker\.sock\b|^/containers/(json|$)`, "internal/system/docker", []string{"internal/system/docker"}}, // the socket is root
		{`FROM pg_(authid|database)`, "internal/backend/postgres", []string{"internal/backend/postgres"}},
	} {
		source := regexp.MustCompile(c.literal)
		used := map[string]bool{}
		for _, l := range all {
			if !source.MatchString(l.text) {
				continue
			}
			used[path.Dir(l.file)] = true
			if !slices.Contains(c.allowed, path.Dir(l.file)) {
				t.Errorf("%s has %.80q: use %s", l.file, l.text, c.use)
			}
		}
		for _, dir := range c.allowed {
			if !used[dir] {
				t.Errorf("%s does not match %s: remove it from the list", dir, c.literal)
			}
		}
	}
}

func TestSmallHelpersAreNotWrittenAgain(t *testing.T) {
	containment := regexp.MustCompile(`^(is)?([wW]ithin|[bB]elow)$`)
	sources(t, func(file string, parsed *ast.File) {
		for _, decl := range parsed.Decls {
			f, isFunc := decl.(*ast.FuncDecl)
			if !isFunc || f.Recv != nil {
				continue
			}
			ofFields := path.Dir(file) == "engine/catalog/internal/expand" // it compares paths in a document
			if containment.MatchString(f.Name.Name) && returnsOnly(f, "bool") && path.Dir(file) != "internal/util/subpath" && !ofFields {
				t.Errorf("%s declares %s: use internal/util/subpath", file, f.Name)
			}
			if returnsLazyRegexp(f) && path.Dir(file) != "internal/util/lazy" {
				t.Errorf("%s declares %s: use internal/util/lazy", file, f.Name)
			}
		}
	}, productDirectories...)
}

func returnsOnly(f *ast.FuncDecl, typ string) bool {
	return f.Type.Results.NumFields() == 1 && types.ExprString(f.Type.Results.List[0].Type) == typ
}

func returnsLazyRegexp(f *ast.FuncDecl) bool { return returnsOnly(f, "func() *regexp.Regexp") }
